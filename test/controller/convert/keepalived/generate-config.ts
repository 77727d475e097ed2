/**
 * Generates a keepalived.conf from the importer's grammar, with repeated, reordered and out-of-range statements. Each
 * file has what keepalived needs to start: a VRID, an interface and a VIP in every instance.
 */
import * as fc from 'fast-check';
import { CHECKER_GRAMMAR, VRRP_GRAMMAR } from '../../../../src/controller/convert/keepalived/import/grammar.ts';

const BAD_NUMBERS = ['0', '-1', '3;', '7s', 'x', '2.5', '300', '70000', '99999999999'];
const number = (...usual) => [
  ...Array(Math.ceil(30 / usual.length))
    .fill(usual)
    .flat()
    .map(String),
  ...BAD_NUMBERS,
];
const FLAG = ['', '', '', 'off'];
const SWITCH = ['', '', 'on', 'true', 'off', 'no', 'OFF', '1'];
const COMMAND = ['"/usr/bin/true a"', '"/usr/bin/true b"', '/usr/bin/true', '"/usr/bin/true c" nobody'];
const METHOD = [
  'NAT',
  'NAT',
  'DR',
  'DR',
  'DR',
  'TUN',
  'dr',
  'TUN type gue port 6080',
  'TUN type gre csum',
  'TUN type gue',
];
const SCHEDULER = ['rr', 'wrr', 'lc', 'sh', 'mh', 'dh', 'RR'];
const HOST_NAME = ['a.test', 'b.test', 'a.test', 'b.test', 'a.test;', '"a b"'];
const PATHS = [...Array(3).fill(['/a', '/b', '/c']).flat(), 'a', 'http://a.test/b'];
const VIP_OPTIONS = [...Array(8).fill(''), ' brd +', ' brd -', ' brd 10.77.1.255', ' label eth0:1', ' scope link'];
const BAD_VIP_OPTIONS = [' brd x', ' label eth0:muchtoolong', ' label', ' scope site'];
const SERVERS = ['10.77.2.21', '10.77.2.22', '10.77.2.23', '10.77.2.24'];
const PORTS = ['80', '80', '80', '80', '80', '80', '80', '8080', '8080', '8080', '80;', ''];

const GARP = {
  garp_master_delay: number(1, 10),
  garp_master_repeat: number(1, 3),
  garp_master_refresh: number(30),
  garp_master_refresh_repeat: number(2),
  garp_lower_prio_delay: number(2),
  garp_lower_prio_repeat: number(0, 2),
};

