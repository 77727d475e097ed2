import { describe, expect, it } from 'vitest';
import { type WaitAbortReason, waitFor } from '../../../../src/controller/transport/ssh/wait-for-event.ts';
import { createSemaphore } from '../../../../src/model/semaphore.ts';

const toError = (why: WaitAbortReason): Error => new Error(why.kind);

describe('waitFor', () => {
  it('resolves on the event and unsubscribes once', async () => {
    let undone = 0;
    const result = await waitFor<number>({ timeoutMs: 1000 }, toError, (resolve) => {
      setImmediate(() => {
        resolve(1);
        resolve(2);
      });
      return () => {
        undone += 1;
      };
    });
    expect([result, undone]).toEqual([1, 1]);
  });

  it('unsubscribes if the event fires during subscription', async () => {
    let undone = 0;
    await waitFor<void>({ timeoutMs: 1000 }, toError, (resolve) => {
      resolve();
      return () => {
        undone += 1;
      };
    });
    expect(undone).toBe(1);
  });

  it('rejects on a timeout, an abort, or an already aborted signal', async () => {
    const never = (): (() => void) => () => {};
    await expect(waitFor({ timeoutMs: 10 }, toError, never)).rejects.toThrow('timeout');
    const abort = new AbortController();
    const waiting = waitFor({ timeoutMs: 10_000, signal: abort.signal }, toError, never);
    abort.abort();
    await expect(waiting).rejects.toThrow('aborted');
    let begun = false;
    const late = waitFor({ timeoutMs: 10_000, signal: abort.signal }, toError, () => {
      begun = true;
      return () => {};
    });
    await expect(late).rejects.toThrow('aborted');
    expect(begun).toBe(false);
  });
});

describe('semaphore', () => {
  it('limits concurrency, keeps the order, and continues after failures', async () => {
    let active = 0;
    let peak = 0;
    const order: number[] = [];
    const semaphore = createSemaphore(2);
    const work = async (item: number) => {
      active += 1;
      peak = Math.max(peak, active);
      order.push(item);
      await new Promise((resolve) => setImmediate(resolve));
      active -= 1;
      if (item % 2 === 0) throw new Error(`even ${item}`);
      return item;
    };
    const results = await Promise.allSettled([1, 2, 3, 4, 5, 6].map((item) => semaphore.run(() => work(item))));
    expect(peak).toBe(2);
    expect(order).toEqual([1, 2, 3, 4, 5, 6]);
    expect(results.map(({ status }) => status)).toEqual([
      'fulfilled',
      'rejected',
      'fulfilled',
      'rejected',
      'fulfilled',
      'rejected',
    ]);
  });

  it('removes an aborted task from the queue', async () => {
    const narrow = createSemaphore(1);
    let open = (): void => {};
    const first = narrow.run(
      () =>
        new Promise<void>((resolve) => {
          open = resolve;
        }),
    );
    const abort = new AbortController();
    const second = narrow.run(async () => 'second', abort.signal);
    const third = narrow.run(async () => 'third');
    abort.abort(new Error('left'));
    await expect(second).rejects.toThrow('left');
    open();
    await first;
    expect(await third).toBe('third');
    expect(await narrow.run(async () => 'fourth')).toBe('fourth');
  });
});
