/**
 * Plans a drain: resolves names to realservers and services, checks drain policy, and builds the agent requests. Does no I/O.
 */

import type { Config } from '../../../model/config/config.ts';
import {
  findDrainObjections as findServiceObjections,
  withOverriddenWeights,
} from '../../../model/config/drain-policy.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';
import { suggestName } from '../../../model/config/suggest-name.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { getDestinationLabel } from '../../../model/destination-label.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { findActiveDrain, findServingRealservers, isManualWeight } from '../../../model/status/drain.ts';
import { findWriter, isListed } from '../../../model/status/roles-and-standbys.ts';
import { findOtherNames, findUnlistedQuorumLosses } from './unapplied-topology.ts';

export interface DrainRequest {
  /** The realservers to drain. Each entry is a realserver name, a group name, or a pattern with * and ?. */
  readonly names: readonly string[];
  /** The services in which to drain the realservers, or null for all services that use these realservers. */
  readonly services: readonly string[] | null;
}

/** A realserver and the services in which it is drained or undrained. */
export interface DrainTarget {
  readonly realserver: string;
  readonly services: readonly string[];
  /** Whether the drain covers all services, including ones that are added later. */
  readonly isWhole: boolean;
}

/** Thrown when a requested realserver, group or service does not exist. */
export class UnknownNamesError extends Error {
  override name = 'UnknownNamesError';
  readonly hints: readonly string[];

  constructor(problems: readonly string[], hints: readonly string[]) {
    super(problems.join('; '));
    this.hints = hints;
  }
}

/**
 * Returns the realservers and services that a drain request refers to. Uses only the topology and contacts no host.
 * @throws UnknownNamesError that lists every unknown name
 */
export function resolveDrainTargets(config: Config, { names, services }: DrainRequest): DrainTarget[] {
  const known = config.services.map(({ name }) => name);
  const unknownServices = (services ?? []).filter((service) => !known.includes(service));
  const matches = names.map((name) => ({ name, realservers: matchRealservers(config, name) }));
  const problems = [
    ...unknownServices.map((service) => `unknown service ${service}${formatSuggestion(service, known)}`),
    ...matches.flatMap(({ name, realservers }) => (realservers.length === 0 ? describeUnknownName(config, name) : [])),
  ];
  if (problems.length > 0)
    throw new UnknownNamesError(problems, [formatKnownNames(config, unknownServices.length > 0)]);
  const isWhole = services === null;
  const targets = new Map<string, DrainTarget>();
  for (const { name, realservers } of matches) {
    const found = realservers
      .map((realserver) => ({ realserver, services: findServices(config, realserver, services), isWhole }))
      .filter((candidate) => candidate.services.length > 0);
    if (found.length === 0)
      problems.push(
        services === null
          ? `${name} is not used by any service`
          : `${name} is not used by service ${services.join(' or ')}`,
      );
    for (const target of found) targets.set(target.realserver, target);
  }
  if (problems.length > 0) throw new UnknownNamesError(problems, [formatKnownNames(config, true)]);
  return [...targets.values()];
}

function matchRealservers({ realservers }: Config, name: string): string[] {
  if (/[*?]/.test(name)) {
    const pattern = RegExp.escape(name).replaceAll('\\*', '.*').replaceAll('\\?', '.');
    return realservers
      .filter((realserver) => new RegExp(`^${pattern}$`).test(realserver.name))
      .map((realserver) => realserver.name);
  }
  return realservers
    .filter((realserver) => realserver.name === name || realserver.groups.includes(name))
    .map((realserver) => realserver.name);
}

function findServices(config: Config, realserver: string, services: DrainRequest['services']): string[] {
  return config.services
    .filter(({ name }) => services === null || services.includes(name))
    .filter(({ realservers }) => realservers.some(({ name }) => name === realserver))
    .map(({ name }) => name);
}

function describeUnknownName(config: Config, name: string): string[] {
  if (/[*?]/.test(name)) return [`no realserver matches ${name}`];
  return [`unknown realserver or group ${name}${formatSuggestion(name, listRealserverAndGroupNames(config))}`];
}

function listRealserverAndGroupNames({ realservers }: Config): string[] {
  return [...new Set(realservers.flatMap(({ name, groups }) => [name, ...groups]))];
}

function formatSuggestion(written: string, known: readonly string[]): string {
  const found = suggestName(written, known);
  return found === null ? '' : `; did you mean ${found}?`;
}

const MAX_LISTED_NAMES = 20;

