/** Converts the `track_interface`, `track_script` and `track_process` blocks of instances and sync groups. */
import { type Entry, entry, type Item, map, type Origin } from '../../editable-yaml-tree.ts';
import { convertScriptWeight } from '../script-weight.ts';
import { getBlockStatements, type KeywordHandlers, parseInteger } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import type { KeepalivedProcess } from './track-process-block.ts';
import type { KeepalivedScript } from './vrrp-script-block.ts';

export type ScriptsByName = ReadonlyMap<string, KeepalivedScript>;

/** The top-level blocks that a tracker can name. */
export interface TrackerDefinitions {
  readonly scripts: ScriptsByName;
  readonly processes: ReadonlyMap<string, KeepalivedProcess | undefined>;
}

export interface KeepalivedTracker {
  readonly kind: 'interfaces' | 'scripts' | 'processes';
  readonly name: string;
  readonly at: Origin;
  /** The effective weight, in the topology's terms. */
  readonly weight: number;
  /** Whether the topology must state the weight, because the line sets one. */
  readonly hasOwnWeight: boolean;
  /** The settings of a process tracker, without `weight`. */
  readonly parts?: readonly Entry[];
}

/** Returns the handlers for the tracker blocks. They append to `into`. */
export function createTrackHandlers(
  into: KeepalivedTracker[],
  { scripts, processes }: TrackerDefinitions,
  notes: ImportNotes,
): KeywordHandlers {
  const collect = (kind: KeepalivedTracker['kind']) => (statement: Statement) => {
    for (const line of getBlockStatements(statement)) {
      const tracker =
        kind === 'processes' ? parseProcessTracker(line, processes, notes) : parseTracker(kind, line, scripts, notes);
      if (tracker !== undefined) into.push(tracker);
    }
  };
  return {
    track_interface: collect('interfaces'),
    track_script: collect('scripts'),
    track_process: collect('processes'),
  };
}

/** A larger weight has the same effect, because a priority is between 1 and 254. */
const MAX_WEIGHT = 253;

/** Parses `NAME [weight NUMBER [reverse|noreverse]]`. */
function parseProcessTracker(
  line: Statement,
  processes: TrackerDefinitions['processes'],
  notes: ImportNotes,
): KeepalivedTracker | undefined {
  const { at } = line;
  const [name = '', option, , direction] = line.words;
  const process = processes.get(name);
  if (process === undefined || (option ?? 'weight') !== 'weight') {
    const cause =
      process === undefined
        ? 'no earlier vrrp_track_process with a process has this name'
        : `${option} is not an option`;
    notes.add('harmless', at, formatStatement(line), `${cause}, so keepalived ignores this line too`);
    return undefined;
  }
  const given = (option === undefined ? undefined : parseInteger(line, notes, 2)) ?? process.weight;
  const isReversed = direction === 'reverse' || (process.isReversed && direction !== 'noreverse');
  const weight = convertScriptWeight(Math.max(-MAX_WEIGHT, Math.min(MAX_WEIGHT, given)), isReversed);
  const parts = [...process.parts, ...(isReversed ? [entry('reverse', true, at)] : [])];
  return { kind: 'processes', name, at, weight, hasOwnWeight: weight !== 0, parts };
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
    notes.add(
      'decide',
      at,
      formatStatement(line),
      'no earlier vrrp_script has this name, so keepalived does not track it either',
    );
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
 * interface loses its weight, and a script with a weight is not tracked. A process keeps its weight.
 */
export function removeWeights(trackers: readonly KeepalivedTracker[], notes: ImportNotes): KeepalivedTracker[] {
  return trackers.flatMap((tracker) => {
    if (tracker.weight === 0 || tracker.kind === 'processes') return [tracker];
    const ignored = tracker.kind === 'scripts' ? 'a script with a weight' : 'the weight of an interface';
    notes.add('harmless', tracker.at, tracker.name, `keepalived also ignores ${ignored} in a member of a sync group`);
    return tracker.kind === 'scripts' ? [] : [{ ...tracker, weight: 0, hasOwnWeight: false }];
  });
}

/** keepalived does not track interfaces and scripts with a weight on the address owner, whose priority is fixed. */
export function removeOwnerWeights(trackers: readonly KeepalivedTracker[], notes: ImportNotes): KeepalivedTracker[] {
  const ignored = trackers.filter(({ weight, kind }) => weight !== 0 && kind !== 'processes');
  for (const { at, name } of ignored)
    notes.add('decide', at, name, 'keepalived also ignores a tracker with a weight if the priority is 255');
  return trackers.filter((tracker) => !ignored.includes(tracker));
}

/** Builds the `track` entry of an instance. Of two trackers with the same name, the first is used. */
export function buildTrackEntry(trackers: readonly KeepalivedTracker[]): Entry[] {
  const kinds = [...Map.groupBy(trackers, ({ kind }) => kind)].map(([kind, all]) => {
    const items = all.filter((tracker) => tracker === all.find(({ name }) => name === tracker.name)).map(toItem);
    return entry(kind, { kind: 'list', items }, items[0]?.at ?? null);
  });
  return kinds.length === 0 ? [] : [entry('track', map(...kinds), kinds[0]?.at ?? null)];
}

function toItem({ name, weight, hasOwnWeight, at, parts = [entry('name', name, at)] }: KeepalivedTracker): Item {
  const [first, ...others] = [...parts, ...(hasOwnWeight ? [entry('weight', weight, at)] : [])];
  return { at, draft: first !== undefined && others.length === 0 ? first.draft : map(first ?? null, ...others) };
}
