/**
 * Chooses the paths that a command tests in a large cluster: all that its change can affect, and a random sample of the
 * rest. A path leads from one listener of a service to one realserver. Does no I/O.
 */
import { toCanonicalJson } from '../../../model/config/canonical-json.ts';
import type { Config } from '../../../model/config/config.ts';
import type { DestinationConfig, ServiceConfig } from '../../../model/config/virtual-service.ts';
import { serializeService } from '../../host/desired/agent-config.ts';

/** The number of unaffected paths that are tested. The agent probes that many in about a second. */
export const SAMPLE_PATHS = 256;

export type IsAffected = (service: ServiceConfig, destination: DestinationConfig) => boolean;

export interface PathSample {
  /**
   * The realservers that are not tested, by service. Listing the omitted ones lets the sample serve for two
   * configurations: whatever only the other one has is tested.
   */
  readonly omitted: ReadonlyMap<string, ReadonlySet<string>>;
  readonly tested: number;
  readonly total: number;
}

export function samplePaths(
  services: readonly ServiceConfig[],
  isAffected: IsAffected = () => false,
  random: () => number = Math.random,
): PathSample {
  const all = services.flatMap((service) =>
    service.realservers.map((destination) => ({ service, destination, size: service.listen.length, rank: random() })),
  );
  const rest = all.filter(({ service, destination }) => !isAffected(service, destination));
  // Each realserver gets one turn before any gets a second, because most faults are those of a host.
  const turns = new Map<string, number>();
  for (const path of rest.sort((a, b) => a.rank - b.rank)) {
    const turn = turns.get(path.destination.name) ?? 0;
    turns.set(path.destination.name, turn + 1);
    path.rank += turn;
  }
  const omitted = new Map<string, Set<string>>();
  let sampled = 0;
  for (const { service, destination, size } of rest.sort((a, b) => a.rank - b.rank)) {
    if (sampled < SAMPLE_PATHS) sampled += size;
    else omitted.getOrInsert(service.name, new Set()).add(destination.name);
  }
  // A realserver that a service has on several ports is tested on all of them or on none.
  for (const { service, destination } of all)
    if (omitted.get(service.name)?.has(destination.name) && isAffected(service, destination))
      omitted.get(service.name)?.delete(destination.name);
  const tested = all.filter(({ service, destination }) => !omitted.get(service.name)?.has(destination.name));
  const count = (paths: typeof all): number => paths.reduce((sum, { size }) => sum + size, 0);
  return { omitted, tested: count(tested), total: count(all) };
}

export interface ChangedHosts {
  /** The hosts whose own settings the apply changes. */
  readonly all: ReadonlySet<string>;
  /** Those that get other sysctl values. The directors' stored configuration does not contain the `sysctl` keys. */
  readonly withSysctls: ReadonlySet<string>;
}

export function findAffectedPaths(before: Config, after: Config, hosts: ChangedHosts): IsAffected {
  const hasDirectorSysctls = after.directors.some(({ name }) => hosts.withSysctls.has(name));
  if (hasDirectorSysctls || describeSharedSettings(before) !== describeSharedSettings(after)) return () => true;
  const changedVips = new Set<string>(
    listChanged(before.instances, after.instances).flatMap(({ vips, extraVips }) =>
      [...vips, ...extraVips].map(({ address }) => address),
    ),
  );
  const previous = new Map(before.services.map((service) => [service.name, service]));
  const changed = new Map(
    after.services.map((service) => {
      const hasChangedVip = service.listen.some(({ address }) => changedVips.has(address));
      const own = hasChangedVip ? service.realservers : listChangedDestinations(previous.get(service.name), service);
      return [service.name, new Set(own.map(({ name }) => name))];
    }),
  );
  // A new service also changes its hosts, which does not put all their other services in doubt.
  const explained = new Set([...changed.values()].flatMap((names) => [...names]));
  const withoutLogin = ({ realservers }: Config) => realservers.map((host) => ({ ...host, ssh: {}, sysctl: {} }));
  const realservers = new Set([
    ...listChanged(withoutLogin(before), withoutLogin(after)).map(({ name }) => name),
    ...[...hosts.all].filter((name) => !explained.has(name)),
    ...hosts.withSysctls,
  ]);
  return (service, { name }) => realservers.has(name) || (changed.get(service.name)?.has(name) ?? true);
}

function describeSharedSettings({ directors, firewall, ipvs }: Config): string {
  return toCanonicalJson([directors.map((director) => ({ ...director, ssh: {}, sysctl: {} })), firewall, ipvs]);
}

function listChangedDestinations(
  before: ServiceConfig | undefined,
  after: ServiceConfig,
): readonly DestinationConfig[] {
  if (before === undefined) return after.realservers;
  if (serializeService(before) === serializeService(after)) return [];
  const describe = (service: ServiceConfig): string => toCanonicalJson({ ...service, realservers: [] });
  return describe(before) === describe(after) ? listChanged(before.realservers, after.realservers) : after.realservers;
}

/** Returns the items of `after` that are new or different. */
function listChanged<Item>(before: readonly Item[], after: readonly Item[]): Item[] {
  const known = new Set(before.map((item) => toCanonicalJson(item)));
  return after.filter((item) => !known.has(toCanonicalJson(item)));
}
