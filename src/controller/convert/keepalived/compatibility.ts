/**
 * Checks whether a director that runs keepalived can form a failover pair with a director that lvsctl configures from
 * the topology. The two must accept each other's advertisements, use the same VIPs and balance the same services.
 */

import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import {
  findVrrpIncompatibilities,
  getVrrpParameters,
  type VrrpParameters,
} from '../../../model/config/vrrp-compatibility.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';
import type { DirectorHost } from './import/director-host.ts';
import { importDirector } from './import/import-keepalived.ts';
import { formatImportNote } from './import/import-notes.ts';
import type { KeepalivedConfig } from './import/keepalived-config.ts';
import type { IncludeResolver, SourceFile } from './import/preprocessor.ts';
import { type Loss, listLosses } from './migration-losses.ts';
import { findService, listKeepalivedKeys, listServiceKeys } from './service-keys.ts';

export interface KeepalivedCompatibility {
  /**
   * The differences in VRRP settings that would cause two MASTERs or different VIPs. Each difference is written as `a →
   * b`, where `a` is keepalived's value and `b` is the topology's value.
   */
  readonly vrrpProblems: readonly string[];
  /** The differences in services that prevent keepalived and lvs-agent from working as a failover pair. */
  readonly services: readonly string[];
  /** What keepalived does and lvs-agent would not do. The two can still work as a failover pair. */
  readonly losses: readonly Loss[];
  /** The other differences that still allow keepalived and lvs-agent to work as a failover pair. */
  readonly remarks: readonly string[];
}

/**
 * Compares a director's keepalived.conf with the topology, and returns the differences.
 * @param config the topology's configuration, with its secrets resolved
 * @param director the director that `file` belongs to
 * @param host the facts that were read from the director
 */
export function checkKeepalivedCompatibility(
  config: Config,
  director: string,
  file: SourceFile,
  include: IncludeResolver,
  host: DirectorHost | null = null,
): KeepalivedCompatibility {
  const dips = config.directors.find(({ name }) => name === director)?.dips ?? [];
  const options = {
    addresses: dips.map((dip) => ({ director, ...dip })),
    names: new Map(config.realservers.flatMap(({ name, rips }) => rips.map((rip) => [rip, name] as const))),
    cluster: config.cluster,
    secrets: 'text',
  } as const;
  const imported = importDirector({ name: director, conf: file, rules: [], host }, include, options);
  const { keepalived, network, notes } = imported;
  if (network === null)
    return {
      vrrpProblems: notes.filter(({ kind, required }) => kind === 'wrong' || required).map(formatImportNote),
      services: [],
      losses: [],
      remarks: [],
    };
  const services = compareServices(config, keepalived);
  return {
    vrrpProblems: [...compareInstances(config, director, network), ...compareHmac(config, director, network)],
    services: services.differences,
    losses: listLosses(config, director, imported),
    remarks: [
      ...comparePriorities(config, director, network),
      ...services.remarks,
      ...compareConnectionSync(config, director, network, findSyncReceiveBytes(keepalived)),
      ...notes.filter(({ code }) => code === 'controls-keepalived').map(formatImportNote),
    ],
  };
}

/**
 * Finds the instance of the same virtual router. The VRID and the address family identify a virtual router on one
 * network (RFC 9568 section 5.2.3). If several instances have both, the director's interface decides.
 */
function findSameRouter(
  instance: InstanceConfig,
  candidates: readonly InstanceConfig[],
  director: string,
): InstanceConfig | undefined {
  const matches = candidates.filter(({ vrid, family }) => vrid === instance.vrid && family === instance.family);
  return matches.find((match) => getInterface(match, director) === getInterface(instance, director)) ?? matches[0];
}

function getInterface({ speakers }: InstanceConfig, director: string): string | undefined {
  return speakers.find((speaker) => speaker.director === director)?.interface;
}

function listDirectorInstances({ instances }: Config, director: string): InstanceConfig[] {
  return instances.filter(({ speakers }) => speakers.some((speaker) => speaker.director === director));
}

