/**
 * Builds the virtual services of the configuration. It expands realserver groups, assigns firewall marks, and applies
 * the defaults for schedulers and failure handling.
 */

import { type Family, getFamily } from '../../address.ts';
import { waitsForPersistentClients } from '../drain-policy.ts';
import { listFtpPorts } from '../ftp-helper.ts';
import type { CheckConfig } from '../health-check.ts';
import { hasSeveralPorts } from '../listeners.ts';
import { overlay, withDefaults } from '../parser/record.ts';
import { type RawCheck, resolveCheck } from '../schema/health-check.ts';
import { persistence } from '../schema/scheduler.ts';
import { realserverEntry, sorryServer } from '../schema/service-realservers.ts';
import type { RawTopology } from '../schema/topology.ts';
import { DEFAULT_FAIL_OPEN_SHARE, failBack, onFail, service } from '../schema/virtual-service.ts';
import type { DestinationConfig, ServiceConfig, SorryConfig } from '../virtual-service.ts';
import { collectAnnouncedVips } from './bgp.ts';
import { assignMarks } from './firewall-marks.ts';
import type { ResolveContext } from './resolve-context.ts';

export type RawService = RawTopology['services'][number][1];
type RawRealserverEntry = NonNullable<RawService['realservers']>[number];

/**
 * Lookup tables for building the services. They are built only once, because a topology may have thousands of services.
 */
interface Lookups {
  readonly rawTopology: RawTopology;
  readonly realservers: ReadonlyMap<string, RawTopology['realservers'][number][1]>;
  readonly groups: ReadonlyMap<string, readonly string[]>;
  readonly announcedVips: ReadonlySet<string>;
}

export function resolveServices({ rawTopology }: ResolveContext): ServiceConfig[] {
  const marks = assignMarks(rawTopology);
  const lookups: Lookups = {
    rawTopology,
    realservers: new Map(rawTopology.realservers),
    groups: new Map(rawTopology.groups),
    announcedVips: collectAnnouncedVips(rawTopology),
  };
  return rawTopology.services.map(([name, raw]) => resolveService(name, raw, marks.get(name) ?? null, lookups));
}

/**
 * Whether the scheduler has a fallback flag. Only sh and mh have this flag. It makes the scheduler choose another
 * realserver if the realserver selected by the hash is unavailable (ip_vs_sh.c, ip_vs_mh.c).
 */
export function hasFallbackFlag(scheduler: string): boolean {
  return scheduler === 'sh' || scheduler === 'mh';
}

const NO_ON_FAIL = withDefaults(onFail.keys, {});
const NO_FAIL_BACK = withDefaults(failBack.keys, {});

function resolveService(name: string, raw: RawService, mark: number | null, lookups: Lookups): ServiceConfig {
  const isAnnounced = raw.listen?.some(({ address }) => lookups.announcedVips.has(address)) ?? false;
  const scheduler = raw.scheduler ?? getDefaultScheduler(raw, isAnnounced);
  const realservers = resolveDestinations(raw, mark, lookups);
  return {
    name,
    listen: raw.listen ?? [],
    mark,
    ...(raw.fwmark?.external && { externalMark: { family: getServiceFamily(raw) } }),
    ...(isAnnounced && { announced: true }),
    ...service.store(raw),
    ...resolveFtpPorts(raw),
    scheduler: scheduler.name,
    schedulerPort: scheduler.flags.includes('port'),
    schedulerFallback: hasFallbackFlag(scheduler.name) && (scheduler.fallback ?? true),
    persistence: resolvePersistence(raw),
    realservers,
    ...(raw.shares && { shares: Object.fromEntries(raw.shares) }),
    ...(raw.one_writer && { oneWriter: true }),
    ...(realservers.some(({ standby }) => standby) && { failBack: failBack.store(raw.fail_back ?? NO_FAIL_BACK) }),
    onFail: { action: raw.on_fail?.action ?? getDefaultFailAction(raw), ...onFail.store(raw.on_fail ?? NO_ON_FAIL) },
    failOpenShare: raw.fail_open?.share ?? (raw.sorry === undefined ? DEFAULT_FAIL_OPEN_SHARE : 1),
    sorry: resolveSorry(raw, lookups.rawTopology),
  };
}

