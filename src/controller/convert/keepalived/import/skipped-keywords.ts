/**
 * Lists the keepalived keywords that the importer knows but skips. Each has a reason, and is marked `lost` if skipping
 * it changes the behaviour, or `harmless` if not.
 */
import type { ImportNote } from './import-notes.ts';

/** Maps each keyword that the importer knows but skips to the kind and text of the note that the user sees. */
export type SkippedKeywords = Readonly<Record<string, readonly [kind: ImportNote['kind'], why: string]>>;

/** Returns the same note for each of several keywords, which are separated by white space. */
function skipAll(kind: ImportNote['kind'], why: string, keywords: string): SkippedKeywords {
  return Object.fromEntries(keywords.split(/\s+/).map((keyword) => [keyword, [kind, why]]));
}

const ALWAYS_ENABLED = 'this setting is not needed, because lvsctl always behaves this way';

const IGNORED_HERE = 'keepalived 2 also ignores this keyword in this block';

export const SKIPPED_IN_INSTANCE: SkippedKeywords = {
  virtual_rules: [
    'lost',
    'lvsctl moves VIPs and routes, but no routing rules; use a `notify` command or a permanent rule',
  ],
  use_vmac_addr: ['lost', 'use_vmac_addr is not supported'],
  use_ipvlan: ['lost', 'lvsctl does not support ipvlan'],
  track_bfd: ['lost', 'lvsctl does not support BFD'],
  track_file: ['lost', 'lvsctl tracks only whether a file exists, not the number in it (`track.files`)'],
  native_ipv6: ['harmless', 'the address family is derived from the addresses'],
  promote_secondaries: ['harmless', ALWAYS_ENABLED],
  check_unicast_src: ['harmless', ALWAYS_ENABLED],
  skip_check_adv_addr: ['harmless', 'lvsctl does not compare the address lists in advertisements'],
  smtp_alert: ['harmless', 'an instance sends alerts unless it has `alert: false`'],
  debug: ['harmless', 'lvs-agent has its own log'],
  no_accept: ['lost', 'lvsctl always accepts packets addressed to a VIP'],
  higher_prio_send_advert: ['harmless', ALWAYS_ENABLED],
  unicast_ttl: ['lost', 'lvsctl always sends advertisements with TTL 255'],
  unicast_fault_no_peer: ['harmless', 'lvsctl takes the list of VRRP peers from the topology'],
  old_unicast_checksum: ['lost', 'the checksum of keepalived 1.3.6 and older is not supported'],
  down_timer_adverts: [
    'lost',
    'a BACKUP always takes over after three missed advertisements plus the skew time, as RFC 9568 specifies',
  ],
  linkbeat_use_polling: ['harmless', 'lvs-agent receives link changes from the kernel and does not need to poll'],
  kernel_rx_buf_size: ['harmless', 'lvs-agent sets its socket buffer sizes automatically'],
  notify_priority_changes: ['lost', 'priority changes are logged as events and run no `notify` command'],
  notify_deleted: ['lost', 'use notify_stop (`notify.stop`) instead'],
  track_src_ip: ['harmless', 'lvsctl checks the source address before it applies changes'],
};

export const FORK_REASON =
  'this keyword belongs to a fork of keepalived; for FULLNAT, use `mode: nat` with `source_nat`';

export const SKIPPED_IN_VIRTUAL_SERVER: SkippedKeywords = {
  ...skipAll('lost', FORK_REASON, 'laddr_group_name syn_proxy est_timeout establish_timeout vip_bind_dev'),
  ...skipAll('harmless', IGNORED_HERE, 'nat_mask nb_get_retry'),
  hashed: ['harmless', 'the kernel always sets this flag'],
  persistence_engine: ['lost', 'lvsctl does not support persistence engines'],
  smtp_alert: ['harmless', 'alerts are sent if `alerts` is configured'],
  snmp_name: ['harmless', 'lvsctl does not support SNMP; metrics use the names from the topology'],
  'flag-3': ['harmless', 'no scheduler of the kernel reads this flag'],
};

export const SKIPPED_IN_REAL_SERVER: SkippedKeywords = {
  ...skipAll('harmless', IGNORED_HERE, 'nb_get_retry connect_port'),
  smtp_alert: ['harmless', 'alerts are sent if `alerts` is configured'],
  snmp_name: ['harmless', 'lvsctl does not support SNMP'],
  FILE_CHECK: ['lost', "lvsctl's file check tests only whether a file exists, not the number in it"],
  BFD_CHECK: ['lost', 'lvsctl does not support BFD'],
};

const REGEX = 'lvsctl matches a JavaScript regular expression against the whole body';

export const SKIPPED_IN_CHECKER: SkippedKeywords = {
  ...skipAll('harmless', IGNORED_HERE, 'nb_get_retry'),
  alpha: ['lost', 'all checks of a service start in the same state; set `start` in the service'],
  log_all_failures: ['harmless', 'the agent always records the last failure of each check'],
  fast_recovery: ['harmless', 'each url becomes a separate check'],
  http_protocol: ['harmless', 'lvsctl always uses HTTP/1.1'],
  bind_if: ['lost', 'lvsctl selects the network interface from the IP address'],
  host: ['lost', 'write a separate check for each host'],
};

export const SKIPPED_IN_URL: SkippedKeywords = {
  regex_stack: ['harmless', REGEX],
  regex_min_offset: ['lost', REGEX],
  regex_max_offset: ['lost', REGEX],
};

export const SKIPPED_IN_SYNC_GROUP: SkippedKeywords = {
  smtp_alert: ['harmless', 'alerts are sent if `alerts` is configured'],
  track_file: ['lost', 'lvsctl tracks only whether a file exists, not the number in it (`track.files`)'],
};

