import { describe, expect, it } from 'vitest';
import {
  type ExitCode,
  exitCodeToOutcome,
  type Outcome,
  toExitCode,
} from '../../../src/controller/output/exit-code.ts';
import { formatRecap, type HostRecap } from '../../../src/controller/output/play-recap.ts';
import { createStyle } from '../../../src/controller/output/style.ts';
import { formatTable } from '../../../src/controller/output/table.ts';

describe('the exit code of a run', () => {
  it.each<[readonly Outcome[], ExitCode]>([
    [[], 0],
    [['done'], 0],
    [['done', 'differences'], 2],
    [['differences', 'unreachable'], 4],
    [['unreachable', 'failed'], 2],
    [['failed', 'policy'], 3],
    [['policy', 'input'], 5],
    [['input', 'locked'], 6],
    [['locked', 'refused', 'done'], 7],
    [['refused', 'unexpected'], 1],
    [['interrupted', 'refused'], 130],
  ])('for %j is %i', (outcomes, code) => {
    expect(toExitCode(outcomes)).toBe(code);
    expect(toExitCode([...outcomes].reverse())).toBe(code);
  });

  it('maps back to an outcome', () => {
    expect([0, 1, 2, 3, 4, 5, 6, 7, 130].map((code) => exitCodeToOutcome(code as ExitCode))).toEqual([
      'done',
      'unexpected',
      'failed',
      'policy',
      'unreachable',
      'input',
      'locked',
      'refused',
      'interrupted',
    ]);
  });
});

describe('formatTable', () => {
  it('aligns columns, supports right alignment, and has no trailing spaces', () => {
    const rows = [
      ['NAME', 'CONNS', 'STATE'],
      ['web1', '7', 'up'],
      ['a long name', '1200', ''],
    ];
    expect(formatTable(rows, { right: [1] })).toBe(
      'NAME         CONNS  STATE\nweb1             7  up\na long name   1200',
    );
  });

  it('ignores colour codes when measuring width', () => {
    const style = createStyle(true);
    expect(
      formatTable([
        [style.good('up'), 'x'],
        ['down', 'y'],
      ]),
    ).toBe(`\x1b[32mup\x1b[39m    x\ndown  y`);
  });

  it('accepts rows of different lengths', () => {
    expect(formatTable([['a'], ['b', 'c'], []])).toBe('a\nb  c\n');
  });
});

describe('PLAY RECAP', () => {
  const recap = (host: string, counts: Partial<HostRecap>): HostRecap => ({
    host,
    ok: 0,
    changed: 0,
    unreachable: 0,
    failed: 0,
    skipped: 0,
    rescued: 0,
    ignored: 0,
    ...counts,
  });

  it('uses the same columns as Ansible', () => {
    const text = formatRecap(
      [recap('h1', { ok: 3, changed: 1 }), recap('web10', { unreachable: 1 })],
      createStyle(false),
    );
    const [title, first, second] = text.split('\n');
    expect(title).toMatch(/^PLAY RECAP \*{69}$/);
    // The output of ansible-playbook 2.14, without its trailing spaces.
    expect(first).toBe('h1    : ok=3    changed=1    unreachable=0    failed=0    skipped=0    rescued=0    ignored=0');
    expect(second?.replace(/ +/g, ' ')).toBe(
      'web10 : ok=0 changed=0 unreachable=1 failed=0 skipped=0 rescued=0 ignored=0',
    );
  });
});
