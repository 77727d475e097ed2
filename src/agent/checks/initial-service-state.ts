/**
 * What a service starts from when the agent does: its slow starts go on from the weights in the kernel, and a sorry server that
 * serves is a quorum that was lost. Pure.
 */

import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { type DesiredService, desiredTable, type Policy } from '../ipvs/table/desired-table.ts';
import { servedMsOf } from '../ipvs/table/slow-start.ts';
import { destinationKey, type ServiceEntry, serviceKey } from '../wire/ipvs.ts';
import type { Quorum } from './health/quorum.ts';
import type { Member, ServiceStanding } from './health/service-health.ts';

/** @param told - of its quorum, last; between its bounds that is what it was */
export function adoptedStanding(
  service: ServiceConfig,
  weights: KernelWeights,
  nowMs: number,
  told: Quorum,
): Partial<ServiceStanding> {
  const servingSince = foundOf(service, weights).map(({ name, least, weight, isSet }): [string, number] => [
    name,
    // A weight below the configured one that a check has set may be no slow start: it shows when the check has spoken.
    nowMs - servedMsOf(least, isSet ? least : weight, service.slowStartMs),
  ]);
  const sorryServes =
    service.sorry !== null && tableOf(service, true).some((one) => (weightOf(one, 0, weights) ?? 0) > 0);
  return { quorum: sorryServes ? 'down' : told, sorryServes, servingSince: new Map(servingSince) };
}

/** By realserver, weights of which a check says what they shall be: one in a slow start had not come there yet. */
export function weightsSetByChecks(service: ServiceConfig, weights: KernelWeights): Map<string, number> {
  const set = service.slowStartMs === 0 ? [] : foundOf(service, weights).filter(({ isSet }) => isSet);
  return new Map(set.map(({ name, least }) => [name, least]));
}

/**
 * Slow starts of a former process that go on now that checks have said which weight they want.
 * @param found - as the kernel had them when this process began; who goes on is taken out
 */
export function resumed(
  standing: ServiceStanding,
  { slowStartMs }: Pick<ServiceConfig, 'slowStartMs'>,
  found: Map<string, number>,
  members: readonly Pick<Member, 'name' | 'weight'>[],
  nowMs: number,
): ServiceStanding {
  const since = members.flatMap(({ name, weight }): [string, number][] => {
    const least = found.get(name);
    return least !== undefined && weight > least ? [[name, nowMs - servedMsOf(least, weight, slowStartMs)]] : [];
  });
  for (const [name] of since) found.delete(name);
  return since.length === 0 ? standing : { ...standing, servingSince: new Map([...standing.servingSince, ...since]) };
}

interface Found {
  readonly name: string;
  /** Of all listeners; more than 0. */
  readonly least: number;
  readonly weight: number;
  readonly isSet: boolean;
}

function foundOf(service: ServiceConfig, weights: KernelWeights): Found[] {
  const table = tableOf(service, false);
  return service.realservers.flatMap(({ name, weight, checks }, index) => {
    const least = Math.min(...table.flatMap((one) => weightOf(one, index, weights) ?? []));
    if (!Number.isFinite(least) || least === 0) return [];
    return [{ name, least, weight, isSet: checks.some((check) => check.kind === 'script' && check.setsWeight) }];
  });
}

function weightOf(
  { service: { id }, destinations }: DesiredService,
  index: number,
  weights: KernelWeights,
): number | undefined {
  const destination = destinations[index];
  return destination && weights.get(`${serviceKey(id)} ${destinationKey(destination)}`);
}

/** All realservers in the order of the configuration; with `sorryServes` the sorry server before them. */
function tableOf(service: ServiceConfig, sorryServes: boolean): DesiredService[] {
  const policy: Policy = { isHeld: () => false, servedMs: () => Number.POSITIVE_INFINITY, sorryServes };
  const judge = () => ({ verdict: 'up', forMs: 0 }) as const;
  return desiredTable({ services: [service] }, { judge, policy: () => policy, overrides: [], wallMs: 0 });
}

/** By service and destination. */
type KernelWeights = ReadonlyMap<string, number>;

export function weightsIn(kernel: readonly ServiceEntry[]): KernelWeights {
  return new Map(
    kernel.flatMap(({ service: { id }, destinations }) =>
      destinations.map(
        ({ destination }) => [`${serviceKey(id)} ${destinationKey(destination)}`, destination.weight] as const,
      ),
    ),
  );
}
