/** Judges a drain or a maintenance while a director runs another topology than the operator's. Does no I/O. */
import type { Config } from '../../../model/config/config.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';
import { SORRY_SERVER_NAME } from '../../../model/destination-label.ts';
import type { AgentState, DestinationState } from '../../../model/status/agent-state.ts';
import { findServingRealservers } from '../../../model/status/drain.ts';
import { listServiceChecks } from '../../judge/verify/service-lookup.ts';
import { isHeard } from '../../judge/verify/state-verification.ts';

interface Target {
  readonly realserver: string;
  readonly services: readonly string[];
  readonly isWhole: boolean;
}

/**
 * A drain goes by name, so it would miss a host that the director knows under another name.
 * @param matters - says whether to report a host with these names in the running configuration and in the topology
 */
export function findOtherNames(
  { realservers }: Config,
  { ipvs }: AgentState,
  targets: readonly Target[],
  matters: (running: string, name: string) => boolean = () => true,
): string[] {
  const wanted = new Set(targets.map(({ realserver }) => realserver));
  const byAddress = Map.groupBy(
    realservers.flatMap(({ name, rips }) => rips.map((rip) => ({ name, rip }))),
    ({ rip }): string => rip,
  );
  const objections = ipvs.services.flatMap(({ destinations }) =>
    destinations.flatMap(({ name, address }) => {
      const hosts = byAddress.get(address) ?? [];
      const host = hosts.find((own) => wanted.has(own.name));
      const isOther = name !== null && name !== SORRY_SERVER_NAME && hosts.every((own) => own.name !== name);
      if (host === undefined || !isOther || !matters(name, host.name)) return [];
      return `${address} is called ${name} in the running configuration, but ${host.name} in the topology; run lvsctl apply first`;
    }),
  );
  return [...new Set(objections)];
}

/** An undrain goes by name too, so it would leave the host drained, or return another one to service. */
export function findMisnamedDrains(config: Config, state: AgentState, targets: readonly Target[]): string[] {
  const drained = new Set(state.overrides.map(({ realserver }) => realserver));
  const isWanted = (name: string): boolean => targets.some(({ realserver }) => realserver === name);
  const matters = (running: string, name: string) => !isWanted(running) && (drained.has(running) || drained.has(name));
  return findOtherNames(config, state, targets, matters);
}

/** A director must hear its peers after its maintenance, and cannot while it expects them at their former addresses. */
export function findMovedPeers({ directors }: Config, { at, exchange }: AgentState): string[] {
  return (exchange?.peers ?? []).flatMap(({ director, address, heardAt }) => {
    const hasMoved = directors.find(({ name }) => name === director)?.dips.every((dip) => dip.address !== address);
    return hasMoved && !isHeard(heardAt, at)
      ? `${director} does not answer at ${address}, and has another address in the topology; run lvsctl apply first`
      : [];
  });
}

/** A maintenance would wait in vain for the results of checks that the director does not run. */
export function findMissingChecks(config: Config, state: AgentState, targets: readonly Target[]): string[] {
  const wanted = new Map(targets.map(({ realserver, services }) => [realserver, services]));
  return selectDirectorConfig(config, state.director).services.flatMap(({ name, realservers }) => {
    const checked = new Set(listServiceChecks(state, name).map(({ realserver }) => realserver));
    const missing = realservers.find(
      (own) => own.checks.length > 0 && wanted.get(own.name)?.includes(name) && !checked.has(own.name),
    );
    return missing === undefined || state.waiting?.includes(name)
      ? []
      : `the running configuration does not check ${missing.name} in service ${name}; run lvsctl apply first`;
  });
}

/** A drain of all services also hits those in which the topology no longer has the realserver. */
export function findUnlistedQuorumLosses(
  { services }: Config,
  state: AgentState,
  targets: readonly Target[],
): string[] {
  const names = new Set<string | null>(targets.flatMap(({ realserver, isWhole }) => (isWhole ? realserver : [])));
  const entries = new Map(state.ipvs.services.map(({ name, destinations }) => [name, destinations]));
  const listed = new Map(services.map(({ name, realservers }) => [name, realservers]));
  return (state.policies ?? []).flatMap(({ name, quorum }) => {
    const all = entries.get(name) ?? [];
    const unlisted = all.filter(
      (own) => names.has(own.name) && !listed.get(name)?.some((one) => one.name === own.name),
    );
    if (unlisted.length === 0) return [];
    const serving = findServingRealservers(state, name);
    const isServing = (own: DestinationState): boolean => serving.has(own.name ?? '');
    // The table does not show the weight of a standby that waits.
    const left = all
      .filter((own) => isServing(own) && !names.has(own.name))
      .reduce((sum, { weight }) => sum + Math.max(1, weight), 0);
    const isLost = unlisted.some(isServing) && left < quorum.needed;
    return isLost ? `service ${name} of the running configuration would lose its quorum` : [];
  });
}
