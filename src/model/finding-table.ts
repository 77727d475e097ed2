/** What each code of a finding means, and what each command does about it. docs/reference/findings.md is made from it. */

/** The stages that a client's request passes, in order. `host` is for what belongs to no other stage. */
export const STEPS = ['dns', 'owner', 'arp', 'ipvs', 'checks', 'realserver', 'answer', 'host'] as const;

/** `failure`: clients fail, or would after a failover. `not-verified`: the test could not run, or has no result yet. */
export const SEVERITIES = ['failure', 'warning', 'not-verified'] as const;

export const JUDGES = {
  plan: 'plan and apply, before a change',
  verify: 'the verification after a change',
  takeover: 'before a director gets traffic',
  maintain: 'before maintain goes on',
  status: 'the alarms of status',
  top: 'the health line of top',
  doctor: 'doctor',
} as const;

export type Judge = keyof typeof JUDGES;
/** Both conditional effects only warn unless the severity is `failure`. */
type Effect = 'stop' | 'stop if certain' | 'stop if serving' | 'warn' | 'ignore';
/** `severity` is the usual one. A rule that is more or less sure can give another. */
type Grades = Readonly<Record<Judge, Effect>> & { readonly severity: (typeof SEVERITIES)[number] };

const UNUSED = { plan: 'ignore', verify: 'ignore', takeover: 'ignore', maintain: 'ignore' } as const;
const REMARK = { ...UNUSED, severity: 'warning', status: 'ignore', top: 'ignore', doctor: 'warn' } as const;
const DEFECT = { ...REMARK, severity: 'failure', doctor: 'stop' } as const;
const CAUTION = { ...REMARK, plan: 'warn' } as const;
const REFUSAL = { ...DEFECT, plan: 'stop', takeover: 'warn' } as const;
/** A change causes a notice for a moment, or cannot affect it. */
const NOTICE = { ...REMARK, status: 'warn', top: 'warn' } as const;
const WARNING = { ...NOTICE, verify: 'warn' } as const;
const PROBLEM = { ...WARNING, doctor: 'stop' } as const;
const UNKNOWN = { ...WARNING, severity: 'not-verified' } as const;
const UNTESTED = { ...UNKNOWN, status: 'ignore' } as const;
const PENDING = { ...UNTESTED, maintain: 'stop' } as const;
const FAULT = {
  ...PROBLEM,
  severity: 'failure',
  verify: 'stop if serving',
  takeover: 'stop',
  maintain: 'stop',
} as const;
const DOWN = { ...FAULT, top: 'stop if serving' } as const;
const SPLIT = { ...FAULT, verify: 'stop' } as const;
const OUTAGE = { ...SPLIT, top: 'stop' } as const;
const UNROUTED = { ...SPLIT, takeover: 'ignore', maintain: 'ignore' } as const;
const CERTAIN = 'stop if certain';
const PATH = { ...DEFECT, verify: 'stop if serving', takeover: CERTAIN, maintain: CERTAIN } as const;
const ROUTE = { ...PATH, doctor: CERTAIN } as const;

