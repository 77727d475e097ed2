/** Checks whether hosts selected by `destroy --limit` are still in use by the rest of the cluster. Does no I/O. */

import { listAnnouncementsOf } from '../../../model/config/bgp.ts';
import type { Config } from '../../../model/config/config.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { countConnections } from '../../../model/status/drain.ts';
import type { DrainTarget } from '../drain/drain-plan.ts';
import { formatRemaining, isDrainedAt } from '../drain/progress.ts';
import { findExternalVipRisks } from './external-vip-holders.ts';

export interface InUseReason {
  readonly why: string;
  readonly hint: string;
}

/**
 * Lists the reasons why the given hosts cannot be removed from the running cluster.
 * @param states - the states of all directors that could be read
 * @param empty - the realservers that are known to have no client, whatever entries the directors count
 */
export function findInUseReasons(
  config: Config,
  states: readonly AgentState[],
  hosts: readonly string[],
  empty: ReadonlySet<string> = new Set(),
): InUseReason[] {
  const isLast = config.directors.every(({ name }) => hosts.includes(name));
  if (isLast)
    return [
      { why: 'no director would remain', hint: 'to remove the whole cluster, run lvsctl destroy without --limit' },
    ];
  return hosts.flatMap((host) => [
    ...states.flatMap((state) => checkRealserverInUse(getWholeDrainTarget(config, host), state, empty.has(host))),
    ...states.filter(({ director }) => director === host).flatMap(checkDirectorInUse),
    ...checkExternalVips(config, states, host),
    ...checkAnnouncements(config, states, host),
  ]);
}

function checkAnnouncements(config: Config, states: readonly AgentState[], host: string): InUseReason[] {
  if (states.some(({ director, bgp }) => director === host && bgp?.withdrawal !== undefined)) return [];
  return listAnnouncementsOf(config, host).map(({ name }) => ({
    why: `${host} announces ${name} by BGP`,
    hint: `lvsctl withdraw ${host}`,
  }));
}

function checkExternalVips(config: Config, states: readonly AgentState[], host: string): InUseReason[] {
  if (!states.some(({ director }) => director === host)) return [];
  const hint = 'lvsctl status shows which directors have the external VIPs';
  return findExternalVipRisks(config, states, host).objections.map((why) => ({ why, hint }));
}

export function getWholeDrainTarget({ services }: Config, realserver: string): DrainTarget {
  const own = services.filter(({ realservers }) => realservers.some(({ name }) => name === realserver));
  return { realserver, services: own.map(({ name }) => name), isWhole: true };
}

function checkRealserverInUse(target: DrainTarget, state: AgentState, isEmpty: boolean): InUseReason[] {
  const { realserver, services } = target;
  const { director } = state;
  if (!isDrainedAt(state, target))
    return [{ why: `${realserver} is not drained on ${director}`, hint: `lvsctl drain ${realserver} --wait` }];
  const { active, inactive, persistent } = countConnections(state, realserver, services);
  if (isEmpty || active + inactive + persistent === 0) return [];
  const left = formatRemaining([{ director, active, inactive, persistent }]);
  return [{ why: `${realserver} still has connections: ${left}`, hint: `lvsctl drain ${realserver} --wait` }];
}

function checkDirectorInUse({ director, vrrp }: AgentState): InUseReason[] {
  return vrrp.instances.flatMap(({ name, state, lameDuckUntil }) => {
    if (state === 'MASTER') return { why: `${director} is MASTER of ${name}`, hint: `lvsctl failover ${name}` };
    if (lameDuckUntil === undefined) return [];
    return {
      why: `${director} still serves connections of ${name}`,
      hint: 'wait until lvsctl status no longer shows "lame duck" for this director',
    };
  });
}

/** Whether a director still forwards the last connections of a removed realserver that has these addresses. */
export function hasDrainingDestination({ ipvs }: AgentState, addresses: readonly string[]): boolean {
  const destinations = ipvs.services.flatMap((service) => service.destinations);
  return ipvs.leaving.length > 0 && destinations.some(({ address }) => addresses.includes(address));
}
