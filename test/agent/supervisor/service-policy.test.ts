import { join } from 'node:path';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { KernelError } from '../../../src/agent/kernel/kernel-error.ts';
import type { FromVrrp, InstanceReport } from '../../../src/agent/vrrp/protocol/supervisor-messages.ts';
import { runUntil } from '../../virtual-clock.ts';
import type { Realserver } from '../fake-kernel-agent.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { VirtualAgent } from '../virtual-agent.ts';

let agent: VirtualAgent;
beforeEach(() => {
  agent = new VirtualAgent();
});

const ALL = '127.0.0.21:80=1 127.0.0.22:80=2 127.0.0.23:80=3';

/** Starts the agent with three realservers of weights 1, 2 and 3. */
async function startServing(service: string, weights = ALL): Promise<Realserver[]> {
  const servers = [agent.realserver(1), agent.realserver(2), agent.realserver(3)];
  await agent.start();
  await put(servers, service, 1);
  await runUntil(() => agent.weights()).toBe(weights);
  return servers;
}

async function put(servers: readonly Realserver[], service: string, generation: number): Promise<void> {
  const config = storedConfig(webTopology({ ports: servers.map(({ port }) => port), service }), { generation });
  expect(await agent.request('PUT', '/v1/config', config)).toMatchObject({ status: 200 });
}

const policy = async () => (await agent.state()).policies![0]!;
const countLogLines = (text: string) => agent.lines.filter((line) => line.includes(text)).length;
const NO_FAIL_OPEN = '    fail_open: { share: 100% }\n';
const QUORUM = `${NO_FAIL_OPEN}    quorum: { weight: 4, hysteresis: 1 }\n`;
const SORRY = `${QUORUM}    sorry: { address: 10.77.1.200, port: 9, mode: nat`;

