/**
 * Lists the files in configurations/ with the faults to inject. The expectations apply to keepalived, and prove that a
 * configuration does what it was written for. The agent is compared with keepalived in full, and not with them.
 *
 * `track_process` is missing, because keepalived needs process events, which the User-Mode Linux kernel lacks.
 */

/** Texts that a line of the observation must contain, and texts that no line may contain. */
export interface Expectation {
  readonly has?: readonly string[];
  readonly lacks?: readonly string[];
}

interface Fault {
  readonly inject: string;
  readonly repair: string;
}

interface Case {
  readonly name: string;
  /** The director's addresses for `lvsctl import --dip`. */
  readonly dips?: readonly string[];
  readonly secrets?: Readonly<Record<string, string>>;
  readonly start: Expectation;
  /** Each fault is added to the earlier ones. */
  readonly steps: readonly (Expectation & { readonly fault: Fault })[];
}

/** @param names - addresses of realservers, or names that a tracker script tests */
function breakApplication(...names: string[]): Fault {
  const files = names.map((name) => `/run/differential/faults/${name}`).join(' ');
  return { inject: `touch ${files}`, repair: `rm ${files}` };
}

const HOST_DOWN: Fault = {
  inject: 'ip -n servers address del 192.0.2.22/32 dev front',
  repair: 'ip -n servers address add 192.0.2.22/32 dev front',
};
const LINK_DOWN: Fault = { inject: 'ip -n servers link set spare down', repair: 'ip -n servers link set spare up' };
const NGINX_STOPPED: Fault = { inject: 'systemctl stop nginx', repair: 'systemctl start nginx' };

const BOTH_ARMS = ['front=192.0.2.11', 'back=198.51.100.11'];

