/**
 * Builds the virtual services of the configuration. It expands realserver groups, assigns firewall marks, and applies
 * the defaults for schedulers and failure handling.
 */

import { type Family, getFamily } from '../../address.ts';
import { waitsForPersistentClients } from '../drain-policy.ts';
import { listFtpPorts } from '../ftp-helper.ts';
import type { CheckConfig } from '../health-check.ts';
import { hasSeveralPorts } from '../listeners.ts';
import type { RawTopology } from '../schema/topology.ts';
import { DEFAULT_FAIL_OPEN_SHARE } from '../schema/virtual-service.ts';
import type { DestinationConfig, RealserverNotifyConfig, ServiceConfig, SorryConfig } from '../virtual-service.ts';
import { collectAnnouncedVips } from './bgp.ts';
import { assignMarks } from './firewall-marks.ts';
import { resolveCheck } from './health-check.ts';
import type { ResolveContext } from './resolve-context.ts';
import { resolveNotifyOptions } from './run-as.ts';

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

function resolveService(name: string, raw: RawService, mark: number | null, lookups: Lookups): ServiceConfig {
  const isAnnounced = raw.listen?.some(({ address }) => lookups.announcedVips.has(address)) ?? false;
  const scheduler = raw.scheduler ?? getDefaultScheduler(raw, isAnnounced);
  return {
    name,
    listen: raw.listen ?? [],
    mark,
    ...(raw.fwmark?.external && { externalMark: { family: getServiceFamily(raw) } }),
    ...(isAnnounced && { announced: true }),
    mode: raw.mode,
    ...(raw.source_nat && { sourceNat: raw.source_nat }),
    ...resolveFtpPorts(raw),
    tunnel: raw.tunnel,
    scheduler: scheduler.name,
    schedulerPort: scheduler.flags.includes('port'),
    schedulerFallback: hasFallbackFlag(scheduler.name) && (scheduler.fallback ?? true),
    onePacket: raw.one_packet,
    persistence: resolvePersistence(raw),
    realservers: resolveDestinations(raw, mark, lookups),
    start: raw.start,
    onFail: { action: raw.on_fail?.action ?? getDefaultFailAction(raw), afterMs: raw.on_fail?.after ?? 0 },
    slowStartMs: raw.slow_start,
    drain: {
      timeoutMs: raw.drain.timeout,
      persistent: raw.drain.persistent,
      ...(raw.drain.on_timeout === 'continue' ? { onTimeout: 'continue' } : {}),
    },
    quorum: {
      weight: raw.quorum.weight,
      hysteresis: raw.quorum.hysteresis,
      up: raw.quorum.up ?? null,
      down: raw.quorum.down ?? null,
      onStop: raw.quorum.on_stop,
    },
    failOpenShare: raw.fail_open?.share ?? (raw.sorry === undefined ? DEFAULT_FAIL_OPEN_SHARE : 1),
    sorry: resolveSorry(raw, lookups.rawTopology),
    notify: resolveRealserverNotify(raw.notify),
    onlyWhenMaster: raw.only_when_master,
  };
}

/** With the `port` flag, two directors could give a persistent client two realservers before its template is synced. */
function getDefaultScheduler({ persistence }: RawService, isAnnounced: boolean): NonNullable<RawService['scheduler']> {
  if (!isAnnounced) return { name: 'wlc', flags: [], fallback: undefined };
  return { name: 'mh', flags: persistence === undefined ? ['port'] : [], fallback: undefined };
}

function resolveFtpPorts({ ftp, mode, listen = [] }: RawService): Pick<ServiceConfig, 'ftpPorts'> {
  if (ftp === undefined) return {};
  const singlePorts = listen.flatMap((one) => (one.protocol === 'tcp' && !hasSeveralPorts(one) ? [one.port] : []));
  const ftpPorts = [...new Set(ftp === true ? singlePorts : ftp || [])];
  return ftpPorts.join() === listFtpPorts({ mode, listen }).join() ? {} : { ftpPorts };
}

/**
 * Returns the default action for a realserver that fails its health check. This is normally `quiesce` (set weight 0).
 * It is `remove` (delete the realserver from IPVS) if clients could not connect with weight 0:
 * - The dh scheduler refuses clients that hash to a realserver with weight 0.
 * - With `drain.persistent: wait`, persistent clients would still be sent to the failed realserver.
 */
function getDefaultFailAction(service: RawService): ServiceConfig['onFail']['action'] {
  return service.scheduler?.name === 'dh' || waitsForPersistentClients(service) ? 'remove' : 'quiesce';
}

function resolveRealserverNotify(raw: RawService['notify']): RealserverNotifyConfig {
  return { up: raw.up ?? null, down: raw.down ?? null, ...resolveNotifyOptions(raw) };
}

function resolvePersistence(raw: RawService): ServiceConfig['persistence'] {
  const { persistence } = raw;
  if (persistence === undefined) return null;
  const hostBits = getServiceFamily(raw) === 6 ? 128 : 32;
  return { timeoutMs: persistence.timeout, netmask: persistence.netmask ?? hostBits };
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
  const unset = { port: undefined, weight: undefined, upper_threshold: undefined, lower_threshold: undefined };
  return rawTopology.realservers
    .filter(([, { rip }]) => rip.some((address) => getFamily(address) === getServiceFamily(raw)))
    .map(([name]) => ({ name, ...unset, checks: [], notify: undefined }));
}

export function getServiceFamily({ listen: [first] = [], fwmark }: RawService): Family {
  if (first !== undefined) return getFamily(first.address);
  return fwmark?.family === 'ipv6' ? 6 : 4;
}

function mergeEntries(before: RawRealserverEntry, after: RawRealserverEntry): RawRealserverEntry {
  return {
    name: before.name,
    port: after.port ?? before.port,
    weight: after.weight ?? before.weight,
    upper_threshold: after.upper_threshold ?? before.upper_threshold,
    lower_threshold: after.lower_threshold ?? before.lower_threshold,
    checks: after.checks.length > 0 ? after.checks : before.checks,
    notify: after.notify ?? before.notify,
  };
}

function resolveDestinations(raw: RawService, mark: number | null, lookups: Lookups): DestinationConfig[] {
  const { rawTopology, realservers } = lookups;
  const markPort = getMarkProbePort(raw, mark);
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
        upperThreshold: entry.upper_threshold ?? 0,
        lowerThreshold: entry.lower_threshold ?? 0,
        checks: [...raw.checks, ...entry.checks].map((check) =>
          withDefaultPort(resolveCheck(check, rawTopology.check_defaults), entry.port === undefined ? markPort : null),
        ),
        ...(entry.notify !== undefined && { notify: resolveRealserverNotify(entry.notify) }),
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
    address: sorry.address,
    port: sorry.port ?? null,
    mode: sorry.mode ?? raw.mode,
    quiesce: sorry.quiesce,
    ...(sorry.keep && { keep: true }),
    checks: sorry.checks.map((check) => resolveCheck(check, rawTopology.check_defaults)),
  };
}