describe('a quorum', () => {
  it('is lost below weight minus hysteresis, and regained at weight plus hysteresis', async () => {
    const servers = await startServing(QUORUM);
    servers[1]!.behaviour = 'fail'; // Weight 4 of 6: the quorum is still up.
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=0 127.0.0.23:80=3');
    expect(await policy()).toMatchObject({ quorum: { state: 'up', alive: 4, needed: 4 } });
    servers[0]!.behaviour = 'fail';
    servers[2]!.behaviour = 'fail';
    await runUntil(async () => (await policy()).quorum.state).toBe('down');
    expect((await agent.state()).alarms.join()).toContain('service http lost its quorum at');
    servers[0]!.behaviour = 'serve';
    servers[2]!.behaviour = 'serve'; // Weight 4 again: the quorum is still lost.
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=0 127.0.0.23:80=3');
    expect((await policy()).quorum).toMatchObject({ state: 'down', alive: 4 });
    servers[1]!.behaviour = 'serve';
    await runUntil(async () => (await policy()).quorum.state).toBe('up');
    expect([countLogLines('http lost quorum:'), countLogLines('http regained quorum:')]).toEqual([1, 1]);
    expect(await agent.text('/v1/metrics')).toContain('lvs_service_quorum{service="http"} 1');
  });

  it('can be lost through a drain', async () => {
    await startServing(QUORUM);
    await agent.request('POST', '/v1/drain', { realservers: ['web3', 'web2'], owner: 'x' });
    await runUntil(async () => (await policy()).quorum).toMatchObject({ state: 'down', alive: 1 });
    expect(await agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=0 127.0.0.23:80=0');
  });
});

describe('a sorry server', () => {
  it('is not counted as a healthy realserver', async () => {
    const { port } = agent.realserver(4);
    const sorry = `    sorry: { address: 10.77.1.200, port: 9, mode: nat, checks: [{ tcp: ${port}, connect: { address: 127.0.0.24 } }] }`;
    const servers = await startServing(sorry);
    await runUntil(async () => (await policy()).sorry).toBe('ready');
    for (const server of servers.slice(1)) server.behaviour = 'fail';
    await runUntil(async () => (await agent.state()).alarms).toContain(
      'only 1 of 3 realservers of service http are healthy',
    );
  });

  it('replaces the realservers while the quorum is lost', async () => {
    const servers = await startServing(`${SORRY} }`);
    expect(await policy()).toMatchObject({ sorry: 'ready' });
    servers[2]!.behaviour = 'fail';
    servers[1]!.behaviour = 'fail';
    await runUntil(() => agent.weights()).toBe('10.77.1.200:9=1');
    expect(await policy()).toMatchObject({ sorry: 'serves', quorum: { state: 'down', alive: 1 } });
    expect((await agent.state()).ipvs.services[0]?.destinations.map(({ name }) => name)).toEqual(['sorry server']);
    servers[1]!.behaviour = 'serve';
    servers[2]!.behaviour = 'serve';
    await runUntil(async () => (await agent.weights()).split(' ').sort().join(' ')).toBe(ALL);
  });

  it('with quiesce keeps the realservers in the table at weight 0', async () => {
    const servers = await startServing(`${SORRY}, quiesce: true }`);
    agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.21:80', { active: 5 });
    const from = agent.ipvs.changes.length;
    for (const server of servers.slice(1)) server.behaviour = 'fail';
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=0 127.0.0.23:80=0 10.77.1.200:9=1');
    for (const server of servers) server.behaviour = 'serve';
    await runUntil(() => agent.weights()).toBe(ALL);
    const deleted = agent.ipvs.changes.slice(from).filter(({ op }) => op.startsWith('delete'));
    expect(deleted).toMatchObject([{ op: 'delete-destination', destination: { address: '10.77.1.200' } }]);
  });

  it('without quiesce removes a realserver only after its connections have ended', async () => {
    const servers = await startServing(`${SORRY} }`);
    agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.21:80', { active: 5 });
    for (const server of servers.slice(1)) server.behaviour = 'fail';
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=0 10.77.1.200:9=1');
    agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.21:80', { active: 0 });
    await runUntil(() => agent.weights()).toBe('10.77.1.200:9=1');
  });

  it('does not replace the realservers while its own check fails', async () => {
    const sorry = agent.realserver(79);
    sorry.behaviour = 'fail';
    const servers = await startServing(
      `${SORRY}, checks: [{ http: /, connect: { address: 127.0.0.99, port: ${sorry.port} } }] }`,
    );
    await runUntil(async () => (await policy()).sorry).toBe('down');
    for (const server of servers.slice(1)) server.behaviour = 'fail';
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=0 127.0.0.23:80=0');
    expect((await agent.state()).alarms.join()).toContain('; the sorry server is also down');
    sorry.behaviour = 'serve';
    await runUntil(() => agent.weights()).toBe('10.77.1.200:9=1');
  });

  it('stays in service across an agent restart', async () => {
    const servers = await startServing(`${SORRY}, quiesce: true }`);
    servers[2]!.behaviour = 'fail';
    servers[1]!.behaviour = 'fail';
    await runUntil(async () => (await policy()).sorry).toBe('serves');
    await runUntil(() => agent.weights()).toContain('10.77.1.200:9=1');
    await agent.stop();
    const before = agent.ipvs.changes.length;
    await agent.start();
    await runUntil(async () => (await policy()).quorum.alive).toBe(1);
    expect(agent.ipvs.changes.slice(before)).toEqual([]);
    expect(await policy()).toMatchObject({ sorry: 'serves', quorum: { state: 'down' } });
  });
});

describe('fail-open', () => {
  it('keeps the last healthy set when all realservers fail at once, raises an alarm, and ends on recovery', async () => {
    const servers = await startServing('');
    for (const server of servers) server.behaviour = 'fail';
    await runUntil(async () => (await policy()).failOpen?.realservers.length).toBe(3);
    await runUntil(() => agent.weights()).toBe(ALL);
    const { alarms, checks } = await agent.state();
    expect(alarms.join()).toContain(
      'service http: ALL realservers are failing; traffic is still sent to them (fail_open): web1, web2, web3',
    );
    const metrics = await agent.text('/v1/metrics');
    expect(metrics).toContain('lvs_service_quorum{service="http"} 0');
    expect(metrics).toContain('lvs_service_living_weight{service="http"} 0');
    expect(countLogLines('http lost quorum:')).toBe(1);
    expect(checks.map(({ verdict }) => verdict)).toEqual(['down', 'down', 'down']);
    for (const server of servers) server.behaviour = 'serve';
    await runUntil(async () => (await policy()).failOpen).toBeNull();
    expect(await agent.weights()).toBe(ALL);
    expect([countLogLines('http entered fail-open:'), countLogLines('http left fail-open:')]).toEqual([1, 1]);
  });

  it('sets weight 0 for a realserver that still fails after the others have recovered', async () => {
    const servers = await startServing('');
    for (const server of servers) server.behaviour = 'fail';
    await runUntil(async () => (await policy()).failOpen?.realservers.length).toBe(3);
    for (const server of servers.slice(1)) server.behaviour = 'serve';
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=2 127.0.0.23:80=3');
  });

  it('does not enable a drained realserver', async () => {
    const servers = await startServing('');
    await agent.request('POST', '/v1/drain', { realservers: ['web3'], owner: 'x' });
    for (const server of servers) server.behaviour = 'fail';
    await runUntil(async () => (await policy()).failOpen?.realservers.length).toBe(2);
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1 127.0.0.22:80=2 127.0.0.23:80=0');
  });

  it('is turned off by fail_open: false', async () => {
    const servers = await startServing('    fail_open: false\n');
    for (const server of servers) server.behaviour = 'fail';
    await runUntil(() => agent.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=0 127.0.0.23:80=0');
    expect(countLogLines('http entered fail-open:')).toBe(0);
  });

  it('keeps the sorry server out of the table although the quorum is lost', async () => {
    const servers = await startServing('    sorry: local\n    fail_open: { share: 60% }\n');
    for (const server of servers) server.behaviour = 'fail';
    await runUntil(async () => (await policy()).failOpen?.realservers.length).toBe(3);
    expect((await policy()).quorum.state).toBe('down');
    await runUntil(() => agent.weights()).toBe(ALL);
  });

  it('is off by default when there is a sorry server', async () => {
    const servers = await startServing('    sorry: local\n');
    for (const server of servers) server.behaviour = 'fail';
    await runUntil(() => agent.weights()).toBe('127.0.0.1:80=1');
  });
});

describe('a sorry server that is also a realserver', () => {
  const SHARED = `${QUORUM}    sorry: { address: 127.0.0.22 }\n`;

  it('serves although its checks fail, but not while it is drained', async () => {
    const servers = await startServing(SHARED);
    for (const server of servers.slice(1)) server.behaviour = 'fail';
    await runUntil(() => agent.weights()).toBe('127.0.0.22:80=1');
    await agent.request('POST', '/v1/drain', { realservers: ['web2'], owner: 'x' });
    await runUntil(() => agent.weights()).toBe('127.0.0.22:80=0 127.0.0.21:80=1 127.0.0.23:80=0');
    expect((await policy()).sorry).toBe('down');
  });

  it('is not taken for active after a restart', async () => {
    await startServing(SHARED);
    await agent.stop();
    const before = agent.ipvs.changes.length;
    await agent.start();
    await runUntil(async () => (await policy()).quorum.state).toBe('up');
    expect([agent.ipvs.changes.slice(before), countLogLines('regained quorum'), countLogLines('sorry server')]).toEqual(
      [[], 0, 0],
    );
  });
});

describe('a rename', () => {
  const renameAll = (text: string) =>
    text.replaceAll(/web[12]/g, (name) => (name === 'web1' ? 'web2' : 'web1')).replace('  http:\n', '  shop:\n');

  it('changes nothing in the table: drains and manual weights follow the address', async () => {
    const servers = await startServing(NO_FAIL_OPEN);
    await agent.request('POST', '/v1/drain', { realservers: ['web1'], services: ['http'], owner: 'x' });
    await agent.request('POST', '/v1/weight', { realservers: ['web3'], services: ['http'], weight: 9, owner: 'x' });
    const before = agent.ipvs.changes.length;
    const text = webTopology({ ports: servers.map(({ port }) => port), service: NO_FAIL_OPEN });
    for (const [index, next] of [renameAll(text), text].entries()) {
      const config = storedConfig(next, { generation: 2 + index, hash: `hash-${2 + index}` });
      expect(await agent.request('PUT', '/v1/config', config)).toMatchObject({ status: 200 });
      expect((await agent.state()).overrides[0]).toMatchObject({
        realserver: index === 0 ? 'web2' : 'web1',
        weight: 0,
      });
    }
    expect(agent.ipvs.changes.slice(before)).toEqual([]);
    expect(await agent.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=2 127.0.0.23:80=9');
  });

  it('keeps a drain if it arrives with the upgrade from a release that recorded no names', async () => {
    const servers = await startServing(NO_FAIL_OPEN);
    await agent.request('POST', '/v1/drain', { realservers: ['web1'], owner: 'x' });
    await agent.stop();
    const path = (name: string) => join(agent.folder, name);
    const text = renameAll(webTopology({ ports: servers.map(({ port }) => port), service: NO_FAIL_OPEN }));
    agent.fs.rmSync(path('names.json'));
    agent.fs.renameSync(path('config.json'), path('replaced-config.json'));
    agent.fs.writeFileSync(path('config.json'), JSON.stringify(storedConfig(text, { generation: 2, hash: 'hash-2' })));
    const before = agent.ipvs.changes.length;
    await agent.start();
    expect((await agent.state()).overrides).toMatchObject([{ realserver: 'web2' }]);
    expect([agent.ipvs.changes.slice(before), agent.fs.existsSync(path('replaced-config.json'))]).toEqual([[], false]);
  });

  it('does not end fail-open', async () => {
    const servers = await startServing('');
    for (const server of servers) server.behaviour = 'fail';
    await runUntil(async () => (await policy()).failOpen?.realservers.length).toBe(3);
    const text = renameAll(webTopology({ ports: servers.map(({ port }) => port) })).replaceAll('web3', 'app3');
    await agent.request('PUT', '/v1/config', storedConfig(text, { generation: 2, hash: 'hash-2' }));
    expect([(await policy()).failOpen?.realservers.sort(), await agent.weights()]).toEqual([
      ['app3', 'web1', 'web2'],
      ALL,
    ]);
  });
});

describe('slow start', () => {
  const SLOW = `${NO_FAIL_OPEN}    slow_start: 3s\n`;
  const SCALED = '127.0.0.21:80=10 127.0.0.22:80=20 127.0.0.23:80=30';

  it('raises the weight of a recovered realserver in steps, editing it in place', async () => {
    const servers = await startServing(SLOW, SCALED);
    servers[2]!.behaviour = 'fail';
    await runUntil(() => agent.weights()).toContain('127.0.0.23:80=0');
    const from = agent.ipvs.changes.length;
    servers[2]!.behaviour = 'serve';
    await runUntil(() => agent.weights()).not.toContain('127.0.0.23:80=0');
    expect((await policy()).rising).toMatchObject([{ realserver: 'web3', weight: 3 }]);
    await runUntil(() => agent.weights()).toBe(SCALED);
    const weights = agent.ipvs.changes.slice(from).map((change) => {
      expect(change.op).toBe('set-destination');
      return 'destination' in change && 'weight' in change.destination ? change.destination.weight : null;
    });
    expect(weights).toEqual(weights.toSorted((a, b) => a - b));
    expect([weights[0], weights.length > 2]).toEqual([1, true]);
  });

  it('also applies after an undrain', async () => {
    await startServing(SLOW, SCALED);
    await agent.request('POST', '/v1/drain', { realservers: ['web3'], owner: 'x' });
    expect(await agent.weights()).toContain('127.0.0.23:80=0');
    await agent.request('POST', '/v1/undrain', { realservers: ['web3'] });
    expect(await agent.weights()).toMatch(/127.0.0.23:80=[1-9]$/);
    await runUntil(() => agent.weights()).toBe(SCALED);
  });

  it('resumes from the current weight after an agent restart', async () => {
    await startServing(`${NO_FAIL_OPEN}    slow_start: 1h\n`, '127.0.0.21:80=1 127.0.0.22:80=1 127.0.0.23:80=1');
    const id = (await agent.ipvs.read())[0]!.service.id;
    const found = (await agent.ipvs.destinations(id)).find(
      (own) => own.destination.address === '127.0.0.23',
    ).destination;
    await agent.stop();
    await agent.ipvs.apply([{ op: 'set-destination', id, destination: { ...found, weight: 20 } }]);
    const before = agent.ipvs.changes.length;
    await agent.start();
    await runUntil(async () => (await agent.state()).checks.every(({ latencyMs }) => latencyMs !== null)).toBe(true);
    expect(agent.ipvs.changes.slice(before)).toEqual([]);
    const at = (await agent.state()).at;
    const web3 = (await policy()).rising.find(({ realserver }) => realserver === 'web3')!;
    expect((web3.until - at) / 60_000).toBeCloseTo(20, 0);
  });
});

describe('an IPVS table that is unreadable at startup', () => {
  it('is not treated as empty: nothing is changed, and the checks start once it can be read', async () => {
    const servers = await startServing(NO_FAIL_OPEN);
    await agent.stop();
    const [changes, requests] = [agent.ipvs.changes.length, servers[0]!.requests];
    const error = new KernelError({ operation: 'read IPVS table', target: '', errno: 105 });
    const read = vi.spyOn(agent.ipvs, 'read').mockRejectedValue(error);
    await agent.start();
    expect((await agent.state()).ipvs.error).toBe('cannot read IPVS table: ENOBUFS');
    read.mockRestore();
    await runUntil(async () => (await agent.state()).checks.filter(({ latencyMs }) => latencyMs !== null).length).toBe(
      3,
    );
    expect(servers[0]!.requests).toBeGreaterThan(requests);
    expect([agent.ipvs.changes.slice(changes), (await agent.state()).ipvs.error]).toEqual([[], null]);
  });
});

it.each([
  ['its flows are expired', '', 'udp 10.77.1.100:53', 53, '1'],
  ['its flows are also expired in a fwmark service', '    fwmark: 5', 'fwm 5', 0, '1'],
  [
    'with one_packet there are no flows to expire',
    '    one_packet: true\n    on_fail: { action: remove }',
    'udp 10.77.1.100:53',
    53,
    '0',
  ],
])('a failed UDP realserver is removed: %s', async (_title, service, key, port, expectedExpiry) => {
  const expiry = 'net.ipv4.vs.expire_nodest_conn';
  agent.sysctls.values.set(expiry, '0');
  const servers = [agent.realserver(1), agent.realserver(2)];
  const ports = servers.map(({ port }) => port);
  await agent.start();
  await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports, service, listen: '10.77.1.100:53/udp' })));
  const weights = () => agent.weights(key);
  await runUntil(weights).toBe(`127.0.0.21:${port}=1 127.0.0.22:${port}=2`);
  const apply = agent.ipvs.apply.bind(agent.ipvs);
  const expiryDuringApply: (string | undefined)[] = [];
  vi.spyOn(agent.ipvs, 'apply').mockImplementation((changes) => {
    expiryDuringApply.push(agent.sysctls.read(expiry));
    return apply(changes);
  });
  servers[0]!.behaviour = 'fail';
  await runUntil(weights).toBe(`127.0.0.22:${port}=2`);
  expect(expiryDuringApply.at(-1)).toBe(expectedExpiry);
  expect(agent.sysctls.read(expiry)).toBe('0');
});

