/** The alarms that follow from the agent's reported state. Does no I/O. */

import { type Finding, hostFinding } from '../../../model/finding.ts';
import type { FindingCode } from '../../../model/finding-table.ts';
import type { AgentState, InstanceState } from '../../../model/status/agent-state.ts';
import { formatCommandAlarms } from '../../../model/status/notify-commands.ts';
import { listPolicyAlarms } from '../../../model/status/quorum-and-fallback-alarms.ts';
import { formatAddressConflictAlarm, formatVridConflictAlarm } from '../../../model/status/vrrp-conflicts.ts';
import { formatHmacAlarms } from '../../../model/status/vrrp-hmac-status.ts';
import { listRouteErrors } from '../../../model/status/vrrp-route-status.ts';
import { formatTrackerAlarm, listOwnedTrackers } from '../../../model/status/vrrp-tracker-status.ts';
import { listCheckAlarms } from './check-alarms.ts';

export function listStateAlarms(state: AgentState): Finding[] {
  const { at, commands = [], policies = [], checks, vrrp } = state;
  return [
    ...toAlarms('agent.command_failed', commands.flatMap(formatCommandAlarms)),
    ...toAlarms('agent.adverts_lost', formatHmacAlarms(vrrp.instances, at)),
    ...policies.flatMap(listPolicyAlarms),
    ...listCheckAlarms(checks, at),
    ...listOwnedTrackers(state).flatMap(({ tracker }) =>
      toAlarms(tracker.onFail ? 'state.tracker_down' : 'agent.tracker_down', formatTrackerAlarm(tracker)),
    ),
    ...vrrp.instances.flatMap(listInstanceAlarms),
  ];
}

function listInstanceAlarms(own: InstanceState): Finding[] {
  const { name, owners = [], strangers = [] } = own;
  return [
    ...owners.map((owner) => hostFinding('agent.address_in_use', formatAddressConflictAlarm(own, owner))),
    ...strangers.map((router) => hostFinding('agent.vrid_conflict', formatVridConflictAlarm(own, router))),
    ...listRouteErrors(own).map((error) => hostFinding('agent.route_missing', `${name} is MASTER, but ${error}`)),
  ].map((alarm) => ({ ...alarm, instance: name }));
}

export function toAlarms(code: FindingCode, texts: readonly string[]): Finding[] {
  return texts.map((text) => hostFinding(code, text));
}
