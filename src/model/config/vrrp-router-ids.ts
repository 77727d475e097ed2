/**
 * Identifies a virtual router across directors and configurations. Its VIPs do that, because its name and its VRID can
 * change. A virtual router without VIPs has only its name.
 */
import type { InstanceConfig } from './vrrp-instance.ts';

/** Returns the IDs of a running or desired instance. The directors tell each other the first one. */
export function listRouterIds({
  name,
  vips,
}: {
  readonly name: string;
  readonly vips: readonly string[];
}): readonly string[] {
  return vips.length > 0 ? vips : [`instance ${name}`];
}

export function listInstanceIds({
  name,
  vips,
  extraVips,
}: Pick<InstanceConfig, 'name' | 'vips' | 'extraVips'>): readonly string[] {
  return listRouterIds({ name, vips: (vips.length > 0 ? vips : extraVips).map(({ address }) => address) });
}

export function sharesRouterId(one: Parameters<typeof listRouterIds>[0], other: typeof one): boolean {
  return listRouterIds(one).some((id) => listRouterIds(other).includes(id));
}
