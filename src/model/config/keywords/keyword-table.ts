/**
 * Maps every key of the topology to keepalived's keywords, for the import, the export and the errors of `validate`.
 * A key without a row is a compile error. The ranges are those of keepalived's parsers.
 */

import { checkDefaults, connect, from, sharedCheckKeys } from '../checks/shared-keys.ts';
import { clientCertificate } from '../checks/tls.ts';
import { CHECK_KINDS, type KindName } from '../health-check.ts';
import { argv } from '../parser/secrets-and-commands.ts';
import { alerts } from '../schema/alerts.ts';
import { ipvs, metrics, sync, timeouts } from '../schema/cluster-settings.ts';
import { garp, lowerPriority } from '../schema/gratuitous-arp.ts';
import { director, realserver } from '../schema/hosts.ts';
import { notify, realserverNotify } from '../schema/notify.ts';
import { fwmark, persistence, scheduler } from '../schema/scheduler.ts';
import { realserverEntry, sorryServer } from '../schema/service-realservers.ts';
import { topology } from '../schema/topology.ts';
import { script } from '../schema/track-script.ts';
import { vip } from '../schema/vip.ts';
import { drain, failBack, failOpenSettings, onFail, quorum, service, tunnel } from '../schema/virtual-service.ts';
import { authentication, instance, startAfter, syncGroup, virtualMac } from '../schema/vrrp-instance.ts';
import { route } from '../schema/vrrp-route.ts';
import { track, trackedInterface, trackedScript } from '../schema/vrrp-track.ts';
import { trackedProcess } from '../schema/vrrp-tracked-process.ts';
import {
  count,
  flag,
  INT_MAX,
  lacking,
  MAX_TIMER_SECONDS,
  type NumberRule,
  none,
  type Section,
  seconds,
  section,
  UINT_MAX,
  wholeSeconds,
} from './keyword-row.ts';

const DELAY: NumberRule = { range: [0, MAX_TIMER_SECONDS], supported: [0, 600] };
const PACKETS: NumberRule = { range: [0, UINT_MAX], supported: [0, 100] };
const RUNS: NumberRule = { range: [1, INT_MAX], supported: [1, 100], fallback: 1 };
const PAUSE: NumberRule = { range: [0, Number.MAX_SAFE_INTEGER], supported: [0, 86_400] };
const THRESHOLD: NumberRule = { range: [0, UINT_MAX], supported: [0, INT_MAX] };

const RUN_AS = { user: 'user script_user', group: null, unconfined: null, env: null };

export const SCRIPT_KEYWORDS = section(script, 'vrrp_script', {
  run: 'script',
  interval: wholeSeconds('interval'),
  timeout: wholeSeconds('timeout'),
  weight: 'weight',
  reverse: null,
  rise: count('rise', RUNS),
  fall: count('fall', RUNS),
  ...RUN_AS,
  start: flag('init_fail=down'),
});

export const NOTIFY_KEYWORDS = section(notify, '', {
  master: 'notify_master',
  backup: 'notify_backup',
  fault: 'notify_fault',
  stop: 'notify_stop',
  any: 'notify',
  lower_priority: 'notify_master_rx_lower_pri',
  name: lacking('not exported; keepalived passes the name of the block, so rename the block'),
  retries: lacking('not exported; keepalived runs a command only once'),
  confirm: lacking('not exported; keepalived does not test the work of a command'),
  ...RUN_AS,
  timeout: null,
});

/** The keys of `notify` that hold a command, with their keywords and stored names. */
export const NOTIFY_COMMANDS = NOTIFY_KEYWORDS.keys.flatMap(({ key, field, keywords: [keyword = ''] }) =>
  field.parser === argv ? { key, keyword, name: field.storage?.name as 'master' } : [],
);

const PROCESS = section(trackedProcess, 'track_process vrrp_track_process', {
  name: 'process',
  full_command: 'full_command',
  args_match: 'param_match',
  quorum: 'quorum',
  quorum_max: 'quorum_max',
  delay: 'terminate_delay',
  fork_delay: 'fork_delay',
  weight: 'weight',
  ...none('args', 'reverse', 'on_fail', 'role'),
});

