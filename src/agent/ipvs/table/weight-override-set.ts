/**
 * The set of weight overrides and tombstones (markers for removed overrides) that directors replicate to each other.
 * For each realserver and service, the newest entry wins. Directors that received different commands, or were offline,
 * reach the same state by exchanging their full sets. The order and number of exchanges do not matter. Does no I/O.
 */
import { toCanonicalJson } from '../../../model/config/canonical-json.ts';
import { hasExpired, type Override } from './weight-override.ts';

/** Records that an override was removed, so that a director that was offline does not restore it. */
export interface Tombstone {
  readonly realserver: string;
  /** The service of the removed override, or null if the override applied to all services. */
  readonly service: string | null;
  /** When the override was removed, in epoch ms. */
  readonly since: number;
}

export interface OverrideSet {
  readonly overrides: readonly Override[];
  readonly removals: readonly Tombstone[];
}

/**
 * How long a tombstone (the marker for a removed override) is kept: 30 days. That is long enough, because a director
 * that was offline for longer has probably been reinstalled. There is at most one tombstone per realserver and service.
 */
export const TOMBSTONE_TTL_MS = 2_592_000_000;

/** The maximum lengths of an override's owner and reason in a peer sync datagram. */
const [MAX_OWNER_LENGTH, MAX_REASON_LENGTH] = [255, 1_000] as const;

type Entry = Override | Tombstone;

/**
 * Merges the local weight overrides with those of a peer, and keeps the newest entry for each realserver and service.
 * Between entries of the same age, every director chooses the same one.
 */
export function mergeOverrides(local: OverrideSet, remote: OverrideSet, wallMs: number): OverrideSet {
  const newest = new Map<string, Entry>();
  for (const entry of [...local.overrides, ...local.removals, ...remote.overrides, ...remote.removals]) {
    const before = newest.get(getTargetKey(entry));
    if (before === undefined || isNewer(entry, before)) newest.set(getTargetKey(entry), entry);
  }
  return dropExpired([...newest.values()], wallMs);
}

/** Serializes the unexpired entries in canonical form. Directors that are in sync produce the same text. */
export function serializeOverrideSet(set: OverrideSet, wallMs: number): string {
  const { overrides, removals } = dropExpired([...set.overrides, ...set.removals], wallMs);
  return [...overrides, ...removals].map(serializeEntry).sort().join('\n');
}

/** Returns the part of an override that peer sync transmits: no unknown fields, and texts that fit a datagram. */
export function toSyncedOverride({ realserver, service, weight, owner, reason, since, until }: Override): Override {
  const shorten = (text: string, length: number): string => text.slice(0, length).toWellFormed();
  return {
    realserver,
    service,
    weight,
    owner: shorten(owner, MAX_OWNER_LENGTH),
    reason: reason === null ? null : shorten(reason, MAX_REASON_LENGTH),
    since,
    until,
  };
}

/** Serializes only what peer sync transmits, because directors can never agree on anything else. */
function serializeEntry(entry: Entry): string {
  return toCanonicalJson(isOverride(entry) ? toSyncedOverride(entry) : toTombstone(entry));
}

function toTombstone({ realserver, service, since }: Entry): Tombstone {
  return { realserver, service, since };
}

/**
 * Gives each weight override a timestamp that is later than any known entry for the same realserver and service, so
 * that it wins when directors merge their entries. The current time may be too early for that, because another
 * director's clock may be ahead.
 */
export function stampOverrides(overrides: readonly Override[], known: OverrideSet): Override[] {
  return overrides.map((override) => ({ ...override, since: findNextTimestamp(override, override.since, known) }));
}

/**
 * Creates a tombstone (a marker for a removed override) for each removed override. Each tombstone is newer than its
 * override.
 */
export function createTombstones(removed: readonly Tombstone[], wallMs: number): Tombstone[] {
  return removed.map(({ realserver, service, since }) => ({ realserver, service, since: Math.max(wallMs, since + 1) }));
}

function findNextTimestamp(target: Entry, since: number, { overrides, removals }: OverrideSet): number {
  const known = [...overrides, ...removals].filter((removal) => getTargetKey(removal) === getTargetKey(target));
  return Math.max(since, ...known.map((removal) => removal.since + 1));
}

/**
 * Replaces expired overrides with tombstones (markers for removed overrides), so that an older entry cannot reappear.
 * Also drops tombstones that are too old.
 */
function dropExpired(entries: readonly Entry[], wallMs: number): OverrideSet {
  const overrides = entries.filter(isOverride).filter((entry) => !hasExpired(entry, wallMs));
  const ended = entries.filter((entry) => !isOverride(entry) || hasExpired(entry, wallMs));
  const removals = ended.map((entry) => (isOverride(entry) ? toTombstone(entry) : entry));
  return { overrides, removals: removals.filter(({ since }) => since > wallMs - TOMBSTONE_TTL_MS) };
}

function isOverride(entry: Entry): entry is Override {
  return 'weight' in entry;
}

function isNewer(entry: Entry, before: Entry): boolean {
  if (entry.since !== before.since) return entry.since > before.since;
  if (isOverride(entry) !== isOverride(before)) return !isOverride(entry);
  return serializeEntry(entry) > serializeEntry(before);
}

function getTargetKey({ realserver, service }: Entry): string {
  return JSON.stringify([realserver, service]);
}
