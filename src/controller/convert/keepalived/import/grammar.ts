/**
 * The keywords that keepalived 2.4 accepts in each block. keepalived ignores any other line, and only these keywords
 * open a block. The grammar also has retired keywords and those of the Alibaba and DPVS forks, so that the importer can
 * explain them.
 */

import type { Row } from '../../../../model/config/keywords/keyword-row.ts';
import {
  CHECK_KEYWORDS,
  CHECKERS,
  INSTANCE_KEYWORDS,
  REALSERVER_KEYWORDS,
  SCRIPT_KEYWORDS,
  SERVICE_KEYWORDS,
  TIMING_KEYWORDS,
} from '../../../../model/config/keywords/keyword-table.ts';
import {
  SKIPPED_IN_GLOBAL_DEFS,
  SKIPPED_IN_INSTANCE,
  SKIPPED_IN_VIRTUAL_SERVER,
  type SkippedKeywords,
} from './skipped-keywords.ts';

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

/** Lists the keywords of a section that have a form in the table of keywords. A realserver has its own block. */
function listKeywords({ keys }: Row): string {
  return (keys ?? [])
    .filter(({ key }) => key !== 'realservers')
    .flatMap((row) => (row.form === undefined ? listKeywords(row) : row.keywords))
    .join(' ');
}

const list = (skipped: SkippedKeywords): string => Object.keys(skipped).join(' ');

const GLOBAL_DEFS = define(
  `${list(SKIPPED_IN_GLOBAL_DEFS)} set_supplementary_groups router_id notification_email_from smtp_server
  smtp_helo_name smtp_alert smtp_alert_vrrp smtp_alert_checker no_email_faults script_user disable_local_igmp
  v3_checksum_as_v2 lvs_timeouts lvs_flush lvs_flush_on_stop lvs_flush_onstop lvs_sync_daemon vrrp_mcast_group4
  vrrp_mcast_group6 vrrp_garp_master_delay vrrp_garp_master_repeat vrrp_garp_master_refresh
  vrrp_garp_master_refresh_repeat vrrp_garp_lower_prio_delay vrrp_garp_lower_prio_repeat vrrp_garp_interval
  vrrp_min_garp vrrp_garp_extra_if vrrp_vmac_garp_intvl vrrp_down_timer_adverts vrrp_lower_prio_no_advert
  vrrp_owner_ignore_adverts vrrp_version vrrp_strict nftables_ipvs nftables_ipvs_priority nftables_ipvs_start_fwmark
  vmac_prefix vmac_addr_prefix vrrp_notify_priority_changes fifo_write_vrrp_states_on_reload rs_init_notifies
  reload_time_file reload_repeat iproute_usr_dir iproute_etc_dir`,
  'notification_email',
);

const NOTIFY = 'notify notify_master notify_backup notify_fault notify_stop notify_priority_changes smtp_alert';
const TRACKERS = 'track_interface track_script track_file track_process track_bfd';

const INSTANCE = define(
  `${list(SKIPPED_IN_INSTANCE)} ${NOTIFY} notify_master_rx_lower_pri state interface vrf virtual_router_id version
  priority advert_int use_vmac vmac_xmit_base mcast_src_ip unicast_src_ip mcast_dst_ip no_virtual_ipaddress
  v3_checksum_as_v2 accept strict_mode preempt nopreempt preempt_delay lvs_sync_daemon_interface garp_extra_if
  vmac_garp_intvl timer_expired_backup thread_timer_expired owner_ignore_adverts ${listKeywords(INSTANCE_KEYWORDS)}`,
  `${TRACKERS} unicast_peer virtual_ipaddress virtual_ipaddress_excluded virtual_routes virtual_rules`,
  {
    authentication: define('auth_type auth_pass'),
    auth_hmac: define('key active_key time_window anti_replay mode'),
  },
);

const TIMING = `${listKeywords(TIMING_KEYWORDS)} alpha`;
const CONNECTION = `${TIMING} log_all_failures connect_ip connect_port bindto bind_port bind_if fwmark`;

const HTTP_CHECKER = define(
  `${CONNECTION} virtualhost http_protocol enable_sni sni_name fast_recovery tls_compliant`,
  '',
  {
    url: define(`path digest status_code virtualhost regex regex_no_match regex_options regex_min_offset regex_max_offset
    regex_stack tls_compliant`),
  },
);

const SERVER = `${TIMING} weight lvs_method inhibit_on_failure smtp_alert virtualhost snmp_name`;

const REAL_SERVER = define(`${SERVER} ${listKeywords(REALSERVER_KEYWORDS)} notify_up notify_down connect_port`, '', {
  ...Object.fromEntries(
    [...CHECKERS].map(([keyword, kind]) => [keyword, define(`${CONNECTION} ${listKeywords(CHECK_KEYWORDS[kind])}`)]),
  ),
  HTTP_GET: HTTP_CHECKER,
  SSL_GET: HTTP_CHECKER,
  SMTP_CHECK: define(`${CONNECTION} helo_name`, '', { host: define(CONNECTION) }),
  DNS_CHECK: define(`${CONNECTION} type name`),
  UDP_CHECK: define(`${CONNECTION} payload require_reply min_reply_length max_reply_length`),
  MISC_CHECK: define(`${TIMING.replace('connect_timeout', '')} log_all_failures misc_path misc_timeout user
    ${listKeywords(CHECK_KEYWORDS.script)}`),
  FILE_CHECK: define('track_file weight'),
  BFD_CHECK: define('name alpha'),
});

const VIRTUAL_SERVER = define(
  `${SERVER} ${list(SKIPPED_IN_VIRTUAL_SERVER)} ${listKeywords(SERVICE_KEYWORDS)} ip_family lb_algo lvs_sched lb_kind
  flag-1 flag-2 sh-port sh-fallback mh-port mh-fallback persistence_timeout persistence_granularity protocol ha_suspend
  quorum_up quorum_down hysteresis sorry_server sorry_server_inhibit sorry_server_lvs_method`,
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
    vrrp_script: define(`script weight user debug ${listKeywords(SCRIPT_KEYWORDS)}`),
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

const WITH_VALUE = `smtp_server smtp_connect_timeout vrrp_mcast_group4 vrrp_mcast_group6 vrrp_version vmac_prefix vrf
  notify notify_master notify_backup notify_fault notify_stop notify_master_rx_lower_pri notify_up notify_down state
  interface virtual_router_id version priority advert_int mcast_src_ip unicast_src_ip mcast_dst_ip unicast_ttl auth_type
  auth_pass preempt_delay lvs_sync_daemon_interface interval timeout weight rise fall user process quorum quorum_max
  delay terminate_delay fork_delay retry delay_before_retry warmup delay_loop connect_timeout lvs_method
  ip_family lb_algo lvs_sched lb_kind persistence_engine persistence_granularity protocol quorum_up quorum_down path
  hysteresis sorry_server uthreshold lthreshold connect_ip bindto bind_port bind_if fwmark digest type name
  min_reply_length max_reply_length misc_timeout`.split(/\s+/);

/** Whether keepalived 2.2.7 exits if the keyword has no value in this block. */
export function needsValue(block: string, keyword: string): boolean {
  if (/^(\w*track_(process|file)|FILE_CHECK) weight$|^MISC_CHECK user$|^BFD_CHECK/.test(`${block} ${keyword}`))
    return false;
  if (keyword === 'nb_get_retry') return /^(HTTP|SSL)_GET$/.test(block);
  if (keyword === 'connect_port') return block !== 'real_server';
  return WITH_VALUE.includes(keyword) || /^(vrrp_)?garp_(master|lower_prio|interval)/.test(keyword);
}
