/**
 * Describes the VRRP instances and sync groups that notify commands and alerts report on, and their possible states.
 * The code calls these instances and groups subjects. Does no I/O.
 */
import type { Config } from '../../model/config/config.ts';
import { findRenames, type Renames } from '../../model/config/renamed-instances.ts';
import type { NotifyConfig } from '../../model/config/schema/notify.ts';

/**
 * State names as in keepalived. STOP means that the virtual router has stopped on this director. UP and DOWN apply to
 * services.
 */
export type NotifiedState = 'MASTER' | 'BACKUP' | 'FAULT' | 'STOP' | 'UP' | 'DOWN';

export interface VrrpSubject {
  readonly type: 'INSTANCE' | 'GROUP';
  readonly name: string;
  /** The VRRP instances that determine the state: the instance itself, or the members of the sync group. */
  readonly members: readonly string[];
  readonly vips: readonly string[];
  readonly notify: NotifyConfig;
  readonly alert: boolean;
}

export function toSubjectKey({ type, name }: { readonly type: string; readonly name: string }): string {
  return `${type} ${name}`;
}

/** Returns the instances that this director takes part in, and the sync groups that contain any of them. */
export function listVrrpSubjects({ instances, syncGroups }: Config, self: string): VrrpSubject[] {
  const localInstances = instances.filter(({ speakers }) => speakers.some(({ director }) => director === self));
  const listVips = (names: readonly string[]): string[] =>
    localInstances
      .filter(({ name }) => names.includes(name))
      .flatMap(({ vips, extraVips }) => [...vips, ...extraVips].map(({ address }) => address));
  const instanceSubjects = localInstances.map(({ name, notify, alert }): VrrpSubject => {
    const members = [name];
    return { type: 'INSTANCE', name, members, vips: listVips(members), notify, alert };
  });
  const groups = syncGroups.flatMap(({ name, members: all, notify, alert }): VrrpSubject[] => {
    const members = all.filter((member) => localInstances.some((instance) => instance.name === member));
    return members.length === 0 ? [] : [{ type: 'GROUP', name, members, vips: listVips(members), notify, alert }];
  });
  return [...instanceSubjects, ...groups];
}

/** Returns the new keys of the renamed instances and sync groups, by old key. */
export function findRenamedSubjects(before: readonly VrrpSubject[], after: readonly VrrpSubject[]): Renames {
  const list = (subjects: readonly VrrpSubject[], type: VrrpSubject['type']) =>
    subjects.flatMap((subject) => (subject.type === type ? [{ name: toSubjectKey(subject), vips: subject.vips }] : []));
  const types = ['INSTANCE', 'GROUP'] as const;
  return new Map(types.flatMap((type) => [...findRenames(list(before, type), list(after, type))]));
}

/**
 * Converts the state of a VRRP instance to the state that notifications report. Returns undefined for a transient
 * state, or for an unknown state from another release.
 */
export function toNotifiedState(state: string): NotifiedState | undefined {
  if (state === 'INIT') return 'STOP';
  return state === 'MASTER' || state === 'BACKUP' || state === 'FAULT' ? state : undefined;
}

/**
 * Returns the state of a sync group. The group is STOP or FAULT as soon as one member is in that state. It is MASTER
 * only when all members are MASTER. Members change state one by one, and these rules keep the group from reporting a
 * false state in between.
 */
export function getGroupState(members: readonly (NotifiedState | undefined)[]): NotifiedState | undefined {
  if (members.some((state) => state === undefined)) return undefined;
  if (members.includes('STOP')) return 'STOP';
  if (members.includes('FAULT')) return 'FAULT';
  return members.every((state) => state === 'MASTER') ? 'MASTER' : 'BACKUP';
}
