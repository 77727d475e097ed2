/**
 * A network with one AS per rack. The client is the spine, and web2 and web3 are the routers of the racks A and B. The
 * active directors are in rack A, and the standby lb3 is in rack B.
 */
// @module-tag alone
import { execa } from 'execa';
import { beforeAll, expect, it } from 'vitest';
import { loadRouterConfig } from '../../vm-lab/bgp-router.ts';
import { buildReleasedLvsctl } from '../compatibility/released-package.ts';
import { eventually } from '../wait.ts';
import { lvsctl, sendRequests, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { requireSuccess, runOnAll, withEdited } from './layout-commands.ts';
import { openConnections, URL, VIP } from './scale-out/steps.ts';
import { withoutFailedRequests } from './steady-load.ts';

const lab = labForTests({ scaleOut: true });
const RACKS = { web2: { end: 22, asn: 64_601, directors: [1, 2] }, web3: { end: 23, asn: 64_602, directors: [3] } };
const [RACK_A, RACK_B, SPINE] = ['10.77.1.22', '10.77.1.23', '10.77.1.254'];

const withRacks =
  (keysOfB = '', asnOfB = RACKS.web3.asn) =>
  (text) =>
    text
      .replaceAll(/^ +web[23]:.*\n/gm, '')
      .replace(
        /router: .*/,
        `a: { address: 10.77.2.22, asn: 64601, interface: eth2, directors: [lb1, lb2] }
    b: { address: 10.77.2.23, asn: ${asnOfB}, interface: eth2, directors: [lb3]${keysOfB} }`,
      )
      .replace(`[${VIP}]`, `[${VIP}], standby: [lb3]`);

const run = (args, edit = withRacks()) => withEdited('bgp', edit, (path) => lvsctl(lab(), [...args, '-t', path]));

const renderSession = (name, local, neighbour, more) =>
  `protocol bgp ${name} { local ${local}; neighbor ${neighbour}; direct; connect delay time 1; connect retry time 3; error wait time 1, 3; ${more} }\n`;
const TRANSIT = 'ipv4 { import all; export all; next hop self; };';
const renderBasics = (id) => `router id ${id};\nprotocol device {}\n`;

function configureRack(machine, options = '', asn = RACKS[machine].asn) {
  const { end, directors } = RACKS[machine];
  const toDirector = (number) =>
    renderSession(
      `lb${number}`,
      `10.77.2.${end} as ${asn}`,
      `10.77.2.1${number} as 64513`,
      `bfd on; ${options} ipv4 { import all; export none; };`,
    );
  const config = `${renderBasics(`10.77.1.${end}`)}protocol bfd {}\nprotocol kernel { ipv4 { export all; }; }
${renderSession('spine', `10.77.1.${end} as ${asn}`, `${SPINE} as 64512`, TRANSIT)}${directors.map(toDirector).join('')}`;
  return sh(
    lab(),
    machine,
    `cat >/etc/bird/bird.conf <<'END'\n${config}\nEND\nsysctl -qw net.ipv4.ip_forward=1 && systemctl restart bird`,
  );
}

function expectNextHops(machine, hops) {
  const read = async () =>
    [...(await sh(lab(), machine, `ip route show ${VIP}`)).matchAll(/via (\S+)/g)].map(([, hop]) => hop).sort();
  return expect.poll(read, { timeout: 60_000 }).toEqual(hops);
}

/** Sends 100 requests, and returns how many of them the standby has scheduled. */
async function countRequestsAtStandby() {
  const before = await countScheduled();
  expect(await sendRequests(lab(), URL, 100, 3_000)).toEqual({ web1: 100 });
  const count = (await countScheduled()) - before;
  console.log(`the standby got ${count} of 100 requests`);
  return count;
}

/** The counters for each processor are exact. The totals are updated only every 2 s. */
async function countScheduled() {
  const rows = (await sh(lab(), 'lb3', 'cat /proc/net/ip_vs_stats_percpu')).matchAll(
    /^ +\d+ +([0-9A-F]+)(?: +[0-9A-F]+){4}$/gm,
  );
  return [...rows].reduce((sum, [, count]) => sum + Number.parseInt(count, 16), 0);
}

const signalAgents = (signal, directors) =>
  runOnAll(lab(), directors, `systemctl kill --kill-whom main -s ${signal} lvs-agent`);
const countBfdUp = async (edit?) => (await run(['status'], edit)).stdout.match(/established +up/g)?.length;

beforeAll(async () => {
  const toRack = ([name, { end, asn }]) =>
    renderSession(name, `${SPINE} as 64512`, `10.77.1.${end} as ${asn}`, TRANSIT);
  const kernel = 'protocol kernel { ipv4 { export all; }; merge paths on; }\n';
  await loadRouterConfig(lab(), renderBasics(SPINE) + kernel + Object.entries(RACKS).map(toRack).join(''));
  await Promise.all([configureRack('web2'), configureRack('web3')]);
  // By chance, BIRD gets such a port half of the time. The router of rack B then ignores its BFD.
  await runOnAll(lab(), ['lb1', 'lb3'], 'sysctl -qw net.ipv4.ip_local_port_range="32768 49151"');
  await sh(lab(), 'web3', 'iptables-legacy -I INPUT -p udp --dport 3784 --sport 0:49151 -j DROP');
  const released = await buildReleasedLvsctl('0.17.0');
  await withEdited('bgp', withRacks(), (path) =>
    execa(released, ['apply', path, '--yes', '-i', lab().paths.inventory]),
  );
}, 900_000);

it('the upgrade from 0.17.0 takes the traffic from the standby, changes no active route, and starts BFD', async () => {
  await expectNextHops('client', [RACK_A, RACK_B]);
  expect(await countRequestsAtStandby()).toBeGreaterThan(20);
  expect(await countBfdUp()).toBe(2);
  // The last column counts the updates that have changed a route.
  const readRackA = () =>
    sh(
      lab(),
      'web2',
      `birdc 'show protocols all "lb*"' | awk '/Import (updates|withdraws)/ { print $NF } /^lb/'; birdc show route all`,
    );
  const before = await readRackA();
  const countLost = await openConnections(lab(), 200, 0);
  await withoutFailedRequests(lab(), [URL], async () => {
    const printed = requireSuccess(await run(['apply', '--yes']));
    expect(printed.match(/~ BFD restarted/g)).toHaveLength(1);
    await expectNextHops('client', [RACK_A]);
  });
  expect(await countLost()).toBe(0);
  expect(await readRackA()).toBe(before);
  await expect.poll(() => countBfdUp(), { timeout: 60_000 }).toBe(3);
  requireSuccess(await run(['plan']));
}, 900_000);

it('the standby gets no traffic until the active directors are gone', async () => {
  expect(await countRequestsAtStandby()).toBe(0);
  // A client in the standby's own rack goes to rack A too.
  await expectNextHops('web3', [SPINE]);
  requireSuccess(await run(['withdraw', 'lb1']));
  expect(await countRequestsAtStandby()).toBe(0);
  // Without --force, lvsctl keeps the last route of a router.
  requireSuccess(await run(['withdraw', 'lb2', '--force']));
  await expectNextHops('client', [RACK_B]);
  expect(await countRequestsAtStandby()).toBe(100);
  for (const director of ['lb1', 'lb2']) requireSuccess(await run(['announce', director]));
  await expectNextHops('client', [RACK_A]);
  expect(await countRequestsAtStandby()).toBe(0);
}, 600_000);

it('directors with a dead agent get traffic only if the agent of the standby is dead too', async () => {
  await signalAgents('STOP', ['lb1', 'lb2']);
  await expectNextHops('client', [RACK_B]);
  expect(await countRequestsAtStandby()).toBe(100);
  await runOnAll(
    lab(),
    ['lb1', 'lb2', 'lb3'],
    'systemctl stop lvs-agent --no-block; systemctl kill -s KILL lvs-agent || :',
  );
  await expectNextHops('client', [RACK_A]);
  expect(await countRequestsAtStandby()).toBe(0);
  await runOnAll(lab(), ['lb1', 'lb2', 'lb3'], 'systemctl restart lvs-agent');
}, 600_000);

it("the agent reads BIRD with the RPM's folder and with a folder of root", async () => {
  await sh(lab(), 'lb1', 'chown bird:bird /run/bird && chmod 750 /run/bird && systemctl restart lvs-agent');
  await sh(lab(), 'lb2', 'chown root:root /run/bird && chmod 755 /run/bird && systemctl restart lvs-agent');
  await expect.poll(() => countBfdUp(), { timeout: 60_000 }).toBe(3);
}, 200_000);

it('doctor names TTL security if only one end has it, and the session works if both do', async () => {
  const expectHint = async (pattern, edit) => {
    const read = async () =>
      JSON.parse((await run(['doctor', '--json'], edit)).stdout).findings.filter(
        ({ code }) => code === 'state.session_down',
      );
    const [{ what, mend }] = await eventually(read, ([first]) => pattern.test(first?.mend.join()), 90_000);
    console.log(what, mend);
  };
  const secured = withRacks(', ttl_security: true');
  await configureRack('web3', 'ttl security on;');
  await expectHint(/whether the router uses TTL security \(bgp.peers.b.ttl_security is not set\)/, withRacks());
  requireSuccess(await run(['apply', '--yes'], secured));
  await expect.poll(() => countBfdUp(secured), { timeout: 60_000 }).toBe(3);
  await configureRack('web3');
  await expectHint(/that the router uses TTL security too/, secured);
}, 600_000);

it("a router in the directors' own AS accepts the route of the standby", async () => {
  await configureRack('web3', '', 64_513);
  requireSuccess(await run(['apply', '--yes'], withRacks('', 64_513)));
  await expectNextHops('web3', ['10.77.2.13']);
  expect(await sh(lab(), 'web3', 'birdc show route all')).toContain('BGP.med: 200');
}, 600_000);