const TRACK = section(track, '', {
  interfaces: section(trackedInterface, 'track_interface', none('name', 'weight', 'on_fail', 'role')),
  scripts: section(trackedScript, 'track_script', none('name', 'weight', 'on_fail', 'role')),
  services: lacking('keepalived cannot track services'),
  files: lacking(
    "not exported; keepalived's track_file reads a number from the file instead of testing that it exists",
    'track_file',
  ),
  processes: PROCESS,
});

export const ROUTE_KEYWORDS = section(route, 'virtual_routes', {
  destination: null,
  via: 'via gw',
  interface: 'dev oif',
  source: 'src',
  metric: 'metric priority preference',
  table: 'table',
  scope: 'scope',
  blackhole: 'blackhole',
  onlink: 'onlink',
  no_track: 'no_track',
});

export const INSTANCE_KEYWORDS = section(instance, 'vrrp_instance', {
  vrid: 'virtual_router_id',
  version: 'version vrrp_version',
  interface: 'interface',
  vips: section(vip, 'virtual_ipaddress', {
    address: null,
    interface: 'dev',
    label: 'label',
    scope: 'scope',
    broadcast: 'brd',
    no_track: 'no_track',
  }),
  extra_vips: 'virtual_ipaddress_excluded',
  routes: ROUTE_KEYWORDS,
  prefer: 'state',
  priority: 'priority',
  advert_interval: 'advert_int',
  preempt: 'nopreempt=false preempt',
  preempt_delay: 'preempt_delay',
  source: 'unicast_src_ip mcast_src_ip',
  transport: 'unicast_peer=unicast',
  multicast_group: 'mcast_dst_ip vrrp_mcast_group4 vrrp_mcast_group6',
  authentication: section(authentication, '', { pass: 'auth_pass', type: 'auth_type' }),
  hmac: lacking(
    'not exported, so advertisements will be unsigned; keepalived supports auth_hmac from version 2.4.2',
    'auth_hmac',
  ),
  checksum: 'v3_checksum_as_v2=plain',
  virtual_mac: section(virtualMac, '', { enabled: 'use_vmac', name: null, transmit_from: 'vmac_xmit_base' }),
  garp: section(garp, '', {
    again_after: wholeSeconds('garp_master_delay', DELAY),
    count: count('garp_master_repeat', PACKETS),
    again: null,
    refresh: wholeSeconds('garp_master_refresh', { range: [0, UINT_MAX], supported: [0, 86_400], fallback: 0 }),
    refresh_count: count('garp_master_refresh_repeat', PACKETS),
    lower_priority: section(lowerPriority, '', {
      after: wholeSeconds('garp_lower_prio_delay', DELAY),
      count: count('garp_lower_prio_repeat', { ...PACKETS, range: [0, INT_MAX] }),
    }),
    interval: 'vrrp_garp_interval',
  }),
  answer_lower_priority: { words: 'lower_prio_no_advert=false', form: 'switch' },
  dont_track_primary: flag('dont_track_primary=true'),
  track: TRACK,
  notify: NOTIFY_KEYWORDS,
  alert: 'smtp_alert=true',
  start_after: section(startAfter, '', none('link_up', 'verdicts')),
  peers: null,
});

const TIMING = {
  interval: seconds('delay_loop', { range: [1e-6, Number.MAX_SAFE_INTEGER], supported: [0.1, 86_400] }),
  timeout: seconds('connect_timeout', { range: [1e-6, MAX_TIMER_SECONDS], supported: [0.1, 86_400] }),
  retries: count('retry nb_get_retry'),
  retry_delay: seconds('delay_before_retry', PAUSE),
  warmup: seconds('warmup', PAUSE),
  ...none('rise', 'flap_damping', 'suspect'),
};
export const TIMING_KEYWORDS = section(checkDefaults, '', TIMING);

export const SHARED_CHECK_KEYWORDS = section({ keys: sharedCheckKeys }, '', {
  ...TIMING,
  port: 'connect_port',
  connect: section(connect, '', { address: 'connect_ip', port: null }),
  from: section(from, '', { address: 'bindto', port: 'bind_port' }),
  mark: 'fwmark',
  ...none('via', 'role'),
});

const HTTP = {
  host: 'virtualhost',
  method: null,
  headers: lacking('headers is not supported; keepalived sends no custom headers'),
  status: 'status_code',
  draining_status: lacking('draining_status is not supported; keepalived takes this status for a failure'),
  md5: 'digest',
  sha256: lacking('sha256 is not supported; keepalived supports only MD5 digests'),
  body: 'regex',
  not_body: 'regex_no_match',
};

