/** Presents the alarms of an agent as findings of the cluster. Does no I/O. */

import { type Finding, hasCode, hostFinding, nameHost } from '../../../model/finding.ts';
import { isFindingCode } from '../../../model/finding-table.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { type DirectorView, isUnread } from '../../../model/status/director-view.ts';
import { formatCommandAlarms } from '../../../model/status/notify-commands.ts';
import { formatTrackerAlarm, listSickTrackers } from '../../../model/status/vrrp-tracker-status.ts';

export function listAgentAlarms(director: string, state: AgentState, views: readonly DirectorView[]): Finding[] {
  // A peer that runs keepalived has no agent that could be heard.
  const foreign = views.filter(isUnread).flatMap((view) => (view.foreign ? view.director : []));
  const alarms = state.findings?.map(
    (own): Finding => ({ ...own, code: isFindingCode(own.code) ? own.code : 'state.agent_alarm' }),
  );
  const errors = [state.config.error, state.ipvs.inSync ? state.ipvs.error : null].flatMap((error) =>
    error === null || state.alarms.includes(error) ? [] : hostFinding('agent.config_failed', error),
  );
  // application-state.ts reports the commands, and the trackers that hand over.
  return [...(alarms ?? guessCodes(state)), ...errors]
    .filter((own) => !hasCode(own, 'agent.command_failed', 'state.tracker_down') && !foreign.includes(own.peer ?? ''))
    .map((own) => nameHost({ director }, own));
}

/** Before release 0.33.0, an alarm was only a text. The wording of those releases is fixed. */
function guessCodes(state: AgentState): Finding[] {
  const trackers = listSickTrackers(state).flatMap(({ tracker }) => formatTrackerAlarm(tracker));
  const reported = new Set([...(state.commands ?? []).flatMap(formatCommandAlarms), ...trackers]);
  return [...new Set(state.alarms)].flatMap((text) => {
    if (reported.has(text)) return [];
    const peer = /^(\S+) was not heard from /.exec(text)?.[1];
    return peer === undefined
      ? hostFinding('state.agent_alarm', text)
      : hostFinding('agent.peer_silent', text, [], { peer });
  });
}
