import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { KernelError } from '../../../src/agent/kernel/kernel-error.ts';
import type { InstanceReport } from '../../../src/agent/vrrp/protocol/supervisor-messages.ts';
import { serviceKey } from '../../../src/model/table/ipvs.ts';
import { runUntil } from '../../virtual-clock.ts';
import type { FakeVrrp } from '../fake-vrrp.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { VirtualAgent } from '../virtual-agent.ts';

let agent: VirtualAgent;
let vrrp: FakeVrrp;
const RELAY = { type: 'relay', instance: 'public', to: '10.77.1.12' } as const;
/** The relay service of the instance, which uses the last mark of the reserved range. */
const KEY = `fwm ${0x4c56_ffff}`;
const KERNEL = {
  sloppy_tcp: '0',
  sync_persist_mode: '0',
  expire_nodest_conn: '0',
  sync_threshold: '0 0',
  sync_refresh_period: '10',
};
const MARKS = [{ address: '10.77.1.100', protocol: 'tcp', port: 80, mark: 0x4c56_ffff, midstream: true }];

beforeEach(async () => {
  agent = new VirtualAgent();
  for (const [name, value] of Object.entries(KERNEL)) agent.sysctls.values.set(`net.ipv4.vs.${name}`, value);
  vrrp = agent.startVrrp();
  await agent.start();
  await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports: [1] })));
  await runUntil(() => vrrp.connections).toBe(1);
});

const keys = async (): Promise<string[]> => (await agent.ipvs.read()).map(({ service }) => serviceKey(service.id));
const settings = (): Record<string, string | undefined> =>
  Object.fromEntries(Object.keys(KERNEL).map((name) => [name, agent.sysctls.read(`net.ipv4.vs.${name}`)]));
const ready = (): number => vrrp.received.filter(({ type }) => type === 'relay-ready').length;

function report(more: Partial<InstanceReport>): void {
  vrrp.send({ type: 'report', latenessMs: { last: 0, worst: 0 }, instances: [instanceReport(more)] });
}

function sendTransition(to: string): void {
  vrrp.send({ type: 'transition', instance: 'public', from: 'BACKUP', to, cause: 'x', at: 1 });
}

async function prepareRelay(): Promise<void> {
  report({});
  vrrp.send(RELAY);
  await runUntil(ready).toBe(1);
}

