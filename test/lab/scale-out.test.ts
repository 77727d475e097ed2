/** Three active directors behind a real BIRD router: traffic, faults of the agent, and changes of the realservers. */
// @module-tag alone
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { askRouter } from '../../vm-lab/bgp-router.ts';
import { cutLink, heal, powerOff, powerOn, reboot } from '../../vm-lab/faults.ts';
import { eventually } from '../wait.ts';
import { apply, lvsctl, sendRequests, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { applyEdited, requireSuccess, runCommand, runOnAll, withEdited } from './layout-commands.ts';
import { DOWNLOAD_BYTES, downloadOverNarrowPath } from './narrow-path.ts';
import { buildNextVersion } from './next-version.ts';
import {
  DIRECTORS,
  openConnections,
  readNextHops,
  URL,
  VIP,
  waitForNextHops,
  waitForSync,
  withoutWeb1,
} from './scale-out/steps.ts';
import { withoutFailedRequests } from './steady-load.ts';

const lab = labForTests({ scaleOut: true });

const VIP6 = 'fd77:9::100';
const WEBS = ['web1', 'web2', 'web3'];
const withQuickRemoval = (text) => `${text}    drain: { timeout: 1s }\n`;

beforeAll(async () => {
  // The clients of the narrow path are behind the router.
  const routes = 'ip route replace default via 10.77.1.254; ip -6 route replace default via fd77:1::254';
  await runOnAll(lab(), [...DIRECTORS, ...WEBS], `${routes}; echo '${routes}' >>/etc/lab/boot; sync`);
  await apply(lab(), 'bgp');
}, 600_000);

async function readStatus() {
  const { stdout } = await lvsctl(lab(), ['status', topologyPath('bgp'), '--json']);
  const { directors, alarms } = JSON.parse(stdout);
  return { alarms, digests: directors.map(({ state }) => state?.bgp.announcements[0].tableDigest) };
}

/** Sends requests, and requires that each director schedules some and that none fails. */
async function expectSpread(url) {
  const countAll = () => runOnAll(lab(), DIRECTORS, "awk 'NR == 3 { print $1 }' /proc/net/ip_vs_stats");
  const before = await countAll();
  expect(Object.keys(await sendRequests(lab(), url, 90)).sort()).toEqual(WEBS);
  await eventually(countAll, (after) =>
    after.every((count, index) => Number(`0x${count}`) > Number(`0x${before[index]}`) + 5),
  );
}

/** Counts the BGP messages with a route or a withdrawal that the router has received. */
async function countRouteChanges() {
  const text = await askRouter(lab(), 'show protocols all "lb*_v4"');
  return [...text.matchAll(/^(lb\S+ +BGP .*|.*Import (?:updates|withdraws): +\d+)/gm)].map(([line]) =>
    line.replace(/:\d\d\.\d+/, ''),
  );
}

/** Asks one director for the realservers of 60 fixed flows. Closed connections must not count, so they are new ones. */
async function readChoices(director) {
  const address = `10.77.1.1${director.at(-1)}`;
  await runOnAll(lab(), DIRECTORS, 'ipvsadm --set 900 1 300');
  await eventually(
    () => sh(lab(), director, 'grep -c " 0A4D01FE 7" /proc/net/ip_vs_conn || :'),
    (count) => count === '0',
    150_000,
  );
  return sh(
    lab(),
    'client',
    `ip route add ${VIP} via ${address} metric 1
for port in $(seq 30000 30059); do printf 'GET / HTTP/1.0\\r\\n\\r\\n' | socat -t 5 - TCP:${VIP}:80,sourceport=$port,reuseaddr,shut-none | tail -1; done
ip route delete ${VIP} via ${address} metric 1`,
  );
}

it('carries traffic on all three directors, exports only the VIP and imports nothing', async () => {
  expect(await readNextHops(lab())).toEqual(DIRECTORS);
  await expectSpread(URL);
  expect(await readStatus()).toEqual({ alarms: [], digests: Array(3).fill(expect.stringMatching(/^\w{8}$/)) });
  await sh(lab(), 'lb1', 'ip address add 10.77.9.7/32 dev lvs0');
  expect((await askRouter(lab(), 'show route')).match(/^\S+\/\d+/gm)).toEqual([`${VIP}/32`]);
  expect(await sh(lab(), 'lb1', 'birdc show protocols all bgp_router')).toMatch(/Input filter: +REJECT/);
  expect(await runCommand(lab(), 'plan', 'bgp')).toContain('Nothing to change');
});

it('completes downloads over a 1,200-byte path, also during a drain', async () => {
  // The helper turns off MTU probing on web1 only, and the others do not use it by default.
  expect(await runOnAll(lab(), WEBS, 'sysctl -n net.ipv4.tcp_mtu_probing')).toEqual(['0', '0', '0']);
  for (let count = 0; count < 10; count += 1) expect(await downloadOverNarrowPath(lab(), URL)).toBe(DOWNLOAD_BYTES);
  requireSuccess(await lvsctl(lab(), ['drain', 'web2', '-t', topologyPath('bgp')]));
  for (let count = 0; count < 10; count += 1) expect(await downloadOverNarrowPath(lab(), URL)).toBe(DOWNLOAD_BYTES);
  requireSuccess(await lvsctl(lab(), ['undrain', 'web2', '-t', topologyPath('bgp')]));
}, 300_000);

it('sends no route change when an agent is restarted, killed or upgraded, or when BIRD is reloaded', async () => {
  const before = await countRouteChanges();
  expect(before).toHaveLength(9);
  const next = await buildNextVersion(['agent.mjs']);
  await withoutFailedRequests(lab(), [URL], async () => {
    await sh(lab(), 'lb1', 'systemctl restart lvs-agent');
    await sh(lab(), 'lb2', 'systemctl kill --signal KILL --kill-whom main lvs-agent');
    await sh(lab(), 'lb3', 'echo "# edited" >>/etc/bird/bird.conf');
    const args = ['apply', topologyPath('bgp'), '--yes', '-i', lab().paths.inventory];
    expect((await execa(join(next, 'bin/lvsctl'), args, { all: true })).all).toContain('lb3: configured BIRD');
  });
  expect(await countRouteChanges()).toEqual(before);
  await apply(lab(), 'bgp');
}, 600_000);

it('keeps the table across a restart while a realserver is dead and the list is not in address order', async () => {
  const reverse = (text) => text.replace(/(^ +web\d:.*\n)+/m, (lines) => lines.match(/.*\n/g).reverse().join(''));
  expect(await applyEdited(lab(), 'bgp', reverse)).toContain('lb1');
  await sh(lab(), 'web1', 'systemctl stop nginx');
  try {
    const readWeights = `ipvsadm -Sn | awk '/^-a/ { print $5, $NF }' | sort`;
    await eventually(
      () => runOnAll(lab(), DIRECTORS, readWeights),
      (tables) => tables.every((table) => table.includes('.21:80 0')),
      60_000,
    );
    const before = await sh(lab(), 'lb1', readWeights);
    const restart = `systemctl restart lvs-agent; for n in $(seq 30); do ${readWeights}; sleep 0.1; done | sort -u`;
    expect(await withoutFailedRequests(lab(), [URL], () => sh(lab(), 'lb1', restart))).toBe(before);
  } finally {
    await sh(lab(), 'web1', 'systemctl start nginx');
    await apply(lab(), 'bgp');
  }
}, 600_000);

it('moves the traffic away from a hung agent, and keeps serving when all agents are dead', async () => {
  const countLost = await openConnections(lab(), 100, 3);
  await withoutFailedRequests(lab(), [URL], async () => {
    await sh(lab(), 'lb1', 'systemctl kill --signal STOP --kill-whom main lvs-agent');
    await waitForNextHops(lab(), ['lb2', 'lb3']);
    const dropIn = '/run/systemd/system/lvs-agent.service.d';
    onTestFinished(() =>
      runOnAll(lab(), DIRECTORS, `rm -r ${dropIn}; systemctl daemon-reload; systemctl start lvs-agent`),
    );
    const kill = `mkdir -p ${dropIn}; printf '[Service]\\nRestart=no\\n' >${dropIn}/dead.conf; systemctl daemon-reload
systemctl kill --signal KILL lvs-agent`;
    await runOnAll(lab(), DIRECTORS, kill);
    await eventually(
      () => askRouter(lab(), 'show route all'),
      (text) => text.match(/BGP.med: 300/g)?.length === 3,
      30_000,
    );
    expect(await runOnAll(lab(), DIRECTORS, 'pgrep -fc "[a]gent.mjs" || :')).toEqual(['0', '0', '0']);
    await expectSpread(URL);
  });
  expect(await countLost()).toBe(0);
}, 300_000);

it('keeps every connection when a realserver is added in front of the others during a drain', async () => {
  await applyEdited(lab(), 'bgp', (text) => withQuickRemoval(withoutWeb1(text)));
  const countLost = await openConnections(lab(), 100, 5);
  requireSuccess(await lvsctl(lab(), ['drain', 'web3', '-t', topologyPath('bgp')]));
  await withoutFailedRequests(lab(), [URL], () => apply(lab(), 'bgp'));
  expect(await countLost()).toBe(0);
}, 600_000);

it('gives a flow the same realserver on a director that has booted during the drain', async () => {
  // lb1 then has web3 from a plain change of its weight, and lb3 must add it while it is drained.
  for (const command of ['undrain', 'drain'])
    requireSuccess(await lvsctl(lab(), [command, 'web3', '-t', topologyPath('bgp')]));
  await reboot(lab(), 'lb3');
  await waitForNextHops(lab(), DIRECTORS);
  const { digests } = await eventually(readStatus, ({ alarms }) => alarms.length === 0);
  expect(new Set(digests).size).toBe(1);
  const choices = await readChoices('lb1');
  expect(new Set(choices.split('\n'))).toEqual(new Set(['web1', 'web2']));
  expect(await readChoices('lb3')).toBe(choices);
  await runOnAll(lab(), DIRECTORS, 'ipvsadm --set 900 120 300');
  requireSuccess(await lvsctl(lab(), ['undrain', 'web3', '-t', topologyPath('bgp')]));
}, 600_000);

it('lets a director that was cut off learn the drain and the connections before it announces again', async () => {
  for (const network of ['front', 'back']) await cutLink(lab(), 'lb3', network);
  await waitForNextHops(lab(), ['lb1', 'lb2']);
  const countLost = await openConnections(lab(), 100, 3);
  await waitForSync(lab(), ['lb1', 'lb2']);
  requireSuccess(await lvsctl(lab(), ['drain', 'web2', '-t', topologyPath('bgp')]));
  await eventually(
    () => sh(lab(), 'lb3', 'ip -4 address show dev lvs0'),
    (leases) => leases === '',
  );
  await heal(lab(), 'lb3');
  await waitForNextHops(lab(), DIRECTORS);
  expect(await countLost()).toBe(0);
  requireSuccess(await lvsctl(lab(), ['undrain', 'web2', '-t', topologyPath('bgp')]));
}, 300_000);

it('withdraws a director whose checks fail while those of its peers pass, but not all directors', async () => {
  const blind = (flag) => `iptables-legacy ${flag} OUTPUT -p tcp --dport 80 -j REJECT --reject-with tcp-reset`;
  await sh(lab(), 'lb1', blind('-I'));
  await waitForNextHops(lab(), ['lb2', 'lb3']);
  expect((await readStatus()).alarms).toContainEqual(
    expect.stringMatching(/^lb1 has withdrawn public: the checks of service http fail here/),
  );
  await runOnAll(lab(), ['lb2', 'lb3'], blind('-I'));
  await eventually(
    readStatus,
    ({ alarms }) => alarms.includes('lb1 has withdrawn public: service http has too few healthy realservers'),
    90_000,
  );
  expect(await readNextHops(lab())).toEqual(['lb2', 'lb3']);
  await runOnAll(lab(), DIRECTORS, blind('-D'));
  await eventually(readStatus, ({ alarms }) => alarms.length === 0, 90_000);
}, 400_000);

it('adds an announcement that only the last director has', async () => {
  const rack = '    rack: { vips: [10.77.9.102], directors: [lb3] }\n';
  await applyEdited(lab(), 'bgp', (text) => text.replace('  announce:\n', `$&${rack}`));
  expect(await readNextHops(lab(), '10.77.9.102')).toEqual(['lb3']);
}, 300_000);

it('withdraws the other directors only if the remaining one works', async () => {
  const edit = (text) => text.replace(`[${VIP}]`, '$&, directors: [lb3]');
  await apply(lab(), 'bgp');
  await powerOff(lab(), 'lb3');
  const refused = await withEdited('bgp', edit, (path) => lvsctl(lab(), ['apply', path, '--yes', '--partial']));
  expect([refused.exitCode, refused.stderr]).toEqual([3, expect.stringContaining('cannot withdraw this director')]);
  await waitForNextHops(lab(), ['lb1', 'lb2']);
  await powerOn(lab(), 'lb3');
  await waitForNextHops(lab(), DIRECTORS);
  await withoutFailedRequests(lab(), [URL], () => applyEdited(lab(), 'bgp', edit));
  expect(await readNextHops(lab())).toEqual(['lb3']);
}, 400_000);

it('announces 1,000 VIPs, and withdraws them all when the agent stops', async () => {
  const vips = Array.from({ length: 1_000 }, (_, index) => `10.78.${index >> 7}.${(index % 128) + 1}`);
  await applyEdited(lab(), 'bgp', (text) => text.replace(`[${VIP}]`, `[${VIP}, ${vips}], last_resort: false`));
  const countRoutes = () => sh(lab(), 'client', 'ip route | grep -c "via 10.77.1.11 " || :');
  await eventually(countRoutes, (count) => count === '1001');
  await sh(lab(), 'lb1', 'systemctl stop lvs-agent');
  await eventually(countRoutes, (count) => count === '0', 20_000);
  await apply(lab(), 'bgp');
}, 600_000);

it('serves IPv6, TUN and a VRRP instance in one topology', async () => {
  const edit = (text) => `${text
    .replaceAll(/eth1: (10.77.1.(\d+))/g, 'eth1: [$1, "fd77:1::$2"]')
    .replaceAll(/rip: (10.77.1.(\d+))/g, 'rip: [$1, "fd77:1::$2"]')
    .replace('  announce:\n', '    router6: { address: "fd77:1::254", asn: 64512 }\n  announce:\n')
    .replace(`[${VIP}]`, `[${VIP}, 10.77.9.101, "${VIP6}", "fd77:9::101"]`)}
  tun: { listen: "10.77.9.101:80", mode: tun, checks: [{ http: / }] }
  dr6: { listen: "[${VIP6}]:80", mode: dr, checks: [{ http: / }] }
  tun6: { listen: "[fd77:9::101]:80", mode: tun, checks: [{ http: / }] }
  paired: { listen: "10.77.1.100:80", mode: dr, scheduler: rr, checks: [{ http: / }] }
vrrp:
  pair: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] }
`;
  const sessions = async () => (await countRouteChanges()).filter((line) => line.includes('BGP'));
  const before = await sessions();
  await withoutFailedRequests(lab(), [URL], () => applyEdited(lab(), 'bgp', edit));
  expect(await sessions()).toEqual(before);
  for (const url of ['http://10.77.9.101/', `http://[${VIP6}]/`, 'http://[fd77:9::101]/']) {
    await expectSpread(url);
    for (let count = 0; count < 5; count += 1)
      expect(await downloadOverNarrowPath(lab(), url), url).toBe(DOWNLOAD_BYTES);
  }
  expect(Object.keys(await sendRequests(lab(), 'http://10.77.1.100/', 9)).sort()).toEqual(WEBS);
}, 900_000);
