/** The set of drains and manual weights that directors replicate to each other. Does no I/O. */
import { toCanonicalJson } from '../../model/config/canonical-json.ts';
import { mergeNewest, TOMBSTONE_TTL_MS } from '../../model/newest-wins.ts';
import { hasExpired, type Override } from '../../model/table/weight-override.ts';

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
  /** An override that has expired stays here as its own tombstone, because its end decides how long it is kept. */
  readonly removals: readonly Tombstone[];
}

/** The maximum lengths of an override's owner and reason in a peer sync datagram. */
const [MAX_OWNER_LENGTH, MAX_REASON_LENGTH] = [255, 1_000] as const;

type Entry = Override | Tombstone;

/** Keeps the newest entry for each realserver and service. */
export function mergeOverrides(local: OverrideSet, remote: OverrideSet, wallMs: number): OverrideSet {
  const isActive = (entry: Entry): entry is Override => isOverride(entry) && !hasExpired(entry, wallMs);
  // In a tie, an entry that has ended wins. Of those, an expired override is kept for longer.
  const rank = (entry: Entry): string => `${isActive(entry) ? 0 : isOverride(entry) ? 2 : 1}${serializeEntry(entry)}`;
  const entries = [...local.overrides, ...local.removals, ...remote.overrides, ...remote.removals];
  const merged = mergeNewest(entries, wallMs, getTargetKey, (entry, other) => rank(entry) > rank(other));
  return { overrides: merged.filter(isActive), removals: merged.filter((entry) => !isActive(entry)) };
}

export function toStoredOverrides({ overrides, removals }: OverrideSet): OverrideSet {
  return {
    overrides: [...overrides, ...removals.filter(isOverride)],
    removals: removals.filter((entry) => !isOverride(entry)),
  };
}

/**
 * Serializes the set in canonical form. Directors that are in sync produce the same text. A peer gets only the start of
 * an expired override, and forgets it sooner, so older tombstones do not count.
 */
export function serializeOverrideSet(set: OverrideSet, wallMs: number): string {
  const { overrides, removals } = mergeOverrides(set, { overrides: [], removals: [] }, wallMs);
  const recent = removals.filter(({ since }) => since > wallMs - TOMBSTONE_TTL_MS).map(toTombstone);
  return [...overrides, ...recent].map(serializeEntry).sort().join('\n');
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
 * Gives each manual weight a timestamp that is later than any known entry for the same realserver and service, so
 * that it wins when directors merge their entries. The current time may be too early for that, because another
 * director's clock may be ahead.
 */
export function stampOverrides(overrides: readonly Override[], known: OverrideSet): Override[] {
  return overrides.map((override) => ({ ...override, since: findNextTimestamp(override, override.since, known) }));
}

/** Each tombstone is newer than its override. */
export function createTombstones(removed: readonly Tombstone[], wallMs: number): Tombstone[] {
  return removed.map(({ realserver, service, since }) => ({ realserver, service, since: Math.max(wallMs, since + 1) }));
}

function findNextTimestamp(target: Entry, since: number, { overrides, removals }: OverrideSet): number {
  const known = [...overrides, ...removals].filter((removal) => getTargetKey(removal) === getTargetKey(target));
  return Math.max(since, ...known.map((removal) => removal.since + 1));
}

function isOverride(entry: Entry): entry is Override {
  return 'weight' in entry;
}

function getTargetKey({ realserver, service }: Entry): string {
  return JSON.stringify([realserver, service]);
}
