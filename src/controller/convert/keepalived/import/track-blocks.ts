/** Converts the `track_interface` and `track_script` blocks of instances and sync groups. */
import { type Entry, entry, type Item, map, type Origin, value } from '../../editable-yaml-tree.ts';
import { convertScriptWeight } from '../script-weight.ts';
import { formatStatement, getBlockStatements, type KeywordHandlers, parseInteger } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import type { Statement } from './statement-parser.ts';
import type { KeepalivedScript } from './vrrp-script-block.ts';

export type ScriptsByName = ReadonlyMap<string, KeepalivedScript>;

export interface KeepalivedTracker {
  readonly kind: 'interfaces' | 'scripts';
  readonly name: string;
  readonly at: Origin;
  /** The effective weight, in the topology's terms. */
  readonly weight: number;
  /** Whether the topology must state the weight, because the line sets one. */
  readonly hasOwnWeight: boolean;
}

/** Returns the handlers for the tracker blocks. They append to `into`. */
export function createTrackHandlers(
  into: KeepalivedTracker[],
  scripts: ScriptsByName,
  notes: ImportNotes,
): KeywordHandlers {
  const collect = (kind: KeepalivedTracker['kind']) => (statement: Statement) => {
    for (const line of getBlockStatements(statement)) {
      const tracker = parseTracker(kind, line, scripts, notes);
      if (tracker !== undefined) into.push(tracker);
    }
  };
  return { track_interface: collect('interfaces'), track_script: collect('scripts') };
}

/** Parses `NAME [weight NUMBER [reverse|noreverse]]`. */
function parseTracker(
  kind: KeepalivedTracker['kind'],
  line: Statement,
  scripts: ScriptsByName,
  notes: ImportNotes,
): KeepalivedTracker | undefined {
  const { at } = line;
  const [name = '', option, , direction] = line.words;
  const defaults = kind === 'scripts' ? scripts.get(name) : { weight: 0, isReversed: false };
  if (defaults === undefined) {
    notes.add('harmless', at, formatStatement(line), 'no vrrp_script has this name, so keepalived ignores it too');
    return undefined;
  }
  const own = option === 'weight' ? parseInteger(line, notes, 2) : undefined;
  const usualDirection = defaults.isReversed ? 'reverse' : 'noreverse';
  if (option !== undefined && option !== 'weight')
    notes.add('lost', at, formatStatement(line), 'expected `weight NUMBER` after the name; write one name per line');
  else if (direction !== undefined && direction !== usualDirection)
    notes.add('lost', at, formatStatement(line), `lvsctl can reverse only a whole script, so ${direction} is ignored`);
  const weight = convertScriptWeight(own ?? defaults.weight, defaults.isReversed);
  return { kind, name, at, weight, hasOwnWeight: own !== undefined };
}

/**
 * Applies keepalived's rule for a member of a sync group without `sync_group_tracking_weight` (vrrp.c): a tracked
 * interface loses its weight, and a script with a weight is not tracked.
 */
export function removeWeights(trackers: readonly KeepalivedTracker[], notes: ImportNotes): KeepalivedTracker[] {
  return trackers.flatMap((tracker) => {
    if (tracker.weight === 0) return [tracker];
    const ignored = tracker.kind === 'scripts' ? 'a script with a weight' : 'the weight of an interface';
    notes.add('harmless', tracker.at, tracker.name, `keepalived also ignores ${ignored} in a member of a sync group`);
    return tracker.kind === 'scripts' ? [] : [{ ...tracker, weight: 0, hasOwnWeight: false }];
  });
}

/** Builds the `track` entry of an instance. Of two trackers with the same name, the first is used. */
export function buildTrackEntry(trackers: readonly KeepalivedTracker[]): Entry[] {
  const kinds = [...Map.groupBy(trackers, ({ kind }) => kind)].map(([kind, all]) => {
    const items = all.filter((tracker) => tracker === all.find(({ name }) => name === tracker.name)).map(toItem);
    return entry(kind, { kind: 'list', items }, items[0]?.at ?? null);
  });
  return kinds.length === 0 ? [] : [entry('track', map(...kinds), kinds[0]?.at ?? null)];
}

function toItem({ name, weight, hasOwnWeight, at }: KeepalivedTracker): Item {
  return { at, draft: hasOwnWeight ? map(entry('name', name, at), entry('weight', weight, at)) : value(name) };
}
