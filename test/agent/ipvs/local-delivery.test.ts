/** Tests the agent on a director that is also a realserver, with a fake kernel and a fake VRRP process. */

import { beforeEach, expect, it } from 'vitest';
import { LocalDelivery } from '../../../src/agent/ipvs/local-delivery.ts';
import { KernelError } from '../../../src/agent/kernel/kernel-error.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import type { InstanceReport } from '../../../src/agent/vrrp/protocol/supervisor-messages.ts';
import { runUntil } from '../../virtual-clock.ts';
import type { FakeVrrp } from '../fake-vrrp.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';
import { createRuntime } from '../runtime-fixture.ts';
import { storedConfig } from '../stored-config-fixture.ts';
import { VirtualAgent } from '../virtual-agent.ts';

const MARK = 0x4c00_0000;
const KEY = `fwm ${MARK}`;
const MAC = '02:00:00:00:00:12';
const RULE = { address: '10.77.1.100', protocol: 'tcp', port: 80, mark: MARK };
const KERNEL = { sync_threshold: '2 50', sync_refresh_period: '10', expire_nodest_conn: '0' };

let agent: VirtualAgent;
let vrrp: FakeVrrp;
let generation = 0;

beforeEach(async () => {
  agent = new VirtualAgent();
  agent.macs.set('10.77.1.12', MAC);
  for (const [name, value] of Object.entries(KERNEL)) agent.sysctls.values.set(`net.ipv4.vs.${name}`, value);
  vrrp = agent.startVrrp();
  await agent.start();
});

const localRules = () => agent.firewall.rules.filter(({ mark }) => mark === MARK);
const sysctls = () =>
  Object.fromEntries(Object.keys(KERNEL).map((name) => [name, agent.sysctls.read(`net.ipv4.vs.${name}`)]));

function buildTopology(keys: string) {
  return `
cluster: test
directors: { lb1: { dip: { eth1: 10.77.1.11 } }, lb2: { dip: { eth1: 10.77.1.12 } } }
realservers: { lb1: { rip: 10.77.1.11 }, lb2: { rip: 10.77.1.12 } }
vrrp: { public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] } }
sync: { threshold: [2, 50] }
services: { http: { listen: 10.77.1.100:80, ${keys} } }`;
}

function configure(keys = 'mode: dr') {
  const topology = buildTopology(keys);
  generation += 1;
  return agent.request('PUT', '/v1/config', storedConfig(topology, { generation, hash: `hash-${generation}` }));
}

async function report(more: Partial<InstanceReport>) {
  await runUntil(() => vrrp.connections).toBe(1);
  vrrp.send({ type: 'report', latenessMs: { last: 0, worst: 0 }, instances: [instanceReport(more)] });
}

it("delivers a peer's packets locally through a service that the state only counts", async () => {
  await configure();
  expect(localRules()).toEqual([{ ...RULE, sourceMac: MAC }]);
  expect(await agent.weights(KEY)).toBe('10.77.1.11:0=1');
  agent.ipvs.setCounters(KEY, '10.77.1.11:0', { active: 3 });
  await runUntil(async () => (await agent.state()).ipvs).toMatchObject({
    delivered: 3,
    services: [{ name: 'http' }],
  });
});

it('installs the rules before the services', async () => {
  const apply = agent.ipvs.apply.bind(agent.ipvs);
  const ruleCounts: number[] = [];
  agent.ipvs.apply = (changes) => {
    ruleCounts.push(localRules().length);
    return apply(changes);
  };
  await configure();
  expect(ruleCounts[0]).toBe(1);
});

it('overrides the marks of a fwmark service and of the relay, and matches the tunnel device', async () => {
  await configure('mode: tun, fwmark: 5');
  await report({});
  await runUntil(() => agent.firewall.rules.map(({ mark }) => mark)).toEqual([5, 0x4c56_ffff, MARK, MARK]);
  expect(localRules()).toContainEqual({ ...RULE, inputDevice: 'tunl0' });
});

it('follows a new MAC address of the peer, and keeps it while the peer is down', async () => {
  await configure();
  agent.macs.set('10.77.1.12', '02:00:00:00:00:99');
  await runUntil(localRules).toEqual([{ ...RULE, sourceMac: '02:00:00:00:00:99' }]);
  agent.macs.clear();
  await configure('mode: dr, scheduler: rr');
  expect(localRules()).toEqual([{ ...RULE, sourceMac: '02:00:00:00:00:99' }]);
});

it('rejects the configuration if the rules cannot be installed', async () => {
  agent.firewall.failure = new KernelError({ operation: 'manage fwmark rules with', target: 'nft', errno: 0 });
  expect((await configure()).status).not.toBe(200);
});

it('goes on delivering after the host has left the service, until the other directors have drained it', async () => {
  const clock = new FakeClock();
  const delivery = new LocalDelivery({
    ...createRuntime({ fs: agent.fs }),
    clock,
    journal: new Journal(() => {}, Date.now),
    runtimeFolder: agent.folder,
    resolveMacs: async () => new Map([['10.77.1.12', MAC]]),
    temporarySysctls: { acquire: () => () => {} },
    onChange: () => {},
  });
  await delivery.configure(storedConfig(buildTopology('mode: dr, drain: { timeout: 3s }')));
  const without = storedConfig(buildTopology('mode: dr, realservers: [lb2]'));
  await delivery.configure(without);
  clock.stall(60_000);
  await delivery.configure(without);
  expect(delivery.rules).toEqual([{ ...RULE, sourceMac: MAC }]);
  clock.stall(600_000);
  clock.advance(1);
  await runUntil(() => [delivery.rules, delivery.services]).toEqual([[], []]);
});

it('goes on delivering for a service that the host has left when the agent restarts', async () => {
  await configure();
  await configure('mode: dr, realservers: [lb2]');
  await agent.restart();
  await configure('mode: dr, realservers: [lb2], scheduler: rr');
  expect(localRules()).toEqual([{ ...RULE, sourceMac: MAC }]);
  expect(await agent.weights(KEY)).toBe('10.77.1.11:0=1');
});

it('syncs only the closing of connections while it is BACKUP, also with only_when_master', async () => {
  await configure('mode: dr, only_when_master: true');
  await report({ state: 'BACKUP' });
  await runUntil(sysctls).toEqual({ sync_threshold: '0 0', sync_refresh_period: '0', expire_nodest_conn: '1' });
  await runUntil(async () => [await agent.weights(), await agent.weights(KEY)]).toEqual(['none', '10.77.1.11:0=1']);
  await report({ state: 'MASTER' });
  await runUntil(sysctls).toEqual(KERNEL);
});
