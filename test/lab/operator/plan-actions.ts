/** Draws a sequence of operator actions from a seed, and computes the cluster that each action must leave behind. */
import * as fc from 'fast-check';
import type { Machine } from '../../../vm-lab/hosts-and-addresses.ts';
import {
  type ClusterModel,
  INITIAL_CLUSTER,
  listServingRealservers,
  SECOND_VIP,
  type TopologyModel,
  toggleName,
  WEB_MACHINES,
} from './cluster-model.ts';

type Operation =
  | { readonly type: 'apply'; readonly topology: TopologyModel; readonly mustBeRefused: boolean }
  | { readonly type: 'rollback'; readonly topology: TopologyModel }
  | { readonly type: 'drain' | 'undrain'; readonly realserver: string }
  | { readonly type: 'failover' }
  | { readonly type: 'reboot'; readonly machine: Machine };

interface Action {
  readonly title: string;
  readonly operation: Operation;
  readonly after: ClusterModel;
}

export interface PlannedAction extends Action {
  readonly kind: string;
  readonly before: ClusterModel;
  /** When to kill the first run, in ms after its start. null if the command runs only once. */
  readonly killAfterMs: number | null;
}

/** An apply in the lab takes several seconds, so a kill within this time can hit any of its stages. */
const MAX_KILL_DELAY_MS = 9_000;

function change(cluster: ClusterModel, title: string, edit: Partial<TopologyModel>): Action {
  const topology = { ...cluster.topology, ...edit };
  const after = { ...cluster, topology, earlier: [...cluster.earlier, cluster.topology] };
  return { title, operation: { type: 'apply', topology, mustBeRefused: false }, after };
}

function listAdditions(cluster: ClusterModel) {
  const { realservers, services } = cluster.topology;
  const unused = WEB_MACHINES.filter((machine) => realservers.every((used) => used.machine !== machine));
  const addService = change(cluster, 'add a service', { services: [...services, { name: 'blog', vip: SECOND_VIP }] });
  return [
    ...unused.map((machine) =>
      change(cluster, `add ${machine}`, { realservers: [...realservers, { name: machine, machine, weight: 1 }] }),
    ),
    ...(services.length === 1 ? [addService] : []),
  ];
}

function listRemovals(cluster: ClusterModel) {
  const { realservers, services } = cluster.topology;
  const serving = listServingRealservers(cluster);
  return [
    ...(serving.length > 1 ? serving : []).map((removed) =>
      change(cluster, `remove ${removed.name}`, { realservers: realservers.filter((kept) => kept !== removed) }),
    ),
    ...(services.length > 1 ? [change(cluster, 'remove a service', { services: services.slice(0, 1) })] : []),
  ];
}

function renameItem<Item extends { name: string }>(items: readonly Item[], renamed: Item) {
  return items.map((item) => (item === renamed ? { ...item, name: toggleName(item.name) } : item));
}

function listRenames(cluster: ClusterModel) {
  const { instance, realservers, services } = cluster.topology;
  return [
    change(cluster, `rename instance ${instance}`, { instance: toggleName(instance) }),
    ...realservers.map((item) =>
      change(cluster, `rename ${item.name}`, { realservers: renameItem(realservers, item) }),
    ),
    ...services.map((item) => change(cluster, `rename service ${item.name}`, { services: renameItem(services, item) })),
  ];
}

function listWeightChanges(cluster: ClusterModel) {
  const { realservers } = cluster.topology;
  return realservers.map((changed) =>
    change(cluster, `change the weight of ${changed.name}`, {
      realservers: realservers.map((item) => (item === changed ? { ...item, weight: (item.weight % 3) + 1 } : item)),
    }),
  );
}

function listModeChanges(cluster: ClusterModel) {
  return (['dr', 'tun', 'nat'] as const)
    .filter((mode) => mode !== cluster.topology.mode)
    .map((mode) => change(cluster, `change the mode from ${cluster.topology.mode} to ${mode}`, { mode }));
}

function listBrokenChecks(cluster: ClusterModel): Action[] {
  const topology = { ...cluster.topology, checkPath: '/no-such-page' };
  return [{ title: 'break the check', operation: { type: 'apply', topology, mustBeRefused: true }, after: cluster }];
}

function listDrains(cluster: ClusterModel): Action[] {
  const canDrain = listServingRealservers(cluster).length > 1;
  return cluster.topology.realservers.flatMap(({ name, machine }) => {
    const isDrained = cluster.drained.includes(machine);
    if (!isDrained && !canDrain) return [];
    const type = isDrained ? 'undrain' : 'drain';
    const drained = isDrained ? cluster.drained.filter((other) => other !== machine) : [...cluster.drained, machine];
    return [{ title: `${type} ${name}`, operation: { type, realserver: name }, after: { ...cluster, drained } }];
  });
}

function listFailovers(cluster: ClusterModel): Action[] {
  return [{ title: 'fail over', operation: { type: 'failover' }, after: cluster }];
}

function listReboots(cluster: ClusterModel): Action[] {
  return ['lb1', 'lb2', ...cluster.topology.realservers.map(({ machine }) => machine)].map((machine) => ({
    title: `reboot ${machine}`,
    operation: { type: 'reboot', machine },
    after: cluster,
  }));
}

/** A rollback never removes a drained realserver here, because the model does not say what becomes of that drain. */
function listRollbacks(cluster: ClusterModel): Action[] {
  return cluster.earlier.slice(-3).flatMap((topology) => {
    const { after } = change(cluster, '', topology);
    const keepsDrained = cluster.drained.every((machine) => topology.realservers.some((rs) => rs.machine === machine));
    const differs = JSON.stringify(topology) !== JSON.stringify(cluster.topology);
    const isPossible = differs && keepsDrained && listServingRealservers(after).length > 0;
    return isPossible ? [{ title: 'roll back', operation: { type: 'rollback', topology }, after }] : [];
  });
}

const KINDS = {
  add: listAdditions,
  remove: listRemovals,
  rename: listRenames,
  reweight: listWeightChanges,
  mode: listModeChanges,
  'broken check': listBrokenChecks,
  drain: listDrains,
  failover: listFailovers,
  reboot: listReboots,
  rollback: listRollbacks,
};

/**
 * The kinds are dealt like shuffled cards, so that a long run has each of them equally often. A kind that is impossible
 * at its turn, such as a rollback before any change, waits for a later turn. A third of the commands are killed once.
 */
export async function planActions(count: number, seed: number): Promise<PlannedAction[]> {
  const names = Object.keys(KINDS);
  const shuffled = fc.noBias(fc.shuffledSubarray(names, { minLength: names.length }));
  const deck = (await fc.sample(shuffled, { seed, numRuns: Math.ceil(count / names.length) + 1 })).flat();
  const dice = fc.record({ choice: fc.nat(), kill: fc.nat(2), delayMs: fc.nat(MAX_KILL_DELAY_MS) });
  let before = INITIAL_CLUSTER;
  return (await fc.sample(fc.noBias(dice), { seed, numRuns: count })).map(({ choice, kill, delayMs }) => {
    const [kind] = deck.splice(
      deck.findIndex((name) => KINDS[name](before).length > 0),
      1,
    );
    const candidates = KINDS[kind](before);
    const action = candidates[choice % candidates.length];
    const killAfterMs = kill === 0 && kind !== 'reboot' ? delayMs : null;
    const planned = { ...action, kind, before, killAfterMs };
    before = action.after;
    return planned;
  });
}
