/**
 * Lists the keepalived keywords that the importer knows but skips. Each has a reason, and is marked `lost` if skipping
 * it changes the behaviour, or `harmless` if not.
 */
import type { SkippedKeywords } from './block-reader.ts';

const ALWAYS_ENABLED = 'this setting is not needed, because lvsctl always behaves this way';

const ROUTES = 'lvsctl moves only VIPs at a failover; use a `notify` command to set routes and rules';

export const SKIPPED_IN_INSTANCE: SkippedKeywords = {
  virtual_routes: ['lost', ROUTES],
  virtual_rules: ['lost', ROUTES],
  use_vmac_addr: ['lost', 'use_vmac_addr is not supported'],
  use_ipvlan: ['lost', 'lvsctl does not support ipvlan'],
  dont_track_primary: ['lost', "lvsctl always tracks the instance's own interface"],
  track_process: [
    'lost',
    'lvsctl cannot track a process directly; add a pgrep command under `scripts` and track that script',
  ],
  track_bfd: ['lost', 'lvsctl does not support BFD'],
  track_file: ['lost', 'lvsctl tracks only whether a file exists, not the number in it (`track.files`)'],
  native_ipv6: ['harmless', 'the address family is derived from the addresses'],
  promote_secondaries: ['harmless', ALWAYS_ENABLED],
  check_unicast_src: ['harmless', ALWAYS_ENABLED],
  skip_check_adv_addr: ['harmless', 'lvsctl does not compare the address lists in advertisements'],
  smtp_alert: ['harmless', 'all instances send alerts if `alerts` is configured'],
  debug: ['harmless', 'lvs-agent has its own log'],
  accept: ['harmless', 'lvsctl always accepts packets addressed to a VIP'],
  no_accept: ['lost', 'lvsctl always accepts packets addressed to a VIP'],
  strict_mode: ['harmless', 'lvsctl has no strict mode'],
  lower_prio_no_advert: [
    'lost',
    'lvsctl always replies immediately to a lower-priority advertisement, as RFC 9568 requires',
  ],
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
  notify_master_rx_lower_pri: ['lost', 'lvsctl runs no command for this event; it is logged to the journal'],
  notify_deleted: ['lost', 'use notify_stop (`notify.stop`) instead'],
  track_src_ip: ['harmless', 'lvsctl checks the source address before it applies changes'],
};

export const SKIPPED_IN_VIRTUAL_SERVER: SkippedKeywords = {
  persistence_engine: ['lost', 'lvsctl does not support persistence engines'],
  ha_suspend: ['lost', 'a BACKUP also runs checks by default; the closest option is `only_when_master`'],
  omega: ['lost', 'set `quorum.on_stop: down` to run the quorum-down command when the agent stops'],
  smtp_alert: ['harmless', 'alerts are sent if `alerts` is configured'],
  snmp_name: ['harmless', 'lvsctl does not support SNMP; metrics use the names from the topology'],
  ip_family: ['harmless', 'the address family is derived from the addresses'],
  'flag-1': ['lost', 'use the name of the scheduler flag instead of its number, such as sh-port or sh-fallback'],
  'flag-2': ['lost', 'use the name of the scheduler flag instead of its number, such as sh-port or sh-fallback'],
  'flag-3': ['lost', 'use the name of the scheduler flag instead of its number, such as sh-port or sh-fallback'],
};

export const SKIPPED_IN_REAL_SERVER: SkippedKeywords = {
  alpha: ['harmless', 'realservers start as down by default (`start`)'],
  smtp_alert: ['harmless', 'alerts are sent if `alerts` is configured'],
  snmp_name: ['harmless', 'lvsctl does not support SNMP'],
  lvs_method: ['lost', 'all realservers of a service use the same `mode`; split it into two services'],
  FILE_CHECK: ['lost', "lvsctl's file check tests only whether a file exists, not the number in it"],
  BFD_CHECK: ['lost', 'lvsctl does not support BFD'],
};

const REGEX = 'lvsctl matches a JavaScript regular expression against the whole body';

export const SKIPPED_IN_CHECKER: SkippedKeywords = {
  alpha: ['harmless', 'realservers start as down by default (`start`)'],
  log_all_failures: ['harmless', 'the agent always records the last failure of each check'],
  fast_recovery: ['harmless', 'each url becomes a separate check'],
  http_protocol: ['harmless', 'lvsctl always uses HTTP/1.1'],
  bind_if: ['lost', 'lvsctl selects the network interface from the IP address'],
  min_reply_length: ['lost', 'lvsctl does not check the length of the reply'],
  max_reply_length: ['lost', 'lvsctl does not check the length of the reply'],
  host: ['lost', 'write a separate check for each host'],
  sni_name: ['lost', 'set `sni` in the check instead'],
};

export const SKIPPED_IN_URL: SkippedKeywords = {
  regex_no_match: [
    'lost',
    'lvsctl cannot require that a regular expression does not match; rewrite it to match a healthy response',
  ],
  regex_options: ['lost', REGEX],
  regex_stack: ['harmless', REGEX],
  regex_min_offset: ['lost', REGEX],
  regex_max_offset: ['lost', REGEX],
};

const MAIL = 'configure `alerts.smtp` by hand, including the TLS mode of the mail server';

const PROCESS = 'lvs-vrrp always runs with real-time priority';

