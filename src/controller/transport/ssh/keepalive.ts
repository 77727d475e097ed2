/** A host that says nothing any more is given up, one that is only slow is not. */
import type { Duplex } from 'node:stream';

/** How often the host is asked whether it is there. */
export const KEEPALIVE_INTERVAL_MS = 5_000;
/** So many questions without a word, and it is given up: after 25 to 30 s. Counted, since a laptop that sleeps hears nothing either. */
const MAX_MISSED_KEEPALIVES = 5;

/**
 * Whatever comes counts, not only answers: those wait behind what is being sent, which on a slow link takes longer than any patience.
 * @param stream - to the host; watched until it is closed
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
