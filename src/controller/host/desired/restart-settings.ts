/**
 * What a realserver needs for `retry_refused` and `self_drain`. The settings are one-line records, so that the needs of
 * several clusters on one host are simply their union. Do not change their format, because hosts store them.
 */
import { type Address, formatPorts, getFamily, parseAddress } from '../../../model/address.ts';
import type { Config, RealserverConfig } from '../../../model/config/config.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';
import { drainsItself, SELF_DRAIN_PORT, selectDrainAddress } from '../../../model/config/self-drain-protocol.ts';
import { selectProbeSource } from '../../../model/config/via-vip-probes.ts';
import type { DestinationConfig, ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { InboundTraffic } from '../../../model/firewall/inbound-traffic.ts';

/** The address and the TCP ports at which the application gets its clients. */
export interface ServedPorts {
  readonly address: Address;
  readonly first: number;
  readonly last: number;
  readonly rip: Address;
}

export interface RetrySettings {
  readonly ports: readonly ServedPorts[];
  readonly directors: readonly Address[];
  /** For how long a closed port hides its refusals. */
  readonly hideS: number;
  /** After this time without a refusal, a port counts as open again. */
  readonly quietS: number;
}

export interface DrainSettings {
  readonly ports: readonly ServedPorts[];
  readonly directors: readonly Address[];
  readonly timeoutS: number;
}

const MIN_HIDE_S = 4;
/** Few clients wait longer for a connection. */
const MAX_HIDE_S = 30;
const ALL_PORTS = '1-65535';

interface Use {
  readonly service: ServiceConfig;
  readonly destination: DestinationConfig;
}

export function listRestartRecords(config: Config, realserver: RealserverConfig): string[] {
  const retries = config.retryRefused === true && realserver.retryRefused !== false;
  const uses = retries || drainsItself(config, realserver) ? listUses(config, realserver) : [];
  // With source NAT, the realserver cannot tell clients from health checks.
  const retried = uses.filter(({ service }) => retries && !service.sourceNat && service.listen.some(isTcp));
  const drainMs = drainsItself(config, realserver) && uses.length > 0 ? config.selfDrain?.timeoutMs : undefined;
  const records = [
    ...(retried.length > 0 ? [formatRetryTimes(retried), ...retried.flatMap((use) => formatUse('retry', use))] : []),
    ...(drainMs ? [`drain for ${Math.ceil(drainMs / 1_000)}`, ...uses.flatMap((use) => formatUse('drain', use))] : []),
  ];
  const directors = records.length > 0 ? listDirectorAddresses(config, realserver, uses) : [];
  return mergeRestartRecords([records, directors.map((address) => `from ${address}`)]);
}

export function mergeRestartRecords(lists: readonly (readonly string[] | undefined)[]): string[] {
  return [...new Set(lists.flatMap((records) => records ?? []))].sort();
}

function listUses(config: Config, { name }: RealserverConfig): Use[] {
  const services = new Set(config.directors.flatMap((own) => selectDirectorConfig(config, own.name).services));
  return [...services].flatMap((service) =>
    service.realservers.flatMap((own) => (own.name === name && !own.unused ? { service, destination: own } : [])),
  );
}

function isTcp({ protocol }: ServiceConfig['listen'][number]): boolean {
  return protocol === 'tcp';
}

function formatUse(word: string, { service: { mode, listen }, destination }: Use): string[] {
  return listen.filter(isTcp).map((listener) => {
    const ports = mode === 'nat' && destination.port ? { port: destination.port } : listener;
    const address = mode === 'nat' ? destination.address : listener.address;
    return `${word} ${address} ${ports.port === 0 ? ALL_PORTS : formatPorts(ports)} ${destination.address}`;
  });
}

/** A client needs one more SYN after the checks have taken the realserver out. */
function formatRetryTimes(uses: readonly Use[]): string {
  const timings = uses.flatMap(({ destination }) => destination.checks.map(({ timing }) => timing));
  const toSeconds = (all: readonly number[], least: number): number =>
    Math.min(MAX_HIDE_S, Math.max(least, ...new Set(all.map((ms) => Math.ceil(ms / 1_000) + 1))));
  const detections = timings.map(({ intervalMs, retries, retryDelayMs }) => intervalMs + retries * retryDelayMs);
  const pauses = timings.map(({ intervalMs, retryDelayMs }) => Math.max(intervalMs, retryDelayMs));
  return `retry for ${toSeconds(detections, MIN_HIDE_S)} ${toSeconds(pauses, 2)}`;
}

/** A director that is also this realserver reaches it from the RIP. */
function listDirectorAddresses({ directors }: Config, realserver: RealserverConfig, uses: readonly Use[]): Address[] {
  return [
    ...directors.flatMap(({ dips }) => dips.map(({ address }) => address)),
    ...(directors.some(({ name }) => name === realserver.name) ? realserver.rips : []),
    ...uses.flatMap(({ destination }) => destination.checks.flatMap(({ target }) => target.from?.address ?? [])),
  ];
}

/** Lists the questions of the directors, if the records have a self-drain. */
export function listDrainTraffic(config: Config, host: RealserverConfig, records: readonly string[]): InboundTraffic[] {
  const address = selectDrainAddress(config, host);
  if (address === undefined || readDrainSettings(records) === undefined) return [];
  const family = getFamily(address);
  return config.directors.flatMap((director) => {
    const source = director.name === host.name ? undefined : selectProbeSource(director, { family, address })?.address;
    const target = { destination: address, usualAddress: address, purpose: 'self_drain' };
    return source === undefined ? [] : { family, protocol: 'tcp', port: SELF_DRAIN_PORT, source, ...target };
  });
}

export function readRetrySettings(records: readonly string[] = []): RetrySettings | undefined {
  const [hideS, quietS] = [
    readLongest(records, /^retry for (\d+) \d+$/),
    readLongest(records, /^retry for \d+ (\d+)$/),
  ];
  const ports = readPorts(records, 'retry');
  return ports.length > 0 && hideS > 0 ? { ports, directors: readDirectors(records), hideS, quietS } : undefined;
}

export function readDrainSettings(records: readonly string[] = []): DrainSettings | undefined {
  const timeoutS = readLongest(records, /^drain for (\d+)$/);
  return timeoutS > 0 ? { ports: readPorts(records, 'drain'), directors: readDirectors(records), timeoutS } : undefined;
}

function readLongest(records: readonly string[], pattern: RegExp): number {
  return records.reduce((most, record) => Math.max(most, Number(pattern.exec(record)?.[1] ?? 0)), 0);
}

function readPorts(records: readonly string[], word: string): ServedPorts[] {
  return records.flatMap((record) => {
    const [, kind, to = '', first, last = first, own = ''] = /^(\w+) (\S+) (\d+)(?:-(\d+))? (\S+)$/.exec(record) ?? [];
    const [address, rip] = [parseAddress(to), parseAddress(own)];
    return kind === word && address && rip ? { address, first: Number(first), last: Number(last), rip } : [];
  });
}

function readDirectors(records: readonly string[]): Address[] {
  return records.flatMap((record) => parseAddress(/^from (\S+)$/.exec(record)?.[1] ?? '') ?? []);
}
