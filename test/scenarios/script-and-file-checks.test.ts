/** Tests the checks that run locally on the director: script checks (which can set weights) and file checks. */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { buildNative } from '../../bin/build-native.ts';
import { AgentFixture } from '../agent/agent-fixture.ts';
import { storedConfig } from '../agent/stored-config-fixture.ts';

const folder = mkdtempSync(join(tmpdir(), 'checks-'));
const inFolder = (name: string): string => join(folder, name);
let agent: AgentFixture;
beforeAll(() => buildNative(), 60_000);
beforeEach(() => {
  agent = new AgentFixture();
  for (const name of ['127.0.0.21', '127.0.0.22']) writeFileSync(inFolder(name), '0');
  chmodSync(folder, 0o755);
});
afterEach(() => agent.end());
afterAll(() => rmSync(folder, { recursive: true }));

const eventually = <T>(value: () => T | Promise<T>) => expect.poll(value, { timeout: 10_000, interval: 10 });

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
    await eventually(() => agent.weights()).toBe('127.0.0.21:80=10 127.0.0.22:80=10');
    writeFileSync(inFolder('127.0.0.21'), '5');
    await eventually(() => agent.weights()).toBe('127.0.0.21:80=3 127.0.0.22:80=10');
    expect((await agent.state()).checks).toMatchObject([{ verdict: 'up', weight: 3 }, { verdict: 'up' }]);
    expect(agent.lines.some((line) => line.includes('web1 now has weight 3 in http'))).toBe(true);
    writeFileSync(inFolder('127.0.0.22'), '1');
    await eventually(() => agent.weights()).toBe('127.0.0.21:80=3 127.0.0.22:80=0');
    writeFileSync(inFolder('127.0.0.22'), '255');
    await eventually(() => agent.weights()).toBe('127.0.0.21:80=3 127.0.0.22:80=253');
    writeFileSync(inFolder('127.0.0.21'), '0');
    await eventually(() => agent.weights()).toBe('127.0.0.21:80=10 127.0.0.22:80=253');
  });

  it('keeps its weight across an agent restart, and is overridden by a drain', async () => {
    await startServing(SCRIPT);
    writeFileSync(inFolder('127.0.0.21'), '5');
    await eventually(() => agent.weights()).toBe('127.0.0.21:80=3 127.0.0.22:80=10');
    await agent.stop();
    const before = agent.ipvs.changes.length;
    await agent.start();
    await eventually(async () => (await agent.state()).checks.every(({ latencyMs }) => latencyMs !== null)).toBe(true);
    expect(agent.ipvs.changes.slice(before)).toEqual([]);
    const drain = { realservers: ['web1'], owner: 'test' };
    expect(await agent.request('POST', '/v1/drain', drain)).toMatchObject({ status: 200 });
    await eventually(() => agent.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=10');
  });

  it('fails without setting a weight when the script cannot start or times out', async () => {
    await startServing('{ script: [/no/such/check], sets_weight: true, user: nobody }');
    await eventually(async () => (await agent.state()).checks.map(({ verdict }) => verdict)).toEqual(['down', 'down']);
    expect((await agent.state()).checks[0]).toMatchObject({
      lastError: expect.stringMatching(/exited with code 127: lvs-run: /),
    });
    const hanging = '{ script: [/bin/sh, -c, "sleep 60 & sleep 60"], timeout: 200ms, sets_weight: true, user: nobody }';
    const next = storedConfig(topology(hanging), { generation: 2 });
    expect(await agent.request('PUT', '/v1/config', next)).toMatchObject({ status: 200 });
    await eventually(async () => (await agent.state()).checks.map(({ lastError }) => lastError)).toEqual(
      Array.from({ length: 2 }, () => '/bin/sh timed out after 200 ms'),
    );
  });
});

describe('several checks of one realserver', () => {
  it('must all pass', async () => {
    const up = inFolder('up');
    writeFileSync(up, '');
    const realserver = await agent.realserver(1);
    await agent.realserver(2);
    await startServing(`{ file: ${up} }, { tcp: ${realserver.port}, connect: { address: 127.0.0.21 } }`);
    await eventually(() => agent.weights()).toBe('127.0.0.21:80=10 127.0.0.22:80=10');
    rmSync(up);
    await eventually(() => agent.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=0');
    expect((await agent.state()).checks.map(({ check, verdict }) => `${check.split(' ')[0]} ${verdict}`)).toEqual([
      'file down',
      'tcp up',
      'file down',
      'tcp up',
    ]);
    writeFileSync(up, '');
    await eventually(() => agent.weights()).toBe('127.0.0.21:80=10 127.0.0.22:80=10');
  });
});
