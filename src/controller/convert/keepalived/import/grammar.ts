/**
 * The keywords that keepalived 2.4 accepts in each block. keepalived ignores any other line, and only these keywords
 * open a block. The grammar also has retired keywords and those of the Alibaba and DPVS forks, so that the importer can
 * explain them.
 */

/** Maps each keyword to the grammar of its block, to `list` for a block of free-form lines, or to null. */
export type Grammar = ReadonlyMap<string, Grammar | 'list' | null>;

function define(keywords: string, lists = '', blocks: Readonly<Record<string, Grammar>> = {}): Grammar {
  const split = (text: string): string[] => text.match(/\S+/g) ?? [];
  return new Map<string, Grammar | 'list' | null>([
    ...split(keywords).map((keyword) => [keyword, null] as const),
    ...split(lists).map((keyword) => [keyword, 'list'] as const),
    ...Object.entries(blocks),
  ]);
}

const GLOBAL_DEFS = define(
  `process_names process_name vrrp_process_name checker_process_name lvs_process_name bfd_process_name
  use_symlink_paths set_supplementary_groups router_id lvs_id notification_email_from smtp_server smtp_helo_name
  smtp_connect_timeout smtp_alert smtp_alert_vrrp smtp_alert_checker no_email_faults no_checker_emails
  startup_script startup_script_timeout shutdown_script shutdown_script_timeout script_user enable_script_security
  max_auto_priority min_auto_priority_delay checker_log_all_failures dynamic_interfaces default_interface
  disable_local_igmp v3_checksum_as_v2 lvs_timeouts lvs_flush lvs_flush_on_stop lvs_flush_onstop lvs_sync_daemon
  vrrp_mcast_group4 vrrp_mcast_group6 vrrp_garp_master_delay vrrp_garp_master_repeat vrrp_garp_master_refresh
  vrrp_garp_master_refresh_repeat vrrp_garp_lower_prio_delay vrrp_garp_lower_prio_repeat vrrp_garp_interval
  vrrp_gna_interval vrrp_min_garp vrrp_garp_extra_if vrrp_vmac_garp_intvl vrrp_down_timer_adverts
  vrrp_lower_prio_no_advert vrrp_higher_prio_send_advert vrrp_owner_ignore_adverts vrrp_version vrrp_strict
  vrrp_check_unicast_src vrrp_skip_check_adv_addr vrrp_startup_delay vrrp_delay_after_boot log_unknown_vrids
  vrrp_iptables vrrp_ipsets nftables nftables_priority nftables_ifindex nftables_counters nftables_ipvs
  nftables_ipvs_priority nftables_ipvs_start_fwmark vmac_prefix vmac_addr_prefix
  vrrp_priority vrrp_no_swap vrrp_rt_priority vrrp_cpu_affinity vrrp_rlimit_rttime vrrp_rlimit_rtime
  checker_priority checker_no_swap checker_rt_priority checker_cpu_affinity checker_rlimit_rttime checker_rlimit_rtime
  bfd_priority bfd_no_swap bfd_rt_priority bfd_cpu_affinity bfd_rlimit_rttime bfd_rlimit_rtime
  notify_fifo notify_fifo_script vrrp_notify_fifo vrrp_notify_fifo_script lvs_notify_fifo lvs_notify_fifo_script
  vrrp_notify_priority_changes fifo_write_vrrp_states_on_reload rs_init_notifies
  snmp_socket enable_traps enable_snmp_vrrp enable_snmp_keepalived enable_snmp_rfc enable_snmp_rfcv2 enable_snmp_rfcv3
  enable_snmp_checker snmp_vs_stats_update_interval snmp_rs_stats_update_interval enable_dbus dbus_service_name
  dbus_no_interface_name vrrp_rx_bufs_policy vrrp_rx_bufs_multiplier
  vrrp_netlink_cmd_rcv_bufs vrrp_netlink_cmd_rcv_bufs_force vrrp_netlink_monitor_rcv_bufs
  vrrp_netlink_monitor_rcv_bufs_force process_monitor_rcv_bufs process_monitor_rcv_bufs_force lvs_netlink_cmd_rcv_bufs
  lvs_netlink_cmd_rcv_bufs_force lvs_netlink_monitor_rcv_bufs lvs_netlink_monitor_rcv_bufs_force
  umask random_seed reload_check_config reload_time_file reload_repeat reload_file include_check config_save_dir
  tmp_config_directory data_use_instance json_version iproute_usr_dir iproute_etc_dir state_dump_file stats_dump_file
  json_dump_file`,
  'notification_email',
);

const NOTIFY = 'notify notify_master notify_backup notify_fault notify_stop notify_priority_changes smtp_alert';
const TRACKERS = 'track_interface track_script track_file track_process track_bfd';

