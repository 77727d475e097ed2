/** Verifies the notify commands and the trackers that stand for a program on the director itself. Does no I/O. */

import type { AgentState } from '../../../model/status/agent-state.ts';
import { type DirectorView, findReadState } from '../../../model/status/director-view.ts';
import {
  describeDenial,
  describeLateEnd,
  describeProgress,
  describeUnknownAnswer,
  formatCommandAlarms,
  isInProgress,
  listMasterFailures,
} from '../../../model/status/notify-commands.ts';
import type { NotifyState } from '../../../model/status/notify-state.ts';
import type { VerificationFinding } from '../../../model/status/verification.ts';
import { formatTrackerAlarm, listOwnedTrackers, listSickTrackers } from '../../../model/status/vrrp-tracker-status.ts';
import { createStateFinding, hasCode, type StateCode } from './state-finding.ts';

export function verifyApplications(director: string, state: AgentState): VerificationFinding[] {
  return [
    ...(state.commands ?? []).flatMap((own) => verifyCommands(director, own, state.at)),
    // vrrp-state.ts reports those of the instances.
    ...listOwnedTrackers(state)
      .filter(({ tracker, instance }) => instance === null && tracker.state === 'unknown')
      .map(({ tracker: { kind, name } }) =>
        createStateFinding('state.tracker_pending', { director }, `${kind} ${name} has no result yet on ${director}`),
      ),
    ...listSickTrackers(state).map(({ tracker, instance, owner, isServing }) => {
      const effect = isServing ? `${director} still gets the clients of ${owner}` : `${director} cannot serve ${owner}`;
      const message = `${director}: ${formatTrackerAlarm(tracker)[0]}; ${effect}`;
      const hint = `repair what the tracker watches on ${director}; the director then returns to service by itself`;
      return createStateFinding('state.tracker_down', { director, instance }, message, [hint]);
    }),
  ];
}

/** Lists the alarms of an agent that {@link verifyApplications} reports with their own codes. */
export function listApplicationAlarms(state: AgentState): Set<string> {
  const trackers = listSickTrackers(state).flatMap(({ tracker }) => formatTrackerAlarm(tracker));
  return new Set([...(state.commands ?? []).flatMap(formatCommandAlarms), ...trackers]);
}

/** A failed command is only a warning, because many scripts exit with an error although they have done their work. */
function verifyCommands(director: string, own: NotifyState, nowMs: number): VerificationFinding[] {
  const [instance = null] = own.instances;
  const retry = `correct the cause, and then run on ${director}: lvs-agent ctl retry ${instance}`;
  const isPending = own.role === 'MASTER' && isInProgress(own);
  const texts: [StateCode, string | readonly string[] | undefined, ...hints: string[]][] = [
    ['state.master_command_failed', listMasterFailures(own), retry],
    ['state.confirm_denied', describeDenial(own), retry],
    [
      'state.confirm_unknown',
      describeUnknownAnswer(own),
      'check the service that the command asks; no role moves for this',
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
    [text].flat().map((message) => createStateFinding(code, { director, instance }, `${director}: ${message}`, hints)),
  );
}

/** Whether a finding shows that the clients reach a director whose own program or address does not work. */
export function showsDeadApplication(finding: VerificationFinding, views: readonly DirectorView[]): boolean {
  if (hasCode(finding, 'state.confirm_denied')) return true;
  const state = hasCode(finding, 'state.tracker_down') ? findReadState(views, finding.director ?? '') : undefined;
  return state != null && listSickTrackers(state).some((own) => own.isServing && own.instance === finding.instance);
}
