/** What doctor says about broken sessions, and whether the exported lines work in Debian's FRR and BIRD. */
// @module-tag alone
import { beforeAll, expect, it } from 'vitest';
import { askRouter, loadRouterConfig, reconfigureRouter } from '../../vm-lab/bgp-router.ts';
import { eventually } from '../wait.ts';
import { lvsctl, sendRequests, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { requireSuccess, withEdited } from './layout-commands.ts';
import { DIRECTORS, openConnections, URL, VIP, waitForNextHops } from './scale-out/steps.ts';
import { withoutFailedRequests } from './steady-load.ts';

const lab = labForTests({ scaleOut: true });

const VIP6 = 'fd77:9::100';
const SESSIONS = ['--asn', '64513', '--peer', '10.77.1.254=64512', '--peer', 'fd77:1::254=64512'];
const keep = (text) => text;
const external = (text) =>
  text
    .replace(/ {2}asn: 64513\n {2}peers:\n.*\n/, '  daemon: external\n')
    .replaceAll(/eth1: 10.77.1.(1\d)/g, 'eth1: [10.77.1.$1, "fd77:1::$1"]')
    .replace(`[${VIP}]`, `[${VIP}, "${VIP6}"]`);

function run(args, edit = keep) {
  return withEdited('bgp', edit, (path) => lvsctl(lab(), [...args, '-t', path]));
}

async function exportLines(args, edit) {
  const result = await run(['export', ...args], edit);
  requireSuccess(result);
  return result.stdout;
}

/** Waits until doctor has a finding about lb1 whose text and fix match. */
async function expectFinding(code, pattern, edit) {
  const describe = ({ what, mend }) => [what, ...mend].join('\n');
  const read = async () => JSON.parse((await run(['doctor', '--json'], edit)).stdout).findings;
  const isExpected = (finding) => finding.code === code && finding.host === 'lb1' && pattern.test(describe(finding));
  const found = (await eventually(read, (findings) => findings.some(isExpected), 90_000)).find(isExpected);
  console.log(`${found.severity}: ${describe(found)}`);
  return found;
}

const startFrr = (lines) => `sed -i -E 's/^(bgpd|bfdd)=no/\\1=yes/' /etc/frr/daemons
cat >>/etc/frr/frr.conf <<'END'\n${lines}\nEND
vtysh --dryrun && systemctl enable --quiet --now frr && sync`;

beforeAll(async () => {
  requireSuccess(await run(['apply', '--yes']));
}, 600_000);

it.each([
  ['has another AS number', '254 as 64512', '254 as 64999', /not in AS 64512: check bgp.peers.router.asn/],
  ['expects another AS number', 'as 64513', 'as 64999', /expects another AS number: check bgp.asn.*10.77.1.11/],
])(
  'doctor names the session if the router %s',
  async (_name, right, wrong, advice) => {
    await loadRouterConfig(lab(), (await exportLines(['bird', '--router', 'router'])).replaceAll(right, wrong));
    const { what } = await expectFinding('state.session_down', advice);
    expect(what).toMatch(/session with router \(10.77.1.254\) is down.*Bad peer AS/);
    expect((await run(['doctor'])).exitCode).toBe(2);
  },
  200_000,
);

it('doctor names the session and the password if the router has another one', async () => {
  const withPassword = (password) => (text) => text.replace('asn: 64512', `asn: 64512, password: ${password}`);
  await loadRouterConfig(lab(), await exportLines(['bird', '--router', 'router', '--secrets'], withPassword('right')));
  await expectFinding('state.session_down', /whether the router needs a password/);
  expect((await run(['apply', '--yes'], withPassword('wrong'))).exitCode).toBe(2);
  const advice =
    /session with router \(10.77.1.254\) is down.*\n.*check that bgp.peers.router.password is the router's/;
  await expectFinding('state.session_down', advice, withPassword('wrong'));
  requireSuccess(await run(['apply', '--yes'], withPassword('right')));
  await reconfigureRouter(lab(), '');
  requireSuccess(await run(['apply', '--yes']));
}, 600_000);

it.each(['INPUT', 'OUTPUT'])(
  'doctor warns of a session without BFD if %s blocks the port',
  async (chain) => {
    const block = (flag) => sh(lab(), 'lb1', `iptables-legacy ${flag} ${chain} -p udp --dport 3784 -j DROP`);
    await block('-I');
    const { severity } = await expectFinding(
      'state.bfd_down',
      /BFD with router \(10.77.1.254\) is down.*\n.*UDP port 3784/,
    );
    expect(severity).toBe('remark');
    expect((await run(['metrics'])).stdout).toContain('lvs_bgp_bfd_up{director="lb1",router="router"} 0');
    await block('-D');
    await eventually(
      () => run(['doctor']),
      ({ stdout }) => stdout.match(/established +up/g)?.length === 3,
      60_000,
    );
  },
  200_000,
);

it('runs with FRR on two directors and BIRD on the third, from the exported lines alone', async () => {
  requireSuccess(await run(['destroy', '--yes']));
  const routers = ['--router', '10.77.1.254', '--router', 'fd77:1::254'];
  await loadRouterConfig(lab(), await exportLines(['bird', ...routers, ...SESSIONS], external));
  for (const name of ['lb1', 'lb2'])
    await sh(lab(), name, startFrr(await exportLines(['frr', '--director', name, ...SESSIONS], external)));
  const bird = await exportLines(['bird', '--director', 'lb3', ...SESSIONS], external);
  await sh(lab(), 'lb3', `cat >/etc/bird/bird.conf <<'END'\n${bird}\nEND\nsystemctl enable --quiet --now bird`);
  requireSuccess(await run(['apply', '--yes'], external));
  for (const vip of [VIP, VIP6]) await waitForNextHops(lab(), DIRECTORS, vip);
  expect(Object.keys(await sendRequests(lab(), URL, 60)).sort()).toEqual(['web1', 'web2', 'web3']);
  await eventually(
    () => askRouter(lab(), 'show bfd sessions'),
    (text) => text.match(/ Up /g)?.length === 6,
    30_000,
  );
  // The router's filter would hide a route that should not be exported.
  const advertised = await sh(lab(), 'lb1', "vtysh -c 'show bgp ipv4 neighbors 10.77.1.254 advertised-routes'");
  expect(advertised.match(/\S+\/\d+/g)).toEqual([`${VIP}/32`]);
}, 600_000);

it('maintains a director that runs FRR, and withdraws its route when the agent hangs', async () => {
  const countLost = await openConnections(lab(), 300, 0);
  const countUpdates = async () =>
    /Import updates: +(\d+)/.exec(await askRouter(lab(), 'show protocols all "lvs_lb2_10*"'))[1];
  const updates = await countUpdates();
  await withoutFailedRequests(lab(), [URL], async () => {
    requireSuccess(await run(['maintain', 'lb1', '--run', 'reboot'], external));
    await waitForNextHops(lab(), DIRECTORS);
    expect(await countUpdates()).toBe(updates);
    await sh(lab(), 'lb2', 'systemctl kill --kill-whom main -s STOP lvs-agent');
    await waitForNextHops(lab(), ['lb1', 'lb3']);
    await sh(lab(), 'lb2', 'systemctl kill --kill-whom main -s CONT lvs-agent');
    await waitForNextHops(lab(), DIRECTORS);
  });
  expect(await countLost()).toBe(0);
}, 600_000);

it('configures FRR as the router, with a password, TTL security, a standby and communities', async () => {
  const peer = 'router: { address: 10.77.1.23, asn: 64512, password: "s3cret#!", ttl_security: true }';
  const edit = (text) =>
    text
      .replace(/router: .*/, peer)
      .replace(`[${VIP}]`, `[${VIP}], standby: [lb1], communities: ["64512:100", "4200000000:1:2"]`);
  await sh(lab(), 'web3', startFrr(await exportLines(['frr', '--router', 'router', '--secrets'], edit)));
  for (const name of ['lb1', 'lb2']) {
    const lines = await exportLines(['frr', '--director', name, '--secrets'], edit);
    await sh(lab(), name, `cat >/etc/frr/frr.conf <<'END'\n${lines}\nEND\nsystemctl restart frr`);
  }
  const bird = await exportLines(['bird', '--director', 'lb3', '--secrets'], edit);
  await sh(lab(), 'lb3', `cat >/etc/bird/bird.conf <<'END'\n${bird}\nEND\nsystemctl restart bird`);
  const readPaths = async () =>
    JSON.parse(await sh(lab(), 'web3', `vtysh -c 'show bgp ipv4 ${VIP}/32 json'`)).paths ?? [];
  const paths = await eventually(
    readPaths,
    (all) => all.length === 3 && all.some(({ multipath }) => multipath),
    90_000,
  );
  const summarize = ({ peer, metric, aspath, multipath = false, community, largeCommunity }) =>
    `${peer.peerId} ${metric} ${aspath.length} ${multipath} ${community.string} ${largeCommunity.string}`;
  expect(paths.map(summarize).sort()).toEqual([
    '10.77.1.11 200 6 false 64512:100 4200000000:1:2',
    '10.77.1.12 100 1 true 64512:100 4200000000:1:2',
    '10.77.1.13 100 1 true 64512:100 4200000000:1:2',
  ]);
}, 400_000);
