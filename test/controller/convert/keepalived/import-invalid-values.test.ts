/** Statements that keepalived ignores, or that a topology cannot have. Each must give a valid topology and a note. */
import { expect, it } from 'vitest';
import { importSample } from './import-sample.ts';

const instance = (name, vrid, lines, vip = `10.77.1.${vrid}`) =>
  `vrrp_instance ${name} {\ninterface eth0\nvirtual_router_id ${vrid}\nvirtual_ipaddress {\n${vip}\n}\n${lines}\n}\n`;
const inInstance = (lines) => instance('a', 100, lines);
const asVip = (line) => instance('a', 100, '', `${line}\n10.77.1.101`);
const asRoute = (line) => inInstance(`virtual_routes {\n${line}\n}`);
const service = (lines, checker = 'TCP_CHECK {\n}', head = '10.77.1.100 80', server = '10.77.2.21 80') =>
  `virtual_server ${head} {\nprotocol TCP\n${lines}\nreal_server ${server} {\n${checker}\n}\n}\n`;
const inCheck = (kind, lines) => service('', `${kind} {\n${lines}\n}`);
const inUrl = (lines) => inCheck('HTTP_GET', `url {\npath /\n${lines}\n}`);
const withMail = (lines) =>
  `global_defs {\nsmtp_server mail\nnotification_email {\nops@a.test\n}\n${lines}\n}\n${service('')}`;
const withScript = (weight, tracker) =>
  `vrrp_script s {\nscript /bin/check\n${weight}\n}\n${inInstance(`track_script {\n${tracker}\n}`)}`;
const inGroup = (...weights) =>
  `vrrp_sync_group g {\ngroup { a b }\n}\n${weights.map((weight, index) => instance('ab'[index], 100 + index, `track_interface {\neth1 weight ${weight}\n}`)).join('')}`;

const getCheck = ({ services }) => services[0].realservers[0].checks[0];
const getInstance = ({ instances }) => instances[0];
const listVips = (config) => getInstance(config).vips.map(({ address }) => address);
const listWeights = ({ instances }) => instances.map(({ track }) => track.interfaces[0].weight);
const importText = (text) => importSample('dup-vs', () => text);

// biome-ignore format: one case a line
it.each([
  ['path b', inUrl('path b'), (config) => getCheck(config).path, '/b'],
  ['path http://a.test/b?c', inUrl('path http://a.test/b?c'), (config) => getCheck(config).path, '/b?c'],
  ['virtualhost a.test;', inUrl('virtualhost a.test;'), (config) => getCheck(config).host, null],
  ['regex ""', inUrl('regex ""\nregex_no_match'), (config) => getCheck(config).notBody ?? null, null],
  ['helo_name a b', inCheck('SMTP_CHECK', 'helo_name "a b"'), (config) => getCheck(config).helo, 'smtpchecker.keepalived.org'],
  ['name www.tést', inCheck('DNS_CHECK', 'name www.tést'), (config) => getCheck(config).name, '.'],
  ['bindto fd00::1', inCheck('TCP_CHECK', 'bindto fd00::1'), (config) => getCheck(config).target.from, null],
  ['bindto fd00::1', inCheck('TCP_CHECK', 'bindto fd00::1\nconnect_ip fd00::2'), (config) => getCheck(config).target.from, null],
  ['real_server 10.77.2.21 { … }', service('real_server 10.77.2.21 8080 {\n}', 'PING_CHECK {\n}', undefined, '10.77.2.21').replace('100 80', '100 0'), ({ services }) => services[0].realservers.map(({ port, checks }) => [port, checks.length]), [[8080, 0]]],
  ['TCP_CHECK { … }', service('', undefined, 'fwmark 4', '10.77.2.21'), (config) => getCheck(config).target.port, 80],
  ['lvs_method', service('real_server 10.77.2.21 80 {\nlvs_method DR\n}', '', undefined, '10.77.2.21 8080'), ({ services }) => services[0].mode, 'dr'],
  ['sorry_server', service('sorry_server fd00::9 80\nlb_kind TUN', '', 'fwmark 4'), ({ services }) => services[0].sorry, null],
  ['fwmark 4', service('', 'TCP_CHECK {\nfwmark 4\nconnect_ip 10.77.1.100\n}', 'fwmark 4'), (config) => [getCheck(config).target.mark, getCheck(config).target.address], [null, null]],
  ['inhibit_on_failure without sh-fallback', service('lb_algo sh\ninhibit_on_failure'), ({ services: [first] }) => [first.schedulerFallback, first.onFail.action], [true, 'quiesce']],
  ['inhibit_on_failure with dh', service('lb_algo dh\ninhibit_on_failure'), ({ services }) => services[0].onFail.action, 'remove'],
  ['track_interface eth1', inGroup(-10, -20), listWeights, [-10, -10]],
  ['track_interface eth1', inGroup(-10, 0), listWeights, [0, 0]],
  ['preempt_delay', inInstance('state BACKUP\npriority 255\npreempt_delay 5'), (config) => getInstance(config).preemptDelayMs, 0],
  ['virtual_ipaddress 10.77.1.100 brd x', asVip('10.77.1.100 brd x'), listVips, ['10.77.1.101']],
  ['virtual_ipaddress 10.77.1.100 label', asVip('10.77.1.100 label'), listVips, ['10.77.1.101']],
  ['virtual_ipaddress 10.77.1.100 dev eth0 dev eth1', asVip('10.77.1.100 dev eth0 dev eth1'), listVips, ['10.77.1.101']],
  ['virtual_ipaddress 10.77.1.100/x', asVip('10.77.1.100/x'), (config) => getInstance(config).vips[0].prefixLength, 32],
  ['use_vmac a/b', inInstance('use_vmac a/b'), (config) => getInstance(config).virtualMac, { enabled: true, transmitFrom: 'virtual' }],
  ['vmac_prefix a/b', `global_defs {\nvmac_prefix a/b\n}\n${inInstance('use_vmac')}`, (config) => getInstance(config).virtualMac, { enabled: true, transmitFrom: 'virtual' }],
  ['virtual_routes 10.1.0.0/16', asRoute('10.1.0.0/16'), (config) => getInstance(config).routes, undefined],
  ['virtual_routes 10.1.0.0/16 via fd00::1', asRoute('10.1.0.0/16 via fd00::1'), (config) => getInstance(config).routes, undefined],
  ['vrrp_strict off', `global_defs {\nvrrp_strict off\n}\n${inInstance('')}`, (config) => getInstance(config).answerLowerPriority, false],
  ['smtp_server a/b', withMail('smtp_server a/b'), ({ alerts }) => alerts.smtp, null],
  ['notification_email <b@a.test>', withMail('notification_email {\n<b@a.test>\n}'), ({ alerts }) => alerts.smtp.to, ['ops@a.test']],
  ['notification_email_from a b', withMail('notification_email_from "a b"'), ({ alerts }) => alerts.smtp.from, 'root@localhost'],
])('reports the loss of %s', (what, text, select, expected) => {
  const { config, lost, required } = importText(text);
  expect([lost, required]).toEqual([[what], []]);
  expect(select(config)).toEqual(expected);
});

