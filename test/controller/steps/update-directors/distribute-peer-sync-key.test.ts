/** Tests that the peer sync key is generated once, copied to directors that lack it, and never shown. */
import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { chooseExchangeKey } from '../../../../src/controller/judge/plan/choose-peer-sync-key.ts';
import type { HostSnapshot } from '../../../../src/controller/reach/read-hosts.ts';
import { parseKeyFile } from '../../../../src/model/config/peer-sync-settings.ts';
import { SimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { digest, freshFacts, runningAgent } from '../../host/operations/host-facts-fixture.ts';

const [lb1] = buildDesiredHosts(loadExampleTopology('dr'));
const PATH = '/var/lib/lvs-agent/exchange.key';

function directorWithKey(key: string | null): HostSnapshot {
  const target = { wanted: lb1!, connection: {} as never };
  return { target, connection: {} as never, facts: freshFacts({ agent: runningAgent({ exchangeKey: key }) }) };
}
const unreachable: HostSnapshot = {
  target: { wanted: lb1!, connection: {} as never },
  failure: { host: 'lb2', kind: 'unreachable', message: 'lb2: no route', hints: [] },
};

describe('chooseExchangeKey', () => {
  it.each<[string, readonly HostSnapshot[], ReturnType<typeof chooseExchangeKey>]>([
    ['a new key if no director has one', [directorWithKey(null), directorWithKey(null)], { id: null, file: null }],
    ['the only existing key', [directorWithKey(null), directorWithKey('k1')], { id: 'k1', file: null }],
    ["the first director's key on a tie", [directorWithKey('k1'), directorWithKey('k2')], { id: 'k1', file: null }],
    [
      'the key that most directors have',
      [directorWithKey('k1'), directorWithKey('k2'), directorWithKey('k2')],
      { id: 'k2', file: null },
    ],
    ['the key of the only readable director', [unreachable, directorWithKey('k2')], { id: 'k2', file: null }],
  ])('chooses %s', (_title, snapshots, expected) => {
    expect(chooseExchangeKey(snapshots, snapshots.length)).toEqual(expected);
  });

  it('generates no key while a director is unread, since it may have one', () => {
    expect(chooseExchangeKey([directorWithKey(null), unreachable], 2)).toBeNull();
    expect(chooseExchangeKey([directorWithKey(null)], 2)).toBeNull();
  });
});

describe('apply', () => {
  const keys = (cluster: SimulatedCluster) => ['lb1', 'lb2'].map((name) => cluster.host(name).files.get(PATH) ?? '');

  it('generates one key for a new cluster and keeps it afterwards', async () => {
    const cluster = new SimulatedCluster();
    expect((await cluster.apply(loadExampleTopology('dr'))).ended).toBe('done');
    const [one, other] = keys(cluster);
    expect(parseKeyFile(one!, digest)?.hex).toMatch(/^[0-9a-f]{64}$/);
    expect(other).toBe(one);
    await cluster.apply({ ...loadExampleTopology('dr'), dns: { 'changed.example': [] } });
    expect(keys(cluster)).toEqual([one, one]);
    expect(keys(new SimulatedCluster())).not.toContain(one);
  });

  it('restores the key on a director that lost it or has a different one', async () => {
    const cluster = new SimulatedCluster();
    await cluster.apply(loadExampleTopology('dr'));
    const [one] = keys(cluster);
    cluster.host('lb1').files.delete(PATH);
    expect(await cluster.pendingChanges(loadExampleTopology('dr'))).toEqual(['lb1: peer sync key']);
    await cluster.apply(loadExampleTopology('dr'));
    expect(keys(cluster)).toEqual([one, one]);
    const otherCluster = new SimulatedCluster();
    await otherCluster.apply(loadExampleTopology('dr'));
    cluster.host('lb2').files.set(PATH, keys(otherCluster)[0]!);
    await cluster.apply(loadExampleTopology('dr'));
    expect(keys(cluster)).toEqual([one, one]);
    expect(cluster.host('lb2').files.get(`${PATH}.former`)).toBe(keys(otherCluster)[0]);
  });

  it('generates a new key if it was deleted everywhere or the only copy is corrupt', async () => {
    const cluster = new SimulatedCluster();
    await cluster.apply(loadExampleTopology('dr'));
    const [one] = keys(cluster);
    for (const name of ['lb1', 'lb2']) cluster.host(name).files.delete(PATH);
    await cluster.apply(loadExampleTopology('dr'));
    const [two, other] = keys(cluster);
    expect([two === one, two === other]).toEqual([false, true]);
    cluster.host('lb1').files.set(PATH, two!.slice(0, 40));
    cluster.host('lb2').files.delete(PATH);
    await cluster.apply(loadExampleTopology('dr'));
    expect(await cluster.pendingChanges(loadExampleTopology('dr'))).toEqual([]);
    expect(keys(cluster).map((text) => parseKeyFile(text, digest) === undefined)).toEqual([false, false]);
  });

  it('does not reveal the key in events, logs or facts', async () => {
    const cluster = new SimulatedCluster();
    const events: unknown[] = [];
    const { hosts } = await cluster.apply(loadExampleTopology('dr'), { emit: (event) => events.push(event) });
    const hex = parseKeyFile(keys(cluster)[0]!, digest)!.hex;
    expect(events.length).toBeGreaterThan(0);
    expect(JSON.stringify([events, cluster.log, hosts.map(({ facts }) => facts)])).not.toContain(hex);
  });
});
