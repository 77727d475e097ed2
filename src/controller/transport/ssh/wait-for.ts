/** One wait: ends by its event, its time limit or its signal, whichever comes first, and cleans up after itself once. */

export interface WaitLimits {
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs: number;
}

export type WaitAbortReason = { readonly kind: 'timeout'; readonly afterMs: number } | { readonly kind: 'aborted' };

/**
 * @param begin subscribes, and returns what undoes the subscription.
 * @param failure makes the error for a wait that ended without its event.
 */
export function waitFor<T>(
  limits: WaitLimits,
  createError: (reason: WaitAbortReason) => Error,
  subscribe: (resolve: (value: T) => void, reject: (error: unknown) => void) => () => void,
): Promise<T> {
  const { signal, timeoutMs } = limits;
  return new Promise((resolve, reject) => {
    let unsubscribe: (() => void) | undefined;
    let settled = false;
    const end = (settle: () => void): void => {
      if (settled) return;
      settled = true;
      clearTimeout(timer);
      signal?.removeEventListener('abort', onAbort);
      unsubscribe?.();
      settle();
    };
    const onAbort = (): void => end(() => reject(createError({ kind: 'aborted' })));
    const timer = setTimeout(() => end(() => reject(createError({ kind: 'timeout', afterMs: timeoutMs }))), timeoutMs);
    if (signal?.aborted) return onAbort();
    signal?.addEventListener('abort', onAbort);
    unsubscribe = subscribe(
      (value) => end(() => resolve(value)),
      (error) => end(() => reject(error)),
    );
    if (settled) unsubscribe();
  });
}