describe('the new MASTER', () => {
  it("sets up the relay's marks, IPVS service and sysctls before taking over, and hides that service from the state", async () => {
    await prepareRelay();
    expect(await keys()).toContain(KEY);
    expect(agent.firewall.rules).toEqual(MARKS);
    expect(settings()).toEqual({ ...KERNEL, sloppy_tcp: '1', sync_persist_mode: '1' });
    agent.ipvs.setCounters(KEY, '10.77.1.12:0', { active: 4 });
    await runUntil(async () => (await agent.state()).relays).toMatchObject([
      { instance: 'public', to: '10.77.1.12', connections: 4 },
    ]);
    expect((await agent.state()).ipvs.services.map(({ name }) => name)).toEqual(['http']);
  });

  it('expires closed connections first, because their ports may be reused', async () => {
    await prepareRelay();
    expect(agent.closed.requests).toEqual([
      {
        vips: ['10.77.1.100'],
        device: 'eth1',
        address: '10.77.1.11',
        id: expect.any(Number),
        group: '224.0.0.81',
        port: 8848,
        ttl: 1,
      },
    ]);
  });

  it('removes the relay, despite its connections, when it loses the MASTER role', async () => {
    await prepareRelay();
    sendTransition('MASTER');
    agent.ipvs.setCounters(KEY, '10.77.1.12:0', { active: 4 });
    sendTransition('BACKUP');
    await runUntil(keys).not.toContain(KEY);
    await runUntil(settings).toEqual(KERNEL);
    expect((await agent.state()).relays).toBeUndefined();
    expect((await agent.state()).ipvs.leaving).toEqual([]);
    // The marks stay, because this director may become MASTER again.
    expect(agent.firewall.rules).toEqual(MARKS);
  });

  it('ends the relays of several instances with one request', async () => {
    await prepareRelay();
    const answer = await agent.request('POST', '/v1/relay/end', { instance: 'other', others: ['public'] });
    expect([answer.json.ended, await keys()]).toEqual([1, ['tcp 10.77.1.100:80']]);
  });

  it('ends the relay on request', async () => {
    await prepareRelay();
    const answer = await agent.request('POST', '/v1/relay/end', { instance: 'public' });
    expect(answer).toMatchObject({ status: 200, json: { ended: 1 } });
    expect([settings(), await keys()]).toEqual([KERNEL, ['tcp 10.77.1.100:80']]);
    expect((await agent.request('POST', '/v1/relay/end', { instance: 'public' })).json.ended).toBe(0);
  });

  it('keeps the relay after a restart', async () => {
    await prepareRelay();
    sendTransition('MASTER');
    await agent.restart();
    expect((await agent.state()).relays).toMatchObject([{ instance: 'public', to: '10.77.1.12' }]);
    expect(settings()['sloppy_tcp']).toBe('1');
    expect(await keys()).toContain(KEY);
  });

  it('removes a relay left by a previous process, even though no file records it', async () => {
    await prepareRelay();
    expect(agent.fs.readFileSync(join(agent.folder, 'table.json'), 'utf8')).not.toContain('fwm');
    await agent.stop();
    agent.fs.writeFileSync(join(agent.folder, 'relays.json'), '[]');
    await agent.start();
    await runUntil(keys).not.toContain(KEY);
  });

  it('removes an expired relay after a restart and restores the sysctls', async () => {
    await prepareRelay();
    await agent.stop();
    const path = join(agent.folder, 'relays.json');
    const orders = JSON.parse(agent.fs.readFileSync(path, 'utf8')) as { since: number }[];
    agent.fs.writeFileSync(path, JSON.stringify(orders.map((order) => ({ ...order, since: order.since - 600_000 }))));
    await agent.start();
    await runUntil(keys).not.toContain(KEY);
    await runUntil(settings).toEqual(KERNEL);
  });

  it('reports relay-ready immediately if there is nothing to relay', async () => {
    report({});
    vrrp.send({ ...RELAY, to: '10.77.1.99' });
    vrrp.send({ ...RELAY, to: 'nonsense' });
    await runUntil(ready).toBe(2);
    expect([settings(), await keys()]).toEqual([KERNEL, ['tcp 10.77.1.100:80']]);
  });

  it('does not enable sloppy_tcp if the relay marks cannot be installed', async () => {
    agent.firewall.failure = new KernelError({
      operation: 'mark packets',
      target: '',
      errno: 0,
      detail: 'no firewall',
    });
    await prepareRelay();
    expect(settings()['sloppy_tcp']).toBe('0');
    const warning = 'a hand-over to this director would drop connections: cannot mark packets: no firewall';
    expect(agent.lines.join()).toContain(warning);
    expect((await agent.state()).ipvs.inSync).toBe(true);
  });

  it('reports relay-ready even if the kernel rejects the relay, because waiting would not help', async () => {
    agent.ipvs.loaded = false;
    report({});
    vrrp.send(RELAY);
    await runUntil(ready).toBe(1);
  });
});

describe("the rule for this director's own sync messages", () => {
  const configure = (top: string) =>
    agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports: [1], top }), { generation: 2 }));

  it('exists only while connections are synced', async () => {
    expect(agent.firewall.syncChannels).toEqual([{ device: 'eth1', group: '224.0.0.81', port: 8848 }]);
    await configure('sync: { enabled: false }');
    expect(agent.firewall.syncChannels).toEqual([]);
  });

  it('causes a warning, and no failed apply, if it cannot be installed', async () => {
    agent.firewall.failure = new KernelError({ operation: 'run', target: 'nft', errno: 0, detail: 'not found' });
    expect((await configure('sync: { port: 8849 }')).status).toBe(200);
    expect(agent.lines.join()).toContain('ipvs.sync_filter_failed');
  });
});

