/** Topologies that each differ from a plain one in one setting, with the extreme values of that setting. */
import { parse, stringify } from 'yaml';
import { loadTopology } from '../../../../../src/model/config/load-topology.ts';

/** The user and the programs exist on every machine, so that `keepalived -t` accepts them. */
const BASE = `
cluster: variants
directors:
  lb1: { dip: { eth0: [192.0.2.11, "2001:db8::11"], eth1: 198.51.100.11 } }
  lb2: { dip: { eth0: [192.0.2.12, "2001:db8::12"], eth1: 198.51.100.12 } }
realservers:
  web1: { rip: [192.0.2.21, "2001:db8::21"] }
  web2: { rip: [192.0.2.22, "2001:db8::22"] }
scripts:
  alive: { run: [/usr/bin/test, a], user: nobody }
vrrp:
  front: { vrid: 51, preempt: true, vips: [192.0.2.100], priority: { lb1: 110, lb2: 100 }, track: { scripts: [alive] } }
  six: { vrid: 52, vips: ["2001:db8::100"], priority: { lb1: 110, lb2: 100 } }
services:
  http: { listen: 192.0.2.100:80, mode: dr, checks: [tcp], fail_open: false, notify: { user: nobody } }
`;

export const ODD_ARGUMENTS = ['', 'a b', `it's "so"`, 'back\\slash\\', '#!{}', '$HOME $_PWD', 'line\nbreak', 'é\x01f'];

const RUN = '[/usr/bin/true, a]';
const NOTIFY = `{ master: ${RUN}, backup: ${RUN}, fault: ${RUN}, stop: ${RUN}, any: ${RUN}, user: nobody }`;

