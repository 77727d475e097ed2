/** Tests how `lvsctl top` starts the command for an action. A small program stands in for lvsctl. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { OperationRunner } from '../../../src/controller/commands/top/execute-user-action.ts';
import { describeOwnCommand } from '../../../src/controller/commands/top/own-command.ts';

function createRunner(program, password = null) {
  const folder = mkdtempSync(join(tmpdir(), 'lvsctl-top-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'lvsctl.cjs'), program);
  const { args, input } = describeOwnCommand({ topology: '/t.yaml', inventory: ['a', 'b'] }, password);
  return new OperationRunner({ args: args.with(0, join(folder, 'lvsctl.cjs')), input });
}

const UNBLOCK = { kind: 'unblock', networks: ['192.0.2.1'] };

it('passes the inventories as arguments, and the sudo password only through a pipe', async () => {
  const runner = createRunner(
    "console.log(...process.argv.slice(2), '<', require('fs').readFileSync(0, 'utf8'));",
    's3cret',
  );
  expect(await runner.execute(UNBLOCK)).toBe(
    'unblock 192.0.2.1: --no-color -t /t.yaml -i a -i b -K unblock 192.0.2.1 < s3cret',
  );
});

it('reports the warnings of a command that succeeds', async () => {
  const runner = createRunner("console.log('ok'); console.error('warning: lb2 is slow');");
  expect(await runner.execute(UNBLOCK)).toBe('unblock 192.0.2.1: ok; warning: lb2 is slow');
});

it('runs maintain in a session of its own, and keeps its output if it fails', async () => {
  const runner = createRunner(`const session = require('fs').readFileSync('/proc/self/stat', 'utf8').split(' ')[5];
console.error('error: leader', session == process.pid, '\\nhint: repair it'); process.exit(3);`);
  const ended = runner.execute({ kind: 'maintain', hosts: ['web1'], command: 'true', serial: '1' });
  expect(runner.running).toEqual([expect.stringMatching(/^lvsctl maintain web1 goes on as process \d+/)]);
  const [, folder] = /^maintain web1 failed \(output in (.*)\): leader true/.exec(await ended);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  expect(readFileSync(join(folder, 'stderr'), 'utf8')).toContain('hint: repair it');
  expect(runner.running).toEqual([]);
});