it.each([
  ['with persistence, until it is empty', '    persistence: 5m\n'],
  ['without persistence, because conn_reuse_mode only covers closes that the director saw', ''],
])('expire_nodest_conn keeps reused source ports away from a drained realserver %s', async (_title, service) => {
  const expiry = 'net.ipv4.vs.expire_nodest_conn';
  agent.sysctls.values.set(expiry, '0');
  await startServing(service);
  const setInactive = (inactive: number) => agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.21:80', { inactive });
  setInactive(3);
  await agent.request('POST', '/v1/drain', { realservers: ['web1'], owner: 'ops' });
  expect(agent.sysctls.read(expiry)).toBe('1');
  setInactive(0);
  await runUntil(() => agent.sysctls.read(expiry)).toBe('0');
});

describe('expire_nodest_conn set temporarily by a drain', () => {
  const expiry = 'net.ipv4.vs.expire_nodest_conn';
  let servers: Realserver[];
  beforeEach(async () => {
    agent.sysctls.values.set(expiry, '0');
    servers = await startServing('');
    agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.21:80', { inactive: 3 });
    await agent.request('POST', '/v1/drain', { realservers: ['web1'], owner: 'ops' });
  });

  it('stays set across a restart, and is restored when the agent stops permanently', async () => {
    const write = vi.spyOn(agent.sysctls, 'write');
    await agent.restart();
    expect([agent.sysctls.read(expiry), write.mock.calls]).toEqual(['1', []]);
    agent.fs.writeFileSync(join(agent.folder, 'handover'), '');
    await agent.stop();
    expect(agent.sysctls.read(expiry)).toBe('0');
  });

  it('stays set if the topology starts to set it', async () => {
    const text = `${webTopology({ ports: servers.map(({ port }) => port) })}\nipvs: { sysctl: { expire_nodest_conn: 1 } }\n`;
    await agent.request('PUT', '/v1/config', storedConfig(text, { generation: 2 }));
    agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.21:80', { inactive: 0 });
    await runUntil(async () => (await agent.state()).lent?.[expiry]).toBeUndefined();
    expect(agent.sysctls.read(expiry)).toBe('1');
  });
});