function compareInstances(config: Config, director: string, keepalivedConfig: Config): string[] {
  const ours = listDirectorInstances(config, director);
  const unknown = keepalivedConfig.instances.filter(
    (instance) => !ours.some((own) => findSameRouter(own, keepalivedConfig.instances, director) === instance),
  );
  return [
    ...unknown.map(({ name, vrid }) => `keepalived runs VRID ${vrid} (${name}), but the topology has no such instance`),
    ...ours.flatMap((instance) => {
      const counterpart = findSameRouter(instance, keepalivedConfig.instances, director);
      if (counterpart === undefined) return [`keepalived does not run VRID ${instance.vrid} (${instance.name})`];
      return compareInstance(config, director, counterpart, instance).map((what) => `${instance.name}: ${what}`);
    }),
  ];
}

function compareInstance(
  config: Config,
  director: string,
  keepalivedConfig: InstanceConfig,
  ours: InstanceConfig,
): string[] {
  const [from, to] = [keepalivedConfig, ours].map((instance) => getInterface(instance, director));
  const checksum = ours.version === 3 && ours.family === 4 && keepalivedConfig.checksum !== ours.checksum;
  return [
    ...findVrrpIncompatibilities(getKeepalivedParameters(config, keepalivedConfig), getVrrpParameters(ours)),
    ...(from === to ? [] : [`interface ${from} → ${to}`]),
    ...(checksum ? [`checksum ${keepalivedConfig.checksum} → ${ours.checksum}`] : []),
    ...compareLists('VIPs', listVips(keepalivedConfig), listVips(ours)),
    ...(ours.transport === 'unicast'
      ? compareLists('unmanaged peers', listUnknownPeers(config, keepalivedConfig), listUnknownPeers(config, ours))
      : []),
  ];
}

function listVips({ vips, extraVips }: InstanceConfig): string[] {
  return [...vips, ...extraVips].map(({ address }) => address);
}

function compareLists(what: string, keepalivedConfig: readonly string[], ours: readonly string[]): string[] {
  const [from, to] = [keepalivedConfig, ours].map((list) => [...new Set(list)].sort().join(', '));
  return from === to ? [] : [`${what} ${from || 'none'} → ${to || 'none'}`];
}

/** Returns keepalived's VRRP parameters, with peer addresses mapped to the names of the topology's directors. */
function getKeepalivedParameters(config: Config, keepalivedConfig: InstanceConfig): VrrpParameters {
  const own = getVrrpParameters(keepalivedConfig);
  const named = keepalivedConfig.foreignPeers.flatMap((peer) => {
    const name = findDirectorByAddress(config, peer);
    return name === undefined ? [] : [[name, peer] as const];
  });
  return { ...own, speakers: { ...Object.fromEntries(named), ...own.speakers } };
}

function findDirectorByAddress({ directors }: Config, address: Address): string | undefined {
  return directors.find(({ dips }) => dips.some((dip) => dip.address === address))?.name;
}

function listUnknownPeers(config: Config, { foreignPeers }: InstanceConfig): string[] {
  return foreignPeers.filter((peer) => findDirectorByAddress(config, peer) === undefined);
}

/**
 * Reports HMAC signing of VRRP advertisements, which prevents keepalived and lvs-agent from working as a failover pair.
 * The signature makes an advertisement longer, so a router without the key rejects it. A router in `enforce` mode
 * rejects unsigned advertisements. Using the same key on both sides is untested, so it is reported too.
 */
function compareHmac(config: Config, director: string, keepalivedConfig: Config): string[] {
  const signed = keepalivedConfig.instances.filter(({ hmac }) => hmac !== null);
  const signs = listDirectorInstances(config, director).filter(({ hmac }) => hmac !== null && hmac.mode !== 'receive');
  return [
    ...signed.map(
      ({ name }) => `${name}: keepalived signs its advertisements; remove auth_hmac on all directors first`,
    ),
    ...signs.map(
      ({ name, hmac }) =>
        `${name}: \`hmac\` with mode: ${hmac?.mode} is not compatible with keepalived; remove \`hmac\` or set mode: receive until all directors run lvs-agent`,
    ),
  ];
}

