import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { findServingRealservers } from '../../../src/model/status/drain.ts';
import { formatPolicyNotes } from '../../../src/model/status/quorum-and-fallback-alarms.ts';
import { runUntil } from '../../virtual-clock.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { VirtualAgent } from '../virtual-agent.ts';

let agent: VirtualAgent;
let servers = [];
let generation = 0;
beforeEach(async () => {
  agent = new VirtualAgent();
  servers = [agent.realserver(1), agent.realserver(2), agent.realserver(3)];
  await agent.start();
});

const readWeights = async () => (await agent.weights()).replaceAll(/\S+=/g, '');
const readPolicy = async () => (await agent.state()).policies[0];
const readReported = async () =>
  (await agent.state()).ipvs.services[0].destinations.map(({ weight }) => weight).join(' ');
/** With so many retries, a failing realserver stays suspect for the whole test. */
const PATIENT = 'timeout: 20s, retries: 100, retry_delay: 300ms, suspect: true';

async function put({ timing = PATIENT, edit = (text) => text, ...options } = {}) {
  const text = webTopology({ ports: servers.map(({ port }) => port), ...options }).replace(/timeout:.*20ms/, timing);
  const config = storedConfig(edit(text), { generation: ++generation });
  expect(await agent.request('PUT', '/v1/config', config)).toMatchObject({ status: 200 });
}

async function serve(options, weights = '1 2 3') {
  await put(options);
  await runUntil(readWeights).toBe(weights);
}

/** Waits until the agent has acted on a failed probe of each of these realservers. */
async function fail(...failing) {
  const before = failing.map(({ requests }) => requests);
  for (const server of failing) server.behaviour = 'fail';
  await runUntil(() => failing.every(({ requests }, index) => requests >= before[index] + 3)).toBe(true);
}

describe('a suspect', () => {
  it('gets no new connections after one failed probe, and nothing else changes', async () => {
    const service = `    quorum: { weight: 6 }\n    sorry: local\n    on_fail: { action: remove }\n    notify: { down: [/bin/true] }\n`;
    const top = 'alerts: { webhook: { url: "http://127.0.0.1:9/" } }';
    await serve({ service, top });
    await runUntil(async () => (await readPolicy()).quorum.state).toBe('up');
    const [logged, alerts] = [agent.lines.length, agent.alerts.length];
    servers[2].behaviour = 'fail';
    await runUntil(readWeights).toBe('1 2 0');
    const state = await agent.state();
    expect(state.policies[0]).toMatchObject({
      quorum: { state: 'up', alive: 6 },
      suspects: { realservers: ['web3'] },
    });
    expect(state.alarms.join()).not.toContain('web3');
    expect(formatPolicyNotes(state).join()).toContain('web3 is suspect in service http');
    expect(findServingRealservers(state, 'http')).toContain('web3');
    servers[2].behaviour = 'serve';
    await runUntil(readWeights).toBe('1 2 3');
    servers[2].behaviour = 'fail';
    await runUntil(async () => (await readPolicy()).suspects.count).toBeGreaterThan(1);
    const codes = agent.lines
      .slice(logged)
      .flatMap((line) => /code=((?:check|ipvs|notify|alert)\S*)/.exec(line)?.[1] ?? []);
    expect(codes).toEqual(['check.realserver_suspect']);
    expect([agent.alerts.length, agent.commands]).toEqual([alerts, []]);
    // Without retries, the same failure does send an alert and run the command.
    await put({ service, top, timing: 'timeout: 1s, retries: 0' });
    await runUntil(() => agent.alerts.length > alerts && agent.commands.length > 0).toBe(true);
  });

  it('is found by a late probe, long before the timeout', async () => {
    await serve();
    servers[0].behaviour = 'hang';
    await runUntil(readWeights).toBe('0 2 3');
    expect(agent.lines.join()).toContain('because a probe is far later than usual');
  });

  it('is one of at most half, and none if all fail', async () => {
    await serve();
    await fail(servers[0], servers[1]);
    await runUntil(readWeights).toBe('0 2 3');
    await fail(servers[2]);
    await runUntil(readWeights).toBe('1 2 3');
  });

  it.each([
    ['persistence', { service: '    persistence: 5m\n' }],
    ...['sh', 'mh', 'dh', 'lblc', 'lblcr', 'fo', 'ovf'].map((scheduler) => [scheduler, { scheduler }]),
    ['no key', { timing: PATIENT.replace('true', 'false') }],
  ])('does not exist with %s', async (_title, options) => {
    await serve(options);
    await fail(servers[2]);
    expect(await readWeights()).toBe('1 2 3');
  });

  it('is never the last normal realserver, so a standby gets nothing', async () => {
    await serve({ edit: (text) => text.replace(/name: web[23],/g, '$& standby: true,') }, '1 0 0');
    await fail(servers[0]);
    expect(await readWeights()).toBe('1 0 0');
  });

  it('returns with its full weight, without a slow start', async () => {
    await serve({ service: '    slow_start: 1s\n' }, '10 20 30');
    await fail(servers[2]);
    expect(await readWeights()).toBe('10 20 0');
    servers[2].behaviour = 'serve';
    await runUntil(readWeights).not.toBe('10 20 0');
    expect(await readWeights()).toBe('10 20 30');
  });

  it('is not removed from the table by a restart of the agent', async () => {
    await serve({ service: '    on_fail: { action: remove }\n' });
    await fail(servers[2]);
    servers[2].behaviour = 'hang';
    await agent.restart();
    expect(await readWeights()).toBe('1 2 0');
  });
});