export const CASES: readonly Case[] = [
  {
    name: 'dr-weights',
    start: { has: ['prio 100', '-r 192.0.2.22:80 -g -w 2', '2000 200'] },
    steps: [{ fault: HOST_DOWN, lacks: ['-r 192.0.2.22'] }],
  },
  {
    name: 'defaults',
    start: { has: ['prio 100', '-s wlc', '-r 192.0.2.22:80 -m -w 1'] },
    steps: [{ fault: breakApplication('192.0.2.22'), has: ['2x 192.0.2.22 failed'], lacks: ['-r 192.0.2.22'] }],
  },
  {
    name: 'nat-sync-group',
    dips: BOTH_ARMS,
    start: { has: ['192.0.2.100/24 on front', '198.51.100.1/24 on back', '-r 198.51.100.22:8081 -m'] },
    steps: [
      { fault: breakApplication('198.51.100.22'), lacks: ['-r 198.51.100.22'] },
      { fault: breakApplication('app'), has: ['prio 0'], lacks: ['vip '] },
    ],
  },
  {
    name: 'nat-two-ports',
    dips: BOTH_ARMS,
    start: { has: ['198.51.100.1/24 on back', '.22:8081 -m', '.22:8082 -m'] },
    steps: [{ fault: breakApplication('198.51.100.22'), has: ['.22:8082'], lacks: ['.22:8081'] }],
  },
  {
    name: 'tunnels',
    start: { has: ['prio 100', '-r 192.0.2.22:80 -i', 'gue'] },
    steps: [{ fault: breakApplication('192.0.2.22'), lacks: ['-r 192.0.2.22'] }],
  },
  {
    name: 'fwmark',
    start: { has: ['prio 100', '-f 7 -s wlc -p 120', '-r 192.0.2.22'] },
    steps: [{ fault: breakApplication('192.0.2.22'), lacks: ['-r 192.0.2.22'] }],
  },
  {
    name: 'persistence',
    start: { has: ['prio 100', '-p 50 -M 255.255.255.0', '.101:0 -s rr -p 360', '-r 192.0.2.22'] },
    steps: [{ fault: breakApplication('192.0.2.22'), lacks: ['-r 192.0.2.22'] }],
  },
  {
    name: 'schedulers',
    start: { has: ['prio 100', 'sh-fallback', '-s mh', '-s lblc', '-r 192.0.2.22'] },
    steps: [{ fault: breakApplication('192.0.2.22'), lacks: ['-r 192.0.2.22'] }],
  },
  {
    name: 'all-fail',
    start: { has: ['prio 100', '-r 192.0.2.22'] },
    steps: [
      { fault: breakApplication('192.0.2.21', '192.0.2.22', '192.0.2.23'), has: ['ipvs -A'], lacks: ['ipvs -a'] },
    ],
  },
  {
    name: 'sorry-server',
    start: { has: ['prio 100', '-r 192.0.2.22'], lacks: ['-r 192.0.2.23'] },
    steps: [
      {
        fault: breakApplication('192.0.2.21', '192.0.2.22'),
        has: ['-r 192.0.2.23:80', '-r 127.0.0.1:8081'],
        lacks: ['-r 192.0.2.22'],
      },
    ],
  },
  {
    name: 'sorry-shared',
    start: { has: ['prio 100', '-r 192.0.2.22:80', '-r 192.0.2.23:8081 -g -w 0'] },
    steps: [
      {
        fault: breakApplication('192.0.2.21', '192.0.2.22'),
        has: ['-r 192.0.2.21:80 -g -w 1', '-r 192.0.2.23:8081 -g -w 1'],
        lacks: ['-r 192.0.2.22'],
      },
    ],
  },
  {
    name: 'quorum',
    start: { has: ['prio 100', '-r 192.0.2.22'] },
    steps: [
      { fault: breakApplication('192.0.2.23'), has: ['-r 192.0.2.22'], lacks: ['-r 192.0.2.23'] },
      { fault: breakApplication('192.0.2.22'), has: ['-r 192.0.2.29', 'quorum lost'], lacks: ['-r 192.0.2.21'] },
    ],
  },
  {
    name: 'inhibit-on-failure',
    start: { has: ['prio 100', '-r 192.0.2.22:80 -g -w 5'] },
    steps: [
      { fault: breakApplication('192.0.2.22'), has: ['-r 192.0.2.22:80 -g -w 0'] },
      { fault: breakApplication('192.0.2.21'), has: ['-r 192.0.2.21:80 -g -w 0', '-r 192.0.2.23'] },
    ],
  },
  {
    name: 'alpha',
    start: { has: ['prio 100', '.21:80 -g -w 1', '.22:80 -g -w 1', '.23:80 -g -w 0', '.23:8081 -g -w 1'] },
    steps: [{ fault: breakApplication('192.0.2.22'), has: ['.22:80 -g -w 0', '.22:8081 -g -w 0'] }],
  },
  {
    name: 'http-retries',
    start: { has: ['prio 100', '-r 192.0.2.22', '-r 192.0.2.23'] },
    steps: [
      {
        fault: breakApplication('192.0.2.22'),
        has: ['3x 192.0.2.22 failed', '-r 192.0.2.23'],
        lacks: ['-r 192.0.2.22'],
      },
    ],
  },
  {
    name: 'http-body',
    start: { has: ['prio 100', '-r 192.0.2.22'] },
    steps: [
      { fault: breakApplication('192.0.2.22'), has: ['.21:80 ', '.21:8081', '.21:8082'], lacks: ['-r 192.0.2.22'] },
    ],
  },
  {
    name: 'client-certificate',
    start: { has: ['prio 100', '-r 192.0.2.21', '-r 192.0.2.22'] },
    steps: [{ fault: breakApplication('192.0.2.22'), lacks: ['-r 192.0.2.22'] }],
  },
  {
    name: 'smtp-check',
    start: { has: ['prio 100', '-r 192.0.2.22'] },
    steps: [{ fault: breakApplication('192.0.2.22'), has: ['-r 192.0.2.21'], lacks: ['-r 192.0.2.22'] }],
  },
  {
    name: 'dns-check',
    start: { has: ['prio 100', '-r 192.0.2.22'] },
    steps: [{ fault: breakApplication('192.0.2.22'), has: ['-r 192.0.2.21'], lacks: ['-r 192.0.2.22'] }],
  },
  {
    name: 'udp-check',
    start: { has: ['prio 100', '-r 192.0.2.22'] },
    steps: [
      {
        fault: breakApplication('192.0.2.22'),
        has: ['.100:7 -r 192.0.2.22'],
        lacks: ['.101:7 -r 192.0.2.22', '.102:7 -r 192.0.2.22'],
      },
    ],
  },
  {
    name: 'ping-check',
    start: { has: ['prio 100', '-r 192.0.2.22'] },
    steps: [{ fault: HOST_DOWN, has: ['-r 192.0.2.21'], lacks: ['-r 192.0.2.22'] }],
  },
  {
    name: 'misc-dynamic',
    start: { has: ['prio 100', '-r 192.0.2.22:80 -g -w 20'] },
    steps: [{ fault: breakApplication('192.0.2.22'), has: ['-r 192.0.2.22:80 -g -w 5'] }],
  },
  {
    name: 'misc-on-path',
    start: { has: ['prio 100', '-r 192.0.2.22'] },
    steps: [{ fault: breakApplication('192.0.2.22'), has: ['nobody: fence 192.0.2.22'], lacks: ['-r 192.0.2.22'] }],
  },
  {
    name: 'includes',
    start: { has: ['prio 140', '-r 192.0.2.22', '-r 192.0.2.23'] },
    steps: [{ fault: breakApplication('192.0.2.22'), lacks: ['-r 192.0.2.22'] }],
  },
  {
    name: 'server-group',
    start: { has: ['prio 100', '.100:80 -r 192.0.2.22', '.101:80 -r 192.0.2.22'] },
    steps: [{ fault: breakApplication('192.0.2.22'), lacks: ['-r 192.0.2.22'] }],
  },
  {
    name: 'ipv6',
    dips: ['front=2001:db8::11'],
    start: { has: ['prio 100', '2001:db8::100/64', '-r [2001:db8::22]'] },
    steps: [{ fault: breakApplication('2001:db8::22', 'app'), has: ['prio 70'], lacks: ['-r [2001:db8::22]'] }],
  },
  {
    name: 'password',
    secrets: { VRRP_PASS_FRONT: 'longer-t' },
    start: { has: ['prio 150', 'auth "longer-t"'] },
    steps: [{ fault: breakApplication('app'), has: ['prio 130'] }],
  },
  {
    name: 'ignored-settings',
    start: { has: ['prio 110, authtype none, intvl 1s', '192.0.2.101/32'] },
    steps: [{ fault: breakApplication('app'), has: ['prio 100'] }],
  },
  { name: 'strict', start: { has: ['prio 102, authtype none'] }, steps: [{ fault: NGINX_STOPPED, has: ['prio 100'] }] },
  {
    name: 'fall-default',
    start: { has: ['prio 100'] },
    steps: [{ fault: breakApplication('app'), has: ['1x tracker failed', 'root: fault'], lacks: ['vip '] }],
  },
  {
    name: 'fall-three',
    start: { has: ['prio 100'] },
    steps: [{ fault: breakApplication('app'), has: ['3x tracker failed'], lacks: ['vip '] }],
  },
  {
    name: 'reverse',
    start: { has: ['prio 70'] },
    steps: [
      { fault: breakApplication('app'), has: ['prio 100'] },
      { fault: breakApplication('cache'), has: ['prio 88'] },
    ],
  },
  {
    name: 'unicast',
    start: { has: ['> 192.0.2.22', '> 192.0.2.23', 'prio 100'] },
    steps: [{ fault: LINK_DOWN, has: ['prio 60'], lacks: ['prio 100'] }],
  },
  {
    name: 'virtual-mac',
    dips: BOTH_ARMS,
    start: { has: ['00:00:5e:00:01:33', '00:00:5e:00:01:34', '192.0.2.100/32 on vrrp.51', 'on inside0'] },
    steps: [{ fault: breakApplication('app'), has: ['on inside0'], lacks: ['on vrrp.51'] }],
  },
  {
    name: 'group-tracker',
    dips: BOTH_ARMS,
    start: { has: ['vrid 51, prio 100', 'vrid 52, prio 100'] },
    steps: [{ fault: breakApplication('app'), lacks: ['vip '] }],
  },
  {
    name: 'virtual-routes',
    start: { has: ['prio 100', '203.0.113.0/25 via 192.0.2.23', 'blackhole'] },
    steps: [{ fault: breakApplication('app'), lacks: ['route '] }],
  },
  {
    name: 'ah',
    secrets: { VRRP_PASS_FRONT: 'example' },
    start: { has: ['prio 100, authtype ah'] },
    steps: [{ fault: breakApplication('app'), has: ['prio 80'] }],
  },
  { name: 'without-vip', start: { has: ['prio 100'] }, steps: [{ fault: breakApplication('app'), has: ['prio 80'] }] },
];