/** Maps a place in the topology to YAML mappings, each of which is merged into that place. */
const CHANGES = {
  '': [
    `sync_groups: { both: { members: [front, six], notify: ${NOTIFY} } }`,
    'sync: { enabled: false }',
    'sync: { interface: eth0, id: 255, maxlen: 1024, port: 1, ttl: 255, group: 239.1.2.3 }',
    'sync: { threshold: [2, 50] }',
    'ipvs: { timeouts: { tcp: 20m, tcp_fin: 1s, udp: 24h }, on_start: flush, on_stop: flush }',
    'ipvs: { connection_table_bits: 20, sysctl: { expire_nodest_conn: 0 } }',
    'alerts: { webhook: { url: "https://example.com/" } }',
    'metrics: { port: 9184 }',
    'check_defaults: { interval: 500ms, timeout: 100ms, retries: 0, retry_delay: 0s, warmup: 0s, rise: 1 }',
    'check_defaults: { interval: 24h, timeout: 1h, retries: 100, retry_delay: 1500ms, warmup: 2500ms, rise: 5 }',
  ],
  'scripts.alive': [
    `run: ${JSON.stringify(['/usr/bin/true', ...ODD_ARGUMENTS])}`,
    `run: [/usr/bin/true, ${'x'.repeat(1100)}]`,
    'interval: 500ms, timeout: 100ms',
    'interval: 2500ms, timeout: 1500ms',
    'interval: 1s, timeout: 5s',
    'weight: -20, rise: 3, fall: 4, start: down',
    'weight: 20, reverse: true',
    'weight: -253',
    'reverse: true',
    'run: [test, a]',
    'run: "test -n ${HOME}"',
    'run: "test -d /run && echo $HOME > /dev/null"',
    'user: root, unconfined: true',
    'user: root',
    'group: nogroup, unconfined: true',
    'per_director: { lb2: { run: [/usr/bin/test, b], fall: 5 } }',
  ],
  'vrrp.front': [
    'version: 2, advert_interval: 255s',
    'advert_interval: 10ms',
    'advert_interval: 40950ms',
    'version: 2, authentication: { pass: "a#b !c" }',
    `version: 2, authentication: { pass: 'a"b' }`,
    "version: 2, authentication: { pass: 'a\\' }",
    'transport: multicast',
    'transport: multicast, multicast_group: 224.0.0.118',
    'peers: [192.0.2.14]',
    'interface: eth1',
    'checksum: plain',
    'per_director: { lb2: { interface: eth1 } }',
    'per_director: { lb2: { preempt_delay: 5s } }',
    'priority: { lb1: 255, lb2: 1 }, preempt: false',
    'priority: { lb1: 100 }',
    'preempt: false',
    'answer_lower_priority: false',
    'notify: { lower_priority: [/usr/bin/true], any: [/usr/bin/true], name: VI_1, user: root, unconfined: true }',
    'preempt: true, preempt_delay: 1500ms',
    'preempt: true, preempt_delay: 1h',
    'vips: [{ address: 192.0.2.100/24, interface: eth1, label: "eth1:web", scope: link, broadcast: 192.0.2.255 }]',
    'extra_vips: [192.0.2.102, "2001:db8::102"]',
    'garp: { count: 3, again: 3, again_after: 2s, refresh: 2m, refresh_count: 2, lower_priority: { count: 1, after: 1s } }',
    'garp: { count: 1, again: 0, again_after: 0s, lower_priority: { count: 0, after: 0s } }',
    'garp: { again_after: 500ms, refresh: 1500ms, lower_priority: { after: 100ms } }',
    'garp: { interval: 5ms }',
    'track: { interfaces: [eth1], scripts: [{ name: alive, weight: -30 }] }',
    'track: { interfaces: [{ name: eth1, weight: -253 }], scripts: [alive] }',
    'track: { scripts: [alive], services: [http], files: [/run/hold] }',
    'start_after: { link_up: 10s, verdicts: false }',
    `notify: ${NOTIFY}`,
    'virtual_mac: { enabled: true }, transport: multicast',
    'virtual_mac: { enabled: true, transmit_from: base }',
  ],
  'vrrp.six': ['transport: multicast', 'vips: ["fe80::100", "2001:db8::100/64"]'],
  'services.http': [
    'listen: "[2001:db8::100]:80", persistence: { timeout: 1m, netmask: 64 }',
    'listen: [192.0.2.100:80, 192.0.2.100:443], checks: [{ tcp: 80 }]',
    'listen: [192.0.2.100:80, 192.0.2.100:443], fwmark: 7, checks: [{ tcp: 80 }]',
    'listen: 192.0.2.100:0, persistence: 1m, checks: [{ tcp: 80 }]',
    'listen: 192.0.2.100:9/sctp, checks: [ping]',
    'listen: 192.0.2.100:53/udp, one_packet: true, checks: [{ dns: example.com, type: AAAA }]',
    'mode: tun',
    'mode: tun, tunnel: { type: gue, port: 6080 }',
    'mode: tun, tunnel: { type: gre, checksum: false }',
    ...['rr', 'lblcr', 'sed', 'fo', 'ovf', 'twos', 'sh', 'dh'].map((name) => `scheduler: ${name}`),
    'scheduler: { name: mh, flags: [port], fallback: false }, on_fail: { action: remove }',
    'persistence: { timeout: 24h, netmask: 24 }',
    'persistence: 1s',
    'realservers: [{ name: web1, weight: 0 }, { name: web2, weight: 65535, upper_threshold: 9, lower_threshold: 5 }]',
    'realservers: [web1, { name: web2, checks: [ping] }]',
    `realservers: [web1, { name: web2, notify: { down: ${RUN}, user: nobody, group: nogroup } }]`,
    'realservers: [web1], per_director: { lb2: { realservers: [web2] } }',
    'listen: [192.0.2.100:21, 192.0.2.100:30000-30999], fwmark: 21, persistence: 5m, checks: [{ tcp: 21 }]',
    'fwmark: { mark: 5, external: true }, checks: [{ tcp: 80 }]',
    'checks: []',
    'start: up, on_fail: { action: remove }',
    'on_fail: { action: remove, after: 30s }',
    'slow_start: 30s, only_when_master: true, drain: { timeout: 1m }',
    'fail_open: { share: 60% }',
    `quorum: { weight: 2, hysteresis: 1, up: ${RUN}, down: ${RUN}, on_stop: down }`,
    `notify: { up: ${RUN}, down: ${RUN}, user: nobody }`,
    'sorry: local',
    'sorry: { address: 192.0.2.21, keep: true, quiesce: true }',
    'sorry: { address: 192.0.2.200, quiesce: true }',
    'sorry: { address: 192.0.2.200, port: 8080, mode: nat, checks: [{ tcp: 8080 }] }',
    ...[
      '{ tcp: 81, connect: { address: 192.0.2.9 }, from: { address: 192.0.2.11, port: 999 }, mark: 77 }',
      '{ tcp: 80, via: vip }',
      'tcp, { tcp: 81, interval: 1m, retries: 0 }',
      '{ http: "/a?b=1#c", host: example.com, status: [200-204, 301], md5: d41d8cd98f00b204e9800998ecf8427e }',
      `{ http: '/a"b' }`,
      '{ http: /, method: HEAD, headers: { x-probe: lvs } }',
      ...ODD_ARGUMENTS.slice(1, 3).map((body) => `{ http: /, body: ${JSON.stringify(body)} }`),
      String.raw`{ http: /, body: "^\\d+ \\{#!\\}$_PWD\nok é" }`,
      '{ http: /, not_body: FAILED }',
      '{ http: /, body: "(?i:^ok$)", not_body: FAILED }',
      '{ https: /, verify: false, ca: /etc/ssl/ca.pem, client_certificate: { cert: /etc/ssl/a.pem, key: /etc/ssl/a.key } }',
      '{ tcp: 6379, send: PING, expect: PONG, tls: true }',
      '{ udp: ping, require_reply: true }',
      '{ udp: ping, min_reply_length: 2 }',
      '{ udp: { hex: "01" }, expect: "xx8x", min_reply_length: 4, max_reply_length: 512 }',
      String.raw`{ http: /, body: '\u00e9\p{Script=Greek}[^]' }`,
      `{ http: /, body: ${'x'.repeat(1100)} }`,
      '{ https: /, verify: false }',
      '{ https: /, verify: false, host: example.com, sni: example.com }',
      '{ https: /, sni: example.com, expires_within: 14d }',
      '{ https: /, verify: false, host: example.com, sni: example.org }',
      '{ smtp: true, helo: lb.example.com }',
      ...['A', 'PTR', 'SRV', 'TXT'].map((type) => `{ dns: example.com, type: ${type} }`),
      '{ dns: ., type: NS, expect: a }',
      '{ udp: ping }',
      '{ udp: { hex: "0ff0" }, expect: "32" }',
      '{ udp: { hex: "00ff" } }',
      `{ udp: ${'x'.repeat(600)} }`,
      `tcp, { script: ${RUN}, user: nobody, sets_weight: true, interval: 7s, timeout: 3s, retries: 4 }`,
      `{ script: ${RUN}, user: nobody, timeout: 1500ms }`,
      '{ file: /run/up }',
    ].map((checks) => `checks: [${checks}]`),
  ],
};

export const VARIANTS = Object.entries(CHANGES).flatMap(([place, changes]) =>
  changes.map((change) => ({ title: `${place} ${change}`.slice(0, 120), place, change })),
);

/** Loads the plain topology with the given variants applied. */
export function loadVariants(variants) {
  const topology = parse(BASE);
  for (const { place, change } of variants) {
    const target = place.split('.').reduce((node, key) => (key === '' ? node : node[key]), topology);
    Object.assign(target, parse(`{ ${change} }`));
  }
  return loadTopology(stringify(topology), 'variant.yaml');
}
