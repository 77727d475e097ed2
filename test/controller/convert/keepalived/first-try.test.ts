/** What new users pass to `lvsctl import` first. */
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { importText } from './import-sample.ts';

const instance = (lines, vip = '192.0.2.100/24') =>
  `vrrp_instance A {\n interface eth0\n virtual_router_id 7\n virtual_ipaddress {\n ${vip}\n }\n${lines}\n}\n`;
const server = (lines) =>
  `virtual_server 192.0.2.100 80 {\n protocol TCP\n lb_kind DR\n real_server 192.0.2.21 80 {\n${lines}\n}\n}\n`;
const listNotes = ({ notes }) => notes.map(({ kind, at, what, why }) => `${kind} ${at.line} ${what}: ${why}`);

describe('a comment sign in a word', () => {
  it.each([
    instance('authentication {\n auth_type PASS\n auth_pass ab#cdefghijk\n}'),
    instance('authentication {\n auth_type PASS\n auth_pass ab!\n}'),
    server('HTTP_GET {\n url {\n path /ab#cdefghijk\n}\n}'),
  ])('is reported without the value', (text) => {
    const notes = listNotes(importText(text)).join('\n');
    expect(notes).toMatch(/decide \d+ (auth_pass|path) …: keepalived cuts the value at its # or !/);
    expect(notes).not.toMatch(/ab[#!]|cdef/);
  });

  it.each([
    'priority 100 # the usual one',
    'priority 100 #usual',
    'priority 100# usual',
    '#priority 100',
    'nopreempt#x',
  ])('is not found in %s', (line) => expect(listNotes(importText(instance(line))).join()).not.toContain('cuts'));
});

describe('a keyword without its value', () => {
  it.each([
    ['priority', instance('priority ')],
    ['auth_pass', instance('authentication {\n auth_type PASS\n auth_pass #secret\n}')],
    ['garp_master_delay', instance('garp_master_delay')],
    ['weight', server('weight')],
    ['connect_port', server('TCP_CHECK {\n connect_port\n}')],
  ])('refuses the file for %s, as keepalived does', (keyword, text) => {
    const { topology, notes } = importText(text);
    expect(topology).toBeNull();
    expect(notes.filter(({ kind }) => kind === 'wrong')).toMatchObject([
      { what: keyword, why: expect.stringContaining('refuses the whole file') },
    ]);
  });

  it.each([instance('nopreempt'), server('alpha'), server('MISC_CHECK {\n misc_path /bin/true\n user\n}')])(
    'is accepted where keepalived accepts it',
    (text) => expect(importText(text).topology).not.toBeNull(),
  );
});

it.each(['MY_VIP', '<vip>/24 dev eth0', '${VIP}'])('the placeholder %s for the only VIP must be replaced', (vip) => {
  const { topology } = importText(instance('', vip));
  expect(topology.config).toBeNull();
  expect(topology.text).toMatch(/# DECIDE \(required\): .*\n +vips: \[.+\]/);
});

it.each(['protocol static', 'proto 4'])('a route with %s is imported with a note', (words) => {
  const result = importText(instance(`virtual_routes {\n 0.0.0.0/0 via 192.0.2.129 ${words} dev eth0\n}`));
  expect(result.topology.config.instances[0].routes).toMatchObject([{ via: '192.0.2.129', interface: 'eth0' }]);
  expect(result.notes.filter(({ what, kind }) => kind === 'lost' || what.startsWith('protocol'))).toMatchObject([
    { kind: 'decide' },
  ]);
});

describe('ipvsadm rules with the names of ports', () => {
  const rules = (vip, port) =>
    `-A -t ${vip}:${port} -s rr\n-a -t ${vip}:${port} -r ${vip.replace('100', '21')}:${port} -g -w 1\n`;

  it.each([
    ['192.0.2.100', 'http', 80],
    ['192.0.2.100', 'ms-wbt-server', 3389],
    ['[2001:db8::100]', 'https', 443],
  ])('read %s:%s as port %d', (vip, name, port) => {
    const [service] = Object.values(parse(importText(rules(vip, name), 'lb1.rules').topology.text).services);
    expect(service.listen).toBe(`${vip}:${port}`);
  });

  // On port 8008 with RHEL, but on 8080 with Debian.
  it('are refused if the port depends on the distribution', () => {
    expect(listNotes(importText(rules('192.0.2.100', 'http-alt'), 'lb1.rules'))[0]).toMatch(/^wrong .* ipvsadm -Sn$/);
  });
});

it.each([
  'checkinterval=4\nvirtual=192.0.2.100:80\n\treal=192.0.2.21:80 gate 2\n\tscheduler=wrr\n',
  'virtual=192.0.2.100:80\n\treceive="open quote\n',
])('an ldirectord.cf gets one message', (text) => {
  expect(listNotes(importText(text, 'ldirectord.cf'))).toEqual([expect.stringMatching(/ldirectord.*ipvsadm -Sn/)]);
});

it('lvs_timeouts is imported only if keepalived uses it', () => {
  const readTimeout = (text) =>
    importText(`global_defs {\n lvs_timeouts tcp 90\n}\n${text}`).topology.config.ipvs.timeoutsMs.tcp;
  expect([instance(''), instance('lvs_sync_daemon_interface eth0'), server('')].map(readTimeout)).toEqual([
    null,
    90_000,
    90_000,
  ]);
});

it('a sorry server that is also a quiesced realserver is reported', () => {
  const text = server('alpha\ninhibit_on_failure\nTCP_CHECK {\n}').replace(
    'protocol TCP',
    '$&\nsorry_server 192.0.2.21 80',
  );
  expect(listNotes(importText(text))).toContainEqual(expect.stringMatching(/^lost 3 sorry_server: .*weight 0/));
  expect(listNotes(importText(text.replace('192.0.2.21', '192.0.2.9'))).join()).not.toContain('lost');
});

it('a route on an interface named proto keeps it', () => {
  const { topology } = importText(instance('virtual_routes {\n 10.0.0.0/8 via 192.0.2.1 dev proto\n}'));
  expect(topology.config.instances[0].routes).toMatchObject([{ interface: 'proto' }]);
});

it('a placeholder for an address that is not advertised does not become a VIP', () => {
  const result = importText(instance('virtual_ipaddress_excluded {\n MY_VIP\n}', ''));
  expect(result.topology.text).not.toContain('MY_VIP');
  expect(listNotes(result)).toContainEqual(expect.stringMatching(/^lost \d+ MY_VIP/));
});
