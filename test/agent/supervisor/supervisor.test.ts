/** Tests the whole supervisor through its API: starts, configurations, drains and the link to the VRRP process. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import type { InstanceReport } from '../../../src/agent/vrrp/protocol/supervisor-messages.ts';
import { parseAddress } from '../../../src/model/address.ts';
import { runUntil } from '../../virtual-clock.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { FakeIpvs } from '../kernel/fakes/fake-ipvs.ts';
import { storedConfig, type WebOptions, webTopology } from '../stored-config-fixture.ts';
import { VirtualAgent } from '../virtual-agent.ts';

let agent: VirtualAgent;
beforeEach(() => {
  agent = new VirtualAgent();
});

async function startServing(more: Partial<WebOptions> = {}) {
  const servers = [agent.realserver(1), agent.realserver(2)] as const;
  const ports = servers.map(({ port }) => port);
  await agent.start();
  expect(await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports, ...more })))).toMatchObject({
    status: 200,
  });
  await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=2');
  return { servers, ports };
}

describe('an agent', () => {
  it('runs without a configuration and reports generation 0', async () => {
    await agent.start();
    expect(await agent.state()).toMatchObject({ cluster: '', config: { generation: 0 }, alarms: [] });
  });

  it('programs IPVS and enables a new realserver only after its check passes', async () => {
    const servers = [agent.realserver(1), agent.realserver(2)];
    servers[1]!.behaviour = 'fail';
    await agent.start();
    const config = storedConfig(webTopology({ ports: servers.map(({ port }) => port) }));
    await agent.request('PUT', '/v1/config', config);
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=0');
    servers[1]!.behaviour = 'serve';
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=2');
    const state = await agent.state();
    expect(state).toMatchObject({
      cluster: 'test',
      director: 'lb1',
      config: { generation: 1, hash: 'hash-1', error: null },
    });
    expect(state.ipvs).toMatchObject({ inSync: true, error: null, services: [{ name: 'http', scheduler: 'wrr' }] });
    expect(state.ipvs.services[0]?.destinations.map(({ name, weight }) => [name, weight])).toEqual([
      ['web1', 1],
      ['web2', 2],
    ]);
    expect(state.checks.map(({ verdict }) => verdict)).toEqual(['up', 'up']);
  });

  it.each(['fail', 'hang'] as const)(
    'sets weight 0 when a realserver starts to %s, and restores the weight when it recovers',
    async (behaviour) => {
      const { servers } = await startServing();
      servers[0].behaviour = behaviour;
      await runUntil(() => agent.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=2');
      expect(
        agent.lines.filter((line) => line.includes('web1 is down') && line.includes('code=check.realserver_down')),
      ).toHaveLength(1);
      expect((await agent.state()).checks[0]).toMatchObject({
        verdict: 'down',
        lastError: expect.any(String),
        failures: expect.any(Number),
      });
      servers[0].behaviour = 'serve';
      await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=2');
    },
  );

  it('restores a flushed IPVS table within 4 s', async () => {
    await startServing();
    await agent.ipvs.flush();
    const started = performance.now();
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=2');
    expect(performance.now() - started).toBeLessThan(4_000);
  });

  it('does not change IPVS services that it does not manage', async () => {
    const address = parseAddress('10.9.9.9')!;
    const id = { kind: 'address', protocol: 'tcp', address, port: 99 } as const;
    const flags = { onePacket: false, schedulerFallback: false, schedulerPort: false, persistence: null };
    await agent.ipvs.apply([{ op: 'new-service', service: { id, scheduler: 'rr', ...flags } }]);
    await startServing();
    expect((await agent.state()).ipvs.services.map(({ name }) => name)).toEqual([null, 'http']);
    await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports: [1] }), { generation: 2 }));
    expect((await agent.ipvs.read()).map(({ service }) => service.scheduler)).toEqual(['rr', 'wrr']);
  });
});

describe('a restart', () => {
  it('does not change the IPVS table', async () => {
    await startServing();
    await agent.stop();
    const before = agent.ipvs.changes.length;
    await agent.start();
    await runUntil(async () => (await agent.state()).checks.every(({ latencyMs }) => latencyMs !== null)).toBe(true);
    expect(agent.ipvs.changes.slice(before)).toEqual([]);
  });

  it('enables a failed realserver only after `rise` successful probes', async () => {
    const { servers } = await startServing();
    servers[0].behaviour = 'fail';
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=2');
    await agent.stop();
    servers[0].behaviour = 'serve';
    servers[0].requests = 0;
    await agent.start();
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=2');
    expect(servers[0].requests).toBeGreaterThanOrEqual(2);
  });

  it('loads the last good configuration when the file is corrupt', async () => {
    await startServing();
    await agent.stop();
    agent.fs.writeFileSync(agent.configPath, '{"generation": 1, "config": {}');
    await agent.start();
    const state = await agent.state();
    expect(state.config).toMatchObject({
      generation: 1,
      error: expect.stringMatching(/cannot load \S+config\.json: /),
    });
    expect(state.ipvs.services).toHaveLength(1);
    expect(JSON.parse(agent.fs.readFileSync(agent.configPath, 'utf8')).hash).toBe('hash-1');
  });

  it('continues to drain a realserver that was removed from the configuration', async () => {
    const { ports } = await startServing();
    agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.22:80', { active: 3 });
    await agent.request(
      'PUT',
      '/v1/config',
      storedConfig(webTopology({ ports: ports.slice(0, 1) }), { generation: 2 }),
    );
    await runUntil(async () => (await agent.state()).ipvs.leaving).toEqual(['127.0.0.22:80 of tcp 10.77.1.100:80']);
    expect(await agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=0');
    await agent.restart();
    expect((await agent.state()).ipvs.leaving).toEqual(['127.0.0.22:80 of tcp 10.77.1.100:80']);
    agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.22:80', { active: 0 });
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1');
  });
});

describe('a new configuration', () => {
  it('changes the scheduler by editing the service in place', async () => {
    const { ports } = await startServing();
    const before = agent.ipvs.changes.length;
    await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports, scheduler: 'wlc' }), { generation: 2 }));
    expect(agent.ipvs.changes.slice(before).map(({ op }) => op)).toEqual(['set-service']);
  });

  it('keeps a realserver in service when an option of its check changes', async () => {
    const { ports } = await startServing();
    const before = agent.ipvs.changes.length;
    const other = webTopology({ ports }).replaceAll('http: /,', 'http: /other,');
    expect(await agent.request('PUT', '/v1/config', storedConfig(other, { generation: 2 }))).toMatchObject({
      status: 200,
    });
    await runUntil(async () => (await agent.state()).checks.every(({ latencyMs }) => latencyMs !== null)).toBe(true);
    expect(agent.ipvs.changes.slice(before)).toEqual([]);
  });

  it('is rolled back when the kernel rejects it', async () => {
    const { ports } = await startServing();
    agent.ipvs.missingSchedulers.add('mh');
    const refused = storedConfig(webTopology({ ports, scheduler: 'mh' }), { generation: 2, hash: 'hash-2' });
    const answer = await agent.request('PUT', '/v1/config', refused);
    expect(answer).toMatchObject({
      status: 422,
      json: { error: expect.stringContaining('configuration generation 2 was rolled back') },
    });
    expect(await agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=2');
    expect(JSON.parse(agent.fs.readFileSync(agent.configPath, 'utf8')).hash).toBe('hash-1');
    expect((await agent.state()).config).toMatchObject({ generation: 1, error: answer.json.error });
  });

  it('is rolled back when the VRRP process rejects it', async () => {
    const vrrp = agent.startVrrp();
    const { ports } = await startServing();
    await runUntil(() => vrrp.connections).toBe(1);
    vrrp.refusal = 'no such interface';
    const next = storedConfig(webTopology({ ports }), { generation: 2 });
    expect(await agent.request('PUT', '/v1/config', next)).toMatchObject({
      status: 422,
      json: { error: 'configuration generation 2 was rolled back: the VRRP process rejected it: no such interface' },
    });
  });

  it('is rejected when it is older than the active configuration', async () => {
    const { ports } = await startServing();
    const older = storedConfig(webTopology({ ports }), { generation: 0 });
    expect(await agent.request('PUT', '/v1/config', older)).toMatchObject({ status: 409 });
  });

  it('marks packets for a fwmark service', async () => {
    await agent.start();
    const marked = webTopology({ ports: [1], listen: '[10.77.1.100:80, 10.77.1.100:443]', service: '    fwmark: 6\n' });
    expect(await agent.request('PUT', '/v1/config', storedConfig(marked))).toMatchObject({ status: 200 });
    expect(agent.firewall.rules).toEqual([
      { address: '10.77.1.100', protocol: 'tcp', port: 80, mark: 6 },
      { address: '10.77.1.100', protocol: 'tcp', port: 443, mark: 6 },
    ]);
    expect((await agent.state()).ipvs.services[0]).toMatchObject({ protocol: 'fwm', mark: 6, address: '' });
  });

  it('starts both sync daemons on the interface of the last DIP, and does not restart them later', async () => {
    const { ports } = await startServing();
    const daemons = await agent.ipvs.daemons();
    expect(daemons.map(({ role, interface: device, maxlen }) => [role, device, maxlen])).toEqual([
      ['master', 'eth1', 64],
      ['backup', 'eth1', 32_768],
    ]);
    await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports, scheduler: 'rr' }), { generation: 2 }));
    expect(await agent.ipvs.daemons()).toEqual(daemons);
    expect((await agent.ipvs.daemons())[0]).toBe(daemons[0]);
  });
});

describe('without ip_vs', () => {
  it('a configuration with services is rejected with an error that names the module', async () => {
    agent.ipvs.loaded = false;
    await agent.start();
    const answer = await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports: [1] })));
    expect(answer).toMatchObject({ status: 422, json: { error: expect.stringContaining('modprobe ip_vs') } });
  });

  it('the agent keeps running, reports the error, and programs the table once the module is loaded', async () => {
    const { ports } = await startServing();
    await agent.stop();
    Object.assign(agent, { ipvs: new FakeIpvs() });
    agent.ipvs.loaded = false;
    await agent.start();
    expect((await agent.state()).ipvs).toMatchObject({
      inSync: false,
      error: expect.stringContaining('ip_vs is not loaded'),
    });
    agent.ipvs.loaded = true;
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=2');
    expect(ports).toHaveLength(2);
    expect((await agent.state()).alarms).toEqual([
      'the VRRP process is not responding',
      expect.stringContaining('cannot sync with the other directors'),
    ]);
  });

  it('a configuration without services is accepted', async () => {
    agent.ipvs.loaded = false;
    await agent.start();
    const topology = readFileSync(join(import.meta.dirname, '../../../inventory/topologies/vrrp-only.yaml'), 'utf8');
    const config = storedConfig(topology.replace('/usr/bin/pgrep, -x, nginx', '/bin/true'));
    expect(await agent.request('PUT', '/v1/config', config)).toMatchObject({ status: 200 });
    expect((await agent.state()).ipvs).toEqual({ inSync: true, error: null, leaving: [], services: [] });
  });
});

describe('a drain', () => {
  it('sets weight 0, survives a restart, and is removed by undrain', async () => {
    await startServing();
    const drained = await agent.request('POST', '/v1/drain', {
      realservers: ['web1'],
      owner: 'ann@ops',
      reason: 'disk',
    });
    expect(drained).toMatchObject({
      status: 200,
      json: { overrides: [{ realserver: 'web1', service: null, weight: 0 }] },
    });
    expect(await agent.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=2');
    await agent.restart();
    expect(await agent.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=2');
    expect((await agent.state()).overrides).toMatchObject([{ realserver: 'web1', owner: 'ann@ops', reason: 'disk' }]);
    expect(await agent.request('POST', '/v1/undrain', { realservers: ['web1'] })).toMatchObject({
      json: { removed: 1 },
    });
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=2');
  });

  it('expires at its end time', async () => {
    await startServing();
    const body = { realservers: ['web2'], services: ['http'], owner: 'ann', until: Date.now() + 300 };
    await agent.request('POST', '/v1/drain', body);
    expect(await agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=0');
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=2');
    expect((await agent.state()).overrides).toEqual([]);
  });

  it('is rejected for an unknown realserver or service', async () => {
    await startServing();
    const requestDrain = (body: object) => agent.request('POST', '/v1/drain', { owner: 'ann', ...body });
    expect(await requestDrain({ realservers: ['web9'] })).toMatchObject({
      status: 404,
      json: { error: 'web9 is not a realserver of any service', code: 'unknown_realserver' },
    });
    expect(await requestDrain({ realservers: ['web1'], services: ['ftp'] })).toMatchObject({ status: 404 });
    expect(await requestDrain({ realservers: [] })).toMatchObject({ status: 400 });
    expect((await agent.state()).overrides).toEqual([]);
  });
});

describe('the link to the VRRP process', () => {
  const report = (state: InstanceReport['state']): InstanceReport => instanceReport({ state });

  it('sends `ready` once IPVS is programmed and every check has run, and again to a new process', async () => {
    const vrrp = agent.startVrrp();
    const { servers } = await startServing();
    await runUntil(() => vrrp.connections).toBe(1);
    vrrp.send({ type: 'report', latenessMs: { last: 0, worst: 0 }, instances: [report('BACKUP')] });
    await runUntil(() => vrrp.received.some(({ type }) => type === 'restraints')).toBe(true);
    await runUntil(() => vrrp.received.some(({ type }) => type === 'ready')).toBe(true);
    expect(servers.every(({ requests }) => requests > 0)).toBe(true);
    vrrp.close();
    const next = agent.startVrrp();
    await runUntil(() => next.received.map(({ type }) => type).slice(0, 5)).toEqual([
      'config',
      'tracking',
      'holds',
      'restraints',
      'ready',
    ]);
  });

  it('exposes reports and transitions in the state, and forwards step-down requests', async () => {
    await startServing();
    expect(await agent.request('POST', '/v1/yield', { instance: 'public' })).toMatchObject({ status: 503 });
    const vrrp = agent.startVrrp();
    await runUntil(() => vrrp.connections).toBe(1);
    vrrp.sendText('not json\n{"type":"news"}\n');
    vrrp.send({ type: 'report', latenessMs: { last: 1, worst: 2 }, instances: [report('BACKUP')] });
    await runUntil(async () => (await agent.state()).vrrp.alive).toBe(true);
    expect(await agent.request('POST', '/v1/yield', { instance: 'other' })).toMatchObject({ status: 404 });
    expect(await agent.request('POST', '/v1/yield', { instance: 'public' })).toMatchObject({ status: 409 });
    vrrp.send({ type: 'transition', instance: 'public', from: 'BACKUP', to: 'MASTER', cause: 'test', at: 1 });
    vrrp.send({ type: 'report', latenessMs: { last: 1, worst: 2 }, instances: [report('MASTER')] });
    await runUntil(async () => (await agent.state()).vrrp.instances[0]?.state).toBe('MASTER');
    expect(await agent.request('POST', '/v1/yield', { instance: 'public' })).toMatchObject({ status: 200 });
    await runUntil(() => vrrp.received.at(-1)).toEqual({
      type: 'yield',
      instance: 'public',
      cause: 'failover requested by an operator',
    });
  });
});