/**
 * wlc would send all connections to a group that has just got a share, until it has caught up with the others. With the
 * `port` flag, two directors could give a persistent client two realservers before its template is synced.
 */
function getDefaultScheduler(
  { persistence, shares }: RawService,
  isAnnounced: boolean,
): NonNullable<RawService['scheduler']> {
  if (!isAnnounced) return { name: shares === undefined ? 'wlc' : 'wrr', flags: [], fallback: undefined };
  return { name: 'mh', flags: persistence === undefined ? ['port'] : [], fallback: undefined };
}

function resolveFtpPorts({ ftp, mode, listen = [] }: RawService): Pick<ServiceConfig, 'ftpPorts'> {
  if (ftp === undefined) return {};
  const singlePorts = listen.flatMap((one) => (one.protocol === 'tcp' && !hasSeveralPorts(one) ? [one.port] : []));
  const ftpPorts = [...new Set(ftp === true ? singlePorts : ftp || [])];
  return ftpPorts.join() === listFtpPorts({ mode, listen }).join() ? {} : { ftpPorts };
}

/**
 * Returns the default action for a realserver that fails its health check. This is normally `quiesce` (set weight 0),
 * and `reset` for one writer. It is `remove` (delete the realserver from IPVS) if clients could not connect with weight 0:
 * - The dh scheduler refuses clients that hash to a realserver with weight 0.
 * - With `drain.persistent: wait`, persistent clients would still be sent to the failed realserver.
 */
function getDefaultFailAction(raw: RawService): ServiceConfig['onFail']['action'] {
  if (raw.one_writer) return 'reset';
  return raw.scheduler?.name === 'dh' || waitsForPersistentClients(raw) ? 'remove' : 'quiesce';
}

function resolvePersistence(raw: RawService): ServiceConfig['persistence'] {
  if (raw.persistence === undefined) return null;
  const hostBits = getServiceFamily(raw) === 6 ? 128 : 32;
  return { ...persistence.store(raw.persistence), netmask: raw.persistence.netmask ?? hostBits };
}

interface ExpandedEntry {
  /** The realserver or group that the topology names. */
  readonly source: string;
  readonly entry: RawRealserverEntry;
}

/**
 * Returns one entry for each destination of a service, with groups expanded to their members. A later entry either
 * overrides the keys of earlier ones (see {@link findOverridden}) or adds a destination.
 */
function expandRealserverEntries(raw: RawService, { rawTopology, groups }: Lookups): RawRealserverEntry[] {
  const byMember = new Map<string, ExpandedEntry[]>();
  for (const entry of listRealserverEntries(raw, rawTopology)) {
    for (const member of new Set(groups.get(entry.name) ?? [entry.name])) {
      const earlier = byMember.get(member) ?? [];
      const overridden = raw.mode === 'nat' ? findOverridden(earlier, entry, member) : earlier;
      const merged = earlier.map((other) =>
        overridden.includes(other) ? { source: entry.name, entry: mergeEntries(other.entry, entry) } : other,
      );
      const added = overridden.length > 0 ? [] : [{ source: entry.name, entry: { ...entry, name: member } }];
      byMember.set(member, [...merged, ...added]);
    }
  }
  return [...byMember.values()].flat().map(({ entry }) => entry);
}

/**
 * Finds the earlier entries of a NAT realserver that `entry` overrides. Entries with different ports are separate
 * destinations. As an exception, an entry that names the realserver overrides the port that it got from its group.
 */
function findOverridden(earlier: readonly ExpandedEntry[], entry: RawRealserverEntry, member: string): ExpandedEntry[] {
  const changesGroupPort = entry.name === member && earlier.length === 1 && earlier[0]?.source !== member;
  if (entry.port === undefined || changesGroupPort) return [...earlier];
  return earlier.filter((other) => (other.entry.port ?? entry.port) === entry.port);
}

