import { describe, expect, it } from 'vitest';
import { runModule } from '../run-module.ts';

describe('command', () => {
  it('runs words without a shell and tells how it ended', () => {
    expect(runModule('command', { cmd: `printf '%s|' "a b" $HOME *` })).toMatchObject({
      changed: true,
      rc: 0,
      stdout: 'a b|$HOME|*|',
    });
    expect(runModule('command', { argv: ['sh', '-c', 'echo no >&2; exit 3'] })).toMatchObject({
      failed: true,
      rc: 3,
      stderr: 'no',
    });
  });

  it('does nothing where `creates` is there or `removes` is not, and nothing in check mode', () => {
    expect(runModule('command', { cmd: 'false', creates: '/etc/pass*' })).toMatchObject({ changed: false, rc: 0 });
    expect(runModule('command', { cmd: 'false', removes: '/no such' })).toMatchObject({ changed: false, rc: 0 });
    expect(runModule('command', { cmd: 'false' }, { check: true })).toMatchObject({ changed: true, msg: 'would run' });
  });

  it('gives stdin and runs in another folder', () => {
    expect(runModule('command', { cmd: 'cat', stdin: 'in' })).toMatchObject({ stdout: 'in' });
    expect(runModule('command', { cmd: 'pwd', chdir: '/usr' })).toMatchObject({ stdout: '/usr' });
  });

  it('refuses a line whose quote is open', () => {
    expect(runModule('command', { cmd: "echo 'a" })).toMatchObject({ failed: true });
  });
});
