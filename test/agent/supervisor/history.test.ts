/** Tests the agent's record of the last hour, its load, and the statistics of its checks. */
import { randomBytes } from 'node:crypto';
import { expect, it } from 'vitest';
import { addProbe, getLatencies, getLoss, type RecentProbes } from '../../../src/agent/checks/health/recent-probes.ts';
import { HistoryStore, MAX_SNAPSHOT_BYTES } from '../../../src/agent/supervisor/history/history-store.ts';
import { parseAgentState } from '../../../src/model/status/parse-state.ts';
import { runFor, runUntil } from '../../virtual-clock.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { VirtualAgent } from '../virtual-agent.ts';

async function startAgent() {
  const agent = new VirtualAgent();
  const servers = [agent.realserver(1), agent.realserver(2)];
  agent.startVrrp();
  await agent.start();
  await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports: servers.map(({ port }) => port) })));
  return { agent, servers };
}

it('keeps the state of a failure that has ended, also over a restart', async () => {
  const { agent, servers } = await startAgent();
  await runFor(20_000);
  const before = Date.now() - 10_000;
  servers[1].behaviour = 'fail';
  const findFailure = () => agent.events.find(({ code }) => code === 'check.realserver_down');
  await runUntil(findFailure).toBeDefined();
  const { at } = findFailure();
  await runFor(3_000);
  servers[1].behaviour = 'serve';
  await runFor(30_000);
  await agent.restart();
  const readVerdicts = async (time) =>
    parseAgentState((await agent.request('GET', `/v1/history/state?at=${time}`)).json).data.checks.map(
      ({ verdict }) => verdict,
    );
  expect([await readVerdicts(before), await readVerdicts(at)]).toEqual([
    ['up', 'up'],
    ['up', 'down'],
  ]);
  expect(await agent.request('GET', `/v1/history/state?at=${before - 60_000}`)).toMatchObject({
    status: 404,
    json: { code: 'no_history' },
  });
  expect(await agent.request('GET', '/v1/history/state?at=')).toMatchObject({ status: 400 });
});

it('reports the load, and has one alarm and two events for a burst of drops', async () => {
  const { agent } = await startAgent();
  const count = async (seconds, dropsPerSecond) => {
    for (let second = 0; second < seconds; second++) {
      const [{ total = 0 } = {}] = agent.loadCounters.drops;
      const ticks = Date.now() / 10;
      agent.loadCounters = {
        ...agent.loadCounters,
        cores: [0.9, 0.1].map((share) => ({ busy: ticks * share, total: ticks })),
        drops: [{ cause: 'queue', interface: 'eth1', total: total + dropsPerSecond }],
      };
      await runFor(1_000);
    }
    const { load, findings } = await agent.state();
    return { load, alarms: findings.filter(({ code }) => code === 'agent.packets_dropped').map(({ cause }) => cause) };
  };
  expect(await count(15, 1)).toMatchObject({ load: { cpu: { cores: 2, busy: 0.5, busiestCore: 0.9 } }, alarms: [] });
  expect((await count(10, 100)).alarms).toEqual(['this director drops packets in the send queue of eth1']);
  expect((await count(10, 0)).alarms).toHaveLength(1);
  await count(10, 100);
  expect((await count(35, 0)).alarms).toEqual([]);
  expect(agent.events.flatMap(({ code }) => /^agent\.drops_(.*)/.exec(code)?.[1] ?? [])).toEqual(['started', 'ended']);
});

it('spreads the snapshots of a large cluster over the hour, within the limit', () => {
  const store = new HistoryStore({}, '/history');
  const noise = randomBytes(MAX_SNAPSHOT_BYTES / 20).toString('base64');
  for (let minute = 0; minute <= 70; minute++) store.addSnapshot(minute * 60_000, `${minute} ${noise}`);
  const found = Array.from({ length: 61 }, (_, index) =>
    Number.parseInt(store.findSnapshot((10 + index) * 60_000), 10),
  );
  expect(found.filter((minute, index) => !(Math.abs(minute - 10 - index) <= 7))).toEqual([]);
  expect(new Set(found).size).toBeLessThanOrEqual(20);
  expect(store.findSnapshot(0)).toBeUndefined();
});

it('gives the loss and the latencies of the last 5 to 10 minutes', () => {
  let recent: RecentProbes | undefined;
  const probe = (fromSecond, count, result) => {
    for (let index = 0; index < count; index++) recent = addProbe(recent, result, (fromSecond + index) * 1_000);
  };
  probe(0, 10, { ok: false, latencyMs: 3_000 });
  expect([getLoss(recent), getLatencies(recent)]).toEqual([1, undefined]);
  probe(10, 1, { ok: true, latencyMs: 2_000 });
  probe(11, 389, { ok: true, latencyMs: 2 });
  expect([getLoss(recent), getLatencies(recent)]).toEqual([0.025, { usualMs: 2, worstMs: 2_000 }]);
  probe(400, 201, { ok: true, latencyMs: 2 });
  expect([getLoss(recent), getLatencies(recent)]).toEqual([0, { usualMs: 2, worstMs: 2 }]);
});