/** The arguments of each keyword. `BLOCK.KEYWORD` applies only in that block. */
const ARGUMENTS = {
  ...GARP,
  ...Object.fromEntries(Object.entries(GARP).map(([keyword, values]) => [`vrrp_${keyword}`, values])),
  vrrp_version: number(2, 3),
  vrrp_mcast_group4: ['224.0.0.19', '10.77.1.19', 'ff02::19'],
  vrrp_lower_prio_no_advert: SWITCH,
  script_user: ['nobody', 'root'],
  lvs_timeouts: ['tcp 600', 'tcpfin 30 udp 60', 'tcp 0', 'udp 20;', 'tcp x udp 40', 'now tcp 90'],
  lvs_sync_daemon: [
    'eth0',
    'eth0 vi.0',
    'eth1 inst vi.0 id 9',
    'eth0 vi.0 7',
    'eth0 missing',
    'eth0 id 300 ttl 4 port 9000',
  ],
  lvs_sync_daemon_interface: ['eth0', 'eth1'],
  mcast_dst_ip: ['224.0.0.20', '224.0.0.21', '10.77.1.20'],
  global_tracking: FLAG,
  vrrp_strict: FLAG,
  dont_track_primary: FLAG,
  delay: number(2),
  state: ['MASTER', 'BACKUP', 'BACKUP', 'master'],
  priority: number(50, 100, 150, 200, 254, 255),
  version: number(2, 3),
  advert_int: number(1, 2, 0.5, 1.6, 0.123),
  nopreempt: FLAG,
  preempt: FLAG,
  preempt_delay: number(5, 0.5),
  lower_prio_no_advert: SWITCH,
  notify: COMMAND,
  notify_master: COMMAND,
  notify_master_rx_lower_pri: COMMAND,
  sync_group_tracking_weight: FLAG,
  auth_type: ['PASS', 'PASS', 'AH', 'pass'],
  auth_pass: ['one', 'second', 'muchtoolong'],
  'vrrp_script.interval': ['1', '2', '5', '0', '3;', 'x', '-1', '4000'],
  'vrrp_script.timeout': ['1', '2', '0', '3;', '5000'],
  'vrrp_script.weight': [...number(-20, 10, 0), '-40;', '-254', '5 reverse', '5 revers'],
  'vrrp_script.user': ['nobody'],
  rise: number(2, 3),
  fall: number(2, 3),
  'vrrp_track_process.weight': [...number(-20, 10, 0), '254', '5 reverse', '5 revers'],
  quorum_max: number(4),
  terminate_delay: number(1, 0.5),
  lb_algo: SCHEDULER,
  lvs_sched: SCHEDULER,
  lb_kind: METHOD,
  lvs_method: METHOD,
  sorry_server_lvs_method: METHOD,
  sorry_server: ['10.77.2.9 80', '10.77.2.9 8080', '10.77.2.9', '10.77.2.21 80', '10.77.2.9 x', 'fd00::9 80'],
  ip_family: ['inet', 'inet7'],
  protocol: ['TCP', 'TCP', 'tcp', 'UDP', 'HTTP'],
  persistence_timeout: [...number(50, 600), ''],
  persistence_granularity: ['255.255.255.0', '255.255.0.0', '255.255.255.0', 'all', '255.0.255.0'],
  ...Object.fromEntries(
    'ops sh-port sh-fallback mh-port mh-fallback flag-1 flag-2 ha_suspend sorry_server_inhibit misc_dynamic'
      .split(' ')
      .map((keyword) => [keyword, FLAG]),
  ),
  quorum: number(1, 2, 3, 9),
  hysteresis: number(1, 2),
  quorum_down: COMMAND,
  notify_down: COMMAND,
  weight: number(1, 2, 5),
  uthreshold: number(100, 1000),
  lthreshold: ['0', '50', '50', 'x'],
  'virtual_server.alpha': SWITCH,
  'real_server.alpha': SWITCH,
  inhibit_on_failure: SWITCH,
  virtualhost: HOST_NAME,
  delay_loop: number(4, 10, 1.5),
  connect_timeout: number(2, 3, 0.5),
  warmup: number(1, 3),
  delay_before_retry: number(1, 2),
  retry: number(1, 2, 3),
  nb_get_retry: number(2, 4),
  connect_port: number(81, 8081),
  connect_ip: ['10.77.2.50', '10.77.2.51/24'],
  bindto: ['10.77.1.11', '10.77.1.31', 'fd00::11'],
  fwmark: number(4, 5, 6),
  helo_name: HOST_NAME,
  'DNS_CHECK.name': ['www.test', 'ns.test', 'a.test', 'www..test', 'www.tést'],
  'DNS_CHECK.type': ['A', 'mx', 'PTR'],
  misc_timeout: number(3, 8),
  status_code: ['200', '204 301', '200-299', '99', '200;', '300-200 404'],
  digest: ['0123456789abcdef0123456789abcdef', 'ffffffffffffffffffffffffffffffff', 'abc'],
};

const ODD_WORDS = [
  '',
  'zz',
  '"a b"',
  '""',
  '0',
  '1 zz',
  'a/b',
  'x;',
  'é',
  '10.0.0.0',
  'fd00::5',
  'a'.repeat(70),
  '"${x}"',
];