export const SKIPPED_IN_SCRIPT: SkippedKeywords = { debug: ['harmless', 'lvs-agent has its own log'] };

const PROCESS_KEYWORDS = `vrrp_priority vrrp_rt_priority vrrp_no_swap vrrp_cpu_affinity vrrp_rlimit_rttime
  checker_priority checker_rt_priority checker_no_swap checker_cpu_affinity checker_rlimit_rttime max_auto_priority
  min_auto_priority_delay process_names process_name vrrp_process_name checker_process_name lvs_process_name
  use_symlink_paths vrrp_netlink_cmd_rcv_bufs vrrp_netlink_cmd_rcv_bufs_force vrrp_netlink_monitor_rcv_bufs
  vrrp_netlink_monitor_rcv_bufs_force lvs_netlink_cmd_rcv_bufs lvs_netlink_cmd_rcv_bufs_force
  lvs_netlink_monitor_rcv_bufs lvs_netlink_monitor_rcv_bufs_force vrrp_rx_bufs_policy vrrp_rx_bufs_multiplier
  log_unknown_vrids checker_log_all_failures reload_check_config reload_file config_save_dir tmp_config_directory
  include_check data_use_instance json_version random_seed umask vrrp_rlimit_rtime checker_rlimit_rtime
  bfd_process_name bfd_priority bfd_no_swap bfd_rt_priority bfd_cpu_affinity bfd_rlimit_rttime bfd_rlimit_rtime
  process_monitor_rcv_bufs process_monitor_rcv_bufs_force state_dump_file stats_dump_file json_dump_file
  startup_script_timeout shutdown_script_timeout`;

const API_KEYWORDS = `snmp_socket enable_traps enable_snmp_vrrp enable_snmp_keepalived enable_snmp_checker
  enable_snmp_rfc enable_snmp_rfcv2 enable_snmp_rfcv3 enable_dbus dbus_service_name dbus_no_interface_name
  snmp_vs_stats_update_interval snmp_rs_stats_update_interval`;

const FIREWALL_KEYWORDS = 'vrrp_iptables vrrp_ipsets nftables nftables_priority nftables_counters nftables_ifindex';

const FIFO_KEYWORDS = `notify_fifo notify_fifo_script vrrp_notify_fifo vrrp_notify_fifo_script lvs_notify_fifo
  lvs_notify_fifo_script`;

export const SKIPPED_IN_GLOBAL_DEFS: SkippedKeywords = {
  ...skipAll('harmless', "applies only to keepalived's own processes", PROCESS_KEYWORDS),
  ...skipAll('lost', 'run the script from a systemd unit instead', 'startup_script shutdown_script'),
  ...skipAll('lost', 'set `start_after.link_up` in the instances instead', 'vrrp_startup_delay vrrp_delay_after_boot'),
  ...skipAll('decide', 'lvsctl has no SNMP or D-Bus; the agent has Prometheus metrics and a socket', API_KEYWORDS),
  no_checker_emails: ['harmless', 'lvsctl sends no mail about a check unless the state of its realserver changes'],
  ...skipAll('harmless', 'lvsctl always accepts packets addressed to a VIP', FIREWALL_KEYWORDS),
  ...skipAll('lost', 'use `notify.any` or the event stream (GET /v1/events?follow) instead', FIFO_KEYWORDS),
  smtp_connect_timeout: ['harmless', '`alerts.smtp.timeout` limits the whole delivery of a mail'],
  enable_script_security: ['harmless', 'the agent runs a script as root only if no other user can modify it'],
  vrrp_gna_interval: ['harmless', '`garp.interval` also applies to IPv6 neighbour advertisements'],
  dynamic_interfaces: ['harmless', 'an instance is in FAULT while its interface is missing'],
  lvs_id: ['harmless', 'keepalived 2 also ignores this keyword'],
  vrrp_skip_check_adv_addr: ['harmless', 'lvsctl does not compare the address lists in advertisements'],
  vrrp_check_unicast_src: ['harmless', ALWAYS_ENABLED],
  vrrp_higher_prio_send_advert: ['harmless', ALWAYS_ENABLED],
  default_interface: [
    'harmless',
    'a VIP is added to its configured `interface`, or to the interface whose network contains it',
  ],
};

export const SKIPPED_AT_TOP_LEVEL: SkippedKeywords = {
  ...skipAll('harmless', "applies only to keepalived's own processes", 'instance use_pid_dir child_wait_time'),
  ...skipAll('harmless', 'lvs-agent receives link changes from the kernel', 'linkbeat_use_polling linkbeat_interfaces'),
  local_address_group: ['lost', FORK_REASON],
  static_ipaddress: ['lost', 'list static addresses under `vips` of the director instead'],
  static_routes: [
    'lost',
    "lvsctl manages only the routes of the MASTER; add the others to the host's network configuration",
  ],
  static_rules: ['lost', 'lvsctl does not manage routing rules on directors'],
  vrrp_track_file: ['lost', 'lvsctl tracks only whether a file exists, not the number in it (`track.files`)'],
  track_file: ['lost', 'lvsctl tracks only whether a file exists, not the number in it (`track.files`)'],
  garp_group: ['lost', 'set `garp.interval` in the instances instead'],
  bfd_instance: ['lost', 'lvsctl does not support BFD; `advert_interval: 100ms` detects a failed MASTER in 0.4s'],
  net_namespace: ['lost', "the agent always runs in the host's network namespace"],
  net_namespace_ipvs: ['lost', "the agent always runs in the host's network namespace"],
  interface_up_down_delays: ['lost', 'use `start_after.link_up` to set how long a link must be up'],
};
