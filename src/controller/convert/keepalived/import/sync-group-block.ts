/** Converts a `vrrp_sync_group NAME { … }` block. */

import type { Entry, Origin } from '../../editable-yaml-tree.ts';
import { getBlockStatements, type KeywordHandlers, readBlock } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { createNotifyHandlers, NotifyCommands } from './notify-commands.ts';
import { reportIgnored } from './numbers.ts';
import { SKIPPED_IN_SYNC_GROUP } from './skipped-keywords.ts';
import type { Statement } from './statement-parser.ts';
import { createTrackHandlers, type KeepalivedTracker, type TrackerDefinitions } from './track-blocks.ts';

export interface KeepalivedSyncGroup {
  readonly name: string;
  readonly at: Origin;
  /** The instance names that this file uses. */
  readonly members: readonly string[];
  /** The trackers that apply to every member. */
  readonly trackers: readonly KeepalivedTracker[];
  /** Whether the members' own trackers may have weights. */
  readonly allowsWeights: boolean;
  readonly notify: readonly Entry[];
}

export function parseSyncGroup(
  statement: Statement,
  definitions: TrackerDefinitions,
  defaultUser: Entry,
  notes: ImportNotes,
): KeepalivedSyncGroup {
  const commands = new NotifyCommands(defaultUser, notes);
  let members: string[] = [];
  const trackers: KeepalivedTracker[] = [];
  let allowsWeights = false;
  const allowWeights = (): void => {
    allowsWeights = true;
  };
  const handlers: KeywordHandlers = {
    // A line may list one or several members.
    group: (line) => {
      members = [...new Set(getBlockStatements(line).flatMap(({ words }) => words))];
    },
    sync_group_tracking_weight: allowWeights,
    global_tracking: allowWeights,
    ...createTrackHandlers(trackers, definitions, notes),
    ...createNotifyHandlers(commands),
  };
  const lines = getBlockStatements(statement);
  const [, second] = lines.filter(({ words }) => words[0] === 'group');
  if (second !== undefined)
    reportIgnored(
      second,
      'a second list of members ends the vrrp_sync_group; the lines after it have no effect',
      notes,
    );
  readBlock(
    second === undefined ? lines : lines.slice(0, lines.indexOf(second)),
    handlers,
    SKIPPED_IN_SYNC_GROUP,
    notes,
  );
  const { at, words } = statement;
  return { name: words[1] ?? '', at, members, trackers, allowsWeights, notify: commands.buildEntry() };
}
