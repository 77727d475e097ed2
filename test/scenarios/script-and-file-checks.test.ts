/** Tests the checks and trackers that run scripts or read files on the director. */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest';
import { AgentFixture } from '../agent/agent-fixture.ts';
import { instanceReport } from '../agent/instance-report-fixture.ts';
import { storedConfig, webTopology } from '../agent/stored-config-fixture.ts';

const folder = mkdtempSync(join(tmpdir(), 'checks-'));
const inFolder = (name: string): string => join(folder, name);
let agent: AgentFixture;
beforeEach(() => {
  agent = new AgentFixture();
  for (const name of ['127.0.0.21', '127.0.0.22']) writeFileSync(inFolder(name), '0');
  chmodSync(folder, 0o755);
});
afterEach(() => agent.end());
afterAll(() => rmSync(folder, { recursive: true }));

function topology(checks: string): string {
  return `
cluster: test
directors: { lb1: { dip: { eth1: 10.77.1.11 } }, lb2: { dip: { eth1: 10.77.1.12 } } }
realservers: { web1: { rip: 127.0.0.21, weight: 10 }, web2: { rip: 127.0.0.22, weight: 10 } }
vrrp: { public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] } }
check_defaults: { interval: 100ms, timeout: 1s, retries: 0, retry_delay: 20ms, rise: 1, warmup: 10ms }
services:
  http: { listen: '10.77.1.100:80', mode: dr, scheduler: wrr, fail_open: { share: 100% }, checks: [${checks}] }
`;
}

async function startServing(checks: string): Promise<void> {
  await agent.start();
  expect(await agent.request('PUT', '/v1/config', storedConfig(topology(checks)))).toMatchObject({ status: 200 });
}

/** A script check whose exit code is the content of the file named after the realserver's address. */
const SCRIPT = `{ script: [/bin/sh, -c, 'exit "$(cat ${folder}/$LVS_ADDRESS)"'], sets_weight: true, user: nobody }`;

