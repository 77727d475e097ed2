/** Persistent clients, source NAT, a network without multicast and a pair of routers, in a failover and a power loss. */
// @module-tag alone

import { readFile } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import { powerOff } from '../../vm-lab/faults.ts';
import { eventually } from '../wait.ts';
import { topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { runOnAll } from './layout-commands.ts';
import { VIP as ANNOUNCED, waitForNextHops } from './scale-out/steps.ts';
import {
  CLIENTS,
  CONNECTIONS,
  countLost,
  countMoved,
  driveLvsctl,
  findMaster,
  LAYOUTS,
  listFaults,
  measureLayout,
  moveClients,
  openConnections,
  renderTopology,
  setMulticast,
  sh,
  startClients,
  startServers,
  VIP,
  WEBS,
} from './sessions/layouts.ts';

const LONG = { timeout: 900_000 };
const PAIR = ['lb1', 'lb2'];
const NONE_LOST = { ended: 0, hung: 0 };
const ALL_KEPT = { planned: NONE_LOST, 'power loss': NONE_LOST };

function setUp(options = {}) {
  const lab = labForTests(options);
  const site = {};
  beforeAll(async () => {
    await startServers(lab());
    Object.assign(site, { lab: lab(), cluster: driveLvsctl(lab()), clients: startClients(lab()) });
  });
  afterAll(() => site.clients?.stop());
  return () => {
    onTestFailed(async () =>
      console.error(await site.cluster.run('events', '--since', '4m').then((text) => text.slice(-9_000))),
    );
    return site;
  };
}

describe('persistent clients', () => {
  const use = setUp();

  it('keep the realserver to which a maintenance has moved them', LONG, async () => {
    const { lab, cluster, clients } = use();
    await cluster.install(LAYOUTS.persistence.topology);
    const results = await measureLayout('persistence', lab, cluster, clients);
    expect(results).toEqual({ planned: { moved: 0 }, 'power loss': { moved: 0 } });
  });

  it('keep it on a former MASTER whose open connections hold the old templates', LONG, async () => {
    const { lab, cluster, clients } = use();
    const { planned, 'power loss': losePower } = listFaults(lab, cluster);
    const before = await clients.ask(VIP, CLIENTS);
    await clients.open(
      VIP,
      CLIENTS.slice(0, 40).map((address) => [address, 19_000]),
    );
    await planned(() => cluster.run('drain', before[0]));
    const moved = await clients.ask(VIP, CLIENTS);
    expect(moved).not.toContain(before[0]);
    await cluster.run('undrain', before[0]);
    const [, backup] = await findMaster(lab);
    const stale = `awk '$3 == "0000" && $5 == "1B58" && $6 ~ /^0A4D011${4 + Number(before[0].at(-1))}$/' /proc/net/ip_vs_conn`;
    await eventually(
      () => sh(lab, backup, stale),
      (lines) => lines.trim() === '',
      20_000,
    );
    expect(await losePower(async () => [await countMoved(clients, moved), await countLost(lab, clients)])).toEqual([
      0,
      NONE_LOST,
    ]);
  });
});

describe('persistent clients with BGP', () => {
  const use = setUp({ scaleOut: true });

  it('have one realserver on all directors', LONG, async () => {
    const { lab, cluster, clients } = use();
    const example = await readFile(topologyPath('bgp'), 'utf8');
    await cluster.install(example.replace(':80', ':7000\n    persistence: 10m').replace(/\{ http.*/, 'tcp'));
    const before = await moveClients(cluster, clients, ANNOUNCED);
    const moved = [await countMoved(clients, before, ANNOUNCED)];
    await cluster.run('withdraw', 'lb1', '--yes');
    moved.push(await countMoved(clients, before, ANNOUNCED));
    await powerOff(lab, 'lb2');
    await waitForNextHops(lab, ['lb3']);
    expect([...moved, await countMoved(clients, before, ANNOUNCED)]).toEqual([0, 0, 0]);
  });
});

describe('source NAT', () => {
  const use = setUp();

  it('from a VIP keeps its connections, also those with another port, and in a failover back', LONG, async () => {
    const { lab, cluster, clients } = use();
    await cluster.install(LAYOUTS['source NAT'].topology);
    expect(await measureLayout('source NAT', lab, cluster, clients)).toEqual(ALL_KEPT);
    const { planned } = listFaults(lab, cluster);
    for (const _ of PAIR) expect(await planned(() => countLost(lab, clients))).toEqual(NONE_LOST);
    const [master] = await findMaster(lab);
    const entries = await sh(lab, master, 'conntrack -L -p tcp --state ESTABLISHED --dport 7000 2>/dev/null');
    const ports = [...entries.matchAll(/sport=(\d+) dport=7000 .* sport=7000 dport=(\d+)/g)];
    expect([ports.length, ports.filter(([, own, seen]) => own !== seen).length]).toEqual([CONNECTIONS, 60]);
  });

  it("from a director's address ends its connections at once, and no director counts them", LONG, async () => {
    const { lab, cluster, clients } = use();
    await clients.open(VIP, []);
    await cluster.install(renderTopology('mode: nat, source_nat: true'));
    for (const [fault, inject] of Object.entries(listFaults(lab, cluster))) {
      await openConnections(clients);
      expect(await inject(() => clients.count(Number.MAX_SAFE_INTEGER, 15_000))).toEqual({
        ended: CONNECTIONS,
        hung: 0,
      });
      if (fault === 'planned') expect(cluster.printed).toContain(`has reset ${CONNECTIONS} connections of service app`);
      const countOpen = () => runOnAll(lab, PAIR, 'grep -c ESTABLISHED /proc/net/ip_vs_conn || :');
      await eventually(countOpen, (counts) => counts.every((count) => Number(count) === 0), 10_000);
    }
  });
});

describe('a network without multicast', () => {
  const use = setUp();

  it('is noticed by apply, and keeps its connections with unicast sync', LONG, async () => {
    const { lab, cluster, clients } = use();
    await setMulticast(lab, 'off');
    expect(await cluster.install(renderTopology('mode: dr'))).toMatch(
      /no connection sync messages.*sync\.transport: unicast/s,
    );
    expect(await cluster.install(LAYOUTS['no multicast'].topology)).not.toMatch(/warning/);
    expect(await measureLayout('no multicast', lab, cluster, clients)).toEqual(ALL_KEPT);
  });

  it('gets its tunnel back, and closes it to other hosts', LONG, async () => {
    const { lab, cluster } = use();
    await sh(lab, 'lb2', 'ip link delete lvs-sync');
    await eventually(
      () => sh(lab, 'lb2', 'ip -br address show up'),
      (text) => text.includes('169.254.81.1'),
      30_000,
    );
    await cluster.waitUntilReady();
    await sh(lab, 'web1', 'echo hello | socat -u - UDP:10.77.1.12:8113');
    expect(await sh(lab, 'lb2', 'iptables-legacy-save -c -t mangle')).toMatch(/\[1:\d+\] .*--dport 8113 -j DROP/);
  });

  it.each(['', 'sync: { enabled: false }'])(
    'spreads a running UDP flow after one_packet is set: %s',
    LONG,
    async (sync) => {
      const { lab, cluster } = use();
      const render = (keys) =>
        renderTopology(
          'mode: dr',
          `  log: { listen: ${VIP}:514/udp, mode: dr, scheduler: rr, checks: [ping], ${keys} }\n${sync}`,
        );
      const readFlows = () => runOnAll(lab, PAIR, "grep -c '^UDP' /proc/net/ip_vs_conn || :");
      await setMulticast(lab, 'on');
      await runOnAll(lab, WEBS, 'systemctl is-active log || systemd-run -u log socat -u UDP-RECV:514 /dev/null');
      await cluster.install(render('one_packet: false'));
      expect(await sh(lab, 'lb1', 'ip link; iptables-legacy-save')).not.toMatch(/lvs-sync|PEERS/);
      await sh(
        lab,
        'client',
        `(for n in $(seq 4000); do echo; sleep 0.05; done | socat -u - UDP-SENDTO:${VIP}:514) >/dev/null 2>&1 & echo $! >${lab.paths.folder}/sender`,
      );
      onTestFinished(() => sh(lab, 'client', `pkill -P $(cat ${lab.paths.folder}/sender) || :`));
      await eventually(readFlows, (counts) => counts.filter(Number).length === (sync ? 1 : 2), 15_000);
      await cluster.install(render('one_packet: true'));
      await eventually(readFlows, (counts) => !counts.some(Number), 10_000);
      const [master] = await findMaster(lab);
      const readPackets = async () =>
        (await sh(lab, master, `ipvsadm -Ln -u ${VIP}:514 --stats | awk '/-> 10/ { print $4 }'`)).trim().split('\n');
      const first = await readPackets();
      await eventually(
        readPackets,
        (counts) => counts.length === WEBS.length && counts.every((count, at) => count > Number(first[at])),
        10_000,
      );
    },
  );
});

describe('a pair of routers', () => {
  const use = setUp();

  it('keeps its connections, also after a BACKUP has rebooted and in a failover back', LONG, async () => {
    const { lab, cluster, clients } = use();
    await LAYOUTS.gateway.prepare(lab);
    expect(await cluster.install(LAYOUTS.gateway.topology)).not.toMatch(/warning/);
    expect(await measureLayout('gateway', lab, cluster, clients)).toEqual(ALL_KEPT);
    expect(await sh(lab, 'web3', `ss -Htn state established dst ${VIP} | wc -l`).then(Number)).toBeGreaterThanOrEqual(
      CONNECTIONS,
    );
    const { planned } = listFaults(lab, cluster);
    for (const _ of PAIR) expect(await planned(() => countLost(lab, clients))).toEqual(NONE_LOST);
  });

  it('refuses a failover to a BACKUP that lacks the state', LONG, async () => {
    const { lab, cluster, clients } = use();
    const [master, backup] = await findMaster(lab);
    const setRule = (flag) => sh(lab, master, `iptables-legacy ${flag} OUTPUT -p udp --dport 3780 -j DROP`);
    await setRule('-I');
    await openConnections(clients, LAYOUTS.gateway);
    expect([await cluster.try('doctor'), cluster.printed]).toEqual([
      2,
      expect.stringContaining(`${backup} lacks ${CONNECTIONS} of`),
    ]);
    expect([await cluster.try('failover'), cluster.printed]).toEqual([
      3,
      expect.stringMatching(/conntrackd has not copied/),
    ]);
    await setRule('-D');
    expect(await listFaults(lab, cluster).planned(() => countLost(lab, clients))).toEqual(NONE_LOST);
  });

  it.each([
    ['sysctl -qw net.ipv4.ip_forward=0', 'sysctl -qw net.ipv4.ip_forward=1', /ip_forward/],
    ['iptables-legacy -P FORWARD DROP', 'iptables-legacy -P FORWARD ACCEPT', /drops forwarded traffic from 10.77.2.0/],
  ])('refuses a failover to a BACKUP after %s', LONG, async (fault, repair, cause) => {
    const { lab, cluster } = use();
    const [, backup] = await findMaster(lab);
    await sh(lab, backup, fault);
    onTestFinished(() => sh(lab, backup, repair));
    expect([await cluster.try('failover'), cluster.printed]).toEqual([3, expect.stringMatching(cause)]);
  });

  it('leaves nothing after destroy', LONG, async () => {
    const { lab, cluster } = use();
    await cluster.run('destroy', '--yes');
    expect(await sh(lab, 'lb1', 'pgrep -a conntrackd; iptables-legacy-save | grep LVS; :')).toBe('');
  });
});