export const SKIPPED_IN_GLOBAL_DEFS: SkippedKeywords = {
  notification_email: ['lost', MAIL],
  notification_email_from: ['lost', MAIL],
  smtp_server: ['lost', MAIL],
  smtp_helo_name: ['lost', MAIL],
  smtp_connect_timeout: ['harmless', MAIL],
  smtp_alert: ['harmless', MAIL],
  smtp_alert_vrrp: ['harmless', MAIL],
  smtp_alert_checker: ['harmless', MAIL],
  enable_script_security: [
    'harmless',
    'scripts run as lvs-script by default, and as root only if no other user can modify them',
  ],
  vrrp_skip_check_adv_addr: ['harmless', 'lvsctl does not compare the address lists in advertisements'],
  vrrp_check_unicast_src: ['harmless', 'this setting is not needed, because lvsctl always behaves this way'],
  vrrp_strict: ['harmless', 'lvsctl has no strict mode'],
  vrrp_iptables: ['harmless', 'lvsctl always accepts packets addressed to a VIP'],
  vrrp_ipsets: ['harmless', 'lvsctl always accepts packets addressed to a VIP'],
  vrrp_higher_prio_send_advert: ['harmless', 'this setting is not needed, because lvsctl always behaves this way'],
  vrrp_notify_fifo: ['lost', 'use `notify.any` or the event stream (GET /v1/events?follow) instead'],
  vrrp_notify_fifo_script: ['lost', 'use `notify.any`'],
  notify_fifo: ['lost', 'use `notify.any` or the event stream (GET /v1/events?follow) instead'],
  notify_fifo_script: ['lost', 'use `notify.any`'],
  vrrp_priority: ['harmless', PROCESS],
  vrrp_rt_priority: ['harmless', PROCESS],
  vrrp_no_swap: ['harmless', PROCESS],
  checker_priority: ['harmless', PROCESS],
  checker_rt_priority: ['harmless', PROCESS],
  max_auto_priority: ['harmless', PROCESS],
  lvs_flush: ['lost', 'set `ipvs.on_start: flush` to clear the IPVS table whenever the agent starts'],
  lvs_flush_on_stop: ['lost', 'set `ipvs.on_stop: flush` to clear the IPVS table when the agent stops'],
  default_interface: [
    'harmless',
    'a VIP is added to its configured `interface`, or to the interface whose network contains it',
  ],
  enable_snmp_vrrp: ['harmless', 'lvsctl does not support SNMP; the agent provides Prometheus metrics'],
  enable_snmp_checker: ['harmless', 'lvsctl does not support SNMP; the agent provides Prometheus metrics'],
  enable_snmp_rfc: ['harmless', 'lvsctl does not support SNMP; the agent provides Prometheus metrics'],
  enable_traps: ['harmless', 'lvsctl does not support SNMP'],
  enable_dbus: ['harmless', 'lvsctl does not support D-Bus; the agent has a control socket'],
  log_unknown_vrids: ['harmless', 'lvs-agent has its own log'],
  process_names: ['harmless', "applies only to keepalived's own processes"],
  use_symlink_paths: ['harmless', "applies only to keepalived's own processes"],
};

export const SKIPPED_IN_SYNC_GROUP: SkippedKeywords = {
  global_tracking: ['harmless', 'the trackers of one instance always apply to the whole sync group'],
  sync_group_tracking_weight: ['harmless', 'the trackers of one instance always apply to the whole sync group'],
  smtp_alert: ['harmless', 'alerts are sent if `alerts` is configured'],
  track_interface: [
    'lost',
    'add the tracker to one instance of the group instead; the tracker then applies to the whole sync group',
  ],
  track_script: [
    'lost',
    'add the tracker to one instance of the group instead; the tracker then applies to the whole sync group',
  ],
  track_process: [
    'lost',
    'lvsctl cannot track a process directly; add a pgrep command under `scripts` and track that script',
  ],
  track_file: ['lost', 'lvsctl tracks only whether a file exists, not the number in it (`track.files`)'],
};

export const SKIPPED_AT_TOP_LEVEL: SkippedKeywords = {
  static_ipaddress: ['lost', 'list static addresses under `vips` of the director instead'],
  static_routes: ['lost', 'lvsctl does not manage routes on directors'],
  static_rules: ['lost', 'lvsctl does not manage routing rules on directors'],
  vrrp_track_file: ['lost', 'lvsctl tracks only whether a file exists, not the number in it (`track.files`)'],
  track_file: ['lost', 'lvsctl tracks only whether a file exists, not the number in it (`track.files`)'],
  vrrp_track_process: [
    'lost',
    'lvsctl cannot track a process directly; add a pgrep command under `scripts` and track that script',
  ],
  garp_group: ['lost', 'set `garp.interval` in the instances instead'],
  bfd_instance: ['lost', 'lvsctl does not support BFD; `advert_interval: 100ms` detects a failed MASTER in 0.4s'],
  net_namespace: ['lost', "the agent always runs in the host's network namespace"],
  net_namespace_ipvs: ['lost', "the agent always runs in the host's network namespace"],
  interface_up_down_delays: ['lost', 'use `start_after.link_up` to set how long a link must be up'],
  SSL: ['lost', "HTTPS checks use the system's CA certificates"],
};
