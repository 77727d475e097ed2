/**
 * Loads the cluster's configuration, hosts and connection settings according to the command-line options, and reads the
 * current state of each host.
 */

import { createHash } from 'node:crypto';
import type { Config } from '../../model/config/config.ts';
import { formatExportCommand, listUnmanagedRealservers } from '../../model/config/unmanaged-realservers.ts';
import { serializeConfigForHash } from '../host/desired/agent-config.ts';
import { buildDesiredHosts } from '../host/desired/compute-desired-state.ts';
import type { ReleaseHashes } from '../host/operations/agent-release.ts';
import type { Host } from '../inventory/host.ts';
import { indexHostsByGroup, matchHosts } from '../inventory/host-pattern.ts';
import { type ListedHost, listTopologyHosts } from '../inventory/resolve-hosts.ts';
import { buildClusterSnapshot, type ClusterSnapshot, findKeepalivedDirectors } from '../judge/plan/cluster-snapshot.ts';
import type { HostLocator } from '../judge/plan/removed-hosts-plan.ts';
import { readFormerConfigs } from '../judge/plan/removed-hosts-store.ts';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { createOutput } from '../output/output.ts';
import {
  type ExpectedOwner,
  getExpectedOwner,
  refuseOtherCluster,
  requireOwnDirectors,
  withOwnerCheck,
} from '../reach/cluster-ownership.ts';
import { closeHostConnections, type HostSnapshot, readHosts, type Target } from '../reach/read-hosts.ts';
import { expectConfig } from '../reach/running-config.ts';
import { RELEASE_BUILDER, ReleaseMissingError } from '../release/build-agent-release.ts';
import { findLastFailedHosts } from '../steps/run/run-history.ts';
import { getSystem } from '../system.ts';
import type { Connect, HostConnection } from '../transport/ssh/connection.ts';
import {
  createConnectionResolver,
  createOperatorConnect,
  loadClusterInventory,
  type SshOptions,
} from './host-connections.ts';
import { createHostLocator } from './host-locator.ts';
import type { InventoryOptions } from './inventory-options.ts';
import { readForService } from './load-single-service.ts';
import { readTopologySource, type TopologyOptions, type TopologySource } from './load-topology.ts';
import { resolveSecrets } from './resolve-secrets.ts';
import { requireSudoPasswords } from './sudo-password.ts';
import { refuseUnusable } from './unusable-hosts.ts';

export interface ClusterOptions extends TopologyOptions, InventoryOptions, SshOptions {
  readonly limit?: string | undefined;
  /** The name that the cluster had before. */
  readonly renameFrom?: string | undefined;
}

export interface LoadedCluster {
  readonly config: Config;
  readonly topologyText: string;
  /** The hosts selected by --limit, without the unmanaged realservers. */
  readonly targets: readonly Target[];
  readonly excludedDirectors: readonly HostConnection[];
  readonly isSelected: (host: string) => boolean;
  /** Connects to a host, and rejects a director of another cluster. */
  readonly connect: Connect;
  readonly expectedOwner: ExpectedOwner;
  readonly hosts: readonly ListedHost[];
  readonly inventoryNames: readonly string[];
  readonly inventoryGroups: readonly string[];
  readonly locate: HostLocator;
}

export interface RefreshableSnapshot extends ClusterSnapshot {
  /** Rebuilds the cluster snapshot after the state of the same hosts has been read again. */
  readonly rebuild: (readings: readonly HostSnapshot[]) => ClusterSnapshot;
}

interface OpenOptions {
  /** Whether `targets` includes all hosts, regardless of --limit. */
  readonly ignoresLimit?: boolean;
  /** The topology to use instead of the file that the options name. */
  readonly topology?: TopologySource;
  /** Whether the command only shows the directors. A director of another cluster then causes only a warning. */
  readonly isReadOnly?: boolean;
  /**
   * Whether the command sends or hashes a configuration. Otherwise, the secret references stay unresolved, so that the
   * command works while a secret store is unavailable.
   * @default true
   */
  readonly needsSecrets?: boolean;
}

/**
 * Loads the topology, its secrets and the inventory. Does not connect to any host.
 * @throws Failure (bad input) if the topology, inventory, secrets or --limit are invalid
 */
export async function openCluster(
  options: ClusterOptions,
  { ignoresLimit = false, isReadOnly = false, needsSecrets = true, topology }: OpenOptions = {},
): Promise<LoadedCluster> {
  const source = topology ?? (await readTopologySource(options));
  const config = needsSecrets ? await resolveSecrets(source.config) : source.config;
  const inventory = await loadClusterInventory(config, options);
  const hosts = listTopologyHosts(config, inventory);
  const isSelected = await parseLimit(config.cluster, hosts, options.limit);
  const connectionTo = createConnectionResolver(config);
  const hostsByName = new Map(hosts.map((host) => [host.name, host]));
  const wanted = buildDesiredHosts(config).filter(({ host }) => ignoresLimit || isSelected(host));
  if (wanted.length === 0) refuseUnmanagedSelection(listUnmanagedRealservers(config).filter(isSelected));
  // Commands that send no configuration work on the directors, and may never log in to a realserver.
  const needed = new Set(wanted.filter(({ director }) => needsSecrets || director !== null).map(({ host }) => host));
  const neededHosts = hosts.filter(({ name }) => needed.has(name)).map(({ resolve }) => resolve());
  refuseUnusable(neededHosts);
  const targets = wanted.flatMap((desired) => {
    const host = hostsByName.get(desired.host);
    return host === undefined ? [] : [createTarget(desired, () => connectionTo(host.resolve()))];
  });
  const excludedDirectors = config.directors
    .flatMap(({ name }) => (ignoresLimit || isSelected(name) ? [] : (hostsByName.get(name) ?? [])))
    .map(({ resolve }) => connectionTo(resolve()));
  const output = createOutput(options);
  const expectedOwner = getExpectedOwner(config, options.renameFrom ?? null);
  const connect = withOwnerCheck(
    await createOperatorConnect(options),
    expectedOwner,
    isReadOnly ? ({ message }) => output.warn(message) : refuseOtherCluster,
  );
  if (needsSecrets) await requireSudoPasswords(neededHosts);
  return {
    config,
    topologyText: source.text,
    targets,
    excludedDirectors,
    isSelected,
    connect,
    expectedOwner,
    hosts,
    inventoryNames: inventory?.hosts.map(({ name }) => name) ?? [],
    inventoryGroups: source.inventoryGroups ?? [],
    locate: createHostLocator(config, inventory, options),
  };
}

