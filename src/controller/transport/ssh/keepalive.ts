/** A host that says nothing any more is given up, one that is only slow is not. */
import type { Duplex } from 'node:stream';

/** How often the host is asked whether it is there. */
export const ASKED_EVERY_MS = 5_000;
/** So many questions without a word, and it is given up: after 25 to 30 s. Counted, since a laptop that sleeps hears nothing either. */
const PATIENCE = 5;

/**
 * Whatever comes counts, not only answers: those wait behind what is being sent, which on a slow link takes longer than any patience.
 * @param stream - to the host; watched until it is closed
 */
export function onSilence(stream: Duplex, giveUp: () => void, everyMs = ASKED_EVERY_MS): void {
  let unanswered = 0;
  const timer = setInterval(() => {
    unanswered += 1;
    if (unanswered <= PATIENCE) return;
    clearInterval(timer);
    giveUp();
  }, everyMs);
  timer.unref();
  stream.on('data', () => {
    unanswered = 0;
  });
  stream.once('close', () => clearInterval(timer));
}