// biome-ignore format: one row for each code
export const FINDINGS = {
  'state.agent_unreadable': [{ ...UNKNOWN, maintain: 'stop' }, 'owner', 'lvsctl cannot read the agent of a director.'],
  'state.agent_alarm': [NOTICE, 'host', 'An agent has an alarm. The field `alarm` has its code, if the agent gives one.'],
  'state.not_applied': [{ ...WARNING, maintain: 'stop' }, 'host', 'A director does not run a part of the topology yet.'],
  'state.config_outdated': [{ ...NOTICE, maintain: 'stop' }, 'host', 'Another director has a newer configuration.'],
  'state.config_on_trial': [NOTICE, 'host', 'lvsctl has not confirmed the configuration yet.'],
  'state.trial_undone': [FAULT, 'owner', 'An agent has returned to its previous configuration.'],
  'state.keys_unsupported': [FAULT, 'host', 'An agent is too old for a key of a service.'],
  'state.vrrp_not_running': [FAULT, 'owner', 'The VRRP process does not respond.'],
  'state.fault': [FAULT, 'owner', 'An instance is in FAULT.'],
  'state.held': [NOTICE, 'host', 'A hold keeps a director from becoming MASTER.'],
  'state.no_master': [OUTAGE, 'owner', 'An instance has no MASTER.'],
  'state.multiple_masters': [OUTAGE, 'owner', 'An instance has several MASTERs.'],
  'state.master_unknown': [{ ...UNKNOWN, maintain: 'stop' }, 'owner', 'No router that was read is MASTER.'],
  'state.master_not_heard': [SPLIT, 'owner', 'A BACKUP gets no advertisements.'],
  'state.takeover_pending': [{ ...PENDING, verify: 'ignore' }, 'host', 'A BACKUP is about to take over.'],
  'state.unlisted_instance': [NOTICE, 'host', 'An instance that the topology lacks has no MASTER, or several.'],
  'state.vip_pending': [PENDING, 'owner', 'A MASTER still tests whether its VIP is free.'],
  'state.address_conflict': [SPLIT, 'arp', 'Another host uses a VIP.'],
  'state.route_missing': [OUTAGE, 'owner', 'A MASTER cannot add a route or rule of its instance.'],
  'state.tracker_pending': [PENDING, 'owner', 'A tracker has no result yet.'],
  'state.tracker_down': [DOWN, 'owner', 'A tracker with `on_fail: hand_over` is down.'],
  'state.master_command_pending': [PENDING, 'owner', 'The notify command for MASTER still runs.'],
  'state.master_command_failed': [{ ...PROBLEM, top: 'stop' }, 'owner', 'The notify command for MASTER has failed.'],
  'state.command_out_of_order': [PROBLEM, 'owner', 'A notify command has ended after a later one.'],
  'state.confirm_denied': [OUTAGE, 'owner', 'The `confirm` command says that the VIP does not lead to the MASTER.'],
  'state.confirm_unknown': [WARNING, 'owner', 'The `confirm` command gives no answer.'],
  'state.peer_not_heard': [{ ...SPLIT, takeover: 'ignore' }, 'host', 'The peer sync messages of a director do not arrive.'],
  'state.key_not_replaced': [PROBLEM, 'host', 'A director still accepts the old peer sync key.'],
  'state.sync_off': [NOTICE, 'host', 'A connection sync daemon does not run.'],
  'state.sync_unheard': [PROBLEM, 'host', 'The connection sync messages of a director do not arrive.'],
  'state.untracked': [DEFECT, 'host', "The BACKUP lacks connections that are in the MASTER's conntrack table."],
  'state.external_vip_missing': [OUTAGE, 'owner', 'No director has an external VIP.'],
  'state.external_vip_unknown': [UNKNOWN, 'owner', 'lvsctl cannot tell which director has an external VIP.'],
  'state.external_vip_duplicated': [WARNING, 'owner', 'Several directors answer for an external VIP.'],
  'state.external_gateway_elsewhere': [OUTAGE, 'answer', 'An external VIP and its NAT gateway are on different directors.'],
  'state.not_announced': [{ ...UNROUTED, top: 'stop' }, 'owner', 'No director announces a VIP.'],
  'state.route_not_exported': [UNROUTED, 'owner', 'A director does not export the route to a VIP.'],
  'state.announcement_pending': [UNROUTED, 'owner', 'A director waits before it announces.'],
  'state.announcer_unknown': [UNKNOWN, 'owner', 'No director of an announcement was read.'],
  'state.routes_unknown': [UNTESTED, 'owner', 'lvsctl cannot see the routes of an external daemon.'],
  'state.few_announcers': [WARNING, 'owner', 'Fewer directors than `min_directors` announce.'],
  'state.withdrawn': [WARNING, 'owner', 'An agent has withdrawn its VIPs.'],
  'state.withdrawn_on_request': [WARNING, 'owner', 'An operator has withdrawn a director.'],
  'state.session_down': [WARNING, 'owner', 'A BGP session is down.'],
  'state.bfd_down': [WARNING, 'owner', 'A BFD session is down.'],
  'state.no_share': [WARNING, 'owner', 'A director announces, but gets no traffic.'],
  'state.tables_differ': [WARNING, 'owner', 'The directors choose different realservers for one client.'],
  'state.table_not_programmed': [DOWN, 'ipvs', 'The IPVS table lacks a service, or cannot be written.'],
  'state.two_writers': [OUTAGE, 'ipvs', 'The clients of one database are sent to different writers.'],
  'state.no_healthy_realserver': [{ ...DOWN, maintain: 'ignore' }, 'checks', 'A service has no healthy realserver.'],
  'state.realserver_down': [{ ...PROBLEM, status: 'ignore' }, 'checks', 'A realserver fails a check.'],
  'state.check_pending': [UNTESTED, 'checks', 'A check has no result yet.'],
  'state.check_unproven': [FAULT, 'checks', 'A changed check has not passed.'],
  'state.role_lost': [FAULT, 'checks', 'After a change, a realserver no longer has its role.'],
  'state.service_disabled': [WARNING, 'checks', 'All realservers of a service have weight 0.'],
  'state.drained': [REMARK, 'checks', 'A realserver is drained.'],
  'state.shares_shifted': [{ ...REMARK, verify: 'warn' }, 'checks', 'The shares differ from those in the topology.'],
  'state.stale_drain': [NOTICE, 'host', 'A drain without an end is old.'],
  'state.removal_pending': [NOTICE, 'host', 'Removed realservers still have connections.'],
  'state.clients_blocked': [REMARK, 'ipvs', 'Some clients are blocked.'],
  'state.block_too_wide': [WARNING, 'ipvs', 'A block may shut out legitimate clients.'],
  'state.block_rules_failed': [WARNING, 'ipvs', 'The firewall rules do not match the blocks.'],
  'state.blocks_unsupported': [WARNING, 'ipvs', 'A director cannot block clients.'],

  'path.name_unresolved': [DEFECT, 'dns', 'A name under `dns` does not resolve to its VIPs.'],
  'path.vip_not_held': [DEFECT, 'owner', 'A MASTER does not have its VIP.'],
  'path.vip_on_realserver': [DEFECT, 'arp', 'A realserver has a VIP as its own address.'],
  'path.wrong_arp_answer': [DEFECT, 'arp', 'Another host answers ARP for a VIP.'],
  'path.external_vip_unanswered': [ROUTE, 'arp', 'No director answers ARP for an external VIP.'],
  'path.traffic_captured': [ROUTE, 'ipvs', 'A NAT rule on a director takes the requests for a VIP.'],
  'path.mark_not_verified': [ROUTE, 'realserver', 'lvsctl cannot tell whether an external mark is set.'],
  'path.probe_failed': [PATH, 'realserver', 'A request through IPVS to a realserver fails.'],
  'path.unmanaged_no_answer': [PATH, 'realserver', 'An unmanaged realserver does not answer for the VIP.'],
  'path.vip_missing': [PATH, 'realserver', 'A realserver does not have the VIP.'],
  'path.not_listening': [PATH, 'realserver', 'No program listens on the port of a realserver.'],
  'path.realserver_unhealthy': [ROUTE, 'realserver', 'A path cannot be tested, because the realserver is down.'],
  'path.request_dropped': [ROUTE, 'realserver', 'A host drops the requests of clients.'],
  'path.answer_dropped': [ROUTE, 'answer', 'The answers cannot return to the clients.'],
  'path.answer_bypasses_director': [ROUTE, 'answer', 'NAT answers do not pass the director.'],
  'path.handshakes_failed': [ROUTE, 'answer', 'The handshakes of real clients fail.'],
  'path.handshakes_stalled': [ROUTE, 'answer', 'Many handshakes of real clients do not finish.'],
  'path.connect_failed': [REMARK, 'answer', 'The machine that runs lvsctl cannot connect to a VIP.'],
  'path.not_tested': [UNTESTED, 'realserver', 'A test of the paths could not run.'],
  'path.sampled': [UNTESTED, 'realserver', 'Only a sample of the paths was tested.'],
  'path.probe_unsupported': [UNTESTED, 'realserver', 'A director sent no probes.'],
  'path.probe_skipped': [UNTESTED, 'realserver', 'A path cannot be probed.'],
  'path.unmanaged': [UNTESTED, 'realserver', 'lvsctl cannot read the settings of an unmanaged realserver.'],
  'path.routes_not_verified': [UNTESTED, 'realserver', 'The routes of a realserver could not be read.'],
  'path.no_off_segment_route': [UNTESTED, 'realserver', 'A host has no route to other networks.'],

  'host.firewall_blocks': [{ ...DOWN, plan: 'stop' }, 'host', 'A firewall drops the traffic of a service.'],
  'host.firewall_blocks_cluster': [{ ...PROBLEM, plan: 'stop', takeover: 'stop' }, 'host', 'A firewall drops other required traffic, such as VRRP.'],
  'host.firewall_repaired': [NOTICE, 'host', 'The agent keeps the firewall open with rules that are not saved.'],
  'host.firewall_blocks_icmp': [{ ...CAUTION, takeover: 'warn', doctor: 'stop' }, 'host', 'A firewall drops ICMP errors, so large answers can hang.'],
  'host.firewall_doubt': [{ ...CAUTION, takeover: 'warn' }, 'host', 'A firewall may drop required traffic, or cannot be read.'],
  'host.traffic_captured': [{ ...DOWN, plan: 'warn', doctor: 'ignore' }, 'ipvs', 'A NAT rule takes the requests for a VIP. doctor reports `path.traffic_captured`.'],
  'host.sysctl_stops_traffic': [DOWN, 'host', 'A sysctl, such as `ip_forward`, stops a service.'],
  'host.address_missing': [{ ...FAULT, plan: 'stop' }, 'host', 'An interface or an address of a director is not as in the topology.'],
  'host.conntrack_full': [{ ...DEFECT, takeover: 'stop' }, 'host', 'The conntrack table is nearly full.'],
  'host.lro_on': [{ ...DEFECT, takeover: 'stop' }, 'host', 'An interface merges packets, which IPVS then cannot forward.'],
  'host.disk_full': [{ ...DEFECT, takeover: 'warn' }, 'host', 'The agent has no space for its state.'],
  'host.small_mtu': [{ ...DEFECT, takeover: 'warn' }, 'host', 'A host has a smaller MTU than its neighbours.'],
  'host.hash_table_size': [CAUTION, 'host', 'The IPVS hash table is too small, or not as in the topology.'],
  'host.sync_drops': [{ ...REMARK, takeover: 'warn' }, 'host', 'A director has dropped connection sync messages.'],
  'host.port_missing_on_master': [{ ...DEFECT, doctor: CERTAIN }, 'answer', 'A program listens on a BACKUP, but not on the MASTER.'],
  'host.port_missing_on_backup': [{ ...REMARK, takeover: 'warn' }, 'answer', 'A program listens on the MASTER, but not on a BACKUP.'],
  'host.unreadable': [{ ...REFUSAL, takeover: 'ignore' }, 'host', 'lvsctl cannot inspect a host.'],
  'host.agent_silent': [DEFECT, 'ipvs', 'The agent does not respond.'],
  'host.table_changed': [DEFECT, 'ipvs', 'Another program has changed the IPVS table.'],
  'host.sysctl_drifted': [DEFECT, 'host', 'A sysctl that lvsctl has set has another value.'],
  'host.differs': [DEFECT, 'host', 'A host differs from the topology.'],
  'host.unsupported': [REFUSAL, 'host', 'The system lacks something that lvsctl needs.'],
  'host.too_large': [REFUSAL, 'host', 'The configuration exceeds a limit.'],
  'host.conflict': [REFUSAL, 'host', 'Another program or cluster needs the host in a different way.'],
  'host.not_on_link': [{ ...REFUSAL, takeover: 'stop' }, 'host', 'A DR realserver or a BGP router is not in a network of the director.'],
  'host.unsafe_command': [REFUSAL, 'host', 'Other users can change a command that runs as root.'],
  'host.unsafe_change': [{ ...REFUSAL, takeover: 'ignore' }, 'host', 'The change would cut traffic, or cause two MASTERs.'],
  'host.clock_skew': [REFUSAL, 'host', 'The clocks of the directors differ.'],
  'host.rival_program': [CAUTION, 'host', 'Another program may remove VIPs or IPVS services.'],
  'host.command_broken': [{ ...CAUTION, takeover: 'warn' }, 'host', 'A script or notify command cannot work.'],
  'host.sysctl_overridden': [CAUTION, 'host', 'Another file overrides a sysctl.'],
  'host.rip_missing': [CAUTION, 'host', 'A realserver does not have its RIP.'],
  'host.vrrp_fault': [CAUTION, 'host', 'An instance is in FAULT, which an apply does not repair.'],
  'host.bgp_doubt': [CAUTION, 'host', 'Routers or clients may not reach an announced VIP.'],
  'host.left_over': [CAUTION, 'host', 'Old settings stay until an operator acts.'],
  'host.layout_limit': [{ ...CAUTION, doctor: 'ignore' }, 'host', 'The layout has a limit. doctor tests the paths instead.'],
  'host.diagnostics_not_read': [UNTESTED, 'host', 'The disks, tables and interfaces could not be read.'],
  'host.disk_not_read': [UNTESTED, 'host', 'The free space could not be read.'],
  'host.events_not_read': [UNTESTED, 'host', 'The events of an agent could not be read.'],

  'agent.config_failed': [NOTICE, 'host', 'The agent or its VRRP process cannot use a configuration.'],
  'agent.state_file': [NOTICE, 'host', 'A state file cannot be read or written.'],
  'agent.sysctl_drifted': [NOTICE, 'host', 'A sysctl differs from the saved value.'],
  'agent.packets_dropped': [NOTICE, 'host', 'A director drops packets.'],
  'agent.table_error': [NOTICE, 'host', 'IPVS refuses a change.'],
  'agent.table_changed': [NOTICE, 'host', 'Another program keeps changing the IPVS table.'],
  'agent.rules_failed': [NOTICE, 'host', 'The agent cannot load its own firewall rules.'],
  'agent.probe_failed': [NOTICE, 'host', 'A check with `via: vip` cannot run.'],
  'agent.vrrp_down': [NOTICE, 'host', 'The VRRP process does not respond.'],
  'agent.vrrp_late': [NOTICE, 'host', 'Advertisements may be late.'],
  'agent.adverts_lost': [NOTICE, 'host', 'Advertisements are rejected, or do not arrive.'],
  'agent.role_held': [NOTICE, 'host', 'A director avoids becoming MASTER, or stays MASTER in spite of a fault.'],
  'agent.key_rotation': [NOTICE, 'host', 'A new HMAC key waits for other directors.'],
  'agent.vrid_conflict': [NOTICE, 'host', 'Another router uses a VRID differently.'],
  'agent.address_in_use': [NOTICE, 'host', 'Another host uses a VIP.'],
  'agent.route_missing': [NOTICE, 'host', 'A MASTER cannot add a route or rule.'],
  'agent.tracker_down': [NOTICE, 'host', 'A tracker is down.'],
  'agent.command_failed': [NOTICE, 'host', 'A notify command has failed.'],
  'agent.alert_failed': [NOTICE, 'host', 'An alert cannot be delivered.'],
  'agent.peer_silent': [NOTICE, 'host', 'The agent hears nothing from a peer.'],
  'agent.peer_sync': [NOTICE, 'host', 'Peer sync fails, or a peer has another configuration.'],
  'agent.resync_failed': [NOTICE, 'host', "The copy of a peer's connections is incomplete."],
  'agent.sessions_at_risk': [PROBLEM, 'host', 'A failover would lose source NAT connections or persistent clients, or conntrackd does not run.'],
  'agent.quorum_lost': [NOTICE, 'host', 'A service has lost its quorum.'],
  'agent.fallback': [NOTICE, 'host', 'A service uses standbys or fail-open, or its sorry server is down.'],
  'agent.second_writer': [{ ...NOTICE, doctor: 'stop' }, 'host', 'Two realservers claim the role of a service with one writer.'],
  'agent.few_realservers': [NOTICE, 'host', 'Less than half of the realservers are healthy.'],
  'agent.self_drain_unreachable': [NOTICE, 'host', 'A director cannot ask a realserver whether it drains itself.'],
  'agent.flapping': [NOTICE, 'host', 'A check changes between up and down.'],
  'agent.certificate_expires': [NOTICE, 'host', 'The certificate of a realserver expires soon.'],
} as const satisfies Record<string, readonly [Grades, step: (typeof STEPS)[number], meaning: string]>;

export type FindingCode = keyof typeof FINDINGS;

export function isFindingCode(code: string): code is FindingCode {
  return Object.hasOwn(FINDINGS, code);
}
