/** The built lvsctl while it runs: what it has said so far, signals to it, and how it ends. */
import { resolve } from 'node:path';
import { execa } from 'execa';

const LVSCTL = resolve(import.meta.dirname, '../../bin/lvsctl');

export interface Ended {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface Running {
  readonly pid: number;
  /** Waits until stderr has it. @throws Error when lvsctl ends without having said it. */
  says(pattern: RegExp): Promise<void>;
  /** -1 as exit code: a signal has ended it. */
  readonly ended: Promise<Ended>;
  kill(signal?: NodeJS.Signals): void;
}

/** Runs from a folder that is not the project's. */
export function startBuilt(args: readonly string[], env: Readonly<Record<string, string>> = {}): Running {
  const child = execa(LVSCTL, args, {
    cwd: '/',
    reject: false,
    stdin: 'ignore',
    timeout: 900_000,
    env: { LVSCTL_TOPOLOGY: undefined, ...env },
  });
  let said = '';
  let isOver = false;
  const listeners = new Set<() => void>();
  const tell = (): void => {
    for (const listener of listeners) listener();
  };
  child.stderr?.on('data', (chunk: Buffer) => {
    said += String(chunk);
    tell();
  });
  const ended = child.then(({ exitCode, stdout, stderr }): Ended => {
    isOver = true;
    tell();
    return { exitCode: exitCode ?? -1, stdout: String(stdout), stderr: String(stderr) };
  });
  return {
    pid: child.pid ?? 0,
    says: (pattern) =>
      new Promise((resolve, reject) => {
        const listener = (): void => {
          const isSaid = pattern.test(said);
          if (!isSaid && !isOver) return;
          listeners.delete(listener);
          if (isSaid) resolve();
          else reject(new Error(`lvsctl ended without ${pattern}:\n${said}`));
        };
        listeners.add(listener);
        listener();
      }),
    ended,
    kill: (signal = 'SIGKILL') => void child.kill(signal),
  };
}