function listRealserverEntries(raw: RawService, rawTopology: RawTopology): readonly RawRealserverEntry[] {
  if (raw.realservers !== undefined) return raw.realservers;
  if (raw.shares !== undefined) return raw.shares.map(([name]) => withDefaults(realserverEntry.keys, { name }));
  return rawTopology.realservers
    .filter(([, { rip }]) => rip.some((address) => getFamily(address) === getServiceFamily(raw)))
    .map(([name]) => withDefaults(realserverEntry.keys, { name }));
}

export function getServiceFamily({ listen: [first] = [], fwmark }: RawService): Family {
  if (first !== undefined) return getFamily(first.address);
  return fwmark?.family === 'ipv6' ? 6 : 4;
}

function mergeEntries(before: RawRealserverEntry, after: RawRealserverEntry): RawRealserverEntry {
  return { ...overlay(realserverEntry.keys, before, after), name: before.name };
}

/** A realserver with a share of its own does not count in its group. A rule reports one that is in two groups. */
function indexShareGroups(
  { shares = [] }: RawService,
  { groups }: Lookups,
): ReadonlyMap<string, { readonly shareGroup: string }> {
  const names = shares.map(([name]) => name).toSorted((a, b) => Number(groups.has(b)) - Number(groups.has(a)));
  return new Map(
    names.flatMap((shareGroup) => (groups.get(shareGroup) ?? [shareGroup]).map((member) => [member, { shareGroup }])),
  );
}

function resolveDestinations(raw: RawService, mark: number | null, lookups: Lookups): DestinationConfig[] {
  const { rawTopology, realservers } = lookups;
  const markPort = getMarkProbePort(raw, mark);
  const resolve = (check: RawCheck): CheckConfig => resolveCheck(check, rawTopology.check_defaults);
  const shared = raw.checks.map(resolve);
  const shareGroups = indexShareGroups(raw, lookups);
  return expandRealserverEntries(raw, lookups).flatMap((entry) => {
    const realserver = realservers.get(entry.name);
    // Prefer the realserver's address in the address family of the service. If there is no such address, a validation
    // rule reports the error.
    const address =
      realserver?.rip.find((candidate) => getFamily(candidate) === getServiceFamily(raw)) ?? realserver?.rip[0];
    if (realserver === undefined || address === undefined) return [];
    return [
      {
        name: entry.name,
        address,
        // A firewall mark service has no port, so the destination port defaults to 0. Port 0 leaves the port of each
        // packet unchanged.
        port: mark === null ? (entry.port ?? null) : (entry.port ?? 0),
        weight: entry.weight ?? realserver.weight,
        ...realserverEntry.store(entry),
        ...(entry.standby ? { standby: true as const } : shareGroups.get(entry.name)),
        checks: [...shared, ...entry.checks.map(resolve)].map((check) =>
          withDefaultPort(check, entry.port === undefined ? markPort : null),
        ),
      },
    ];
  });
}

/**
 * Returns the default health check port of a firewall mark service, whose realservers have no port of their own. It is
 * the port that all `listen` entries share. Returns null if there are several ports, or if the service has no mark.
 */
function getMarkProbePort({ listen = [] }: RawService, mark: number | null): number | null {
  const [port, ...others] = new Set(listen.map((listener) => (hasSeveralPorts(listener) ? 0 : listener.port)));
  return mark === null || port === undefined || port === 0 || others.length > 0 ? null : port;
}

function withDefaultPort(check: CheckConfig, port: number | null): CheckConfig {
  return port === null || check.target.port !== null ? check : { ...check, target: { ...check.target, port } };
}

function resolveSorry(raw: RawService, rawTopology: RawTopology): SorryConfig | null {
  const { sorry } = raw;
  if (sorry === undefined) return null;
  if (sorry === 'local') return { kind: 'local' };
  return {
    kind: 'host',
    ...sorryServer.store(sorry),
    mode: sorry.mode ?? raw.mode,
    checks: sorry.checks.map((check) => resolveCheck(check, rawTopology.check_defaults)),
  };
}
