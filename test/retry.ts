/** The only way for a test to get a second attempt. The summary of `npm test` lists every retry with its reason. */
import type { TestOptions } from 'vitest';

declare module 'vitest' {
  interface TaskMeta {
    retryReason?: string;
  }
}

/** Use as `it('title', retryBecause('asserts a 100 ms timer, which a busy machine can miss'), ...)`. */
export function retryBecause(reason: string): TestOptions {
  return { retry: 1, meta: { retryReason: reason } };
}