describe('slow start', () => {
  const options = { scheduler: 'wlc', timing: 'timeout: 5s, retries: 0, retry_delay: 20ms' };
  const RAMP = { ...options, service: '    slow_start: 1h\n' };

  /** Leaves the table of an earlier release or of keepalived, and a configuration with slow start. */
  async function upgrade() {
    await serve(options);
    const [unscaled, path] = [await agent.ipvs.read(), join(agent.folder, 'table.json')];
    const saved = agent.fs.readFileSync(path);
    await put(RAMP);
    await agent.stop();
    agent.fs.writeFileSync(path, saved);
    const [{ service, destinations }] = unscaled;
    await agent.ipvs.apply(
      destinations.map(({ destination }) => ({ op: 'set-destination', id: service.id, destination })),
    );
    await agent.start();
  }

  it('does not begin because an earlier release has left the table', async () => {
    await upgrade();
    expect([await readWeights(), await readReported()]).toEqual(['1000 2000 3000', '1 2 3']);
    expect((await readPolicy()).rising).toEqual([]);
  });

  it("works at weight 1 and across a restart, and reports the operator's numbers", async () => {
    await upgrade();
    await fail(servers[0]);
    servers[0].behaviour = 'serve';
    await runUntil(readWeights).toBe('1 2000 3000');
    await agent.request('POST', '/v1/weight', { realservers: ['web2'], services: ['http'], weight: 7, owner: 'test' });
    await agent.restart();
    expect([await readWeights(), await readReported()]).toEqual(['1 7000 3000', '1 7 3']);
    await runUntil(readPolicy).toMatchObject({ quorum: { alive: 11 }, rising: [{ realserver: 'web1', weight: 1 }] });
    await serve(options, '1 7 3');
  });
});

it('`flap_damping: false` raises no flapping alarm, but keeps the count', async () => {
  await serve({ timing: 'timeout: 5s, retries: 0, retry_delay: 20ms, flap_damping: false' });
  for (const behaviour of ['fail', 'serve', 'fail']) {
    servers[0].behaviour = behaviour;
    await runUntil(readWeights).toBe(behaviour === 'fail' ? '0 2 3' : '1 2 3');
  }
  const { checks, alarms } = await agent.state();
  expect(checks[0].flapping).toMatchObject({ falls: 2 });
  expect([...alarms, ...agent.lines].join()).not.toContain('flapping');
});
