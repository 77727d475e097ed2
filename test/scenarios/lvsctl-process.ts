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
  waitForStderr(pattern: RegExp): Promise<RegExpExecArray>;
  /** Like {@link waitForStderr}, for stdout and stderr together. */
  waitForOutput(pattern: RegExp): Promise<RegExpExecArray>;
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
  const texts = { stdout: '', stderr: '' };
  let hasExited = false;
  const listeners = new Set<() => void>();
  const notifyListeners = (): void => {
    for (const listener of listeners) listener();
  };
  for (const name of ['stdout', 'stderr'] as const)
    child[name]?.on('data', (chunk: Buffer) => {
      texts[name] += String(chunk);
      notifyListeners();
    });
  const ended = child.then(({ exitCode, stdout, stderr }): ProcessResult => {
    hasExited = true;
    notifyListeners();
    return { exitCode: exitCode ?? -1, stdout: String(stdout), stderr: String(stderr) };
  });
  const waitFor = (pattern: RegExp, read: () => string): Promise<RegExpExecArray> =>
    new Promise((resolve, reject) => {
      const listener = (): void => {
        const matches = pattern.exec(read());
        if (!matches && !hasExited) return;
        listeners.delete(listener);
        if (matches) resolve(matches);
        else reject(new Error(`lvsctl exited without printing ${pattern}:\n${read()}`));
      };
      listeners.add(listener);
      listener();
    });
  return {
    pid: child.pid,
    waitForStderr: (pattern) => waitFor(pattern, () => texts.stderr),
    waitForOutput: (pattern) => waitFor(pattern, () => texts.stdout + texts.stderr),
    ended,
    kill: (signal = 'SIGKILL') => void child.kill(signal),
  };
}

/** Saves the 30 seconds for which `maintain` holds its first batch, unless the arguments set a time. */
export function withoutHold(args: readonly string[]): readonly string[] {
  return args[0] === 'maintain' && !args.includes('--min-healthy') ? [...args, '--min-healthy', '0s'] : args;
}
