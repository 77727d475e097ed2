/**
 * Converts how a service reacts to a failed realserver. keepalived has most of these settings for each realserver, but
 * the topology only for a whole service.
 */
import { type Entry, entry, map, type Origin, values } from '../../editable-yaml-tree.ts';
import type { KeepalivedDestination } from './destinations.ts';
import type { ImportNotes } from './import-notes.ts';
import { NotifyCommands } from './notify-commands.ts';

export interface Scheduler {
  readonly name: string;
  readonly at: Origin;
  /** `port` and `fallback`, if they are set. Only sh and mh read them. */
  readonly flags: ReadonlySet<string>;
}

const REFUSAL = 'keepalived refuses the clients whose hash selects a failed realserver';

/** keepalived has no fallback for sh and mh by default, but lvsctl does. */
export function buildSchedulerEntry(
  scheduler: Scheduler | null,
  destinations: readonly KeepalivedDestination[],
  notes: ImportNotes,
): Entry[] {
  if (scheduler === null) return [];
  const { name, at, flags } = scheduler;
  if (name !== 'sh' && name !== 'mh') return [entry('scheduler', name, at)];
  const quiesces = selectChecked(destinations)[0]?.policy.quiesces ?? false;
  if (quiesces && !flags.has('fallback'))
    notes.add(
      'lost',
      at,
      `inhibit_on_failure without ${name}-fallback`,
      `${REFUSAL}; the topology has \`fallback: true\``,
    );
  const port = flags.has('port') ? entry('flags', values(['port'], at), at) : null;
  return [
    entry(
      'scheduler',
      map(entry('name', name, at), port, entry('fallback', quiesces || flags.has('fallback'), at)),
      at,
    ),
  ];
}

function selectChecked(destinations: readonly KeepalivedDestination[]): KeepalivedDestination[] {
  return destinations.filter(({ checks }) => checks.length > 0);
}

/** Builds the entries that say how a service reacts to its checks. lvsctl's defaults differ from keepalived's. */
export function buildFailurePolicy(
  destinations: readonly KeepalivedDestination[],
  scheduler: Scheduler | null,
  at: Origin,
  notes: ImportNotes,
): Entry[] {
  const usesHashing = /^(sh|mh|dh)$/.test(scheduler?.name ?? '');
  const checked = selectChecked(destinations);
  const [first] = checked;
  // Without checks, the action has no effect. But the default action is not valid for a hash without fallback.
  if (first === undefined) return usesHashing ? [entry('on_fail', map(entry('action', 'remove', at)), at)] : [];
  const { startsDown, quiesces } = first.policy;
  for (const { policy, at: other } of checked) {
    if (policy.startsDown !== startsDown) notes.add('lost', other, 'alpha', DIFFERENT_SETTING_REASON);
    if (policy.quiesces !== quiesces) notes.add('lost', other, 'inhibit_on_failure', DIFFERENT_SETTING_REASON);
  }
  // dh has no fallback.
  const mustRemove = quiesces && scheduler?.name === 'dh';
  if (mustRemove) notes.add('lost', scheduler.at, 'inhibit_on_failure with dh', `${REFUSAL}; the topology removes it`);
  return [
    entry('start', startsDown ? 'down' : 'up', at),
    entry('on_fail', map(entry('action', quiesces && !mustRemove ? 'quiesce' : 'remove', at)), at),
    entry('fail_open', false, at),
  ];
}

const DIFFERENT_SETTING_REASON = 'all realservers of a service have the same setting; that of the first one is used';

/**
 * Converts the notify commands of the realservers. If all realservers have the same commands, they are added to the
 * service's commands. Otherwise each realserver gets a `notify` section of its own.
 */
export function convertRealserverCommands(
  destinations: readonly KeepalivedDestination[],
  service: { readonly commands: NotifyCommands; readonly scriptUser: Entry },
  notes: ImportNotes,
): readonly KeepalivedDestination[] {
  const add = (
    { policy: { notifyUp, notifyDown } }: KeepalivedDestination,
    commands: NotifyCommands,
  ): NotifyCommands => {
    if (notifyUp !== null) commands.add('up', notifyUp);
    if (notifyDown !== null) commands.add('down', notifyDown);
    return commands;
  };
  const variants = new Set(
    destinations.map(({ policy }) => JSON.stringify([policy.notifyUp?.words, policy.notifyDown?.words])),
  );
  if (variants.size === 1 && destinations[0] !== undefined) {
    add(destinations[0], service.commands);
    return destinations;
  }
  return destinations.map((destination) => {
    const own = add(destination, new NotifyCommands(service.scriptUser, notes));
    return { ...destination, parts: [...destination.parts, ...own.buildEntry()] };
  });
}
