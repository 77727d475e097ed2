/** Counts the connection entries of a draining realserver in the directors' states. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { type MergedDrainSettings, mergeDrainSettings } from '../../../model/config/drain-settings.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { type ConnectionCounts, countConnections, findActiveDrain } from '../../../model/status/drain.ts';
import { findExternalVipHolders, findExternalVipInterface } from '../../../model/status/external-vips.ts';
import type { DrainTarget } from './drain-plan.ts';

export interface RemainingConnections extends ConnectionCounts {
  readonly director: string;
}

export function isDrainedAt(state: AgentState, { realserver, services }: DrainTarget): boolean {
  return services.every((service) => findActiveDrain(state, realserver, service) !== undefined);
}

export interface DrainProgress {
  readonly isEmpty: boolean;
  readonly left: readonly RemainingConnections[];
}

/**
 * Computes the progress of a drain from the remaining connection entries. Inactive entries count too, because UDP
 * entries are always inactive and a client may reuse its port during FIN_WAIT and TIME_WAIT. Inactive entries that were
 * synced to a BACKUP also count, because the BACKUP can become MASTER at any time.
 */
export function getDrainProgress(config: Config, target: DrainTarget, states: readonly AgentState[]): DrainProgress {
  return computeProgress(config, target, states, mergeDrainSettings(config, states));
}

function computeProgress(
  config: Config,
  target: DrainTarget,
  states: readonly AgentState[],
  { persistent }: MergedDrainSettings,
): DrainProgress {
  const { realserver, services } = target;
  const waiting = services.filter((name) => persistent.has(name));
  const isIdle =
    states.some((state) => isIdleLocalRealserver(state, target)) || hasOnlyStaleConnections(config, target, states);
  let isEmpty = true;
  const left = states.map((state): RemainingConnections => {
    const { active: listed, inactive, weight } = countConnections(state, realserver, services);
    const active = isIdle ? 0 : listed;
    const templates = countConnections(state, realserver, waiting).persistent;
    if (active + inactive + templates + weight > 0) isEmpty = false;
    return { director: state.director, active, inactive, persistent: templates };
  });
  return { isEmpty, left };
}

/** Returns the target's services that are not empty by {@link getDrainProgress}. */
export function findBusyServices(config: Config, target: DrainTarget, states: readonly AgentState[]): Set<string> {
  // Each service gets only its own part of the tables, so that the cost is linear in the number of services.
  const tables = states.map((state) => ({ state, byName: Map.groupBy(state.ipvs.services, ({ name }) => name) }));
  const configured = Map.groupBy(config.services, ({ name }) => name);
  const settings = mergeDrainSettings(config, states);
  const busy = target.services.filter((name) => {
    const own = tables.map(({ state, byName }) => ({
      ...state,
      ipvs: { ...state.ipvs, services: byName.get(name) ?? [] },
    }));
    const services = configured.get(name) ?? [];
    return !computeProgress({ ...config, services }, { ...target, services: [name] }, own, settings).isEmpty;
  });
  return new Set(busy);
}

/**
 * Whether only directors that get no client traffic list open connections. Sync messages can get lost, and a BACKUP that
 * has missed the end of a connection lists it as open until the TCP timeout, which is 15 minutes by default.
 */
function hasOnlyStaleConnections({ services }: Config, target: DrainTarget, states: readonly AgentState[]): boolean {
  return target.services.every((name) =>
    states
      .filter((state) => countConnections(state, target.realserver, [name]).active > 0)
      .every((state) => {
        const configured = services.find((service) => service.name === name)?.listen ?? [];
        const running = state.ipvs.services
          .filter((service) => service.name === name)
          .flatMap((service) => (service.protocol === 'fwm' ? (service.listen ?? []) : service));
        const listeners = [...configured, ...running];
        return listeners.length > 0 && listeners.every(({ address }) => isStandbyFor(address, state, states));
      }),
  );
}

/** Whether another director serves the VIP, and this director does not serve old connections after a hand-over. */
export function isStandbyFor(vip: string, own: AgentState, states: readonly AgentState[]): boolean {
  if (findExternalVipInterface(own, vip) === null) return findExternalVipHolders(states, vip).length > 0;
  const master = states
    .flatMap(({ vrrp }) => (vrrp.alive ? vrrp.instances : []))
    .find(({ state, vips }) => state === 'MASTER' && vips.includes(vip));
  const instance = own.vrrp.instances.find(({ name }) => name === master?.name);
  return (
    own.vrrp.alive && instance !== undefined && instance.state !== 'MASTER' && instance.lameDuckUntil === undefined
  );
}

/**
 * Whether this director is also the realserver being drained, and has no open connection. Its own IPVS table is
 * reliable, because all packets of these connections pass through it. Another director may still list a closed
 * connection, because both directors sync these connections.
 */
function isIdleLocalRealserver(state: AgentState, { realserver, services }: DrainTarget): boolean {
  if (state.director !== realserver || state.ipvs.delivered !== 0) return false;
  return countConnections(state, realserver, services).active === 0;
}

/** Formats the connection entries, such as `12 active, 30 inactive on lb1; none on lb2`. */
export function formatRemaining(left: readonly RemainingConnections[]): string {
  return left.map((item) => `${formatCounts(item)} on ${item.director}`).join('; ');
}

function formatCounts({ active, inactive, persistent }: ConnectionCounts): string {
  const parts = [
    ...(active > 0 ? [`${active} active`] : []),
    ...(inactive > 0 ? [`${inactive} inactive`] : []),
    ...(persistent > 0 ? [`${persistent} persistent`] : []),
  ];
  return parts.length === 0 ? 'none' : parts.join(', ');
}
