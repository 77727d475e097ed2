/** What apply and destroy do to BIRD and to the firewall of hardened directors, and what they refuse. */
// @module-tag alone
import { beforeAll, expect, it } from 'vitest';
import { askRouter, reconfigureRouter } from '../../vm-lab/bgp-router.ts';
import { eventually } from '../wait.ts';
import { lvsctl, sendRequests, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { requireSuccess, runOnAll, withEdited } from './layout-commands.ts';
import { DIRECTORS, openConnections, readNextHops, URL, VIP, waitForNextHops, waitForSync } from './scale-out/steps.ts';
import { withoutFailedRequests } from './steady-load.ts';

const lab = labForTests({ scaleOut: true, profile: 'hostile' });

const PASSWORD = "it's $ecret #1";
const CONFIG = '/etc/bird/bird.conf';
const SHOW_BIRD = `ls -l /etc/bird | cut -c -30; ls -A /etc/bird; md5sum ${CONFIG}; systemctl is-active bird; systemctl is-enabled bird; :`;
const keep = (text) => text;
let birdBefore = [];

/** Runs a command on the example with a managed firewall and a password. */
function run(args, edit = keep, password = PASSWORD) {
  const harden = (text) =>
    `firewall: manage\n${text.replace('asn: 64512', `asn: 64512, password: "\${env:BGP_PASSWORD}"`)}`;
  return withEdited(
    'bgp',
    (text) => edit(harden(text)),
    (path) => lvsctl(lab(), [...args, '-t', path], { BGP_PASSWORD: password }),
  );
}

const announce = (keys) => (text) => text.replace(`[${VIP}]`, `[${VIP}], ${keys}`);

beforeAll(async () => {
  // A new installation of Debian's package starts BIRD with the example file.
  await sh(lab(), 'lb1', 'systemctl enable --quiet --now bird');
  birdBefore = await runOnAll(lab(), DIRECTORS, SHOW_BIRD);
});

it('refuses a missing package and another routing configuration, and changes nothing', async () => {
  await sh(lab(), 'lb1', `cp -p ${CONFIG} /root; echo 'protocol ospf own { }' >>${CONFIG}`);
  await sh(lab(), 'lb2', 'mv /usr/sbin/bird /root');
  await sh(lab(), 'lb3', 'echo "protocol device {}" >/root/own.conf; bird -c /root/own.conf -s /root/ctl -P /root/pid');
  const { exitCode, stdout, stderr } = await run(['apply', '--yes']);
  await sh(lab(), 'lb1', `cp -p /root/bird.conf ${CONFIG}`);
  await sh(lab(), 'lb2', 'mv /root/bird /usr/sbin');
  await sh(lab(), 'lb3', 'kill $(cat /root/pid)');
  expect(exitCode).toBe(2);
  expect(stderr).toMatch(/lb1: .etc.bird.bird.conf already configures routing.*`daemon: external`/);
  expect(stderr).toMatch(/lb2: BIRD 2 is required.*\n +apt-get install bird2/);
  expect(stderr).toMatch(/lb3: the routing daemon bird already runs outside bird.service/);
  expect(stdout).not.toMatch(/changed=[1-9]/);
});

it('names BGP and BFD among the blocked ports', async () => {
  const { stderr } = await run(['plan'], (text) => text.replace('firewall: manage', ''));
  expect(stderr).toMatch(/lb3: the firewall .*tcp port 179.*\(BGP\).*udp port 3784.*\(BFD\)/);
});

it('fails while the router accepts no session, and succeeds once it does, without showing the password', async () => {
  const failed = await run(['apply', '--yes', '-vv']);
  expect(failed.exitCode).toBe(2);
  expect(failed.stderr + failed.stdout).toMatch(/lb1 exports 10.77.9.100 to no router: the BGP session with router/);
  await reconfigureRouter(lab(), `password "${PASSWORD}";`);
  const printed = [failed.stdout, failed.stderr, requireSuccess(await run(['apply', '--yes', '-vv']))];
  expect(await readNextHops(lab())).toEqual(DIRECTORS);
  expect(Object.keys(await sendRequests(lab(), URL, 60)).sort()).toEqual(['web1', 'web2', 'web3']);
  expect(requireSuccess(await run(['status'])).match(/established +up/g)).toHaveLength(3);
  for (const args of [
    ['plan', '--diff', '-vv'],
    ['plan', '--json'],
    ['status', '--json'],
    ['history', '--json'],
  ]) {
    const { stdout, stderr } = await run(args, keep, `${PASSWORD}2`);
    printed.push(stdout, stderr);
  }
  expect(printed.join()).not.toContain('$ecret');
  expect(await sh(lab(), 'lb1', `stat -c '%a %U %G' ${CONFIG}`)).toBe('640 root bird');
}, 600_000);

it('undoes a wrong password on the first director, and loses no connection', async () => {
  const countLost = await openConnections(lab(), 100, 3);
  const { exitCode, stderr } = await withoutFailedRequests(lab(), [URL], () => run(['apply', '--yes'], keep, 'wrong'));
  expect([exitCode, stderr]).toEqual([3, expect.stringContaining('the previous configuration was restored')]);
  await waitForNextHops(lab(), DIRECTORS);
  expect(await countLost()).toBe(0);
}, 300_000);

it('uses a standby director only while tracked files have withdrawn the others', async () => {
  const edit = announce('standby: [lb3], communities: ["64512:100", "4200000000:1:2"], track: { files: [/run/hold] }');
  requireSuccess(await run(['apply', '--yes'], edit));
  await waitForNextHops(lab(), ['lb1', 'lb2']);
  expect(await askRouter(lab(), 'show route all')).toMatch(
    /community: \(64512,100\)\s+BGP.large_community: \(4200000000, 1, 2\)/,
  );
  const countLost = await openConnections(lab(), 100, 3);
  await withoutFailedRequests(lab(), [URL], async () => {
    await runOnAll(lab(), ['lb1', 'lb2'], 'touch /run/hold');
    await waitForNextHops(lab(), ['lb3']);
    expect(await askRouter(lab(), 'show route')).not.toMatch(/lb[12]/);
  });
  expect(await countLost()).toBe(0);
  await sh(lab(), 'lb3', 'touch /run/hold');
  await waitForNextHops(lab(), []);
  const { exitCode, stderr } = await run(['apply', '--yes'], edit);
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('no director announces 10.77.9.100')]);
  requireSuccess(await run(['apply', '--yes']));
}, 400_000);

