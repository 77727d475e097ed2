/**
 * Limits the rate of progress messages in plain output, where every update is a new line. A new message is printed
 * immediately. A message that differs from the previous one only in its numbers is printed at most every 10 seconds.
 */
import { getSystem } from '../system.ts';

const THROTTLE_MS = 10_000;

type ProgressCallback = (host: string, what: string) => void;

export function throttleProgress(
  report: ProgressCallback,
  now: () => number = () => getSystem().now(),
): ProgressCallback {
  const lastReported = new Map<string, { readonly what: string; readonly atMs: number }>();
  return (host, what) => {
    const last = lastReported.get(host);
    const nowMs = now();
    if (last !== undefined) {
      if (last.what === what) return;
      if (maskNumbers(last.what) === maskNumbers(what) && nowMs - last.atMs < THROTTLE_MS) return;
    }
    lastReported.set(host, { what, atMs: nowMs });
    report(host, what);
  };
}

function maskNumbers(text: string): string {
  return text.replace(/\d+/g, '#');
}
