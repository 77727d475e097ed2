/** Detects a dead SSH connection without dropping one that is only slow. */
import type { Duplex } from 'node:stream';

export const KEEPALIVE_INTERVAL_MS = 5_000;
/**
 * The connection is dropped after 25 to 30 s without data. Counting intervals instead of time tolerates a suspended
 * laptop.
 */
const MAX_MISSED_KEEPALIVES = 5;

/**
 * Any received data resets the count, because keepalives queue behind an upload and can be delayed for long on a slow
 * link.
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