function formatKnownNames(config: Config, alsoServices: boolean): string {
  const names = listRealserverAndGroupNames(config);
  const more = names.length > MAX_LISTED_NAMES ? `, and ${names.length - MAX_LISTED_NAMES} more` : '';
  const services = alsoServices ? `; services: ${config.services.map(({ name }) => name).join(', ')}` : '';
  return `realservers and groups in the topology: ${names.slice(0, MAX_LISTED_NAMES).join(', ')}${more}${services}`;
}

export function findDrainObjections(
  config: Config,
  states: readonly AgentState[],
  targets: readonly DrainTarget[],
): string[] {
  return collectObjections(states, (state) => {
    const own = selectDirectorConfig(config, state.director);
    const listed = own.services.flatMap((service) => {
      // Skip realservers that are already drained on this director: draining them again changes nothing.
      const leaving = new Set(
        targets
          .filter(isDrainedFrom(service))
          .map(({ realserver }) => realserver)
          .filter((realserver) => findActiveDrain(state, realserver, service.name) === undefined),
      );
      const current = withOverriddenWeights(service, state.overrides);
      return findServiceObjections(current, leaving, findServingRealservers(state, service.name));
    });
    return [...findOtherNames(config, state, targets), ...listed, ...findUnlistedQuorumLosses(own, state, targets)];
  });
}

/**
 * Lists the services whose other realservers lack the quorum. Unlike {@link findDrainObjections}, it also judges a
 * target that is already drained or down.
 * @param couldServe - whether the service misses the target
 */
export function findQuorumGaps(
  config: Config,
  states: readonly AgentState[],
  targets: readonly DrainTarget[],
  couldServe: (state: AgentState, realserver: string, service: string) => boolean,
): string[] {
  return collectObjections(states, (state) =>
    selectDirectorConfig(config, state.director).services.flatMap((service) => {
      if (state.waiting?.includes(service.name)) return [];
      const names = targets.filter(isDrainedFrom(service)).map(({ realserver }) => realserver);
      const missed = service.realservers.filter(
        ({ name, weight }) => names.includes(name) && weight > 0 && couldServe(state, name, service.name),
      );
      const serving = findServingRealservers(state, service.name);
      for (const realserver of missed) serving.add(getDestinationLabel(service, realserver));
      const leaving = new Set(missed.map(({ name }) => name));
      return findServiceObjections(withOverriddenWeights(service, state.overrides), leaving, serving);
    }),
  );
}

/** Merges the objections of all directors. Each one names its directors, unless it applies to all of them. */
export function collectObjections(states: readonly AgentState[], find: (state: AgentState) => string[]): string[] {
  const at = new Map<string, string[]>();
  for (const state of states) {
    for (const found of find(state)) at.getOrInsert(found, []).push(state.director);
  }
  return [...at].map(([found, directors]) =>
    directors.length === states.length ? found : `on ${directors.join(' and ')}: ${found}`,
  );
}

function isDrainedFrom({ name }: ServiceConfig): (target: DrainTarget) => boolean {
  return ({ services }) => services.includes(name);
}

/**
 * Warns if the topology sets conn_reuse_mode to 0, because new connections may then reach a drained realserver. This
 * happens when a client reuses a source port that IPVS still has an entry for. The sysctl expire_nodest_conn normally
 * sends such a connection to another realserver, but older kernels ignore it when conn_reuse_mode is 0.
 */
export function findDrainWarnings({ services, ipvs }: Config, targets: readonly DrainTarget[]): string[] {
  const drainedServices = services.filter((service) => targets.some(isDrainedFrom(service)));
  if (drainedServices.length === 0 || ipvs.sysctl['conn_reuse_mode'] !== '0') return [];
  const names = drainedServices.map(({ name }) => name).join(' and ');
  return [
    `the topology sets net.ipv4.vs.conn_reuse_mode to 0: on kernels older than Linux 5.16, clients of ${names} that reuse a source port within two minutes may still reach a drained realserver`,
  ];
}

/** Warns that a drain does not let the sessions of a writer end by themselves. */
export function findWriterWarnings(states: readonly AgentState[], targets: readonly DrainTarget[]): string[] {
  return targets.flatMap(({ realserver, services }) => {
    const own = services.filter((service) =>
      states.some((state) => {
        const { realserver: writer, hasClients } = findWriter(state, service) ?? {};
        return hasClients && isListed(writer ? [writer] : [], realserver);
      }),
    );
    return own.length === 0
      ? []
      : `${realserver} is the writer of ${own.join(' and ')}, so its open connections are reset as soon as another realserver takes over`;
  });
}