/** With nonsense here, an instance has no interface or no VIP of its family, and keepalived does not start. */
const ESSENTIAL = /^(interface|(unicast|mcast)_src_ip)$/;

/**
 * @param usesAllKeywords - also uses the keywords that the comparison with keepalived does not know, with arguments
 * that make no sense.
 */
export async function generateConfig(seed: number, usesAllKeywords = false) {
  const draws = await fc.sample(fc.noBias(fc.nat()), { seed, numRuns: 5000 });
  const below = (limit) => draws.pop() % limit;
  const pick = (choices) => choices[below(choices.length)];
  const some = (min, max, make) => Array.from({ length: min + below(max - min + 1) }, (_, index) => make(index));
  const shuffle = (items) =>
    items
      .map((item) => [below(1000), item])
      .sort(([one], [other]) => one - other)
      .map(([, item]) => item);
  const list = (head, lines) => [`${head} {`, ...lines.flat().map((line) => `  ${line}`), '}'];
  /** Mixes the required statements with up to `max` others from the grammar of the block. */
  const block = (head, parent, max, ...required) => {
    const [name] = head.split(' ');
    const grammar = parent.get(name);
    const getArguments = (keyword) =>
      ARGUMENTS[`${name}.${keyword}`] ??
      ARGUMENTS[keyword] ??
      (usesAllKeywords && !ESSENTIAL.test(keyword) && ODD_WORDS);
    const keywords = [...grammar].flatMap(([keyword, inner]) =>
      inner === null && getArguments(keyword) ? keyword : [],
    );
    const chosen = some(0, max, () => pick(keywords)).flatMap((keyword) => (below(5) ? keyword : [keyword, keyword]));
    const lines = chosen.map((keyword) => `${keyword} ${pick(getArguments(keyword))}`.trim());
    return list(
      head,
      shuffle([...lines, ...required.flatMap((part) => (typeof part === 'function' ? part(grammar) : part))]),
    );
  };
  const tools = { below, pick, some, list, block, usesAllKeywords };
  const trackers = [
    ...['alive', 'is:ready'].map((name) =>
      block(`vrrp_script ${name}`, VRRP_GRAMMAR, 4, 'script "/usr/bin/test -d /"'),
    ),
    block('vrrp_track_process app', VRRP_GRAMMAR, 3, 'process app'),
  ];
  const others = [
    ...some(0, 2, () => block('global_defs', VRRP_GRAMMAR, 4)),
    ...(usesAllKeywords
      ? [
          block('global_defs', VRRP_GRAMMAR, 30, `smtp_server ${pick(['mail', ...ODD_WORDS])}`, [
            list('notification_email', ['a@b.test', pick(ODD_WORDS)]),
          ]),
        ]
      : []),
    ...generateVrrp(tools),
    ...generateServices(tools),
  ];
  return `${(below(6) ? [...trackers, ...shuffle(others)] : shuffle([...trackers, ...others])).flat().join('\n')}\n`;
}

