/**
 * Handles Ctrl-C and termination signals. The first Ctrl-C stops the run after the current host is finished. The second
 * Ctrl-C stops the run immediately.
 */

import { EXIT, type ExitCode } from '../../output/exit-code.ts';
import { getSystem } from '../../system.ts';

export interface Interrupt {
  /** Aborts on the first Ctrl-C. The run must then start no new work, nor wait for any. */
  readonly first: AbortSignal;
  /** Aborts on the second Ctrl-C, and at once on SIGTERM or SIGHUP, when no operator is waiting. */
  readonly signal: AbortSignal;
  stopping(): boolean;
  end(): void;
}

export function handleInterrupts(onFirst: () => void): Interrupt {
  const [first, second] = [new AbortController(), new AbortController()];
  const onEnd = () => {
    first.abort();
    second.abort();
  };
  const onInterrupt = () => {
    if (first.signal.aborted) return onEnd();
    first.abort();
    onFirst();
  };
  const { signals } = getSystem();
  signals.on('SIGINT', onInterrupt).on('SIGTERM', onEnd).on('SIGHUP', onEnd);
  return {
    first: first.signal,
    signal: second.signal,
    stopping: () => first.signal.aborted,
    end: () => signals.off('SIGINT', onInterrupt).off('SIGTERM', onEnd).off('SIGHUP', onEnd),
  };
}

/** A signal aborts the work with exit code 130. A closed stdout, as with `| head`, aborts it with 0. */
export async function runUntilInterrupted(work: (signal: AbortSignal) => Promise<void>): Promise<ExitCode> {
  const controller = new AbortController();
  const abort = (): void => controller.abort();
  let isStdoutOpen = true;
  const onStdoutClosed = (): void => {
    isStdoutOpen = false;
    abort();
  };
  process.stdout.once('error', onStdoutClosed);
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
  for (const name of signals) process.on(name, abort);
  try {
    await work(controller.signal);
    return isStdoutOpen ? EXIT.interrupted : EXIT.success;
  } finally {
    process.stdout.off('error', onStdoutClosed);
    for (const name of signals) process.off(name, abort);
  }
}

/** Returns a signal that aborts on Ctrl-C or SIGTERM, for work that must clean up before lvsctl exits with code 130. */
export function createInterruptSignal(): AbortSignal {
  const controller = new AbortController();
  const abort = () => {
    process.exitCode = EXIT.interrupted;
    controller.abort();
  };
  // With `once`, a signal would have no handler left, and the execa library would raise it again.
  process.on('SIGINT', abort).on('SIGTERM', abort);
  return controller.signal;
}
