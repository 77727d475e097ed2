/** Runs the built lvsctl as a child process, without colours and without LVSCTL_TOPOLOGY. */
import { resolve } from 'node:path';
import { execa } from 'execa';

export const ROOT = resolve(import.meta.dirname, '../..');

export interface RunResult {
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number | undefined;
}

/** @param folder - the working directory */
export function createLvsctlRunner(folder: string): (...args: string[]) => Promise<RunResult> {
  return async (...args) => {
    const { stdout, stderr, exitCode } = await execa(process.execPath, [resolve(ROOT, 'dist/cli.js'), ...args], {
      cwd: folder,
      reject: false,
      stdin: 'ignore',
      env: { NO_COLOR: '1', LVSCTL_TOPOLOGY: undefined },
    });
    return { stdout, stderr, exitCode };
  };
}
