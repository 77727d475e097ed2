/** Moves the MASTER roles of a removed director to the remaining directors, with planned failovers. */

import type { Config } from '../../../../model/config/config.ts';
import type { InstanceState } from '../../../../model/status/agent-state.ts';
import { RESYNC_LIMIT_MS } from '../../../../model/status/resync.ts';
import { formatInstanceNames } from '../../../judge/verify/path-finding.ts';
import { createDirectorAgent } from '../../../reach/director-agent.ts';
import { HostError, toHostFailure } from '../../../reach/host-failure.ts';
import { readRecords } from '../../../reach/records/director-records.ts';
import { selectNextInstances } from '../../../steps/failover/batch-moves.ts';
import type { FailoverMove } from '../../../steps/failover/failover-move.ts';
import { FailoverRefusedError, planFailover } from '../../../steps/failover/failover-plan.ts';
import { describeResyncing, listCaveats, RESYNCING_HINT } from '../../../steps/failover/hand-over-result.ts';
import { handOverWithTest } from '../../../steps/failover/tested-hand-over.ts';
import { requireFitTargets } from '../../../steps/failover/verify-failover.ts';
import { failHost, type HostRun, type Run, reportActivity } from '../../../steps/run/run.ts';
import { refreshAgent } from '../../../steps/run/wait-for-agents.ts';

/** How long the removed director serves the connections that are not yet synced to its successor. */
const CONNECTIONS_TIMEOUT_MS = 60_000;
const SUCCESSOR_HINT =
  'repair the remaining directors, or add the new director first and remove the old one afterwards';

export function listMasterInstances({ facts }: HostRun): InstanceState[] {
  return facts.agent?.state?.vrrp.instances.filter(({ state }) => state === 'MASTER') ?? [];
}

/** Returns false, and fails the host, if a VIP that the topology still needs cannot move. */
export async function handOverRoles(run: Run, directors: readonly HostRun[], removed: HostRun): Promise<boolean> {
  // Each instance moves at most once, even if this director takes it back.
  const pending = new Set(listMasterInstances(removed).map(({ name }) => name));
  while (pending.size > 0) {
    for (const host of [removed, ...directors]) if (!(await refreshAgent(run, host))) return false;
    const needed = listMasterInstances(removed).filter(
      (one) => pending.has(one.name) && needsSuccessor(one, directors),
    );
    const names = selectNextInstances(needed.map(({ name }) => name));
    if (names.length === 0) break;
    try {
      for (const name of await handOverNext(run, directors, removed, names)) pending.delete(name);
    } catch (error) {
      return failHost(run, removed, toHostFailure(removed.target.wanted.host, error));
    }
  }
  for (const host of directors) if (!(await refreshAgent(run, host))) return false;
  return true;
}

/** Whether the topology keeps a VIP of the instance, and no remaining director holds it yet. */
function needsSuccessor({ vips }: InstanceState, directors: readonly HostRun[]): boolean {
  const wanted = directors.flatMap(({ target }) => target.wanted.director?.vips ?? []);
  const held = directors.flatMap(listMasterInstances).flatMap((instance) => instance.vips);
  return wanted.some(({ address }) => vips.includes(address) && !held.includes(address));
}

/**
 * Moves the first of the instances, or a batch of them.
 * @returns the instances that moved
 * @throws HostError, ConnectionFailure
 */
async function handOverNext(
  run: Run,
  directors: readonly HostRun[],
  removed: HostRun,
  instances: readonly string[],
): Promise<readonly string[]> {
  const { host: name } = removed.target.wanted;
  const { running } = await readRecords(name, removed.connection, run.shared.digest);
  if (running === null)
    throw new HostError(name, `cannot hand over ${formatInstanceNames(instances)}: the configuration is unreadable`);
  const hosts = new Map([removed, ...directors].map((host) => [host.target.wanted.host, host]));
  const move = await chooseMove(running.config, hosts, name, instances);
  const result = await handOverWithTest({
    config: running.config,
    force: false,
    move,
    directors: new Map([...hosts].map(([host, { connection }]) => [host, createDirectorAgent(host, connection)])),
    waitMs: CONNECTIONS_TIMEOUT_MS,
    resyncWaitMs: RESYNC_LIMIT_MS,
    mayLose: async () => true,
    doing: (host, what) => reportActivity(run, hosts.get(host) ?? removed, what),
    warn: (message) => run.emit({ type: 'warning', message }),
    stopping: run.stopping,
  });
  if ('message' in result) throw new HostError(name, result.message, [SUCCESSOR_HINT]);
  run.emit({
    type: 'changed',
    host: move.to,
    what: `became MASTER of ${formatInstanceNames(move.instances)}`,
    changes: [],
  });
  const lost = (result.lost ?? 0) + (result.outcome === 'done' ? (result.left ?? 0) : 0);
  if (lost > 0)
    run.emit({
      type: 'warning',
      message: `${lost} connections of ${name} were not synced to ${move.to}, and may break`,
    });
  for (const message of listCaveats(move, result)) run.emit({ type: 'warning', message });
  if (result.outcome === 'done' && result.resyncing)
    throw new HostError(name, `cannot remove this director: ${describeResyncing(move)}`, [RESYNCING_HINT]);
  return move.instances;
}

/** Plans the failover to the most preferred of the remaining directors that can take over. */
async function chooseMove(
  config: Config,
  hosts: ReadonlyMap<string, HostRun>,
  from: string,
  instances: readonly string[],
): Promise<FailoverMove> {
  const views = [...hosts].flatMap(([director, { facts }]) =>
    facts.agent?.state ? [{ director, state: facts.agent.state }] : [],
  );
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
