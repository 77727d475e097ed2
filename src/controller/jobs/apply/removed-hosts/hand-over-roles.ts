/** Moves the MASTER roles of a removed director to the remaining directors, with planned failovers. */

import type { Config } from '../../../../model/config/config.ts';
import type { InstanceState } from '../../../../model/status/agent-state.ts';
import type { DirectorView } from '../../../../model/status/director-view.ts';
import { RESYNC_LIMIT_MS } from '../../../../model/status/resync.ts';
import { formatInstanceNames } from '../../../judge/verify/path-finding.ts';
import { createDirectorAgent } from '../../../reach/director-agent.ts';
import { HostError, toHostFailure } from '../../../reach/host-failure.ts';
import { readRecords } from '../../../reach/records/director-records.ts';
import type { FailoverMove } from '../../../steps/failover/failover-move.ts';
import { FailoverRefusedError, planFailover } from '../../../steps/failover/failover-plan.ts';
import { RESYNCING_HINT } from '../../../steps/failover/hand-over-result.ts';
import { requireFitTargets } from '../../../steps/failover/verify-failover.ts';
import { failHost, type HostRun, type Run, reportActivity } from '../../../steps/run/run.ts';
import { refreshAgent } from '../../../steps/run/wait-for-agents.ts';
import { moveRolesAway, selectNextRoles } from '../../../steps/take-out/move-roles-away.ts';

/** How long the removed director serves the connections that are not yet synced to its successor. */
const CONNECTIONS_TIMEOUT_MS = 60_000;
const SUCCESSOR_HINT =
  'repair the remaining directors, or add the new director first and remove the old one afterwards';

export function listMasterInstances({ facts }: HostRun): InstanceState[] {
  return facts.agent?.state?.vrrp.instances.filter(({ state }) => state === 'MASTER') ?? [];
}

/** Returns false, and fails the host, if a VIP that the topology still needs cannot move. */
export async function handOverRoles(run: Run, directors: readonly HostRun[], removed: HostRun): Promise<boolean> {
  const name = removed.target.wanted.host;
  const hosts = new Map([removed, ...directors].map((host) => [host.target.wanted.host, host]));
  const refresh = async (all: Iterable<HostRun>): Promise<boolean> => {
    for (const host of all) if (!(await refreshAgent(run, host))) return false;
    return true;
  };
  // Each instance moves at most once, even if this director takes it back.
  const pending = new Set(listMasterInstances(removed).map((one) => one.name));
  const listNext = (moved?: ReadonlySet<string>): readonly string[] =>
    selectNextRoles(
      listViews(hosts),
      name,
      (one) => pending.has(one.name) && !moved?.has(one.name) && needsSuccessor(one, directors),
    );
  let isRead = await refresh(pending.size > 0 ? hosts.values() : directors);
  if (!isRead || listNext().length === 0) return isRead;
  try {
    const config = (await readRecords(name, removed.connection, run.shared.digest)).running?.config;
    if (config === undefined)
      throw new HostError(name, `cannot hand over ${formatInstanceNames(listNext())}: the configuration is unreadable`);
    const problem = await moveRolesAway({
      config,
      force: false,
      acceptsLoss: true,
      waitMs: CONNECTIONS_TIMEOUT_MS,
      resyncWaitMs: RESYNC_LIMIT_MS,
      agents: () => new Map([...hosts].map(([host, { connection }]) => [host, createDirectorAgent(host, connection)])),
      planNext: async (moved) => {
        if (moved.size > 0) isRead = await refresh(hosts.values());
        return isRead && listNext(moved).length > 0 ? chooseMove(config, hosts, name, listNext(moved)) : undefined;
      },
      onMoved: ({ to, instances }) =>
        void run.emit({
          type: 'changed',
          host: to,
          what: `became MASTER of ${formatInstanceNames(instances)}`,
          changes: [],
        }),
      doing: (host, what) => reportActivity(run, hosts.get(host) ?? removed, what),
      warn: (message) => run.emit({ type: 'warning', message }),
      stopping: run.stopping,
    });
    if (problem === null || run.stopping()) return problem === null && isRead;
    const hint = problem.hints.includes(RESYNCING_HINT) ? RESYNCING_HINT : SUCCESSOR_HINT;
    throw new HostError(name, `cannot remove this director: ${problem.why}`, [hint]);
  } catch (error) {
    return failHost(run, removed, toHostFailure(name, error));
  }
}

function listViews(hosts: ReadonlyMap<string, HostRun>): DirectorView[] {
  return [...hosts].flatMap(([director, { facts }]) =>
    facts.agent?.state ? [{ director, state: facts.agent.state }] : [],
  );
}

/** Whether the topology keeps a VIP of the instance, and no remaining director holds it yet. */
function needsSuccessor({ vips }: InstanceState, directors: readonly HostRun[]): boolean {
  const wanted = directors.flatMap(({ target }) => target.wanted.director?.vips ?? []);
  const held = directors.flatMap(listMasterInstances).flatMap((instance) => instance.vips);
  return wanted.some(({ address }) => vips.includes(address) && !held.includes(address));
}

/** Plans the failover to the most preferred of the remaining directors that can take over. */
async function chooseMove(
  config: Config,
  hosts: ReadonlyMap<string, HostRun>,
  from: string,
  instances: readonly string[],
): Promise<FailoverMove> {
  const views = listViews(hosts);
  const listDirectors = (instance: string | undefined): string[] =>
    config.instances.find(({ name }) => name === instance)?.speakers.map(({ director }) => director) ?? [];
  const candidates = listDirectors(instances[0]).filter((director) => director !== from && hosts.has(director));
  const instance = instances.filter((name) => listDirectors(name).join() === listDirectors(instances[0]).join());
  const connections = new Map([...hosts].map(([name, { connection }]) => [name, connection]));
  const refusals: string[] = [];
  for (const to of candidates) {
    try {
      const [move] = planFailover(config, views, { instance, to, back: false }).moves;
      if (move === undefined) continue;
      await requireFitTargets({ config, connections }, views, [move]);
      return move;
    } catch (error) {
      if (!(error instanceof FailoverRefusedError)) throw error;
      refusals.push(error.message);
    }
  }
  const why = refusals.join('; ') || 'no remaining director runs this instance';
  throw new HostError(
    from,
    `cannot remove this director, which is MASTER of ${formatInstanceNames(instance)}: ${why}`,
    [SUCCESSOR_HINT],
  );
}
