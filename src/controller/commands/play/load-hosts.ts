/** Loads the hosts of a playbook run from a topology, an inventory, or both. */

import { existsSync } from 'node:fs';
import { userInfo } from 'node:os';
import type { Config } from '../../../model/config/config.ts';
import { parseYamlDocument } from '../../../model/config/parser/yaml-document.ts';
import type { Inventory } from '../../inventory/host.ts';
import { type Groups, indexHostsByGroup, matchHosts } from '../../inventory/host-pattern.ts';
import { type ListedHost, listAllHosts } from '../../inventory/resolve-hosts.ts';
import { createConnectionResolver } from '../../load/host-connections.ts';
import { listInventorySources } from '../../load/inventory-options.ts';
import type { ClusterOptions } from '../../load/load-cluster.ts';
import { readInventory } from '../../load/load-inventory.ts';
import { getTopologyPath, readTopology } from '../../load/load-topology.ts';
import { resolveSecrets } from '../../load/resolve-secrets.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { Playbook } from '../../playbook/definition/playbook.ts';
import type { PlayHost } from '../../playbook/run/host-state.ts';
import { readTextFile } from '../../read-text-file.ts';
import { createLocalHost } from '../../transport/ssh/local-host.ts';
import { parseExtraVars } from './extra-vars.ts';
import { LazyPlayHost } from './lazy-play-host.ts';
import { findFailedPlayHosts } from './run-history.ts';

export interface PlaybookHosts {
  /** null if only an inventory was given, and the playbook needs no topology. */
  readonly config: Config | null;
  readonly hosts: readonly PlayHost[];
  readonly groups: Groups;
  /** The settings of the hosts from the topology and the inventory. */
  readonly settings: ReadonlyMap<string, ListedHost>;
  /** The implicit localhost: set if the playbook mentions localhost and the inventory does not define it. */
  readonly here: PlayHost | null;
  /** The hosts selected by --limit. null means all hosts. */
  readonly limit: readonly string[] | null;
  /** If -i names a topology file, `topology` has that path and `inventory` is unset. */
  readonly options: ClusterOptions;
}

/**
 * Loads the hosts on which the playbook can run.
 * @throws Failure (bad input) if the topology, inventory or --limit is invalid
 */
export async function loadPlaybookHosts(
  playbook: Playbook,
  cliOptions: ClusterOptions & { readonly extraVars?: readonly string[] },
): Promise<PlaybookHosts> {
  const options = separateTopology(cliOptions);
  const isNamed = options.topology !== undefined || process.env['LVSCTL_TOPOLOGY'] !== undefined;
  const shouldLoadTopology = isNamed || needsTopology(playbook, options);
  const config = shouldLoadTopology ? await readTopology(options) : null;
  // Report a missing secret before the first task changes a host.
  if (config !== null && sendsConfiguration(playbook)) await resolveSecrets(config);
  const extraVars = parseExtraVars(cliOptions.extraVars ?? []);
  const sources = listInventorySources(options, config);
  const inventory = await readInventory(sources, options, { file: playbook.file, extraVars });
  const known = listAllHosts(config, inventory);
  const connectionTo = createConnectionResolver(config);
  const hosts = known.map((host) => new LazyPlayHost(host, connectionTo));
  const groups = indexGroups(hosts, config, inventory);
  const skipsImplicitLocalhost =
    hosts.some(({ name }) => name === LOCALHOST) || !playbook.texts.some((text) => LOCALHOST_PATTERN.test(text));
  return {
    config,
    hosts,
    groups,
    settings: new Map(known.map((host) => [host.name, host])),
    here: skipsImplicitLocalhost ? null : createLocalhost(),
    limit: await resolveLimit(playbook, cliOptions.limit, groups),
    options,
  };
}

/** Moves a topology that is given with -i to the option `topology`. */
function separateTopology(options: ClusterOptions): ClusterOptions {
  const sources = options.inventory ?? [];
  const topology = sources.find(looksLikeTopology);
  if (topology === undefined) return options;
  const others = sources.filter((source) => source !== topology);
  return { ...options, topology, inventory: others.length === 0 ? undefined : others };
}

const LOCALHOST = 'localhost';
const LOCALHOST_PATTERN = /\blocalhost\b/;

/** Its tasks run as the user who started lvsctl, so no sudo password is asked for. */
function createLocalhost(): PlayHost {
  const connection = createLocalHost({ name: LOCALHOST, become: 'none' }, userInfo().username);
  return { name: LOCALHOST, vars: {}, groups: [], connection };
}

/** Includes empty groups. The hosts of the topology come first; without one, the order is Ansible's. */
function indexGroups(hosts: readonly PlayHost[], config: Config | null, inventory: Inventory | null): Groups {
  if (config === null && inventory !== null) return inventory.groups;
  const empty = [...(inventory?.groups.keys() ?? [])].map((name): [string, string[]] => [name, []]);
  return new Map([...empty, ...indexHostsByGroup(hosts)]);
}

function looksLikeTopology(file: string): boolean {
  const text = readIfPossible(file);
  const { root } = /^cluster\s*:/m.test(text) ? parseYamlDocument(text) : { root: null };
  return (
    root?.kind === 'map' &&
    root.entries.get('cluster')?.kind === 'scalar' &&
    (root.entries.has('directors') || root.entries.has('include'))
  );
}

/** The inventory loader reports why a source cannot be read. */
function readIfPossible(file: string): string {
  try {
    return readTextFile(file, 'yaml');
  } catch {
    return '';
  }
}

/**
 * Whether the playbook needs the topology file. A task that acts on the cluster, such as `drain`, always needs it. A
 * play for the group `directors` or `realservers` uses the file only if it exists, because an inventory can define
 * these groups too. Without an inventory, only a playbook for localhost can do without the file.
 */
function needsTopology(playbook: Playbook, options: ClusterOptions): boolean {
  const namesRoles = playbook.plays.some(({ hosts }) => /\b(?:directors|realservers)\b/.test(hosts));
  const hasNoInventory = options.inventory === undefined;
  if (usesCluster(playbook) || (hasNoInventory && playbook.plays.some(({ hosts }) => hosts !== LOCALHOST))) return true;
  return (namesRoles || hasNoInventory) && existsSync(getTopologyPath(options));
}

export function usesCluster({ texts }: Playbook): boolean {
  const clusterModulePattern = /^\s*(?:-\s+)?(?:realserver|director|agent|drain|undrain|failover|wait_healthy)\s*:/m;
  return texts.some((text) => clusterModulePattern.test(text));
}

function sendsConfiguration({ texts }: Playbook): boolean {
  return texts.some((text) => /^\s*(?:-\s+)?(?:realserver|director|agent)\s*:/m.test(text));
}

async function resolveLimit(
  playbook: Playbook,
  limit: string | undefined,
  groups: Groups,
): Promise<readonly string[] | null> {
  if (limit === undefined) return null;
  const failed = limit.includes('@failed') ? await findFailedPlayHosts(playbook) : [];
  if (failed === null)
    throw new Failure(EXIT.badInput, '--limit @failed: this machine has no record of an earlier run of this playbook');
  const matched = matchHosts(limit, groups, new Map([['failed', failed]]));
  if ('hosts' in matched) return matched.hosts;
  const messages = matched.problems.map(
    ({ message, suggestion }) => `${message}${suggestion ? `; did you mean '${suggestion}'?` : ''}`,
  );
  throw new Failure(EXIT.badInput, `--limit: ${messages.join('; ')}`, [
    `known hosts: ${groups.get('all')?.join(', ')}`,
  ]);
}