it('expire_nodest_conn is 1 while a failed realserver has weight 0, and 0 when it is removed, so its connections survive', async () => {
  const expiry = 'net.ipv4.vs.expire_nodest_conn';
  agent.sysctls.values.set(expiry, '0');
  const servers = await startServing(NO_FAIL_OPEN);
  agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.21:80', { active: 3 });
  servers[0]!.behaviour = 'fail';
  await runUntil(() => agent.sysctls.read(expiry)).toBe('1');
  const apply = agent.ipvs.apply.bind(agent.ipvs);
  const expiryDuringApply: (string | undefined)[] = [];
  vi.spyOn(agent.ipvs, 'apply').mockImplementation((changes) => {
    expiryDuringApply.push(agent.sysctls.read(expiry));
    return apply(changes);
  });
  await put(servers, `${NO_FAIL_OPEN}    on_fail: { action: remove }\n`, 2);
  await runUntil(() => agent.weights()).toBe('127.0.0.22:80=2 127.0.0.23:80=3');
  expect(expiryDuringApply).toEqual(['0']);
});

describe('a changed check', () => {
  it('does not restore a realserver that on_fail has removed', async () => {
    const removing = `${NO_FAIL_OPEN}    on_fail: { action: remove }\n`;
    const servers = await startServing(removing);
    servers[0]!.behaviour = 'fail';
    const without = '127.0.0.22:80=2 127.0.0.23:80=3';
    await runUntil(() => agent.weights()).toBe(without);
    const before = agent.ipvs.changes.length;
    const slow = webTopology({ ports: servers.map(({ port }) => port), service: removing }).replace(
      'rise: 2',
      'rise: 3',
    );
    expect(await agent.request('PUT', '/v1/config', storedConfig(slow, { generation: 2 }))).toMatchObject({
      status: 200,
    });
    await runUntil(async () => (await agent.state()).checks[0]).toMatchObject({
      verdict: 'down',
      lastError: expect.stringContaining('502'),
    });
    expect([await agent.weights(), agent.ipvs.changes.slice(before)]).toEqual([without, []]);
  });
});

