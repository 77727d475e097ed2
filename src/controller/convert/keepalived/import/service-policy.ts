/** Converts the settings that keepalived has for each realserver, but the topology only for a whole service. */
import { type Entry, entry, map, type Origin } from '../../editable-yaml-tree.ts';
import { formatStatement } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import type { NotifyCommands } from './notify-commands.ts';
import type { KeepalivedDestination } from './real-server-block.ts';

/** Builds the entries that say how a service reacts to its checks. lvsctl's defaults differ from keepalived's. */
export function buildFailurePolicy(
  destinations: readonly KeepalivedDestination[],
  usesHashing: boolean,
  at: Origin,
  notes: ImportNotes,
): Entry[] {
  const checked = destinations.filter(({ checks }) => checks.length > 0);
  const [first] = checked;
  // Without checks, the action has no effect. But the default action is not valid for sh and mh without fallback.
  if (first === undefined) return usesHashing ? [entry('on_fail', map(entry('action', 'remove', at)), at)] : [];
  const { startsDown, quiesces } = first.policy;
  for (const { policy, at: other } of checked) {
    if (policy.startsDown !== startsDown) notes.add('lost', other, 'alpha', DIFFERENT_SETTING_REASON);
    if (policy.quiesces !== quiesces) notes.add('lost', other, 'inhibit_on_failure', DIFFERENT_SETTING_REASON);
  }
  return [
    entry('start', startsDown ? 'down' : 'up', at),
    entry('on_fail', map(entry('action', quiesces ? 'quiesce' : 'remove', at)), at),
    entry('fail_open', false, at),
  ];
}

const DIFFERENT_SETTING_REASON = 'all realservers of a service have the same setting; that of the first one is used';

/**
 * Adds the notify commands that all realservers share. A command that differs is not imported, because it must never
 * run for another realserver.
 */
export function addSharedCommands(
  destinations: readonly KeepalivedDestination[],
  commands: NotifyCommands,
  notes: ImportNotes,
): void {
  for (const [key, setting] of [
    ['up', 'notifyUp'],
    ['down', 'notifyDown'],
  ] as const) {
    const statements = destinations.flatMap(({ policy }) => policy[setting] ?? []);
    const [first] = statements;
    const isShared = destinations.every(({ policy }) => policy[setting]?.words.join() === first?.words.join());
    if (first !== undefined && isShared) commands.add(key, first);
    else for (const line of statements) notes.add('lost', line.at, formatStatement(line), DIFFERENT_COMMAND_REASON);
  }
}

const DIFFERENT_COMMAND_REASON =
  'the realservers have different commands; set one `notify` command for the service, which reads LVS_REALSERVER';