describe('the old MASTER', () => {
  const ends = (): number => vrrp.received.filter(({ type }) => type === 'end-lame-duck').length;

  it('keeps syncing by time, so that no late message revives a closed connection', async () => {
    const { port } = agent.realserver(1);
    await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports: [port] }), { generation: 2 }));
    agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.21:80', { active: 1 });
    report({ lameDuckUntil: Date.now() + 600_000 });
    await runUntil(async () => (await agent.state()).vrrp.instances[0]?.lameDuckUntil).toBeDefined();
    await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports: [port] }), { generation: 3 }));
    expect(settings()).toMatchObject({ sync_threshold: '0 0', sync_refresh_period: '10' });
  });

  it('with a packet threshold, syncs every relayed connection until its VIPs have no connections left', async () => {
    // Use a healthy realserver, because connections to a failed one change another sysctl.
    const { port } = agent.realserver(1);
    const topology = webTopology({ ports: [port], top: 'sync: { threshold: [2, 50] }' });
    await agent.request('PUT', '/v1/config', storedConfig(topology, { generation: 2 }));
    agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.21:80', { active: 1 });
    report({ lameDuckUntil: Date.now() + 600_000 });
    await runUntil(settings).toEqual({ ...KERNEL, sync_threshold: '0 1', sync_refresh_period: '0' });
    expect(ends()).toBe(0);
    agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.21:80', { active: 0, inactive: 1 });
    report({ lameDuckUntil: Date.now() + 600_000 });
    expect(ends()).toBe(0);
    agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.21:80', { active: 0, inactive: 0 });
    await runUntil(() => {
      report({ lameDuckUntil: Date.now() + 600_000 });
      return ends();
    }).toBeGreaterThan(0);
    report({});
    await runUntil(settings).toEqual(KERNEL);
  });

  it('stays MASTER until a peer takes over, and logs the outcome', async () => {
    report({ state: 'MASTER', handingOver: { since: 1, deadline: 2, cause: 'x' } });
    await runUntil(async () => (await agent.state()).vrrp.instances[0]?.handingOver?.cause).toBe('x');
    vrrp.send({ type: 'hand-over', instance: 'public', outcome: 'kept', cause: 'no peer took over' });
    const events = () => JSON.stringify(agent.events);
    await runUntil(events).toContain(
      'public: the hand-over failed and this director is still MASTER: no peer took over',
    );
  });

  it('forwards operator requests to the VRRP process', async () => {
    report({ state: 'MASTER' });
    await runUntil(async () => (await agent.state()).vrrp.instances.length).toBe(1);
    for (const [path, message] of [
      ['/v1/yield', { type: 'yield', cause: 'failover requested by an operator' }],
      ['/v1/lame-duck/end', { type: 'end-lame-duck' }],
    ] as const) {
      expect(await agent.request('POST', path, { instance: 'public' })).toMatchObject({ status: 200 });
      await runUntil(() => vrrp.received).toContainEqual({ instance: 'public', ...message });
      expect(await agent.request('POST', path, { instance: 'gone' })).toMatchObject({ status: 404 });
    }
  });
});

it('on_stop: flush keeps the table until the VRRP process has handed over its roles', async () => {
  const flushing = webTopology({ ports: [1], top: 'ipvs: { on_stop: flush }' });
  await agent.request('PUT', '/v1/config', storedConfig(flushing, { generation: 2 }));
  agent.fs.writeFileSync(join(agent.folder, 'handover'), '');
  report({ state: 'MASTER' });
  await runUntil(async () => (await agent.state()).vrrp.instances.length).toBe(1);
  let duringHandOver: string[];
  setTimeout(async () => {
    duringHandOver = await keys();
    vrrp.close();
  }, 2_000);
  await agent.stop();
  expect(duringHandOver).toEqual(['tcp 10.77.1.100:80']);
  expect(await keys()).toEqual([]);
});

it('a MASTER ends its stop only when the kernel must have sent its last sync message', async () => {
  report({ state: 'MASTER' });
  await runUntil(async () => (await agent.state()).vrrp.instances.length).toBe(1);
  agent.fs.writeFileSync(join(agent.folder, 'handover'), '');
  const stopped = agent.stop();
  const handedOverMs = performance.now();
  vrrp.send({ type: 'transition', instance: 'public', from: 'MASTER', to: 'INIT', cause: 'stopped', at: 1 });
  await stopped;
  expect(performance.now() - handedOverMs).toBeGreaterThan(3_000);
});
