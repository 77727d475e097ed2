/**
 * The stable codes of the agent's events. Programs should match an event by its code, because the message text can change between
 * releases. A code has the form `<kind>.<snake_case>`. Codes may be added, but a released code is never renamed or reused.
 */
import type { AgentEvent } from './event.ts';

type EventKind = AgentEvent['kind'];

/** Every event code and its meaning. */
export const EVENT_CODES = {
  'agent.metrics_export_failed': 'The metrics port could not be opened, or the metrics textfile could not be updated.',
  'agent.drops_started': 'The director has begun to drop packets.',
  'agent.drops_ended': 'The director no longer drops packets.',
  'agent.history_lost': 'The agent could not save the history that `top` shows when it stopped.',
  'agent.peer_lost':
    'The agent no longer receives peer sync messages (drains, weights and status) from another director.',
  'agent.peer_recovered':
    'The agent receives peer sync messages (drains, weights and status) from another director again.',
  'agent.peer_rejected':
    "A message from another director's agent (peer sync) was rejected, for example because of a wrong key or timestamp.",
  'agent.reconcile_failed':
    'An unexpected error occurred while the agent was updating IPVS to match the configuration.',
  'agent.request_failed': 'An API request failed with an internal error.',
  'agent.state_read_failed': 'A state file is unreadable or has invalid entries. The original was set aside.',
  'agent.state_write_failed': 'A state file could not be written. The change is in effect, and the agent will retry.',
  'agent.state_write_recovered': 'A state file that could not be written is saved now.',
  'agent.host_fault': "The host's firewall stops required traffic, or the agent has opened it.",
  'agent.sysctl_drifted': 'A sysctl that affects traffic no longer has the value that `lvsctl apply` set.',
  'agent.sysctl_write_failed': 'A temporary sysctl value could not be set or restored.',

  'alert.channel_removed':
    'Pending alerts were dropped because their destination (mail or webhook) is no longer configured.',
  'alert.dropped': 'Pending alerts were dropped because the alert queue is full or the alerts are too old.',
  'alert.rejected':
    'The mail server rejected a recipient, the webhook rejected an alert, or a test alert failed. The agent does not retry.',
  'alert.send_failed': 'Alerts could not be sent. The agent will retry.',
  'alert.sent': 'Alerts were sent by mail or to the webhook.',
  'alert.spool_file_invalid': 'A file in the alert queue is not a valid alert and was set aside.',
  'alert.spool_read_failed': 'The folder of the alert queue could not be read.',
  'alert.spool_write_failed': 'The alert queue could not be updated on disk.',

  'bgp.announced': 'The director has started to announce the VIPs of an announcement.',
  'bgp.waiting': 'The director does not announce yet, for example because it is copying the connection tables.',
  'bgp.withdrawn': 'The director has withdrawn the VIPs of an announcement.',
  'bgp.withdrawal_set': 'An operator or `lvsctl maintain` has withdrawn the director.',
  'bgp.withdrawal_removed': 'The withdrawal was removed, so the director announces again when it is ready.',
  'bgp.failed': 'The agent could not change the addresses or routes of an announcement.',
  'bgp.session_up': 'A BGP session of the managed BIRD is established.',
  'bgp.session_down': 'A BGP session of the managed BIRD has ended.',

  'check.leases_read_failed':
    'The agent could not read the file that stores the firewall marks and source ports of `via: vip` checks.',
  'check.leases_write_failed':
    'The agent could not write the file that stores the firewall marks and source ports of `via: vip` checks.',
  'check.realserver_down': 'A health check of a realserver changed to down.',
  'check.realserver_up': 'A health check of a realserver changed to up.',
  'check.realserver_suspect':
    'A realserver gets no new connections, because a probe has failed or is late. This is logged at most once per minute.',
  'check.fail_open_started':
    'Fail-open started: most realservers of a service failed their checks at the same time, so the agent keeps sending traffic to them.',
  'check.fail_open_ended':
    'Fail-open ended for a service. Health checks decide again which of its realservers get traffic.',
  'check.quorum_lost': "The weight of a service's healthy realservers fell below its quorum.",
  'check.quorum_regained': 'A service reached its quorum again.',
  'check.role_gained': 'A realserver now passes a role check.',
  'check.role_lost': 'A realserver does not pass a role check. This is no fault.',
  'check.self_drain_started': 'A realserver drains itself, and gets no new connections. This is no fault.',
  'check.self_drain_deferred': 'A realserver wants to drain itself, but a service cannot do without it yet.',
  'check.self_drain_ended': 'A realserver has returned after its own drain.',
  'check.self_drain_overdue': 'A realserver has not returned in time after its own drain, so its checks count again.',
  'check.standbys_started': "A service's standbys now get traffic.",
  'check.standbys_ended': "A service's standbys no longer get traffic.",
  'check.writer_changed': 'Another realserver now gets the connections of a service with `one_writer`.',
  'check.second_writer': 'A second realserver claims the role in a service with `one_writer`.',
  'check.sorry_started': "A service's traffic now goes to its sorry server.",
  'check.sorry_ended': "A service's traffic no longer goes to its sorry server.",
  'check.vip_path_failed': 'A problem on the director prevents a `via: vip` check from running.',
  'check.vip_path_recovered': 'A `via: vip` check is running again.',
  'check.weight_changed': 'A script check reported a new weight for a realserver.',

  'config.activated': 'A new configuration is active.',
  'config.load_failed': 'A configuration file on the director is unreadable or invalid.',
  'config.outdated': 'Another director has a newer configuration, so this director avoids becoming MASTER.',
  'config.outdated_hold_released':
    'This director may become MASTER again, because it is no longer waiting for a newer configuration.',
  'config.rolled_back': 'A new configuration could not be applied and was rolled back.',
  'config.trial_confirmed': 'A configuration that was on trial is now permanent.',
  'config.trial_started': 'A new configuration is on trial. The agent undoes it unless lvsctl confirms it.',
  'config.trial_undone': 'A trial ended without a confirmation, so the agent returned to its confirmed configuration.',
  'config.write_failed': 'The last good configuration could not be saved or restored.',

  'ipvs.blocks_failed':
    'The firewall rules for blocked clients could not be installed or removed. The agent will retry.',
  'ipvs.blocks_restored':
    'The agent restored the rules for blocked clients after another program removed or changed them.',
  'ipvs.connections_reset':
    'The agent ended the connections of a realserver in one service, because `on_fail` or `fail_back` says `reset`.',
  'ipvs.drained_removed': 'Entries were removed from the IPVS table after their drain finished or timed out.',
  'ipvs.expire_failed':
    'The agent could not remove old entries from the IPVS connection table, before a hand-over, at a change of mode or after a block.',
  'ipvs.external_change':
    'The IPVS table was changed unexpectedly, probably by another program. The agent restored it.',
  'ipvs.flush_failed': '`on_start: flush` is set, but the agent could not clear the IPVS table.',
  'ipvs.flushed': 'The agent cleared the IPVS table because `on_start: flush` is set.',
  'ipvs.marks_restored': 'The agent restored its firewall marks after another program removed or changed them.',
  'ipvs.relay_marks_failed':
    'The agent could not install the firewall rules that it needs to relay connections to the previous MASTER during a hand-over.',
  'ipvs.resync_completed': 'The agent has copied the connection table of another director.',
  'ipvs.resync_failed': 'The agent could not copy the connection table of another director, or send its own.',
  'ipvs.settings_failed': 'Firewall marks, timeouts or connection sync daemons could not be set up.',
  'ipvs.sessions_at_risk':
    'The agent could not keep source NAT connections or persistent clients ready, or conntrackd has failed.',
  'ipvs.source_nat_restored': 'A new MASTER has restored or reset the source NAT connections of the old one.',
  'ipvs.sync_filter_failed':
    "The firewall rule that drops this director's own connection sync messages could not be installed.",
  'ipvs.table_failed': 'The IPVS table could not be read or changed.',
  'ipvs.table_recovered': 'The IPVS table matches the configuration again after an error.',
  'ipvs.templates_replaced': 'Persistent clients that another director has moved now have the same realserver here.',
  'ipvs.table_updated': 'The agent changed the IPVS table for the reason given in the message.',

  'notify.command_aborted': 'A notify command was terminated because the agent is stopping.',
  'notify.command_failed': 'A notify command failed or timed out.',
  'notify.command_out_of_order':
    'A notify command with `timeout: none` ended after those for a later state had started.',
  'notify.command_repeated': 'The agent runs a notify command for the current state again.',
  'notify.command_still_running': 'A notify command with `timeout: none` takes so long that the next one can start.',
  'notify.command_succeeded': 'A notify command finished successfully.',
  'notify.commands_resumed': 'The agent runs notify commands that its previous process did not finish.',
  'notify.confirmed':
    'The `confirm` command answers yes for the first time since the director became MASTER, or again.',
  'notify.not_confirmed': 'The `confirm` command answers no, or gives no answer.',
  'notify.repairs_limited': 'The `confirm` command has answered no so often that the `master` command must wait.',
  'notify.states_missed':
    'A VRRP instance changed its state while the agent was not running or not connected to the VRRP process.',
  'notify.states_skipped':
    'The agent dropped queued state changes, so the notify commands for these changes did not run.',

  'override.block_expired': 'The block of a client address or network expired.',
  'override.block_removed': 'The block of a client address or network was removed, here or on another director.',
  'override.block_set': 'A client address or network was blocked, here or on another director.',
  'override.expired': 'A drain or manual weight expired.',
  'override.read_failed':
    'The agent could not read the saved drains and manual weights, or the saved list of removed drains and overrides.',
  'override.removed': 'A drain or manual weight was removed, here or on another director.',
  'override.renamed': 'A drain or manual weight followed its realserver or service to a new name.',
  'override.set': 'A drain or manual weight was set, here or on another director.',

  'tracker.file_check_failed': 'The agent cannot determine whether a tracked file exists.',
  'tracker.file_down': 'A tracked file exists, so its tracker is down.',
  'tracker.file_up': 'A tracked file was removed, so its tracker is up.',
  'tracker.file_watch_failed': 'The folder of a tracked file cannot be watched, so the agent polls the file.',
  'tracker.process_down': 'Too few or too many of the tracked processes run, so their tracker is down.',
  'tracker.process_up': 'A process tracker is up again.',
  'tracker.script_down': 'A tracked script is down.',
  'tracker.script_restricted': 'A tracked script succeeded, but the sandbox probably prevented a part of its work.',
  'tracker.script_up': 'A tracked script is up.',

  'vrrp.auto_failover_started':
    'This director hands over because health checks fail here but pass on another director.',
  'vrrp.deferral_ended':
    'This director may become MASTER again. It had avoided that because another director had better health check results.',
  'vrrp.deferral_started':
    'This director avoids becoming MASTER because another director has better health check results.',
  'vrrp.hand_over_failed': 'The hand-over to another director failed, so this director is still MASTER.',
  'vrrp.hand_over_requested': 'An operator requested a hand-over.',
  'vrrp.hand_over_started': 'This director started to hand over.',
  'vrrp.hmac_change_pending': 'New HMAC settings will not be used until all directors have the new configuration.',
  'vrrp.hmac_changed': 'Advertisements now use the new HMAC settings.',
  'vrrp.hmac_old_retired': 'Advertisements with the old HMAC settings are no longer accepted.',
  'vrrp.hmac_read_failed': 'The previous HMAC settings could not be read.',
  'vrrp.hmac_write_failed': 'The agent could not save its progress in changing to new HMAC settings.',
  'vrrp.hold_expired': 'A hold (a request that keeps this director from becoming MASTER) expired.',
  'vrrp.hold_placed': 'A hold (a request that keeps this director from becoming MASTER) was set.',
  'vrrp.hold_released': 'A hold (a request that keeps this director from becoming MASTER) was ended.',
  'vrrp.holds_read_failed': 'The agent could not read the saved holds, which keep this director from becoming MASTER.',
  'vrrp.process_down': 'The VRRP process is not responding.',
  'vrrp.process_up': 'The VRRP process is responding.',
  'vrrp.refusal_rules_failed':
    'The firewall rules that keep a cut-off MASTER from refusing clients could not be installed or removed.',
  'vrrp.relay_ended': 'This director stopped forwarding connections to the previous MASTER.',
  'vrrp.relay_started':
    'This director started forwarding connections that are not in its IPVS table to the previous MASTER.',
  'vrrp.state_reported': 'The agent connected to the VRRP process and logged the current state of a VRRP instance.',
  'vrrp.transition': 'An instance changed its VRRP state.',
  'vrrp.unknown_router_detected':
    "Another VRRP router uses the same VRID as an instance of this director. That router is not in the topology, or its settings differ from this director's.",
  'vrrp.unknown_router_gone':
    'A VRRP router that is not in the topology, or whose settings differ, has stopped advertising.',
} as const satisfies Record<`${EventKind}.${string}`, string>;

export type EventCode = keyof typeof EVENT_CODES;

/** Returns the kind of an event, which is the part of the event code before the dot. */
export function getEventKind(code: EventCode): EventKind {
  return code.slice(0, code.indexOf('.')) as EventKind;
}
