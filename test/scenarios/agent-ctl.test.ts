/** Tests `lvs-agent ctl`, the command that an operator runs on the director itself. */
import { statSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCtl } from '../../src/agent/api/ctl-command.ts';
import type { InstanceReport } from '../../src/agent/vrrp/protocol/supervisor-messages.ts';
import type { InstanceState } from '../../src/model/status/agent-state.ts';
import { AgentFixture } from '../agent/agent-fixture.ts';
import { storedConfig, webTopology } from '../agent/stored-config-fixture.ts';
import { instanceState } from '../controller/host/facts/agent-state-fixture.ts';

let agent: AgentFixture;
beforeEach(async () => {
  agent = new AgentFixture();
  await agent.start();
  await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports: [1, 2] })));
});
afterEach(() => agent.end());

async function ctl(...argv: string[]) {
  const output = { stdout: '', stderr: '' };
  const code = await runCtl(agent.socket, argv, (stream, text) => {
    output[stream] += text;
  });
  return { code, ...output };
}

it('uses a socket that only root can open, of an agent that tells systemd when it is ready and when it stops', async () => {
  expect(statSync(agent.socket).mode & 0o777).toBe(0o600);
  expect(agent.manager.notifications).toContain('READY=1');
  await agent.stop();
  expect(agent.manager.notifications).toContain('STOPPING=1');
});

it('prints the state, and drains and undrains a realserver', async () => {
  const { code, stdout } = await ctl('status');
  expect([code, JSON.parse(stdout).director]).toEqual([0, 'lb1']);
  expect(await ctl('drain', 'web1', '--service', 'http', '--reason', 'fire')).toMatchObject({ code: 0, stderr: '' });
  expect((await agent.state()).overrides).toMatchObject([{ realserver: 'web1', service: 'http', reason: 'fire' }]);
  expect(JSON.parse((await ctl('undrain', 'web1', '--service', 'http')).stdout)).toMatchObject({ removed: 1 });
});