/** The keyword of a kind's section is that of its checker. */
export const CHECK_KEYWORDS: Readonly<Record<KindName, Section>> = {
  tcp: section(CHECK_KINDS.tcp.keys, 'TCP_CHECK', {
    ...none('tcp', 'send', 'expect', 'tls', 'sni', 'verify', 'expires_within', 'ca', 'client_certificate'),
  }),
  http: section(CHECK_KINDS.http.keys, 'HTTP_GET', { http: 'url', ...HTTP }),
  https: section(CHECK_KINDS.https.keys, 'SSL_GET', {
    https: null,
    ...HTTP,
    sni: 'enable_sni sni_name',
    expires_within: lacking('expires_within is not supported; keepalived does not check certificates'),
    client_certificate: section(clientCertificate, 'certificate', none('cert', 'key', 'password')),
    ...none('verify', 'ca'),
  }),
  smtp: section(CHECK_KINDS.smtp.keys, 'SMTP_CHECK', { smtp: null, helo: 'helo_name' }),
  dns: section(CHECK_KINDS.dns.keys, 'DNS_CHECK', {
    dns: 'name',
    type: 'type',
    expect: lacking('expect is not supported; keepalived does not check the content of DNS responses'),
  }),
  udp: section(CHECK_KINDS.udp.keys, 'UDP_CHECK', {
    udp: 'payload',
    expect: null,
    require_reply: 'require_reply',
    min_reply_length: 'min_reply_length',
    max_reply_length: 'max_reply_length',
  }),
  ping: section(CHECK_KINDS.ping.keys, 'PING_CHECK', { ping: null }),
  script: section(CHECK_KINDS.script.keys, 'MISC_CHECK', {
    script: 'misc_path',
    sets_weight: flag('misc_dynamic=true'),
    ...RUN_AS,
  }),
  file: section(CHECK_KINDS.file.keys, '', { file: null }),
};

export const REALSERVER_KEYWORDS = section(realserverEntry, 'real_server', {
  weight: 'weight',
  upper_threshold: count('uthreshold', THRESHOLD),
  lower_threshold: count('lthreshold', THRESHOLD),
  ...none('name', 'port', 'standby', 'checks', 'notify'),
});

export const SERVICE_KEYWORDS = section(service, 'virtual_server', {
  listen: 'virtual_server_group protocol=192.0.2.100:53/udp',
  fwmark: section(fwmark, 'fwmark', none('mark', 'external', 'family')),
  mode: 'lvs_method lb_kind',
  source_nat: lacking('not exported; set net.ipv4.vs.conntrack=1 and add an SNAT rule for the connections of IPVS'),
  scheduler: section(scheduler, 'lvs_sched=wrr lb_algo=wrr', {
    name: null,
    flags: 'sh-port mh-port',
    fallback: 'sh-fallback mh-fallback',
  }),
  persistence: section(persistence, 'persistence_timeout=6m', { timeout: null, netmask: 'persistence_granularity' }),
  one_packet: flag('ops=true'),
  only_when_master: 'ha_suspend',
  start: 'alpha=down',
  slow_start: lacking('not supported; keepalived gives a realserver its full weight immediately'),
  on_fail: section(onFail, '', {
    action: 'inhibit_on_failure=quiesce',
    after: lacking('not supported; keepalived cannot delay the removal of a failed realserver'),
  }),
  ...none('one_writer', 'shares'),
  fail_back: section(failBack, '', none('after', 'connections')),
  quorum: section(quorum, '', {
    on_stop: flag('omega=down'),
    weight: count('quorum', { range: [1, UINT_MAX], supported: [1, 1_000_000], fallback: 1 }),
    hysteresis: 'hysteresis',
    up: 'quorum_up',
    down: 'quorum_down',
  }),
  sorry: section(sorryServer, 'sorry_server', {
    mode: 'sorry_server_lvs_method',
    keep: 'sorry_server_inhibit',
    checks: lacking('keepalived does not check a sorry server'),
    ...none('address', 'port', 'quiesce'),
  }),
  realservers: REALSERVER_KEYWORDS,
  notify: section(realserverNotify, '', { up: 'notify_up', down: 'notify_down', ...RUN_AS, timeout: null }),
  tunnel: section(tunnel, '', none('type', 'port', 'checksum')),
  drain: section(drain, '', none('timeout', 'on_timeout', 'persistent')),
  fail_open: section(failOpenSettings, '', none('share')),
  ...none('ftp', 'checks'),
});