/** Running a script as another user requires root. */
describe('a script check', { tags: ['root'] }, () => {
  it('sets the health and weight of each realserver from the exit code', async () => {
    await startServing(SCRIPT);
    await expect.poll(() => agent.weights()).toBe('127.0.0.21:80=10 127.0.0.22:80=10');
    writeFileSync(inFolder('127.0.0.21'), '5');
    await expect.poll(() => agent.weights()).toBe('127.0.0.21:80=3 127.0.0.22:80=10');
    expect((await agent.state()).checks).toMatchObject([{ verdict: 'up', weight: 3 }, { verdict: 'up' }]);
    expect(agent.lines.some((line) => line.includes('web1 now has weight 3 in http'))).toBe(true);
    writeFileSync(inFolder('127.0.0.22'), '1');
    await expect.poll(() => agent.weights()).toBe('127.0.0.21:80=3 127.0.0.22:80=0');
    writeFileSync(inFolder('127.0.0.22'), '255');
    await expect.poll(() => agent.weights()).toBe('127.0.0.21:80=3 127.0.0.22:80=253');
    writeFileSync(inFolder('127.0.0.21'), '0');
    await expect.poll(() => agent.weights()).toBe('127.0.0.21:80=10 127.0.0.22:80=253');
  });

  it('keeps its weight across an agent restart, and is overridden by a drain', async () => {
    await startServing(SCRIPT);
    writeFileSync(inFolder('127.0.0.21'), '5');
    await expect.poll(() => agent.weights()).toBe('127.0.0.21:80=3 127.0.0.22:80=10');
    await agent.stop();
    const before = agent.ipvs.changes.length;
    await agent.start();
    await expect.poll(async () => (await agent.state()).checks.every(({ latencyMs }) => latencyMs !== null)).toBe(true);
    expect(agent.ipvs.changes.slice(before)).toEqual([]);
    const drain = { realservers: ['web1'], owner: 'test' };
    expect(await agent.request('POST', '/v1/drain', drain)).toMatchObject({ status: 200 });
    await expect.poll(() => agent.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=10');
  });

  it('fails without setting a weight when the script cannot start or times out', async () => {
    await startServing('{ script: [/no/such/check], sets_weight: true, user: nobody }');
    await expect.poll(async () => (await agent.state()).checks.map(({ verdict }) => verdict)).toEqual(['down', 'down']);
    expect((await agent.state()).checks[0]).toMatchObject({
      lastError: expect.stringMatching(/exited with code 127: lvs-run: /),
    });
    const hanging = '{ script: [/bin/sh, -c, "sleep 60 & sleep 60"], timeout: 200ms, sets_weight: true, user: nobody }';
    const next = storedConfig(topology(hanging), { generation: 2 });
    expect(await agent.request('PUT', '/v1/config', next)).toMatchObject({ status: 200 });
    await expect
      .poll(async () => (await agent.state()).checks.map(({ lastError }) => lastError))
      .toEqual(Array.from({ length: 2 }, () => '/bin/sh timed out after 200 ms'));
  });
});

describe('several checks of one realserver', () => {
  it('must all pass', async () => {
    const up = inFolder('up');
    writeFileSync(up, '');
    const realserver = await agent.realserver(1);
    await agent.realserver(2);
    await startServing(`{ file: ${up} }, { tcp: ${realserver.port}, connect: { address: 127.0.0.21 } }`);
    await expect.poll(() => agent.weights()).toBe('127.0.0.21:80=10 127.0.0.22:80=10');
    rmSync(up);
    await expect.poll(() => agent.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=0');
    expect((await agent.state()).checks.map(({ check, verdict }) => `${check.split(' ')[0]} ${verdict}`)).toEqual([
      'file down',
      'tcp up',
      'file down',
      'tcp up',
    ]);
    writeFileSync(up, '');
    await expect.poll(() => agent.weights()).toBe('127.0.0.21:80=10 127.0.0.22:80=10');
  });
});

it('the agent sends the state of each tracker, and raises an alarm for those that are down', {
  tags: ['root'],
}, async () => {
  const vrrp = await agent.startVrrp();
  const [hold, unsafe] = [join(agent.folder, 'hold'), join(agent.folder, 'check')];
  writeFileSync(unsafe, '#!/bin/sh\n');
  chmodSync(unsafe, 0o777);
  const servers = [await agent.realserver(1), await agent.realserver(2)];
  const text = webTopology({
    ports: servers.map(({ port }) => port),
    top: `scripts: { own: { run: [${unsafe}], user: root } }`,
    instance: `, preempt: true, track: { services: [{ name: http, weight: -20 }], files: [${hold}], scripts: [own] }`,
  });
  await agent.start();
  await agent.request('PUT', '/v1/config', storedConfig(text));
  const lastTrackingMessage = () => vrrp.received.findLast(({ type }) => type === 'tracking');
  await expect.poll(lastTrackingMessage).toEqual({
    type: 'tracking',
    scripts: { own: 'down' },
    services: { http: 'up' },
    files: { [hold]: 'up' },
  });
  for (const server of servers) server.behaviour = 'fail';
  writeFileSync(hold, '');
  await expect.poll(lastTrackingMessage).toMatchObject({ services: { http: 'down' }, files: { [hold]: 'down' } });
  const trackers = [
    { kind: 'service', name: 'http', weight: -20, state: 'down', isDown: true },
    { kind: 'file', name: hold, weight: 0, state: 'down', isDown: true },
    { kind: 'script', name: 'own', weight: 0, state: 'down', isDown: true },
  ] as const;
  vrrp.send({
    type: 'report',
    latenessMs: { last: 1, worst: 2 },
    instances: [instanceReport({ state: 'FAULT', trackers })],
  });
  await expect.poll(async () => (await agent.state()).vrrp.instances[0]?.trackers.length).toBe(3);
  const { alarms, vrrp: seen } = await agent.state();
  const refusal = `refusing to run ${unsafe} as root: ${unsafe} can be modified by a non-root user`;
  expect(seen.instances[0]?.trackers.at(-1)).toEqual({ ...trackers[2], error: refusal });
  const trackerAlarms = ['service http is down', `file ${hold} exists`, `script own is down: ${refusal}`];
  const policyAlarm = expect.stringMatching(/^service http lost its quorum at/);
  // Fail-open starts only if the checks of both realservers fail within its time window.
  const certain = alarms.filter((alarm) => !alarm.includes('(fail_open)'));
  expect(certain).toEqual([expect.stringContaining('exchange.key'), policyAlarm, ...trackerAlarms]);
  expect(agent.lines.join('')).toContain(`<4>script own is down: ${refusal}`);
});