const INSTANCE = define(
  `${NOTIFY} notify_deleted notify_master_rx_lower_pri state interface vrf virtual_router_id version priority advert_int
  use_vmac use_vmac_addr vmac_xmit_base use_ipvlan unicast_fault_no_peer check_unicast_src old_unicast_checksum
  native_ipv6 dont_track_primary mcast_src_ip unicast_src_ip mcast_dst_ip track_src_ip unicast_ttl no_virtual_ipaddress
  promote_secondaries linkbeat_use_polling v3_checksum_as_v2 accept no_accept skip_check_adv_addr strict_mode preempt
  nopreempt preempt_delay debug lvs_sync_daemon_interface garp_master_delay garp_master_refresh garp_master_repeat
  garp_master_refresh_repeat garp_lower_prio_delay garp_lower_prio_repeat garp_extra_if vmac_garp_intvl
  down_timer_adverts timer_expired_backup thread_timer_expired lower_prio_no_advert higher_prio_send_advert
  owner_ignore_adverts kernel_rx_buf_size`,
  `${TRACKERS} unicast_peer virtual_ipaddress virtual_ipaddress_excluded virtual_routes virtual_rules`,
  {
    authentication: define('auth_type auth_pass'),
    auth_hmac: define('key active_key time_window anti_replay mode'),
  },
);

const TIMING = 'retry delay_before_retry warmup delay_loop alpha nb_get_retry';
const CONNECTION = `${TIMING} log_all_failures connect_ip connect_port bindto bind_port bind_if connect_timeout fwmark`;

const HTTP_CHECKER = define(
  `${CONNECTION} virtualhost http_protocol enable_sni sni_name fast_recovery tls_compliant`,
  '',
  {
    url: define(`path digest status_code virtualhost regex regex_no_match regex_options regex_min_offset regex_max_offset
    regex_stack tls_compliant`),
  },
);

const SERVER = `${TIMING} connect_timeout weight lvs_method inhibit_on_failure smtp_alert virtualhost snmp_name`;

const REAL_SERVER = define(`${SERVER} uthreshold lthreshold notify_up notify_down connect_port`, '', {
  TCP_CHECK: define(CONNECTION),
  PING_CHECK: define(CONNECTION),
  HTTP_GET: HTTP_CHECKER,
  SSL_GET: HTTP_CHECKER,
  SMTP_CHECK: define(`${CONNECTION} helo_name`, '', { host: define(CONNECTION) }),
  DNS_CHECK: define(`${CONNECTION} type name`),
  UDP_CHECK: define(`${CONNECTION} payload require_reply min_reply_length max_reply_length`),
  MISC_CHECK: define(`${TIMING} log_all_failures misc_path misc_timeout misc_dynamic user`),
  FILE_CHECK: define('track_file weight'),
  BFD_CHECK: define('name alpha'),
});

export const FORK_KEYWORDS = 'laddr_group_name syn_proxy est_timeout establish_timeout vip_bind_dev';

const VIRTUAL_SERVER = define(
  `${SERVER} ${FORK_KEYWORDS} ip_family lb_algo lvs_sched lb_kind hashed ops flag-1 flag-2 flag-3 sh-port sh-fallback
  mh-port mh-fallback persistence_engine persistence_timeout persistence_granularity protocol ha_suspend omega
  quorum_up quorum_down quorum hysteresis sorry_server sorry_server_inhibit sorry_server_lvs_method nat_mask`,
  '',
  { real_server: REAL_SERVER },
);

const TRACK_FILE = define('file weight init_file');

/** The top-level keywords of keepalived's VRRP process, and those that all its processes read. */
export const VRRP_GRAMMAR = define(
  'linkbeat_use_polling net_namespace net_namespace_ipvs namespace_with_ipsets use_pid_dir instance child_wait_time',
  'static_ipaddress static_routes static_rules linkbeat_interfaces interface_up_down_delays',
  {
    global_defs: GLOBAL_DEFS,
    vrrp_instance: INSTANCE,
    vrrp_sync_group: define(`${NOTIFY} global_tracking sync_group_tracking_weight`, `${TRACKERS} group`),
    vrrp_script: define('script interval timeout weight rise fall user init_fail debug'),
    vrrp_track_process: define(
      'process param_match weight quorum quorum_max delay terminate_delay fork_delay full_command',
    ),
    track_file: TRACK_FILE,
    vrrp_track_file: TRACK_FILE,
    track_group: define('', 'group'),
    garp_group: define('garp_interval gna_interval interface', 'interfaces'),
    bfd_instance: define(`source_ip neighbor_ip neighbour_ip min_rx min_tx idle_tx multiplier passive ttl hoplimit
      max_hops multihop weight vrrp checker`),
  },
);

/** The top-level keywords of keepalived's checker process. */
export const CHECKER_GRAMMAR = define('', 'virtual_server_group local_address_group', {
  virtual_server: VIRTUAL_SERVER,
  SSL: define('password ca certificate key'),
});