/** Returns the longest `drain.timeout` of the affected services, in ms. */
export function getDrainTimeout({ services }: Config, targets: readonly DrainTarget[]): number {
  return Math.max(
    ...services.filter((service) => targets.some(isDrainedFrom(service))).map(({ drain }) => drain.timeoutMs),
  );
}

export const TIMEOUT_ACTIONS = ['stop', 'continue'] as const;
export type TimeoutAction = (typeof TIMEOUT_ACTIONS)[number];

/**
 * Whether a drain that has timed out counts as finished.
 * @param busy - the services that still have connections
 * @param chosen - the operator's choice, which overrides the topology
 */
export function continuesAfterTimeout(
  { services }: Config,
  busy: readonly string[],
  chosen: TimeoutAction | null,
): boolean {
  if (chosen !== null) return chosen === 'continue';
  const allowed = new Set(services.flatMap(({ name, drain }) => (drain.onTimeout === 'continue' ? name : [])));
  return busy.length > 0 && busy.every((name) => allowed.has(name));
}

/** The body of POST /v1/drain, without the field that names the user who requests the drain. */
export interface DrainBody {
  readonly realservers: readonly string[];
  readonly services: readonly string[] | null;
  readonly reason: string | null;
  /** When the drain ends, in epoch ms by the directors' clocks. If null, the drain lasts until `lvsctl undrain`. */
  readonly until: number | null;
}

export interface DrainSettings {
  /** The reason for the drain, or null if the user gave none. */
  readonly reason: string | null;
  /** Duration of the drain, or null if none was given. */
  readonly forMs: number | null;
}

/**
 * A realserver that is drained on every director is skipped, so that its drain keeps its requester and end time, unless
 * a new reason or duration is given.
 */
export function buildDrainBodies(
  states: readonly AgentState[],
  targets: readonly DrainTarget[],
  settings: DrainSettings,
): DrainBody[] {
  const nowMs = Math.max(0, ...states.map(({ at }) => at));
  const requests = targets.flatMap((target) => {
    const known = states.flatMap((state) => findMatchingDrain(state, target) ?? []);
    const isNew = settings.reason !== null || settings.forMs !== null || known.length < states.length;
    if (!isNew) return [];
    const newest = known.toSorted((a, b) => b.since - a.since)[0];
    return {
      realserver: target.realserver,
      services: target.isWhole ? null : target.services,
      reason: settings.reason ?? newest?.reason ?? null,
      until: settings.forMs === null ? (newest?.until ?? null) : nowMs + settings.forMs,
    };
  });
  const groups = Map.groupBy(requests, ({ services, reason, until }) => JSON.stringify([services, reason, until]));
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    const { services, reason, until } = first;
    return [{ realservers: group.map(({ realserver }) => realserver), services, reason, until }];
  });
}

/** A drain for all services and drains for single services match only a request of the same kind. */
function findMatchingDrain(state: AgentState, { realserver, services, isWhole }: DrainTarget) {
  const found = services.map((service) => findActiveDrain(state, realserver, service));
  const fits = found.every(
    (item) => item !== undefined && !isManualWeight(item) && (item.service === null) === isWhole,
  );
  return fits ? found[0] : undefined;
}

/**
 * Sorts the realservers of an undrain request into three lists:
 * - `drained`: they can be undrained.
 * - `idle`: they are not drained and have no manually set weight, so there is nothing to undo.
 * - `whole`: they were drained for all services at once, but the request names only some services. Such a drain cannot
 * be partly removed.
 */
export function classifyUndrainTargets(
  states: readonly AgentState[],
  targets: readonly DrainTarget[],
): { readonly drained: DrainTarget[]; readonly idle: DrainTarget[]; readonly whole: DrainTarget[] } {
  const findOverrides = ({ realserver, services, isWhole }: DrainTarget) =>
    states
      .flatMap(({ overrides }) => overrides)
      .filter((candidate) => candidate.realserver === realserver)
      .filter((candidate) => isWhole || candidate.service === null || services.includes(candidate.service));
  const whole = targets.filter(
    (target) => !target.isWhole && findOverrides(target).some(({ service }) => service === null),
  );
  const idle = targets.filter((target) => findOverrides(target).length === 0);
  return { drained: targets.filter((target) => !whole.includes(target) && !idle.includes(target)), idle, whole };
}
