/**
 * Runs a system program without a shell. The agent uses this for the few operations that it does not perform through a
 * kernel API.
 */
import { spawn } from 'node:child_process';

export interface ProgramResult {
  /**
   * The exit code. It is null if a signal killed the program, for example on timeout, and 127 if the program could not
   * be started.
   */
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
/** The timeout is long because listing firewall rules has been seen to take 11 s on a busy host. */
const TIMEOUT_MS = 30_000;

/**
 * Runs a program and returns its exit code and output. The promise never rejects, because failures are reported in the
 * result.
 */
export function runProgram(file: string, args: readonly string[], input = ''): Promise<ProgramResult> {
  return new Promise((resolve) => {
    const child = spawn(file, args, { env: { PATH, LC_ALL: 'C' } });
    // The `timeout` option of spawn keeps its timer running if the program cannot be started.
    const timer = setTimeout(() => child.kill('SIGKILL'), TIMEOUT_MS);
    const finish = (result: ProgramResult): void => {
      clearTimeout(timer);
      resolve(result);
    };
    let [stdout, stderr] = ['', ''];
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      stdout += text;
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      stderr += text;
    });
    child.on('error', (error) => finish({ status: 127, stdout, stderr: error.message }));
    child.on('close', (status) => finish({ status, stdout, stderr }));
    // Ignore EPIPE from a program that exits without reading. Its exit code reports the failure.
    child.stdin.on('error', () => {});
    child.stdin.end(input);
  });
}

export interface Daemon {
  /** Ends the program, and waits for that. */
  stop(): Promise<void>;
}

/** @param onExit - gets the last line of the program's output, unless the program was stopped */
export function startDaemon(file: string, args: readonly string[], onExit: (cause: string) => void): Daemon {
  const child = spawn(file, args, { env: { PATH, LC_ALL: 'C' }, stdio: ['ignore', 'pipe', 'pipe'] });
  const { promise: ended, resolve } = Promise.withResolvers<void>();
  let [lastLine, isStopped] = ['', false];
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => {
      lastLine = text.trim().split('\n').at(-1) ?? '';
    });
  child.on('error', ({ message }) => {
    lastLine = message;
  });
  child.on('close', (_status, signal) => {
    if (!isStopped) onExit(signal === null ? lastLine : `it was ended by ${signal}`);
    resolve();
  });
  return {
    stop() {
      isStopped = true;
      child.kill('SIGKILL');
      return ended;
    },
  };
}
