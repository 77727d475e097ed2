/** Tests the stage of an apply that retires a removed director, on simulated hosts. */
import { readFileSync } from 'node:fs';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { MANAGED_PATHS } from '../../../../../src/controller/host/desired/managed-file.ts';
import { retireRemovedDirectors } from '../../../../../src/controller/jobs/apply/removed-hosts/retire-directors.ts';
import { planRemovedHosts } from '../../../../../src/controller/judge/plan/removed-hosts-plan.ts';
import { loadTopology } from '../../../../../src/model/config/load-topology.ts';
import { SimulatedCluster } from '../../../cluster/simulated-cluster.ts';
import { skipPollPauses } from '../../../cluster/skip-poll-pauses.ts';

function load(name) {
  const url = new URL(`../../../../lab/situations/cluster/${name}.yaml`, import.meta.url);
  return loadTopology(readFileSync(url, 'utf8'), name).config;
}

function setRole(host, state, master = null) {
  const instances = host.state.vrrp.instances.map((instance) => ({ ...instance, state, master }));
  host.state = { ...host.state, vrrp: { ...host.state.vrrp, instances } };
}

async function createPair(master) {
  const cluster = new SimulatedCluster();
  const [lb1, lb2] = [cluster.host('lb1'), cluster.host('lb2')];
  lb2.role = () => 'BACKUP';
  await cluster.apply(load('base'));
  lb2.prints.set('owner', '"cluster":"shop"\n');
  lb2.prints.set('configuration', lb2.files.get('/var/lib/lvs-agent/config.json'));
  if (master === 'lb2') {
    setRole(lb1, 'BACKUP', '10.77.1.12');
    setRole(lb2, 'MASTER');
  }
  cluster.log.length = 0;
  return { cluster, lb1, lb2 };
}

async function retire(cluster, { isReachable }) {
  const topology = load('without-lb2');
  const { hosts, shared } = await cluster.runs(topology);
  const locate = ({ name }) => ({ connection: { name }, command: `lvsctl destroy --limit ${name}` });
  const past = { formerName: null, running: [load('base')], locate };
  const removed = planRemovedHosts(topology, hosts, hosts[0].target.wanted.identity, past);
  const connect = async ({ name }) => {
    if (!isReachable) throw Object.assign(new Error(`${name}: no route`), { code: 4 });
    return cluster.host(name).connection();
  };
  const messages = [];
  const emit = ({ message }) => message && messages.push(message);
  const run = { hosts, shared: { ...shared, removed }, absent: [], connect, emit, stopping: () => false };
  return { isDone: await retireRemovedDirectors(run, hosts.slice(0, 1), {}), messages };
}

describe('a removed director', () => {
  beforeEach(skipPollPauses);

  it('hands over its VIP before its agent stops, and is cleaned up', async () => {
    const { cluster, lb1, lb2 } = await createPair('lb2');
    lb2.onYield = () => {
      setRole(lb1, 'MASTER');
      setRole(lb2, 'BACKUP', '10.77.1.11');
    };
    expect(await retire(cluster, { isReachable: true })).toEqual({ isDone: true, messages: [] });
    const steps = cluster.log.filter((line) => /yield|agent stopped/.test(line));
    expect(steps).toEqual(['lb2: /v1/yield public', 'lb2: agent stopped']);
    expect([lb2.files.size, lb1.files.has(MANAGED_PATHS.removedHosts)]).toEqual([0, false]);
  });

  it('keeps running if its successor is still copying its connection table at the end of the wait', async () => {
    const { cluster, lb1, lb2 } = await createPair('lb2');
    lb2.onYield = () => {
      setRole(lb1, 'MASTER');
      setRole(lb2, 'BACKUP', '10.77.1.11');
      lb1.state = {
        ...lb1.state,
        resync: [
          {
            director: 'lb2',
            state: 'running',
            problem: null,
            copied: 5,
            listed: 5,
            unknown: 0,
            size: 10,
            passes: 1,
            startedAt: 0,
            durationMs: 1,
          },
        ],
      };
    };
    const { isDone, messages } = await retire(cluster, { isReachable: true });
    expect([isDone, lb2.active.has('lvs-agent.service')]).toEqual([false, true]);
    expect(messages.at(-1)).toContain('lb1 is still copying the connection table of lb2');
  });

  it('keeps running if it is MASTER and nobody can take over', async () => {
    const { cluster, lb1, lb2 } = await createPair('lb2');
    setRole(lb1, 'FAULT');
    const { isDone, messages } = await retire(cluster, { isReachable: true });
    expect([isDone, lb2.active.has('lvs-agent.service')]).toEqual([false, true]);
    expect(messages).toEqual([expect.stringContaining('cannot remove this director, which is MASTER of public')]);
  });

  it('is recorded as left over if it is down', async () => {
    const { cluster, lb1 } = await createPair('lb1');
    expect(await retire(cluster, { isReachable: false })).toEqual({
      isDone: true,
      messages: [expect.stringMatching(/lb2 must be wiped before it comes back.*lvsctl destroy --limit lb2/)],
    });
    expect(lb1.files.get(MANAGED_PATHS.removedHosts)).toBe('lb2 director shop left-over 10.77.1.12\n');
  });

  it('stops the apply if it still runs but SSH cannot reach it', async () => {
    const { cluster } = await createPair('lb2');
    let now = Date.now();
    const clock = vi.spyOn(Date, 'now').mockImplementation(() => (now += 6_000));
    onTestFinished(() => clock.mockRestore());
    expect(await retire(cluster, { isReachable: false })).toEqual({
      isDone: false,
      messages: [expect.stringContaining('would become a second MASTER')],
    });
  });
});