// biome-ignore format: one case a line
it.each([
  ['state master', inInstance],
  ['mcast_dst_ip 10.77.1.9', inInstance],
  ['auth_type', (line) => inInstance(`authentication {\nauth_type PASS\nauth_pass x\n${line && 'auth_type ah'}\n}`)],
  ['vrrp_mcast_group4 10.77.1.9', (line) => `global_defs {\n${line}\n}\n${inInstance('')}`],
  ['vmac_prefix second', (line) => `global_defs {\nvmac_prefix first\n${line}\n}\n${inInstance('use_vmac')}`],
  ['use_vmac second', (line) => inInstance(`use_vmac first\n${line}`)],
  ['lvs_sync_daemon_interface eth0', (line) => `${inInstance(line)}global_defs {\nlvs_sync_daemon eth1\n}\n${service('')}`],
  ['use_vmac same', (line) => inInstance('use_vmac same') + instance('b', 101, line || 'use_vmac')],
  ['s weight -20 revers', (line) => withScript('', line || 's weight -20')],
  ['weight -20 revers', (line) => withScript(line || 'weight -20', 's')],
  ['ip_family inet7', service],
  ['ip_family inet6', service],
  ['payload zz', (line) => inCheck('UDP_CHECK', line)],
  ['require_reply zz', (line) => inCheck('UDP_CHECK', line || 'require_reply')],
])('notes that keepalived ignores %s', (what, build) => {
  const { config, notes, lost } = importText(build(what));
  expect(notes).toContainEqual(expect.objectContaining({ kind: 'decide', what }));
  expect([config, lost]).toEqual([importText(build('')).config, []]);
  expect(config).not.toBeNull();
});

it.each([
  ['SMTP_CHECK', 'bindto fd00::1', 'connect_ip 10.77.2.51'],
  ['TCP_CHECK', 'bindto 10.77.1.11', 'connect_ip fd00::2'],
])('reports both lines of a %s with %s and then %s', (kind, ...lines) => {
  expect(importText(inCheck(kind, lines.join('\n'))).lost).toEqual(lines);
});

it('keeps the bindto of an SMTP_CHECK that a later connect_ip matches', () => {
  const { config, lost } = importText(inCheck('SMTP_CHECK', 'bindto fd00::1\nconnect_ip fd00::2'));
  expect([getCheck(config).target.from?.address, lost]).toEqual(['fd00::1', []]);
});

it.each([
  ['nopreempt', 'off', inInstance],
  ['dont_track_primary', 'false', inInstance],
  ['alpha', 'off', service],
  ['inhibit_on_failure', 'no', service],
  ['sh-port', '0', (line) => service(`lb_algo sh\n${line}`)],
  ['init_fail', 'no', (line) => withScript(line, 's')],
  ['regex_no_match', 'off', (line) => inUrl(`regex ok\n${line}`)],
])('notes that `%s %s` turns the setting on', (keyword, word, build) => {
  const { config, notes, lost } = importText(build(`${keyword} ${word}`));
  const plain = importText(build(keyword));
  expect(notes).toContainEqual(expect.objectContaining({ kind: 'decide', what: `${keyword} ${word}` }));
  expect([config, lost]).toEqual([plain.config, []]);
  expect(config).not.toEqual(importText(build('')).config);
  expect(importText(build(`${keyword} on`)).notes).toEqual(plain.notes);
});

it.each([
  ['10.77.1.100/22 brd +', '10.77.3.255'],
  ['10.77.1.100/22 brd -', '10.77.0.0'],
  ['10.77.1.100/31 brd +', null],
])('computes the broadcast address of %s', (line, broadcast) => {
  const { config, lost } = importText(asVip(line));
  expect([getInstance(config).vips[0].broadcast, lost]).toEqual([broadcast, []]);
});
