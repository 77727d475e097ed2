/** Verifies the notify commands and the trackers that stand for a program on the director itself. Does no I/O. */

import { createFinding, type Finding } from '../../../model/finding.ts';
import type { FindingCode } from '../../../model/finding-table.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import {
  describeDenial,
  describeLateEnd,
  describeProgress,
  describeUnknownAnswer,
  isInProgress,
  listMasterFailures,
} from '../../../model/status/notify-commands.ts';
import type { NotifyState } from '../../../model/status/notify-state.ts';
import { formatTrackerAlarm, listOwnedTrackers, listSickTrackers } from '../../../model/status/vrrp-tracker-status.ts';

export function verifyApplications(director: string, state: AgentState): Finding[] {
  return [
    ...(state.commands ?? []).flatMap((own) => verifyCommands(director, own, state.at)),
    // vrrp-state.ts reports those of the instances.
    ...listOwnedTrackers(state)
      .filter(({ tracker, instance }) => instance === null && tracker.state === 'unknown')
      .map(({ tracker: { kind, name } }) =>
        createFinding('state.tracker_pending', { director }, `${kind} ${name} has no result yet on ${director}`),
      ),
    ...listSickTrackers(state).map(({ tracker, instance, owner, isServing }) => {
      const effect = isServing ? `${director} still gets the clients of ${owner}` : `${director} cannot serve ${owner}`;
      const message = `${director}: ${formatTrackerAlarm(tracker)[0]}; ${effect}`;
      const hint = `repair what the tracker watches on ${director}; the director then returns to service by itself`;
      return createFinding('state.tracker_down', { director, instance }, message, [hint]);
    }),
  ];
}

/** A failed command is only a warning, because many scripts exit with an error although they have done their work. */
function verifyCommands(director: string, own: NotifyState, nowMs: number): Finding[] {
  const [instance = null] = own.instances;
  const retry = `correct the cause, and then run on ${director}: lvs-agent ctl retry ${instance}`;
  const isPending = own.role === 'MASTER' && isInProgress(own);
  const texts: [FindingCode, string | readonly string[] | undefined, ...hints: string[]][] = [
    ['state.master_command_failed', listMasterFailures(own), retry],
    ['state.confirm_denied', describeDenial(own), retry],
    [
      'state.confirm_unknown',
      describeUnknownAnswer(own),
      'check the service that the command asks; no VIP moves for this',
    ],
    [
      'state.command_out_of_order',
      describeLateEnd(own),
      `run on ${director}: lvs-agent ctl retry ${instance}`,
      'to prevent it, set notify.timeout to a duration',
    ],
    [
      'state.master_command_pending',
      isPending ? `${own.name} is MASTER, but ${describeProgress(own, nowMs)}` : undefined,
    ],
  ];
  return texts.flatMap(([code, text = [], ...hints]) =>
    [text].flat().map((message) => createFinding(code, { director, instance }, `${director}: ${message}`, hints)),
  );
}
