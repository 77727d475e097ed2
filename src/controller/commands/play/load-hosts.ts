/** Whom a playbook runs on: the hosts of a topology, of an inventory, or of both. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { dirname } from 'node:path';
import type { Config } from '../../../model/config/config.ts';
import { readDocument } from '../../../model/config/parser/yaml-document.ts';
import type { Host } from '../../inventory/host.ts';
import { groupsOf, matchHosts } from '../../inventory/host-pattern.ts';
import { hostsBeside, hostsOf } from '../../inventory/resolve-hosts.ts';
import { Failure } from '../../output/failure.ts';
import type { Playbook } from '../../playbook/definition/playbook.ts';
import type { PlayHost } from '../../playbook/run/host-state.ts';
import { thisMachine } from '../../transport/ssh/local-host.ts';
import type { ClusterOptions } from '../context/cluster.ts';
import { connectionsOf } from '../context/host-connections.ts';
import { readInventory } from '../context/inventory.ts';
import { withSecrets } from '../context/secrets.ts';
import { readTopology, topologyPath } from '../context/topology.ts';
import { failedInLastPlay } from './run-history.ts';

export interface Whom {
  /** null: no topology was given, and none is needed. */
  readonly config: Config | null;
  readonly hosts: readonly PlayHost[];
  /** This machine, if the playbook speaks of localhost and the inventory has none. */
  readonly here: PlayHost | null;
  /** What --limit leaves; null: all. */
  readonly limit: readonly string[] | null;
  /** As openCluster wants them: -i may have been the topology. */
  readonly options: ClusterOptions;
}

/** @throws Failure 5 */
export async function whomFor(playbook: Playbook, given: ClusterOptions): Promise<Whom> {
  const isTopology = given.inventory !== undefined && (await looksLikeTopology(given.inventory));
  const options = isTopology ? { ...given, topology: given.inventory, inventory: undefined } : given;
  const isNamed = options.topology !== undefined || process.env['LVSCTL_TOPOLOGY'] !== undefined;
  const isWanted = isNamed || options.inventory === undefined || needsTopology(playbook, options);
  const config = isWanted ? await withSecrets(await readTopology(options)) : null;
  const file = options.inventory ?? config?.inventory ?? null;
  const inventory = file === null ? null : await readInventory(file, options, [dirname(playbook.file)]);
  const known = config === null ? hostsOf(inventory) : hostsBeside(config, inventory);
  const connectionTo = connectionsOf(config);
  const hosts = known.map((host) => ({ ...partOf(host), connection: connectionTo(host) }));
  const isHere = hosts.some(({ name }) => name === LOCALHOST) || !playbook.texts.some((text) => SPOKEN.test(text));
  return {
    config,
    hosts,
    here: isHere ? null : localhost(),
    limit: await limitOf(playbook, given.limit, hosts),
    options,
  };
}

const LOCALHOST = 'localhost';
const SPOKEN = /\blocalhost\b/;

/** As whoever has started lvsctl: it does not ask for a password to become root here. */
function localhost(): PlayHost {
  const connection = thisMachine({ name: LOCALHOST, become: 'none' }, userInfo().username);
  return { name: LOCALHOST, vars: {}, groups: [], connection };
}

function partOf({ name, vars, groups }: Host): Pick<PlayHost, 'name' | 'vars' | 'groups'> {
  return { name, vars, groups: [...new Set(['all', ...groups])] };
}

async function looksLikeTopology(file: string): Promise<boolean> {
  const text = await readFile(file, 'utf8').catch(() => '');
  const { root } = /^cluster\s*:/m.test(text) ? readDocument(text) : { root: null };
  return root?.kind === 'map' && root.entries.has('cluster') && root.entries.has('directors');
}

/** One of our own modules, or the groups of a topology where there is one: an inventory may have them, too. */
function needsTopology(playbook: Playbook, options: ClusterOptions): boolean {
  const namesRoles = playbook.plays.some(({ hosts }) => /\b(?:directors|realservers)\b/.test(hosts));
  return usesCluster(playbook) || (namesRoles && existsSync(topologyPath(options)));
}

export function usesCluster({ texts }: Playbook): boolean {
  const isOurs = /^\s*(?:-\s+)?(?:realserver|director|agent|drain|undrain|failover|wait_healthy)\s*:/m;
  return texts.some((text) => isOurs.test(text));
}

async function limitOf(
  playbook: Playbook,
  limit: string | undefined,
  hosts: readonly PlayHost[],
): Promise<readonly string[] | null> {
  if (limit === undefined) return null;
  const failed = limit.includes('@failed') ? await failedInLastPlay(playbook) : [];
  if (failed === null) throw new Failure(5, '--limit @failed: no earlier run of this playbook is known here');
  const matched = matchHosts(limit, groupsOf(hosts), new Map([['failed', failed]]));
  if ('hosts' in matched) return matched.hosts;
  const words = matched.problems.map(
    ({ message, suggestion }) => `${message}${suggestion ? `; did you mean '${suggestion}'?` : ''}`,
  );
  throw new Failure(5, `--limit: ${words.join('; ')}`, [`there are ${hosts.map(({ name }) => name).join(', ')}`]);
}
