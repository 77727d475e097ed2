/** Tests how many round trips a plan needs. */
import { expect, it } from 'vitest';
import { describePlan } from '../../../src/controller/commands/plan/describe-plan.ts';
import {
  renderAgentConfigFile,
  serializeAgentConfig,
  serializeConfigForHash,
} from '../../../src/controller/host/desired/agent-config.ts';
import { buildDesiredHosts } from '../../../src/controller/host/desired/compute-desired-state.ts';
import { planHosts } from '../../../src/controller/judge/plan/plan.ts';
import { readCluster } from '../../../src/controller/load/load-cluster.ts';
import { getExpectedOwner, withOwnerCheck } from '../../../src/controller/reach/cluster-ownership.ts';
import { loadExampleTopology } from '../host/desired/example-topologies.ts';
import { digest } from '../host/operations/host-facts-fixture.ts';

const config = loadExampleTopology('dr');

function createCluster(owner: string) {
  const log: string[] = [];
  const connect = async (host) => {
    const stored = renderAgentConfigFile(
      serializeAgentConfig(config, 'lb1'),
      digest(serializeConfigForHash(config)),
      7,
    );
    const outputs = host.name.startsWith('lb') ? { owner: `"cluster":"${owner}"`, configuration: stored } : {};
    const runScript = async (steps) => {
      log.push(`${host.name} script`);
      return { steps: steps.map(({ name }) => ({ name, stdout: outputs[name] ?? '' })) };
    };
    return { host, runScript, close: async () => log.push(`${host.name} closed`) };
  };
  const expectedOwner = getExpectedOwner(config);
  const targets = buildDesiredHosts(config).map((wanted) => ({ wanted, connection: { name: wanted.host } }));
  return { log, cluster: { config, targets, expectedOwner, connect: withOwnerCheck(connect, expectedOwner) } };
}

it('reads the facts, the owner and the history of a host in one round trip', async () => {
  const { log, cluster } = createCluster('shop');
  const snapshot = await readCluster(cluster, { readsRecords: true });
  const details = await describePlan(snapshot, planHosts(snapshot.hostSnapshots, snapshot.shared), {});
  expect(log.sort()).toEqual(['lb1 script', 'lb2 script', 'web1 script', 'web2 script']);
  expect(details.cluster.running).toMatchObject([{ generation: 7, directors: ['lb1', 'lb2'] }]);
});

it('refuses a director of another cluster, and closes every connection', async () => {
  const { log, cluster } = createCluster('mail');
  await expect(readCluster(cluster, { readsRecords: true })).rejects.toThrow('lb1 serves cluster mail');
  expect(log.filter((line) => line.endsWith('closed'))).toHaveLength(4);
});
