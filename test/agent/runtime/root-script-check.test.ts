/** Creates a script in a temporary folder. Each table row makes one part of its path writable by a non-root user. */
import { chmodSync, chownSync, lchownSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { findRootScriptProblem } from '../../../src/agent/runtime/root-script-check.ts';
import { toShellCommand } from '../../../src/model/config/shell-command.ts';

const NOBODY = 65_534;
let folder: string;
let script: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'root-command-'));
  chmodSync(folder, 0o755);
  mkdirSync(join(folder, 'bin'), { mode: 0o755 });
  script = join(folder, 'bin', 'check');
  writeFileSync(script, '#!/bin/sh\n', { mode: 0o755 });
});
afterEach(() => rmSync(folder, { recursive: true }));

const expectedError = (program: string, writablePath: string): string =>
  `refusing to run ${program} as root: ${writablePath} can be modified by a non-root user`;
const link = (name: string, target: string): string => {
  symlinkSync(target, join(folder, name));
  return join(folder, name);
};

describe('as root', { tags: ['root'] }, () => {
  it('accepts a program that only root can modify, also in a sticky folder and through symlinks', () => {
    expect(findRootScriptProblem([script])).toBeUndefined();
    expect(findRootScriptProblem(['/bin/sh'])).toBeUndefined();
    expect(findRootScriptProblem([link('one', 'bin/check')])).toBeUndefined();
    expect(findRootScriptProblem([link('two', `${folder}/bin/../bin/./check`)])).toBeUndefined();
    expect(findRootScriptProblem([join(link('three', 'bin'), 'check')])).toBeUndefined();
  });

  it.each<[string, () => [program: string, culprit: string]]>([
    ['the file is world-writable', () => [setMode(script, 0o757), script]],
    ['the file is group-writable', () => [setMode(script, 0o775), script]],
    ['the file belongs to another user', () => [giveToNobody(script), script]],
    ['its folder is world-writable', () => [setMode(join(folder, 'bin'), 0o777) && script, join(folder, 'bin')]],
    ['a higher folder is world-writable', () => [setMode(folder, 0o777) && script, folder]],
    ['its folder belongs to another user', () => [giveToNobody(join(folder, 'bin')) && script, join(folder, 'bin')]],
    [
      'a symlink points to a writable file',
      () => {
        chmodSync(script, 0o777);
        return [link('to', 'bin/check'), script];
      },
    ],
    [
      'a symlink passes through a writable folder',
      () => {
        mkdirSync(join(folder, 'open'));
        chmodSync(join(folder, 'open'), 0o777);
        return [link('through', 'open/../bin/check'), join(folder, 'open')];
      },
    ],
    [
      'the symlink belongs to another user',
      () => {
        const path = link('foreign', 'bin/check');
        lchownSync(path, NOBODY, NOBODY);
        return [path, path];
      },
    ],
    [
      'the symlink is in a writable folder',
      () => {
        mkdirSync(join(folder, 'open'));
        symlinkSync(script, join(folder, 'open', 'check'));
        chmodSync(join(folder, 'open'), 0o777);
        return [join(folder, 'open', 'check'), join(folder, 'open')];
      },
    ],
  ])('rejects a program if %s', (_name, make) => {
    const [program, writablePath] = make();
    expect(findRootScriptProblem([program])).toBe(expectedError(program, writablePath));
  });

  it("checks an interpreter's script but not data arguments", () => {
    chmodSync(script, 0o777);
    expect(findRootScriptProblem(['/bin/sh', '-e', script])).toBe(expectedError(script, script));
    expect(findRootScriptProblem(['/usr/bin/python3.11', script])).toMatch(
      /python3\.11 could not be started|refusing to run .* as root/,
    );
    expect(findRootScriptProblem(['/bin/cat', script])).toBeUndefined();
    expect(findRootScriptProblem(['/bin/sh', '-c', 'true'])).toBeUndefined();
  });

  it.each([
    ['/usr/bin/env', 'MODE=1', '-u', 'HOME'],
    ['/usr/bin/timeout', '-k', '1', '5s'],
    ['/usr/bin/env', 'timeout', '5', 'sh', '-e'],
    ['/usr/bin/flock', '-w', '3', '/run/lock/check'],
  ])('checks the script behind %s %s %s', (...wrapper) => {
    chmodSync(script, 0o777);
    expect(findRootScriptProblem([...wrapper, script])).toBe(expectedError(script, script));
    expect(findRootScriptProblem([...wrapper, '/bin/cat', script])).toBeUndefined();
  });

  it('checks the program of a command line that flock gets as one word', () => {
    const command = ['/usr/bin/flock', '/run/lock/check', '-c', `${script} master`];
    expect(findRootScriptProblem(command)).toBeUndefined();
    chmodSync(script, 0o777);
    expect(findRootScriptProblem(command)).toBe(expectedError(script, script));
    expect(findRootScriptProblem(['/usr/bin/env', '-S', `/bin/sh ${script}`])).toBe(expectedError(script, script));
    expect(findRootScriptProblem([...command.slice(0, 3), '/opt/$NAME/check'])).toBeUndefined();
  });

  it('checks the scripts that a shell string names, and allows those that do not exist', () => {
    const command = toShellCommand(`test -d /run && cd ${folder} && bin/check; ${folder}/none; no-such-program`);
    expect(findRootScriptProblem(command)).toBeUndefined();
    chmodSync(script, 0o777);
    expect(findRootScriptProblem(command)).toBe(expectedError(script, script));
  });

  it('rejects a script that does not exist if another user can create it', () => {
    chmodSync(folder, 0o1777);
    const path = join(folder, 'later');
    expect(findRootScriptProblem(toShellCommand(`[ ! -x ${path} ] || ${path}`))).toBe(expectedError(path, folder));
  });

  it('reports a missing file and a symlink loop', () => {
    expect(findRootScriptProblem([join(folder, 'none')])).toMatch(/none could not be started: ENOENT/);
    const circle = link('circle', 'circle');
    expect(findRootScriptProblem([circle])).toBe(
      `${circle} could not be started: too many symbolic links in ${circle}`,
    );
  });
});

function setMode(path: string, mode: number): string {
  chmodSync(path, mode);
  return path;
}

function giveToNobody(path: string): string {
  chownSync(path, NOBODY, NOBODY);
  return path;
}
