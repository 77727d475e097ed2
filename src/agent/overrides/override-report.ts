/** Describes drains, weights and shifted shares for the events and the state. Does no I/O. */

import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { memoize } from '../../model/memoize.ts';
import type { ShareState } from '../../model/status/shares.ts';
import { getShares, getShiftedGroup, toShiftName } from '../../model/table/shares.ts';
import { findOverride, type Override } from '../../model/table/weight-override.ts';

export function nameOverride(override: Override): string {
  const group = getShiftedGroup(override);
  const kind = override.weight === 0 ? 'drain' : 'manual weight';
  return `the ${group === undefined ? kind : 'share'} of ${group ?? override.realserver}${formatServiceSuffix(override)}`;
}

export function describeOverride(override: Override): string {
  const { realserver, owner, reason, weight, until } = override;
  const group = getShiftedGroup(override);
  const ownEffect = weight === 0 ? 'is drained' : `has weight ${weight}`;
  const effect = group === undefined ? `${realserver} ${ownEffect}` : `${group} has a share of ${weight}%`;
  const end = weight === 0 || until === null ? '' : ` for ${Math.round((until - override.since) / 1000)} s`;
  return `${effect}${formatServiceSuffix(override)}${end} (${owner}${reason === null ? '' : `: ${reason}`})`;
}

function formatServiceSuffix({ service }: Override): string {
  return service === null ? '' : ` in ${service}`;
}

const selectWithShares = memoize((services: readonly ServiceConfig[]) => services.filter(({ shares }) => shares));

export function reportShares(
  services: readonly ServiceConfig[],
  overrides: readonly Override[],
  wallMs: number,
): ShareState[] {
  return selectWithShares(services).map((service) => {
    const shares = [...getShares(service, overrides, wallMs)];
    const members = Map.groupBy(service.realservers, ({ shareGroup }) => shareGroup);
    const [shift] = shares.flatMap(([name]) => findOverride(overrides, toShiftName(name), service.name, wallMs) ?? []);
    return {
      service: service.name,
      groups: shares.map(([name, percent]) => ({
        name,
        percent,
        configured: service.shares?.[name] ?? 0,
        realservers: [...new Set(members.get(name)?.map((own) => own.name))],
      })),
      shift:
        shift === undefined
          ? null
          : { owner: shift.owner, reason: shift.reason, since: shift.since, until: shift.until },
    };
  });
}
