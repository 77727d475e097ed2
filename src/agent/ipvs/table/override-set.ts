/**
 * What operators have said of realservers, as several directors know it: an override, or that it was taken back. Directors that
 * were told different things, or were away, come to the same by telling each other all they know: of each realserver and
 * service the newest word counts, in whatever order and however often the words come. Pure.
 */
import { toCanonicalJson } from '../../../model/config/canonical-json.ts';
import { hasExpired, type Override } from './override.ts';

/** Kept after an override was taken back, so that a director that was away does not bring it up again. */
export interface Tombstone {
  readonly realserver: string;
  /** null: what was said of every service. */
  readonly service: string | null;
  /** Epoch ms. */
  readonly since: number;
}

export interface OverrideSet {
  readonly overrides: readonly Override[];
  readonly removals: readonly Tombstone[];
}

/** 30 days: a director that was away for longer is likelier to be new than to know better. There is one a realserver and service. */
export const TOMBSTONE_TTL_MS = 2_592_000_000;

type Entry = Override | Tombstone;

/** Of each realserver and service the newest word; on a tie the same one everywhere. */
export function mergeOverrides(local: OverrideSet, remote: OverrideSet, wallMs: number): OverrideSet {
  const newest = new Map<string, Entry>();
  for (const entry of [...local.overrides, ...local.removals, ...remote.overrides, ...remote.removals]) {
    const before = newest.get(getTargetKey(entry));
    if (before === undefined || isNewer(entry, before)) newest.set(getTargetKey(entry), entry);
  }
  return dropExpired([...newest.values()], wallMs);
}

/** What still counts, as one text: equal where two directors know the same. */
export function serializeOverrideSet(set: OverrideSet, wallMs: number): string {
  const { overrides, removals } = dropExpired([...set.overrides, ...set.removals], wallMs);
  return [...overrides, ...removals].map(toCanonicalJson).sort().join('\n');
}

/** The overrides, each newer than whatever was known of the same: the clock of whoever said that may have been ahead. */
export function stampOverrides(overrides: readonly Override[], known: OverrideSet): Override[] {
  return overrides.map((override) => ({ ...override, since: findNextTimestamp(override, override.since, known) }));
}

/** That these are taken back, newer than the overrides themselves. */
export function createTombstones(removed: readonly Tombstone[], wallMs: number): Tombstone[] {
  return removed.map(({ realserver, service, since }) => ({ realserver, service, since: Math.max(wallMs, since + 1) }));
}

function findNextTimestamp(target: Entry, since: number, { overrides, removals }: OverrideSet): number {
  const known = [...overrides, ...removals].filter((removal) => getTargetKey(removal) === getTargetKey(target));
  return Math.max(since, ...known.map((removal) => removal.since + 1));
}

/** What has run out is as good as taken back when it was said: an older word must not come up again in its place. */
function dropExpired(entries: readonly Entry[], wallMs: number): OverrideSet {
  const overrides = entries.filter(isOverride).filter((word) => !hasExpired(word, wallMs));
  const ended = entries.filter((word) => !isOverride(word) || hasExpired(word, wallMs));
  const removals = ended.map(({ realserver, service, since }) => ({ realserver, service, since }));
  return { overrides, removals: removals.filter(({ since }) => since > wallMs - TOMBSTONE_TTL_MS) };
}

function isOverride(entry: Entry): entry is Override {
  return 'weight' in entry;
}

function isNewer(entry: Entry, before: Entry): boolean {
  if (entry.since !== before.since) return entry.since > before.since;
  if (isOverride(entry) !== isOverride(before)) return !isOverride(entry);
  return toCanonicalJson(entry) > toCanonicalJson(before);
}

function getTargetKey({ realserver, service }: Entry): string {
  return JSON.stringify([realserver, service]);
}
