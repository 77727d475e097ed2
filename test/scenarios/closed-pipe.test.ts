/** Tests lvsctl when the reader of its stdout exits early, as `head` does. */
import { resolve } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { ROOT } from './lvsctl-runner.ts';

it.each(['--help', 'apply --help', 'validate --help', 'schema'])(
  '%s prints no error when stdout is closed',
  async (args) => {
    const program = `"$1" "$2" ${args} | true`;
    const { stderr } = await execa('sh', ['-c', program, 'sh', process.execPath, resolve(ROOT, 'src/cli.ts')]);
    expect(stderr).toBe('');
  },
);
