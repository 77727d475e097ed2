/** Converts the `track_interface`, `track_script` and `track_process` blocks of instances and sync groups. */

import { type Entry, entry, type Item, map, type Origin } from '../../editable-yaml-tree.ts';
import { convertScriptWeight, TRACKER_WEIGHTS } from '../script-weight.ts';
import { getBlockStatements, type KeywordHandlers } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { clamp, readInteger, reportIgnored } from './numbers.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { type KeepalivedProcess, readWeightOption, TRACKER_WEIGHT } from './track-process-block.ts';
import type { KeepalivedScript } from './vrrp-script-block.ts';

export type ScriptsByName = ReadonlyMap<string, KeepalivedScript | undefined>;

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
  const add = (line: Statement, tracker: KeepalivedTracker | undefined): void => {
    if (tracker === undefined) return;
    if (into.some((other) => isSameObject(other, tracker)))
      reportIgnored(line, 'an earlier line tracks the same name', notes);
    else into.push(tracker);
  };
  const collect = (kind: KeepalivedTracker['kind']) => (statement: Statement) => {
    for (const line of getBlockStatements(statement))
      add(
        line,
        kind === 'processes' ? parseProcessTracker(line, processes, notes) : parseTracker(kind, line, scripts, notes),
      );
  };
  return {
    track_interface: collect('interfaces'),
    track_script: collect('scripts'),
    track_process: collect('processes'),
  };
}

export function isSameObject(one: KeepalivedTracker, other: KeepalivedTracker): boolean {
  return one.kind === other.kind && one.name === other.name;
}

const DIRECTIONS = ['reverse', 'noreverse'];

function hasValidOptions(line: Statement, notes: ImportNotes): boolean {
  const [, option, weight] = line.words;
  if (option === undefined || (option === 'weight' && weight !== undefined)) return true;
  return reportIgnored(line, 'it expects only `weight NUMBER` after the name; write one name per line', notes) ?? false;
}

/** Parses `NAME [weight NUMBER [reverse|noreverse]]`. */
function parseProcessTracker(
  line: Statement,
  processes: TrackerDefinitions['processes'],
  notes: ImportNotes,
): KeepalivedTracker | undefined {
  const { at } = line;
  const [name = '', option] = line.words;
  const process = processes.get(name);
  if (process === undefined) {
    const reason = 'no earlier vrrp_track_process with a process has this name, so keepalived ignores this line too';
    notes.add('harmless', at, formatStatement(line), reason);
    return undefined;
  }
  if (!hasValidOptions(line, notes)) return undefined;
  const direction = readWeightOption(line, 3, DIRECTIONS, notes);
  const given = (option === undefined ? undefined : readInteger(line, TRACKER_WEIGHT, notes, 2)) ?? process.weight;
  const isReversed = direction === 'reverse' || (process.isReversed && direction !== 'noreverse');
  const weight = convertScriptWeight(clamp(given, TRACKER_WEIGHTS), isReversed);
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
  const [name = '', option] = line.words;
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
  if (!hasValidOptions(line, notes)) return undefined;
  const direction = readWeightOption(line, 3, DIRECTIONS, notes);
  const own = option === undefined ? undefined : readInteger(line, TRACKER_WEIGHT, notes, 2);
  if (direction === (defaults.isReversed ? 'noreverse' : 'reverse'))
    notes.add('lost', at, formatStatement(line), `lvsctl can reverse only a whole script, so ${direction} is ignored`);
  const weight = convertScriptWeight(clamp(own ?? defaults.weight, TRACKER_WEIGHTS), defaults.isReversed);
  return { kind, name: 'part' in defaults ? defaults.part.key : name, at, weight, hasOwnWeight: own !== undefined };
}

/**
 * Applies keepalived's rule for a member of a sync group without `sync_group_tracking_weight`: a script with a weight
 * is not tracked. keepalived logs that it also ignores the weight of an interface, but still applies it (vrrp.c).
 */
export function removeWeights(trackers: readonly KeepalivedTracker[], notes: ImportNotes): KeepalivedTracker[] {
  const ignored = trackers.filter(({ weight, kind }) => weight !== 0 && kind === 'scripts');
  for (const { at, name } of ignored)
    notes.add('harmless', at, name, 'keepalived also ignores a script with a weight in a member of a sync group');
  return trackers.filter((tracker) => !ignored.includes(tracker));
}

/** keepalived does not track interfaces and scripts with a weight on the address owner, whose priority is fixed. */
export function removeOwnerWeights(trackers: readonly KeepalivedTracker[], notes: ImportNotes): KeepalivedTracker[] {
  const ignored = trackers.filter(({ weight, kind }) => weight !== 0 && kind !== 'processes');
  for (const { at, name } of ignored)
    notes.add('decide', at, name, 'keepalived also ignores a tracker with a weight if the priority is 255');
  return trackers.filter((tracker) => !ignored.includes(tracker));
}

/** Adds the trackers of the sync group. They replace the instance's own tracker, unless that has weight 0 (vrrp.c). */
export function mergeGroupTrackers(
  own: readonly KeepalivedTracker[],
  group: readonly KeepalivedTracker[],
): KeepalivedTracker[] {
  const kept = own.filter((tracker) => tracker.weight === 0 || !group.some((other) => isSameObject(other, tracker)));
  return [...kept, ...group.filter((tracker) => !kept.some((other) => isSameObject(other, tracker)))];
}

export function buildTrackEntry(trackers: readonly KeepalivedTracker[]): Entry[] {
  const kinds = [...Map.groupBy(trackers, ({ kind }) => kind)].map(([kind, all]) => {
    const items = all.map(toItem);
    return entry(kind, { kind: 'list', items }, items[0]?.at ?? null);
  });
  return kinds.length === 0 ? [] : [entry('track', map(...kinds), kinds[0]?.at ?? null)];
}

function toItem({ name, weight, hasOwnWeight, at, parts = [entry('name', name, at)] }: KeepalivedTracker): Item {
  const [first, ...others] = [...parts, ...(hasOwnWeight ? [entry('weight', weight, at)] : [])];
  return { at, draft: first !== undefined && others.length === 0 ? first.draft : map(first ?? null, ...others) };
}