export const DIRECTOR_KEYWORDS = section(director, '', {
  vips: lacking("static VIPs are not exported; add them to the host's network configuration", 'static_ipaddress'),
  ...none('dip', 'ssh', 'sysctl'),
});

export const HOST_KEYWORDS = section(realserver, 'real_server', {
  masquerade: lacking('not exported; add a masquerading rule to the firewall of the directors'),
  ...none('rip', 'weight', 'gateway', 'managed', 'retry_refused', 'self_drain', 'ssh', 'sysctl'),
});

export const TOPOLOGY_KEYWORDS = section(topology, '', {
  cluster: 'router_id',
  directors: DIRECTOR_KEYWORDS,
  realservers: HOST_KEYWORDS,
  scripts: SCRIPT_KEYWORDS,
  vrrp: INSTANCE_KEYWORDS,
  bgp: lacking('keepalived does not announce VIPs; their services would get no traffic'),
  sync_groups: section(syncGroup, 'vrrp_sync_group', {
    members: 'group',
    track: TRACK,
    notify: NOTIFY_KEYWORDS,
    alert: 'smtp_alert=true',
  }),
  sync: section(sync, 'lvs_sync_daemon', {
    interface: 'lvs_sync_daemon_interface',
    id: 'id',
    maxlen: 'maxlen',
    port: 'port',
    ttl: 'ttl',
    group: 'group',
    transport: lacking('keepalived syncs connections only by multicast'),
    conntrackd: lacking('not exported; configure and start conntrackd yourself'),
    ...none('enabled', 'unmanaged_peers', 'threshold'),
  }),
  masquerade: lacking('not exported; add masquerading rules to the firewall of the directors'),
  ipvs: section(ipvs, '', {
    timeouts: section(timeouts, 'lvs_timeouts', { tcp: 'tcp', tcp_fin: 'tcpfin', udp: 'udp' }),
    on_start: 'lvs_flush=flush',
    on_stop: 'lvs_flush_on_stop=flush lvs_flush_onstop=flush',
    ...none('connection_table_bits', 'probe_marks', 'sysctl'),
  }),
  alerts: section(alerts, '', {
    smtp: lacking(
      'not exported; add smtp_server and notification_email to keepalived.conf yourself',
      'smtp_server notification_email notification_email_from',
    ),
    webhook: lacking('keepalived does not support webhooks; call the webhook from a notify command'),
  }),
  metrics: section(metrics, '', none('port', 'interface', 'textfile')),
  check_defaults: TIMING_KEYWORDS,
  services: SERVICE_KEYWORDS,
  self_drain: lacking('keepalived does not ask the realservers whether they drain themselves'),
  ...none('retry_refused', 'extends', 'include', 'ssh', 'inventory', 'firewall', 'groups', 'external_vips', 'dns'),
});

export const CHECKERS: ReadonlyMap<string, KindName> = new Map(
  Object.entries(CHECK_KEYWORDS).flatMap(([kind, { words }]) => (words === '' ? [] : [[words, kind as KindName]])),
);

/** HAProxy's words for each key, which only the errors use. */
export const HAPROXY_WORDS: Readonly<Record<string, string>> = {
  services: 'frontend frontends backend backends listen',
  'services.*.listen': 'bind',
  'services.*.scheduler': 'balance=wrr roundrobin=wrr static-rr=wrr leastconn=wlc source=sh random=twos',
  'services.*.persistence': 'stick=6m stick-table=6m',
  'services.*.realservers': 'server servers backend default_backend',
  'services.*.realservers.upper_threshold': 'maxconn',
  'services.*.realservers.standby': 'backup standby',
  'services.*.on_fail.action': 'on-marked-down=reset shutdown-sessions=reset',
  'services.*.checks': 'check option',
  'services.*.checks.http': 'httpchk http-check',
  'services.*.checks.tcp': 'tcp-check',
  'services.*.checks.smtp': 'smtpchk',
  'services.*.checks.script': 'external-check',
  'services.*.checks.interval': 'inter',
  'services.*.checks.retry_delay': 'fastinter',
  'services.*.checks.retries': 'fall',
  'services.*.slow_start': 'slowstart',
  'realservers.*.rip': 'addr',
  'check_defaults.interval': 'inter',
  'check_defaults.retries': 'fall',
};