it('withdraws the site with on_quorum_loss: withdraw when all realservers stop', async () => {
  requireSuccess(await run(['apply', '--yes'], announce('on_quorum_loss: withdraw')));
  await runOnAll(lab(), ['web1', 'web2', 'web3'], 'systemctl stop nginx');
  await waitForNextHops(lab(), []);
  await runOnAll(lab(), ['web1', 'web2', 'web3'], 'systemctl start nginx');
  await waitForNextHops(lab(), DIRECTORS);
  await eventually(
    () => run(['status']),
    ({ stdout }) => !/^!|Last error/m.test(stdout),
    60_000,
  );
  requireSuccess(await run(['apply', '--yes']));
}, 400_000);

it('refuses to destroy an announcing director, and maintains a realserver', async () => {
  const { exitCode, stderr } = await run(['destroy', '--limit', 'lb1', '--yes']);
  expect([exitCode, stderr]).toEqual([3, expect.stringMatching(/lb1 announces public by BGP.*lvsctl withdraw lb1/s)]);
  const args = ['maintain', 'web2', '--run', 'systemctl restart nginx', '--yes'];
  requireSuccess(await withoutFailedRequests(lab(), [URL], () => run(args)));
}, 400_000);

it('removes a director from the topology without a failed request', async () => {
  const countLost = await openConnections(lab(), 100, 3);
  await waitForSync(lab());
  const edit = (text) => text.replace(/^ +lb3:.*\n/m, '');
  requireSuccess(await withoutFailedRequests(lab(), [URL], () => run(['apply', '--yes'], edit)));
  expect([await readNextHops(lab()), await countLost()]).toEqual([['lb1', 'lb2'], 0]);
  expect(await sh(lab(), 'lb3', SHOW_BIRD)).toBe(birdBefore[2]);
  requireSuccess(await run(['apply', '--yes']));
}, 600_000);

it('leaves the routing configuration alone with daemon: external', async () => {
  const external = (text) => text.replace(/ {2}asn: 64513\n {2}peers:\n.*\n/, '  daemon: external\n');
  const open = (flag) => `iptables-legacy ${flag} INPUT -s 10.77.1.254 -p udp --dport 3784 -j ACCEPT`;
  await runOnAll(lab(), DIRECTORS, open('-I'));
  const before = await runOnAll(lab(), DIRECTORS, SHOW_BIRD);
  const printed = requireSuccess(await withoutFailedRequests(lab(), [URL], () => run(['apply', '--yes'], external)));
  expect(printed).toContain('not verified: the routes were not verified');
  expect(await runOnAll(lab(), DIRECTORS, SHOW_BIRD)).toEqual(before);
  expect(await sh(lab(), 'lb1', `ip -o address show to ${VIP}`)).toMatch(/^\d+: lvs0 [^\n]*$/);
  requireSuccess(await run(['apply', '--yes']));
  await runOnAll(lab(), DIRECTORS, open('-D'));
}, 400_000);

it('gives BIRD back as it was, and leaves no interface or route', async () => {
  requireSuccess(await run(['destroy', '--yes']));
  expect(await readNextHops(lab())).toEqual([]);
  expect(await runOnAll(lab(), DIRECTORS, SHOW_BIRD)).toEqual(birdBefore);
  const leftovers = `ip -o link | grep lvs; ip route show table all | grep ${VIP}; iptables-legacy -S | grep -E '179|3784'; :`;
  expect(await runOnAll(lab(), DIRECTORS, leftovers)).toEqual(['', '', '']);
}, 400_000);
