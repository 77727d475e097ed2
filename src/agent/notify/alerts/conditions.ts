/** Lists the conditions that matter to the clients without any change of a VRRP state. Does no I/O. */

import type { TrackerState } from '../../../model/status/agent-state.ts';
import {
  describeDenial,
  describeLateEnd,
  isInProgress,
  listMasterFailures,
} from '../../../model/status/notify-commands.ts';
import type { NotifyState } from '../../../model/status/notify-state.ts';
import { describeSecondWriters } from '../../../model/status/roles-and-standbys.ts';
import type { ServiceWithReserves } from '../../checks/service-health-evaluator.ts';
import { toSubjectKey, type VrrpSubject } from '../instances-and-sync-groups.ts';
import { hasCommands } from '../scripts/notifier.ts';
import type { Condition } from './alerter.ts';

/**
 * @param trackers - those with `on_fail: hand_over`, and those of the announcements
 */
export function listConditions(
  subjects: readonly VrrpSubject[],
  commands: readonly NotifyState[],
  trackers: readonly TrackerState[],
  services: readonly ServiceWithReserves[],
): Condition[] {
  const byName = new Map(commands.map((own) => [`${own.kind.toUpperCase()} ${own.name}`, own]));
  const watched = subjects.filter((subject) => subject.alert && hasCommands(subject));
  return [
    ...watched.map((own) => describeCommands(own, byName.get(toSubjectKey(own)))),
    ...trackers.map(describeTracker),
    ...services.map((own) => (own.service.oneWriter ? describeWriter(own) : describeStandbys(own))),
  ];
}

function describeCommands({ type, name: own }: VrrpSubject, state: NotifyState | undefined): Condition {
  const [kind, name] = ['command' as const, type === 'GROUP' ? `sync group ${own}` : own];
  if (state === undefined) return { kind, name, isBad: undefined, cause: '' };
  const problem = listMasterFailures(state)[0] ?? describeDenial(state) ?? describeLateEnd(state);
  if (problem !== undefined) return { kind, name, isBad: true, cause: problem };
  if (state.role !== 'MASTER') return { kind, name, isBad: false, cause: `the director is ${state.role} now` };
  const isOpen = isInProgress(state) || state.confirmation?.answer === 'unknown';
  return { kind, name, isBad: isOpen ? undefined : false, cause: 'the notify commands for MASTER have succeeded' };
}

function describeTracker({ kind, name, state, isDown, error }: TrackerState): Condition {
  const cause = isDown ? (error ?? 'its tracker counts as down') : 'its tracker has recovered';
  return { kind: 'tracker', name: `${kind} ${name}`, isBad: state === 'unknown' ? undefined : isDown, cause };
}

function describeWriter({ service: { name }, writer }: ServiceWithReserves): Condition {
  if (writer?.claimants.length)
    return { kind: 'writer', name, isBad: true, cause: describeSecondWriters(name, writer) };
  return {
    kind: 'writer',
    name,
    isBad: writer?.realserver ? false : undefined,
    cause: `service ${name} has one writer again`,
  };
}

function describeStandbys({ service: { name }, health: { standbys, quorum } }: ServiceWithReserves): Condition {
  const cause = standbys === null ? 'they get no new connections' : 'too few of its other realservers can serve';
  return { kind: 'standby', name, isBad: quorum === 'unknown' ? undefined : standbys !== null, cause };
}
