/**
 * Converts a Config back to the keys of the topology file, with all defaults filled in. It is the inverse of
 * resolve/. Plans compare two results, and the history uses the result if it has no topology file for a configuration.
 * The result has no SSH settings and no inventory, because these belong to an operator and not to the cluster.
 */

import { formatEndpoint } from '../../address.ts';
import type { AlertsConfig, Config, DirectorConfig, IpvsConfig, RealserverConfig } from '../config.ts';
import { getSyncThreshold } from '../connection-sync.ts';
import { omitUnusedDestinations, type WithVariants } from '../per-director.ts';
import { describeBgp } from './describe-bgp.ts';
import { describeInstance, describeVip } from './describe-instance.ts';
import { describeService } from './describe-service.ts';
import { areSettingsEqual, formatDuration, isSettings, type Settings, toNamedSettings, toSettings } from './setting.ts';

export function describeConfig(config: Config): Settings {
  const { cluster, directors, realservers, scripts, instances, syncGroups, ipvs, alerts, dns, services, ...rest } =
    config;
  return toSettings({
    cluster,
    directors: describeByName(directors, describeDirector),
    realservers: describeByName(realservers, describeRealserver),
    groups: describeGroups(realservers),
    scripts: describeByName(scripts, (script) => ({ ...script, name: null })),
    vrrp: describeByName(instances, (instance) => describeInstance(instance, directors)),
    syncGroups: describeByName(syncGroups, (group) => ({ ...group, name: null })),
    services: describeByName(services, (service) => describeService(omitUnusedDestinations(service))),
    ...rest,
    bgp: config.bgp && describeBgp(config.bgp, directors.length),
    sync: { ...config.sync, threshold: getSyncThreshold(config.sync), byPackets: null },
    ipvs: describeIpvs(ipvs),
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

function describeDirector({ dips, vips, sysctl, ...rest }: DirectorConfig): object {
  const byInterface = [...Map.groupBy(dips, (dip) => dip.interface)];
  return {
    dip: toNamedSettings(byInterface.map(([name, own]) => [name, unwrapSingle(own.map(({ address }) => address))])),
    vips: vips.map(describeVip),
    sysctl: toNamedSettings(Object.entries(sysctl)),
    ...rest,
    name: null,
    ssh: null,
  };
}

function describeRealserver({ rips, sysctl, externalGateway, unmanaged, ...rest }: RealserverConfig): object {
  return {
    rip: unwrapSingle(rips),
    ...rest,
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

function describeIpvs({ timeoutsMs, probeMarks, sysctl, ...rest }: IpvsConfig): object {
  const timeouts = Object.entries(timeoutsMs).map(([name, ms]) => [name, ms === null ? null : formatDuration(ms)]);
  return {
    timeouts: Object.fromEntries(timeouts),
    ...rest,
    probeMarks: `0x${probeMarks.base.toString(16)}/${probeMarks.prefixLength}`,
    sysctl: toNamedSettings(Object.entries(sysctl)),
  };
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