function generateVrrp({ below, pick, some, list, block, usesAllKeywords }) {
  const option = () =>
    pick([
      '',
      '',
      '',
      ' weight -10',
      ' weight 20',
      ' weight -254',
      ' weight 5;',
      ' weight 300',
      ' 5',
      ' weight 5 revers',
    ]);
  const track = (keyword, names) =>
    some(0, 1, () =>
      list(
        keyword,
        some(1, 2, () => pick(names) + option()),
      ),
    );
  const trackers = () => [
    ...track('track_script', ['alive', 'is:ready', 'unknown']),
    ...(below(2) ? [] : track('track_interface', ['eth0', 'eth1', 'eth1'])),
    ...(below(3) ? [] : track('track_process', ['app'])),
  ];
  const transport = () =>
    pick([
      [],
      some(0, 2, () => `strict_mode ${pick(SWITCH)}`),
      [`mcast_src_ip ${pick(['10.77.1.11', '10.77.1.31'])}`],
      [list('unicast_peer', ['10.77.1.12'])],
      [
        ...some(1, 2, () => `unicast_src_ip ${pick(['10.77.1.11', '10.77.1.31'])}`),
        list('unicast_peer', ['10.77.1.32']),
      ],
    ]);
  const route = () =>
    [
      pick(['default', '10.1.0.0/16', '10.1.0.0/16', 'fd01::/64', 'x']),
      ...some(0, 2, () => pick(['via 10.77.1.1', 'via fd00::1', 'via x', 'dev eth0', 'src 10.77.1.11', 'metric 5'])),
    ].join(' ');
  const instances = some(1, 3, (index) =>
    block(
      `vrrp_instance vi.${index}`,
      VRRP_GRAMMAR,
      8,
      'interface eth0',
      some(1, 2, (copy) => `virtual_router_id ${10 * (index + 1) + copy}${copy ? pick(['', ';', '00']) : ''}`),
      some(1, 2, (copy) =>
        list('virtual_ipaddress', [
          `10.77.1.${100 + index + 10 * copy}${pick(['', '', '/24', '/24', '/24;', '/33'])}${pick(copy ? [...VIP_OPTIONS, ...BAD_VIP_OPTIONS] : VIP_OPTIONS)}`,
        ]),
      ),
      (grammar) => some(0, 2, () => block('authentication', grammar, 3)),
      transport(),
      usesAllKeywords ? [list('virtual_routes', some(0, 3, route))] : [],
      trackers(),
    ),
  );
  const members = () =>
    list(
      'group',
      some(1, 3, () => `vi.${below(instances.length)}`),
    );
  const groups = some(0, 2, (index) =>
    block(`vrrp_sync_group group${index}`, VRRP_GRAMMAR, 2, some(1, 2, members), below(3) ? [] : trackers()),
  );
  return [...instances, ...groups];
}

function generateServices({ below, pick, some, list, block, usesAllKeywords }) {
  const url = (grammar) =>
    some(1, 2, () =>
      block(
        'url',
        grammar,
        2,
        some(1, 2, () => `path ${pick(PATHS)}`),
      ),
    );
  const checker = (grammar) =>
    pick([
      () => block('TCP_CHECK', grammar, 3),
      () => block('TCP_CHECK', grammar, 3),
      () => block('HTTP_GET', grammar, 3, url),
      () => block('SSL_GET', grammar, 2, url),
      () => block('SMTP_CHECK', grammar, 2),
      () => block('DNS_CHECK', grammar, 3),
      () => block('MISC_CHECK', grammar, 3, 'misc_path /usr/bin/true'),
      ...(usesAllKeywords ? ['UDP_CHECK', 'PING_CHECK'].map((kind) => () => block(kind, grammar, 4)) : []),
    ])();
  const server = (grammar) =>
    block(`real_server ${pick(SERVERS)} ${pick(PORTS)}`, grammar, 2, (inner) => some(0, 2, () => checker(inner)));
  const vip = () => `10.77.1.${100 + below(3)}`;
  const member = () =>
    pick([
      `${vip()} 80`,
      `${vip()} 8080`,
      `${vip()} 443`,
      '10.77.1.120-121 80',
      '10.77.1.124/31 80',
      '10.77.1.125/31 80',
      'fwmark 3',
    ]);
  const groups = some(1, 2, () => list('virtual_server_group site', [`${vip()} 81`, ...some(0, 3, member)]));
  const head = () =>
    pick([
      `${vip()} 80`,
      `${vip()} 80`,
      `${vip()} 443`,
      `${vip()} 443;`,
      `${vip()} 0`,
      '10.77.1.130-131 80',
      'group site',
      'group site',
      'fwmark 4',
    ]);
  const services = some(1, 3, () =>
    block(`virtual_server ${head()}`, CHECKER_GRAMMAR, 9, 'protocol TCP', (grammar) =>
      some(1, 3, () => server(grammar)),
    ),
  );
  return [...groups, ...services];
}
