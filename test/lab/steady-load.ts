/** Steady traffic for tests that must not lose a request. */
import { expect } from 'vitest';
import type { Lab } from '../../vm-lab/open-running-lab.ts';
import { startRequests } from '../../vm-lab/traffic.ts';

/** Runs `work` while each URL gets 20 new connections a second, and requires that no request fails. */
export async function withoutFailedRequests<Result>(lab: Lab, urls: readonly string[], work: () => Promise<Result>) {
  const loads = urls.map((url) => startRequests(lab, url, { timeoutMs: 5_000, intervalMs: 50, freshSource: true }));
  try {
    for (const load of loads) await load.until(({ succeeded }) => succeeded > 20, 30_000);
    const result = await work();
    const doneMs = Date.now();
    for (const load of loads) await load.until(({ lastSuccessMs }) => lastSuccessMs > doneMs + 1_000, 30_000);
    return result;
  } finally {
    for (const [index, load] of loads.entries()) {
      const { causes, failed, sent } = await load.stop();
      console.log(`${urls[index]}: ${failed} of ${sent} requests failed`);
      expect.soft(causes).toEqual({});
    }
  }
}
