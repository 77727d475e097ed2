/** Detects a dead SSH connection without dropping one that is only slow. */
import type { Duplex } from 'node:stream';

export const KEEPALIVE_INTERVAL_MS = 5_000;
/**
 * The number of keepalive intervals (5 s each) that may pass without data before the connection is dropped. Counting
 * timer ticks instead of elapsed time means that the time during which a laptop is suspended does not count.
 */
const MAX_MISSED_KEEPALIVES = 5;

/**
 * Calls `onTimeout` if no data arrives for too long. Any received data counts as a sign of life, not only keepalive
 * replies. On a slow link, keepalives can wait behind an upload for a long time.
 * @param stream - the stream to the host, watched until it closes
 */
export function watchForDeadConnection(stream: Duplex, onTimeout: () => void, everyMs = KEEPALIVE_INTERVAL_MS): void {
  let unanswered = 0;
  const timer = setInterval(() => {
    unanswered += 1;
    if (unanswered <= MAX_MISSED_KEEPALIVES) return;
    clearInterval(timer);
    onTimeout();
  }, everyMs);
  timer.unref();
  stream.on('data', () => {
    unanswered = 0;
  });
  stream.once('close', () => clearInterval(timer));
}
