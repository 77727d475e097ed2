/**
 * Converts a Config back to the keys of the topology file, with all defaults filled in. It is the inverse of
 * resolve/. Plans compare two results, and the history uses the result if it has no topology file for a configuration.
 * The result has no SSH settings and no inventory, because these belong to an operator and not to the cluster.
 */
import { type Address, formatEndpoint, getFamily } from '../../address.ts';
import type { AlertsConfig, Config, DirectorConfig, RealserverConfig } from '../config.ts';
import { getSyncThreshold } from '../connection-sync.ts';
import { omitUnusedDestinations, type WithVariants } from '../per-director.ts';
import { announcement, type BgpConfig, peer } from '../schema/bgp.ts';
import { ipvs, sync } from '../schema/cluster-settings.ts';
import { director, realserver } from '../schema/hosts.ts';
import { script } from '../schema/track-script.ts';
import { describeVip } from '../schema/vip.ts';
import { instance, syncGroup } from '../schema/vrrp-instance.ts';
import type { InstanceConfig } from '../vrrp-instance.ts';
import { describeService } from './describe-service.ts';
import { areSettingsEqual, isSettings, type Settings, toNamedSettings, toSettings } from './setting.ts';

export function describeConfig(config: Config): Settings {
  const { cluster, directors, realservers, scripts, instances, syncGroups, alerts, dns, services, ...rest } = config;
  return toSettings({
    cluster,
    directors: describeByName(directors, describeDirector),
    realservers: describeByName(realservers, describeRealserver),
    groups: describeGroups(realservers),
    scripts: describeByName(scripts, (own) => ({ ...script.describe(own), name: null })),
    vrrp: describeByName(instances, (instance) => describeInstance(instance, directors)),
    syncGroups: describeByName(syncGroups, (own) => ({ ...syncGroup.describe(own), name: null })),
    services: describeByName(services, (service) => describeService(omitUnusedDestinations(service))),
    ...rest,
    bgp: config.bgp && describeBgp(config.bgp, directors.length),
    sync: { ...sync.describe(config.sync), threshold: getSyncThreshold(config.sync), byPackets: null },
    ipvs: { ...ipvs.describe(config.ipvs), sysctl: toNamedSettings(Object.entries(config.ipvs.sysctl)) },
    alerts: describeAlerts(alerts),
    dns: toNamedSettings(Object.entries(dns)),
    ssh: null,
    inventory: null,
  });
}

function describeByName<Item extends { readonly name: string }>(
  items: readonly WithVariants<Item>[],
  describe: (item: Item) => object,
): Settings {
  return toNamedSettings(items.map((item) => [item.name, describeWithVariants(item, describe)]));
}

/** Describes an item, and under `per_director` the keys that differ on each director. */
function describeWithVariants<Item extends object>(
  item: WithVariants<Item>,
  describe: (item: Item) => object,
): Settings {
  const shared = toSettings(describe({ ...item, perDirector: undefined }));
  const described = shared.get('per_director');
  const perDirector = new Map(isSettings(described) ? described : []);
  for (const [director, variant] of Object.entries(item.perDirector ?? {})) {
    const own = [...toSettings(describe(variant))].filter(([key, value]) => !areSettingsEqual(value, shared.get(key)));
    const earlier = perDirector.get(director);
    perDirector.set(director, new Map([...(isSettings(earlier) ? earlier : []), ...own]));
  }
  return perDirector.size === 0 ? shared : new Map([...shared, ['per_director', perDirector]]);
}

function describeDirector({ dips, sysctl, ...rest }: DirectorConfig): object {
  const byInterface = [...Map.groupBy(dips, (dip) => dip.interface)];
  return {
    dip: toNamedSettings(byInterface.map(([name, own]) => [name, unwrapSingle(own.map(({ address }) => address))])),
    ...director.describe(rest),
    sysctl: toNamedSettings(Object.entries(sysctl)),
    name: null,
    ssh: null,
  };
}

function describeRealserver({ rips, sysctl, externalGateway, unmanaged, ...rest }: RealserverConfig): object {
  return {
    rip: unwrapSingle(rips),
    ...realserver.describe(rest),
    gateway: externalGateway ? 'external' : rest.gateway,
    managed: unmanaged ? false : null,
    sysctl: toNamedSettings(Object.entries(sysctl)),
    name: null,
    groups: null,
    ssh: null,
  };
}

function unwrapSingle(items: readonly string[]): string | readonly string[] {
  return items.length === 1 ? (items[0] ?? items) : items;
}

function describeGroups(realservers: readonly RealserverConfig[]): Settings {
  const memberships = realservers.flatMap(({ name, groups }) => groups.map((group) => ({ group, name })));
  const byGroup = [...Map.groupBy(memberships, ({ group }) => group)];
  return toNamedSettings(byGroup.map(([group, members]) => [group, members.map(({ name }) => name)]));
}

function describeAlerts({ smtp, webhook, ...rest }: AlertsConfig): object {
  return {
    smtp: smtp && { ...smtp, server: formatEndpoint(smtp.server, smtp.port), port: null },
    webhook: webhook && {
      ...webhook,
      url: webhook.urlReference ?? webhook.url,
      urlReference: null,
      format: webhook.format ?? 'json',
      headers: toNamedSettings(Object.entries(webhook.headers)),
    },
    ...rest,
  };
}

function describeBgp({ daemon, asn, peers, announcements }: BgpConfig, directorCount: number): object {
  const omitIfAll = (names: readonly string[]): readonly string[] | null =>
    names.length === directorCount ? null : names;
  const describedPeers = peers.map(
    ({ name, ...own }) =>
      [name, { ...peer.describe(own), bfd: own.bfd ?? false, directors: omitIfAll(own.directors) }] as const,
  );
  return {
    daemon,
    asn,
    peers: daemon === 'external' ? null : toNamedSettings(describedPeers),
    announce: toNamedSettings(
      announcements.map(({ name, ...own }) => [
        name,
        { ...announcement.describe(own), directors: omitIfAll(own.directors) },
      ]),
    ),
  };
}

function describeInstance(config: InstanceConfig, directors: readonly DirectorConfig[]): object {
  const { vrid, vips, speakers, multicastGroup, virtualMac, ...rest } = config;
  const [first, ...others] = new Set(speakers.map((speaker) => speaker.interface));
  return {
    vrid,
    vips: vips.map(describeVip),
    priority: toNamedSettings(speakers.map(({ director, priority }) => [director, priority])),
    interface: others.length === 0 ? first : null,
    source: describeChosenSources(config, directors),
    ...instance.describe(rest),
    multicastGroup: config.transport === 'multicast' ? multicastGroup : null,
    virtualMac: { ...virtualMac, transmitFrom: virtualMac.enabled ? virtualMac.transmitFrom : null },
    perDirector: others.length === 0 ? null : describeOwnInterfaces(config, directors),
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
