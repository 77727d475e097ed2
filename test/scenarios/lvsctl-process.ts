/** The built lvsctl while it runs: what it has said so far, signals to it, and how it ends. */
import { resolve } from 'node:path';
import { execa } from 'execa';

const LVSCTL = resolve(import.meta.dirname, '../../bin/lvsctl');

export interface ProcessResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface LvsctlProcess {
  readonly pid: number;
  /** Waits until stderr has it. @throws Error when lvsctl ends without having said it. */
  waitForStderr(pattern: RegExp): Promise<void>;
  /** -1 as exit code: a signal has ended it. */
  readonly ended: Promise<ProcessResult>;
  kill(signal?: NodeJS.Signals): void;
}

/** Runs from a folder that is not the project's. */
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
          else reject(new Error(`lvsctl ended without ${pattern}:\n${stderrText}`));
        };
        listeners.add(listener);
        listener();
      }),
    ended,
    kill: (signal = 'SIGKILL') => void child.kill(signal),
  };
}
