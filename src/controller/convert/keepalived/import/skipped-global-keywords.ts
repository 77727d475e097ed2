/** Lists the keywords of `global_defs` and of the top level that the importer skips, like skipped-keywords.ts. */

import { type SkippedKeywords, skipAll } from './block-reader.ts';
import { FORK_REASON } from './skipped-keywords.ts';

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
  vrrp_check_unicast_src: ['harmless', 'this setting is not needed, because lvsctl always behaves this way'],
  vrrp_higher_prio_send_advert: ['harmless', 'this setting is not needed, because lvsctl always behaves this way'],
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
