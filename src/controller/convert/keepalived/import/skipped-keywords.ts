/**
 * Lists the keepalived keywords that the importer knows but skips. Each has a reason, and is marked `lost` if skipping
 * it changes the behaviour, or `harmless` if not.
 */

import { type SkippedKeywords, skipAll } from './block-reader.ts';
import { FORK_KEYWORDS } from './grammar.ts';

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
  ...skipAll('lost', FORK_REASON, FORK_KEYWORDS),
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
