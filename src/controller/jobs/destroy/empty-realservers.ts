/** Finds the drained realservers that have no client left, although the directors still list connection entries. */

import { type ClusterSnapshot, collectAgentStates } from '../../judge/plan/cluster-snapshot.ts';
import { createDirectorAgent } from '../../reach/director-agent.ts';
import { listConnections } from '../../reach/read-hosts.ts';
import { drain } from '../../steps/drain/drain.ts';
import { isDrainedAt } from '../../steps/drain/progress.ts';
import { inspectRealserver } from '../../steps/drain/realserver-sockets.ts';
import { getWholeDrainTarget } from '../../steps/take-out/hosts-in-use.ts';

/** Uses the rule of `lvsctl drain --wait`, so that a host can be removed as soon as that command has finished. */
export async function findEmptyRealservers(
  { config, hostSnapshots }: ClusterSnapshot,
  hosts: readonly string[],
): Promise<ReadonlySet<string>> {
  const states = collectAgentStates(hostSnapshots);
  const targets = hosts
    .map((host) => getWholeDrainTarget(config, host))
    .filter((target) => target.services.length > 0 && states.every((state) => isDrainedAt(state, target)));
  if (targets.length === 0) return new Set();
  const connections = new Map(listConnections(hostSnapshots).map((connection) => [connection.host.name, connection]));
  const directors = [...connections].filter(([name]) => states.some(({ director }) => director === name));
  const { realservers } = await drain({
    config,
    targets,
    directors: new Map(directors.map(([name, connection]) => [name, createDirectorAgent(name, connection)])),
    requests: [],
    owner: '',
    waitMs: 0,
    onTimeout: 'stop',
    async openRealserver(name) {
      const connection = connections.get(name);
      if (connection === undefined) throw new Error('lvsctl is not connected to it');
      return inspectRealserver(connection);
    },
    note: () => {},
    doing: () => {},
    stopping: () => false,
  });
  const empty = realservers.filter(({ outcome }) => outcome === 'empty');
  return new Set(empty.map(({ realserver }) => realserver));
}
