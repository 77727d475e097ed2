/** Converts a VRRP instance of a Config back to the keys of the topology file. */
import { type Address, getFamily, getHostPrefix } from '../../address.ts';
import { formatRouteDestination } from '../../route.ts';
import type { DirectorConfig } from '../config.ts';
import type { InstanceConfig, VipConfig } from '../vrrp-instance.ts';
import { type Settings, toNamedSettings } from './setting.ts';

export function describeInstance(instance: InstanceConfig, directors: readonly DirectorConfig[]): object {
  const { vrid, vips, extraVips, routes, speakers, foreignPeers, multicastGroup, virtualMac, ...rest } = instance;
  const [first, ...others] = new Set(speakers.map((speaker) => speaker.interface));
  return {
    vrid,
    vips: vips.map(describeVip),
    extraVips: extraVips.map(describeVip),
    routes: routes?.map((route) => ({ ...route, destination: formatRouteDestination(route), prefixLength: null })),
    priority: toNamedSettings(speakers.map(({ director, priority }) => [director, priority])),
    interface: others.length === 0 ? first : null,
    source: describeChosenSources(instance, directors),
    peers: foreignPeers,
    ...rest,
    multicastGroup: instance.transport === 'multicast' ? multicastGroup : null,
    virtualMac: { ...virtualMac, transmitFrom: virtualMac.enabled ? virtualMac.transmitFrom : null },
    perDirector: others.length === 0 ? null : describeOwnInterfaces(instance, directors),
    name: null,
    family: null,
  };
}

/** Lists the directors that do not use their first interface, which is the default. */
function describeOwnInterfaces({ speakers }: InstanceConfig, directors: readonly DirectorConfig[]): Settings | null {
  const own = speakers.filter(
    (speaker) => directors.find(({ name }) => name === speaker.director)?.dips[0]?.interface !== speaker.interface,
  );
  return own.length === 0
    ? null
    : toNamedSettings(own.map((speaker) => [speaker.director, { interface: speaker.interface }]));
}

/** Returns the source addresses that the directors would not use by default. */
function describeChosenSources(
  { speakers, family, transport }: InstanceConfig,
  directors: readonly DirectorConfig[],
): Address | Address[] | null {
  const usesLinkLocal = family === 6 && transport === 'multicast';
  const chosen = speakers.filter((speaker) => {
    const dips = directors.find(({ name }) => name === speaker.director)?.dips ?? [];
    const first = dips.find((dip) => dip.interface === speaker.interface && getFamily(dip.address) === family);
    return speaker.source !== (usesLinkLocal ? null : first?.address);
  });
  const sources = chosen.flatMap(({ source }) => source ?? []);
  return sources.length > 1 ? sources : (sources[0] ?? null);
}

export function describeVip({ address, prefixLength, scope, ...rest }: VipConfig): string | object {
  const prefixed = prefixLength === getHostPrefix(address) ? address : `${address}/${prefixLength}`;
  const isPlain = scope === 'global' && Object.values(rest).every((value) => value === null);
  return isPlain ? prefixed : { address: prefixed, scope, ...rest };
}