describe('ctl drain', () => {
  const WEIGHTS = '127.0.0.21:80=1 127.0.0.22:80=2';
  beforeEach(async () => {
    const servers = [await agent.realserver(1), await agent.realserver(2)];
    const topology = webTopology({ ports: servers.map(({ port }) => port) });
    await agent.request('PUT', '/v1/config', storedConfig(topology, { generation: 2, hash: 'hash-2' }));
    await expect.poll(() => agent.weights()).toBe(WEIGHTS);
  });

  it('refuses to drain the last realserver without --force', async () => {
    expect(await ctl('drain', 'web1', 'web2')).toEqual({
      code: 1,
      stdout: '',
      stderr:
        '{"error":"service http would lose its quorum: the total weight would drop from 3 to 0, but the quorum is 1 (use --force to drain anyway)","code":"unsafe_drain"}\n',
    });
    expect(await agent.weights()).toBe(WEIGHTS);
    expect(await ctl('drain', 'web1', 'web2', '--force', '--for', '2h')).toMatchObject({ code: 0 });
    expect(await agent.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=0');
    const { overrides, at } = await agent.state();
    for (const { until } of overrides) expect(Math.abs((until ?? 0) - at - 7_200_000)).toBeLessThan(60_000);
  });

  it('waits until the realserver has no connections with --wait or --timeout', async () => {
    const count = (active: number) => agent.ipvs.setCounters('tcp 10.77.1.100:80', '127.0.0.21:80', { active });
    count(3);
    const waiting = ctl('drain', 'web1', '--wait');
    await expect.poll(() => agent.weights()).toBe('127.0.0.21:80=0 127.0.0.22:80=2');
    count(0);
    const { code, stdout } = await waiting;
    expect([code, JSON.parse(stdout)]).toMatchObject([
      0,
      { empty: true, realservers: [{ realserver: 'web1', weight: 0 }] },
    ]);
    count(1);
    const again = ctl('drain', 'web1', '--wait');
    await expect.poll(() => agent.lines.filter((line) => line.includes('code=override.set')).length).toBe(2);
    await agent.restart();
    count(0);
    expect((await again).code).toBe(0);
    count(2);
    const timedOut = await ctl('drain', 'web1', '--timeout', '1500ms');
    expect([timedOut.code, JSON.parse(timedOut.stderr)]).toMatchObject([
      1,
      { empty: false, drained: true, realservers: [{ active: 2 }] },
    ]);
  });
});

it('holds and releases one instance or all instances', async () => {
  const holdResult = await ctl('hold', 'public', '--reason', 'new cable', '--minutes', '5');
  expect(JSON.parse(holdResult.stdout).holds).toMatchObject([{ instance: 'public', reason: 'new cable' }]);
  expect(await ctl('hold')).toMatchObject({ code: 0 });
  expect((await agent.state()).holds).toHaveLength(2);
  expect(JSON.parse((await ctl('release', 'public')).stdout)).toMatchObject({
    released: 1,
    holds: [{ instance: null }],
  });
  expect(JSON.parse((await ctl('release')).stdout)).toMatchObject({ released: 1, holds: [] });
  expect(await ctl('hold', 'private')).toMatchObject({
    code: 1,
    stderr: '{"error":"this director has no VRRP instance named private","code":"unknown_instance"}\n',
  });
});

it('hands over the MASTER role and waits for the result', async () => {
  const vrrp = await agent.startVrrp();
  await expect.poll(() => vrrp.connections).toBe(1);
  const report = (more: Partial<InstanceState>): void =>
    vrrp.send({
      type: 'report',
      latenessMs: { last: 0, worst: 0 },
      instances: [instanceState(more) as InstanceReport],
    });
  report({});
  await expect.poll(async () => (await agent.state()).vrrp.alive).toBe(true);
  const handover = ctl('failover', 'public');
  await expect
    .poll(() => vrrp.received.at(-1))
    .toEqual({ type: 'yield', instance: 'public', cause: 'failover requested by an operator' });
  report({ handingOver: { since: 1, deadline: 2, cause: 'x' } });
  report({ state: 'BACKUP', cause: 'handed over', master: '10.77.1.12' });
  const { code, stdout } = await handover;
  expect([code, JSON.parse(stdout)]).toEqual([
    0,
    { instance: 'public', state: 'BACKUP', cause: 'handed over', master: '10.77.1.12' },
  ]);
  report({});
  await expect.poll(async () => (await agent.state()).vrrp.instances[0]?.state).toBe('MASTER');
  const failedHandover = ctl('failover', 'public');
  report({ handingOver: { since: 1, deadline: 2, cause: 'x' } });
  await expect.poll(async () => (await agent.state()).vrrp.instances[0]?.handingOver).toBeDefined();
  setTimeout(() => report({ cause: 'still MASTER: no BACKUP took over' }), 600);
  expect(await failedHandover).toMatchObject({ code: 1, stderr: expect.stringContaining('no BACKUP took over') });
  expect(await ctl('failover', 'gone')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('no VRRP instance named gone'),
  });
});

it('prints the reason when a request fails', async () => {
  expect(await ctl('drain', 'web9')).toMatchObject({
    code: 1,
    stdout: '',
    stderr: '{"error":"web9 is not a realserver of any service","code":"unknown_realserver"}\n',
  });
  await agent.stop();
  expect((await ctl('status')).stderr).toMatch(/^no response from the agent on .*control\.sock: /);
});

it('starts and stops a recording of the VRRP process', async () => {
  expect(await ctl('record', 'start')).toMatchObject({
    code: 1,
    stderr: '{"error":"the VRRP process is not responding","code":"vrrp_unavailable"}\n',
  });
  await agent.startVrrp();
  await expect.poll(() => agent.vrrp?.connections).toBe(1);
  await expect
    .poll(() => ctl('record', 'start'))
    .toMatchObject({ code: 0, stdout: '{"path":"/x/1.jsonl","bytes":7}\n' });
  expect(agent.vrrp?.received.at(-1)).toEqual({ type: 'record', on: true });
  expect(await ctl('record', 'stop')).toMatchObject({
    code: 1,
    stderr: '{"error":"no recording is running","code":"recording_failed"}\n',
  });
});

it.each([
  [],
  ['status', 'x'],
  ['drain'],
  ['reboot', 'x'],
  ['drain', 'a', '--for', 'ever'],
  ['drain', '--force'],
  ['failover', 'a', 'b'],
  ['failover'],
  ['hold', 'a', 'b'],
  ['record', 'x'],
])('shows its usage for %j', async (...argv) => {
  expect(await ctl(...argv)).toMatchObject({
    code: 64,
    stderr: expect.stringContaining('usage: lvs-agent ctl status'),
  });
});