describe('a service with only_when_master', () => {
  const report = (state: InstanceReport['state'], lameDuckUntil?: number): FromVrrp => ({
    type: 'report',
    instances: [instanceReport({ state, lameDuckUntil })],
    latenessMs: { last: 0, worst: 0 },
  });

  it('is checked and served only while this director is MASTER or a lame duck', async () => {
    const vrrp = agent.startVrrp();
    const servers = [agent.realserver(1), agent.realserver(2), agent.realserver(3)];
    await agent.start();
    await runUntil(() => vrrp.connections).toBe(1);
    await put(servers, '    only_when_master: true\n', 1);
    vrrp.send(report('BACKUP'));
    await runUntil(async () => (await agent.state()).waiting).toEqual(['http']);
    expect(await agent.weights()).toBe('none');
    expect(servers.map(({ requests }) => requests)).toEqual([0, 0, 0]);
    vrrp.send(report('MASTER'));
    await runUntil(() => agent.weights()).toBe(ALL);
    agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.21:80', { active: 5 });
    vrrp.send(report('BACKUP', Date.now() + 60_000));
    vrrp.send(report('BACKUP', Date.now() + 60_000));
    await runUntil(async () => (await agent.state()).vrrp.instances[0]?.state).toBe('BACKUP');
    expect(await agent.weights()).toBe(ALL);
    vrrp.send(report('BACKUP'));
    await runUntil(() => agent.weights()).toBe('none');
    expect((await agent.state()).alarms.filter((alarm) => alarm.includes('http'))).toEqual([]);
  });

  it('is reconciled once for a burst of reports, and again after a failure', async () => {
    const vrrp = agent.startVrrp();
    const servers = [agent.realserver(1), agent.realserver(2), agent.realserver(3)];
    await agent.start();
    await runUntil(() => vrrp.connections).toBe(1);
    await put(servers, '    only_when_master: true\n', 1);
    await runUntil(async () => (await agent.state()).waiting).toEqual(['http']);
    const apply = vi.spyOn(agent.ipvs, 'apply').mockRejectedValueOnce(new Error('no room'));
    const read = vi.spyOn(agent.ipvs, 'read');
    for (let count = 0; count < 200; count++) vrrp.send(report('MASTER'));
    await runUntil(() => agent.weights()).toBe(ALL);
    expect(read.mock.calls.length).toBeLessThan(100);
    apply.mockRestore();
    read.mockRestore();
  });

  it('stays programmed across an agent restart, before the VRRP process has reported', async () => {
    const vrrp = agent.startVrrp();
    const servers = [agent.realserver(1), agent.realserver(2), agent.realserver(3)];
    await agent.start();
    await put(servers, '    only_when_master: true\n', 1);
    await runUntil(() => vrrp.connections).toBe(1);
    vrrp.send(report('MASTER'));
    await runUntil(() => agent.weights()).toBe(ALL);
    await agent.stop();
    const before = agent.ipvs.changes.length;
    await agent.start();
    await runUntil(async () => (await agent.state()).checks.every(({ latencyMs }) => latencyMs !== null)).toBe(true);
    expect(agent.ipvs.changes.slice(before)).toEqual([]);
  });
});
