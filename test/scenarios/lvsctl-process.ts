/** Starts the built lvsctl in the background, so that a test can wait for output, send signals and get the result. */
import { resolve } from 'node:path';
import { execa } from 'execa';

/** Set LVSCTL_TEST_PROGRAM to the `lvsctl` of another release, to confirm that a regression test fails there. */
export const LVSCTL = resolve(process.env['LVSCTL_TEST_PROGRAM'] ?? resolve(import.meta.dirname, '../../bin/lvsctl'));

export interface ProcessResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface LvsctlProcess {
  readonly pid: number;
  /**
   * Waits until stderr matches the pattern.
   * @throws Error if lvsctl exits first
   */
  waitForStderr(pattern: RegExp): Promise<void>;
  /** The exit code is -1 if a signal killed the process. */
  readonly ended: Promise<ProcessResult>;
  kill(signal?: NodeJS.Signals): void;
}

/** The working directory is /, so that nothing depends on the project folder. */
export function startBuiltLvsctl(args: readonly string[], env: Readonly<Record<string, string>> = {}): LvsctlProcess {
  const child = execa(LVSCTL, args, {
    cwd: '/',
    reject: false,
    stdin: 'ignore',
    timeout: 900_000,
    env: { LVSCTL_TOPOLOGY: undefined, ...env },
  });
  let stderrText = '';
  let hasExited = false;
  const listeners = new Set<() => void>();
  const notifyListeners = (): void => {
    for (const listener of listeners) listener();
  };
  child.stderr?.on('data', (chunk: Buffer) => {
    stderrText += String(chunk);
    notifyListeners();
  });
  const ended = child.then(({ exitCode, stdout, stderr }): ProcessResult => {
    hasExited = true;
    notifyListeners();
    return { exitCode: exitCode ?? -1, stdout: String(stdout), stderr: String(stderr) };
  });
  return {
    pid: child.pid ?? 0,
    waitForStderr: (pattern) =>
      new Promise((resolve, reject) => {
        const listener = (): void => {
          const matches = pattern.test(stderrText);
          if (!matches && !hasExited) return;
          listeners.delete(listener);
          if (matches) resolve();
          else reject(new Error(`lvsctl exited without printing ${pattern}:\n${stderrText}`));
        };
        listeners.add(listener);
        listener();
      }),
    ended,
    kill: (signal = 'SIGKILL') => void child.kill(signal),
  };
}