function comparePriorities(config: Config, director: string, keepalivedConfig: Config): string[] {
  const priority = (instance: InstanceConfig) =>
    instance.speakers.find((speaker) => speaker.director === director)?.priority;
  return listDirectorInstances(config, director).flatMap((ours) => {
    const counterpart = findSameRouter(ours, keepalivedConfig.instances, director);
    if (counterpart === undefined) return [];
    const [from, to] = [priority(counterpart), priority(ours)];
    return [
      ...(from === to ? [] : [`${ours.name}: priority ${from} → ${to}`]),
      ...(counterpart.preempt === ours.preempt
        ? []
        : [`${ours.name}: preempt ${counterpart.preempt} → ${ours.preempt}`]),
    ];
  });
}

/** The buffer size of a receiving sync daemon: the kernel's default at MTU 1500, and its minimum (ip_vs_sync.c). */
const SYNC_RECEIVE_BYTES = { default: 1472, min: 1024 } as const;

/** Returns the size of the longest sync message that keepalived accepts, or null if it has no sync daemon. */
function findSyncReceiveBytes({ sections }: KeepalivedConfig): number | null {
  const sync = sections.find(({ key }) => key === 'sync')?.draft;
  if (sync?.kind !== 'map') return null;
  const maxlen = sync.entries.find(({ key }) => key === 'maxlen')?.draft;
  return maxlen?.kind === 'value' ? Math.max(SYNC_RECEIVE_BYTES.min, Number(maxlen.value)) : SYNC_RECEIVE_BYTES.default;
}

/**
 * Compares the connection sync settings of keepalived.conf and the topology. keepalived and lvs-agent both use the
 * kernel's sync daemons, so connection sync works if these settings match.
 */
function compareConnectionSync(
  config: Config,
  director: string,
  keepalivedConfig: Config,
  receiveBytes: number | null,
): string[] {
  if (config.services.length === 0 || config.directors.length < 2) return [];
  const CONSEQUENCE = 'open connections will be dropped at a failover';
  if (!config.sync.enabled) return [`\`sync.enabled\` is false: ${CONSEQUENCE}`];
  if (receiveBytes === null) return [`keepalived does not sync connections (no lvs_sync_daemon): ${CONSEQUENCE}`];
  if (config.sync.transport === 'unicast') return [`keepalived does not sync by unicast: ${CONSEQUENCE}`];
  if (config.sync.maxlen > receiveBytes)
    return [
      `\`sync.maxlen\` is ${config.sync.maxlen}, but keepalived discards sync messages over ${receiveBytes} bytes: ${CONSEQUENCE}`,
    ];
  const dips = config.directors.find(({ name }) => name === director)?.dips ?? [];
  const describeSync = ({ sync }: Config): string =>
    `${sync.interface ?? dips.at(-1)?.interface}, id ${sync.id}, ${sync.group}:${sync.port}`;
  return describeSync(keepalivedConfig) === describeSync(config)
    ? []
    : [`connection sync settings differ: ${describeSync(keepalivedConfig)} → ${describeSync(config)}; ${CONSEQUENCE}`];
}

function compareServices(
  config: Config,
  { services }: KeepalivedConfig,
): { readonly differences: readonly string[]; readonly remarks: readonly string[] } {
  const differences: string[] = [];
  const remarks: string[] = [];
  const listed = new Set<string>();
  for (const service of services) {
    const { parts, destinations } = service;
    const mode = parts.find(({ key }) => key === 'mode')?.draft;
    for (const key of listKeepalivedKeys(service)) {
      listed.add(key);
      const ours = findService(config, key);
      if (ours === undefined) {
        differences.push(`keepalived balances ${key}, but the topology has no such service`);
        continue;
      }
      if (mode?.kind === 'value' && mode.value !== ours.mode)
        differences.push(`${key}: mode ${mode.value} → ${ours.mode}`);
      const [keepalivedConfig, own] = [destinations, ours.realservers].map((all) => all.map(({ address }) => address));
      remarks.push(...compareLists(`${key}: realservers`, keepalivedConfig ?? [], own ?? []));
    }
  }
  const topologyOnly = config.services.flatMap(listServiceKeys).filter((key) => !listed.has(key));
  return { differences, remarks: [...remarks, ...topologyOnly.map((key) => `keepalived does not balance ${key}`)] };
}
