/** Follows the directors' connection entries from one reading to the next, to find the silent ones. Does no I/O. */
import { type ConnectionEntry, getConnectionKey } from '../../../model/ipvs-connection.ts';

export interface ObservedEntry extends ConnectionEntry {
  /** The entry has had no packet for at least this long. */
  readonly silentMs: number;
}

interface Observation {
  readonly expiresInSeconds: number;
  /** The timer's value, and the time, at the first reading since the last packet. */
  readonly start: { readonly expiresInSeconds: number; readonly atMs: number };
}

/** The entries of one director. */
export class EntryHistory {
  #observations = new Map<string, Observation>();

  /**
   * Measures how far each timer has run down. The timer's full value is not used, because another program may have
   * set it. A timer also jumps down when the state or the timeout changes, so the time that has passed is a limit.
   */
  observe(entries: readonly ConnectionEntry[], nowMs: number): ObservedEntry[] {
    const before = this.#observations;
    this.#observations = new Map();
    return entries.map((entry) => {
      const { expiresInSeconds } = entry;
      const key = `${getConnectionKey(entry)} ${entry.state}`;
      const last = before.get(key);
      const isSilent = last !== undefined && expiresInSeconds <= last.expiresInSeconds;
      const start = isSilent ? last.start : { expiresInSeconds, atMs: nowMs };
      this.#observations.set(key, { expiresInSeconds, start });
      return { ...entry, silentMs: Math.min((start.expiresInSeconds - expiresInSeconds) * 1000, nowMs - start.atMs) };
    });
  }
}
