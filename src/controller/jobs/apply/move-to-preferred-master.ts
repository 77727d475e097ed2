/**
 * Moves the MASTER role of a newly created VRRP instance to its preferred director. This is needed because the director
 * that an apply updates first becomes MASTER, even if it is not the preferred director.
 */

import type { AgentState, InstanceState } from '../../../model/status/agent-state.ts';
import type { DesiredInstance } from '../../host/desired/desired-host.ts';
import { formatInstanceNames } from '../../judge/verify/path-finding.ts';
import { createDirectorAgent } from '../../reach/director-agent.ts';
import { createHostFailure, toHostFailure } from '../../reach/host-failure.ts';
import { batchMoves } from '../../steps/failover/batch-moves.ts';
import { handOver } from '../../steps/failover/failover.ts';
import type { FailoverMove } from '../../steps/failover/failover-move.ts';
import { failHost, type HostRun, type Run, reportActivity } from '../../steps/run/run.ts';
import { refreshAgent } from '../../steps/run/wait-for-agents.ts';

/** An instance is also new if a running one has its name, but is another virtual router. */
export function findNewInstances(directors: readonly HostRun[]): string[] {
  const wanted = directors.flatMap((host) =>
    (host.target.wanted.director?.instances ?? []).map((instance) => ({
      name: instance.name,
      known: getRunningInstances(host).some((running) => isSameRouter(running, instance)),
    })),
  );
  const known = new Set(wanted.flatMap(({ name, known }) => (known ? [name] : [])));
  return [...new Set(wanted.map(({ name }) => name))].filter((name) => !known.has(name));
}

/** If one of these settings changes, the VRRP process restarts the instance. */
function isSameRouter(
  running: InstanceState,
  { name, vrid, version, family, interface: device }: DesiredInstance,
): boolean {
  // Take the address family from the first VIP. The list starts with the advertised VIPs, which always have the address
  // family of the instance.
  const [vip] = running.vips;
  const sameFamily = vip === undefined || vip.includes(':') === (family === 6);
  return (
    running.name === name &&
    running.vrid === vrid &&
    running.version === version &&
    running.interface === device &&
    sameFamily
  );
}

export async function moveToPreferredDirectors(
  run: Run,
  directors: readonly HostRun[],
  instances: readonly string[],
): Promise<boolean> {
  for (const host of instances.length > 0 ? directors : []) {
    if (!(await refreshAgent(run, host))) return false;
  }
  const pending = new Set(instances);
  for (;;) {
    // The members of a sync group move with the first one, so the next move is planned from the new state.
    const [move] = batchMoves(listLeaders(directors, pending).flatMap((instance) => planMove(directors, instance)));
    if (move === undefined) return true;
    for (const instance of move.instances) pending.delete(instance);
    if (!(await runMove(run, directors, move))) return false;
  }
}

/** Leaves out all but one member of each sync group. */
function listLeaders(directors: readonly HostRun[], instances: ReadonlySet<string>): string[] {
  const wanted = directors.flatMap(({ target }) => target.wanted.director?.instances ?? []);
  const groups = new Map(wanted.map(({ name, groupMembers = [] }) => [name, [name, ...groupMembers].sort()[0]]));
  const members = Map.groupBy(instances, (name) => groups.get(name) ?? name);
  return [...members.values()].flatMap((names) => names.slice(0, 1));
}

function planMove(directors: readonly HostRun[], instance: string): FailoverMove[] {
  const preferred = [...directors].sort((a, b) => getPriority(b, instance) - getPriority(a, instance))[0];
  const master = directors.find((host) => getRole(host, instance) === 'MASTER');
  if (!preferred || !master || master === preferred || getRole(preferred, instance) !== 'BACKUP') return [];
  if (followsRole(preferred, instance)) return [];
  const [to, from] = [preferred.target.wanted.host, master.target.wanted.host];
  const others = directors.map(({ target }) => target.wanted.host).filter((other) => other !== to && other !== from);
  return [{ instances: [instance], from, to, others, relayed: [], translated: [] }];
}

/** The database decides where such an instance is MASTER. */
function followsRole(host: HostRun, instance: string): boolean {
  const { groupMembers = [] } = host.target.wanted.director?.instances.find(({ name }) => name === instance) ?? {};
  const group = getRunningInstances(host).filter(({ name }) => name === instance || groupMembers.includes(name));
  return group.some(({ trackers }) => trackers.some(({ role }) => role));
}

async function runMove(run: Run, directors: readonly HostRun[], move: FailoverMove): Promise<boolean> {
  const { from, to: name } = move;
  const agents = directors.map((host) => createDirectorAgent(host.target.wanted.host, host.connection, run.signal));
  const byName = new Map(directors.map((host) => [host.target.wanted.host, host]));
  const [master, preferred] = [byName.get(from), byName.get(name)];
  if (master === undefined || preferred === undefined) throw new RangeError(`no connection to ${from} or ${name}`);
  try {
    const result = await handOver({
      move,
      directors: new Map(agents.map((agent) => [agent.name, agent])),
      oldAddresses: [],
      waitMs: 0,
      mayLose: async () => true,
      doing: (host, what) => reportActivity(run, byName.get(host) ?? master, what),
      warn: (message) => run.emit({ type: 'warning', message }),
      stopping: run.stopping,
    });
    if (result.outcome === 'failed') return failHost(run, preferred, createHostFailure(name, result.message));
  } catch (error) {
    return failHost(run, master, toHostFailure(from, error));
  }
  run.emit({
    type: 'changed',
    host: name,
    what: `became MASTER of ${formatInstanceNames(move.instances)}`,
    changes: [],
  });
  return (await refreshAgent(run, master)) && (await refreshAgent(run, preferred));
}

function getRunningInstances({ facts }: HostRun): AgentState['vrrp']['instances'] {
  return facts.agent?.state?.vrrp.instances ?? [];
}

function getRole(host: HostRun, instance: string): string | undefined {
  return getRunningInstances(host).find(({ name }) => name === instance)?.state;
}

function getPriority({ target }: HostRun, instance: string): number {
  return target.wanted.director?.instances.find(({ name }) => name === instance)?.priority ?? 0;
}
