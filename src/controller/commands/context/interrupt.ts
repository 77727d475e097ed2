/** ^C: once means stop when the current host is done, twice means at once. */

export interface Interrupt {
  /** Fires at the first: nothing new is begun, and what has not begun is not waited for. */
  readonly first: AbortSignal;
  /** Fires at the second ^C, and at SIGTERM or SIGHUP, when nobody is there to wait. */
  readonly signal: AbortSignal;
  stopping(): boolean;
  /** Gives the signals back. */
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
  process.on('SIGINT', onInterrupt).on('SIGTERM', onEnd).on('SIGHUP', onEnd);
  return {
    first: first.signal,
    signal: second.signal,
    stopping: () => first.signal.aborted,
    end: () => process.off('SIGINT', onInterrupt).off('SIGTERM', onEnd).off('SIGHUP', onEnd),
  };
}

/**
 * Work that goes on until somebody ends it: ^C, SIGTERM or SIGHUP abort it, and the exit code is 130. Whoever reads stdout may also go
 * away (`| head`): then it has done what was wanted.
 */
export async function runUntilInterrupted(work: (signal: AbortSignal) => Promise<void>): Promise<0 | 130> {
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
    return isStdoutOpen ? 130 : 0;
  } finally {
    process.stdout.off('error', onStdoutClosed);
    for (const name of signals) process.off(name, abort);
  }
}