/** Reads the connection settings on first use, because the variables of each host may have to be decrypted. */
function createTarget(wanted: Target['wanted'], read: () => HostConnection): Target {
  let connection: HostConnection | undefined;
  return {
    wanted,
    get connection() {
      connection ??= read();
      return connection;
    },
  };
}

/** @throws Failure (bad input) if there are any names, because the command would seem to have worked on these hosts */
export function refuseUnmanagedSelection(names: readonly string[]): void {
  const [first] = names;
  if (first === undefined) return;
  throw new Failure(
    EXIT.badInput,
    `--limit selects only unmanaged realservers (${names.join(', ')}), and lvsctl never logs in to them`,
    [`the owner configures and cleans up such a host with the script from: ${formatExportCommand(first)}`],
  );
}

export interface ReadClusterOptions {
  /** The name of the only service to change. All other services keep their running configuration. */
  readonly service?: string | undefined;
  /** In Unix seconds; a saved plan has its own. It becomes the generation if a director cannot report one. */
  readonly nowSeconds?: number | undefined;
  /** Whether to read the directors' running configuration and history too. */
  readonly readsRecords?: boolean;
}

/**
 * Reads the current state of all hosts in parallel, and returns a snapshot of the cluster.
 * @throws FatalHostError (policy) if a director serves another cluster
 */
export async function readCluster(
  { config, targets, connect, expectedOwner, locate, inventoryGroups }: LoadedCluster,
  options: ReadClusterOptions = {},
): Promise<RefreshableSnapshot> {
  // Hash the agent releases while the state of the hosts is being read.
  const hashing = Promise.all([hashRelease('x64'), hashRelease('arm64')]);
  const localRelease = hashing.then(([x64, arm64]) => (process.arch === 'arm64' ? arm64 : x64));
  const release = localRelease.then((built) => ('hash' in built ? built.hash : null));
  release.catch(() => undefined);
  expectConfig(config);
  const readings = await readHosts(targets, {
    connect: (host, connectOptions) => connect(host, { ...connectOptions, skipsOwnerCheck: true }),
    release,
    recordsDigest: options.readsRecords ? sha256Hex : undefined,
  });
  try {
    requireOwnDirectors(readings, expectedOwner);
    const [x64, arm64] = await hashing;
    const nowSeconds = options.nowSeconds ?? Math.floor(getSystem().wall() / 1000);
    const running = await readFormerConfigs(readings, sha256Hex(serializeConfigForHash(config)), sha256Hex);
    const past = { formerName: expectedOwner.formerName, running, locate };
    const environment = { digest: sha256Hex, releases: { x64, arm64 }, nowSeconds, past, inventoryGroups };
    if (options.service !== undefined) return await readForService(config, options.service, readings, environment);
    const rebuild = (readings: readonly HostSnapshot[]) => {
      // Another cluster may have taken a director while this run waited for the lock.
      requireOwnDirectors(readings, expectedOwner);
      return buildClusterSnapshot(config, findKeepalivedDirectors(config, readings), readings, environment);
    };
    return { ...rebuild(readings), rebuild };
  } catch (error) {
    await closeHostConnections(readings);
    throw error;
  }
}

export function sha256Hex(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

async function hashRelease(architecture: 'x64' | 'arm64'): Promise<ReleaseHashes | { problem: string }> {
  try {
    const { hash, node, vrrpParts } = await (getSystem().releaseBuilder ?? RELEASE_BUILDER).build(architecture);
    return { hash, node, vrrpParts };
  } catch (error) {
    if (error instanceof ReleaseMissingError) return { problem: error.message };
    throw error;
  }
}

/**
 * Returns a predicate for the hosts that --limit selects.
 * @throws Failure (bad input) if a name is unknown or no host matches
 */
export async function parseLimit(
  cluster: string,
  hosts: readonly Pick<Host, 'name' | 'groups'>[],
  limit: string | undefined,
): Promise<(name: string) => boolean> {
  if (limit === undefined) return () => true;
  const failed = limit.includes('@failed') ? await findLastFailedHosts(cluster) : [];
  if (failed === null)
    throw new Failure(EXIT.badInput, `--limit @failed: this machine has no record of an earlier run on ${cluster}`);
  const found = matchHosts(limit, indexHostsByGroup(hosts), new Map([['failed', failed]]));
  if ('hosts' in found && found.hosts.length > 0) return (name) => found.hosts.includes(name);
  if ('hosts' in found) throw new Failure(EXIT.badInput, `--limit ${limit} matches no host`);
  const problems = found.problems.map(
    ({ message, suggestion }) => `${message}${suggestion === null ? '' : `; did you mean ${suggestion}?`}`,
  );
  const knownNames = [...new Set(hosts.flatMap(({ name, groups }) => [name, ...groups]))];
  throw new Failure(EXIT.badInput, `--limit: ${problems.join('; ')}`, [
    `known hosts and groups: ${knownNames.join(', ')}`,
  ]);
}
