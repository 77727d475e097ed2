/**
 * Turns a history entry into a topology that can be applied. Everything that acts on the operator's machine comes from
 * the local topology: secrets, SSH settings and the inventory. Does no I/O.
 */
import type { Config } from '../../../model/config/config.ts';
import { formatYaml, toYamlScalar, type YamlTree } from '../../../model/config/describe/format-yaml.ts';
import { loadTopology } from '../../../model/config/load-topology.ts';
import { readBoolean } from '../../../model/config/parser/spellings.ts';
import type { Problem } from '../../../model/config/validation-problem.ts';
import type { HistoryEntry } from '../../reach/records/history-entry.ts';
import { parseTopology, unmaskTopology } from '../../reach/records/topology-text.ts';

export interface LocalTopology {
  readonly text: string;
  readonly config: Config;
  /** The folder against which relative paths are resolved. */
  readonly folder: string;
}

export interface RestoredTopology {
  readonly text: string;
  readonly config: Config;
  /** The key paths of the secrets that the local topology does not have. The topology must then not be applied. */
  readonly missingSecrets: readonly string[];
  /** The hosts that the local topology does not have. They have no SSH settings of their own. */
  readonly unknownHosts: readonly string[];
}

const HOST_SECTIONS = ['directors', 'realservers'] as const;

/** @param name - the name of the entry in the messages about invalid keys */
export function restoreTopology(
  entry: Pick<HistoryEntry, 'text' | 'reconstructed'>,
  local: LocalTopology,
  name: string,
): RestoredTopology | { readonly problems: readonly Problem[] } {
  // The agents' configuration has no sysctls of hosts, so an entry that was derived from it has none either.
  const hostKeys = entry.reconstructed ? ['ssh', 'sysctl'] : ['ssh'];
  const adapted = copyLocalKeys(parseTopology(entry.text), parseTopology(local.text), hostKeys);
  const { text, missing } = unmaskTopology(formatYaml(adapted), local.text);
  const loaded = loadTopology(text, name, local.folder);
  if ('problems' in loaded) return loaded;
  const known = new Set(listHostNames(local.config));
  return {
    text,
    config: { ...loaded.config, inventory: local.config.inventory },
    missingSecrets: missing,
    unknownHosts: listHostNames(loaded.config).filter((host) => !known.has(host)),
  };
}

function listHostNames({ directors, realservers }: Config): string[] {
  return [...new Set([...directors, ...realservers].map(({ name }) => name))];
}

/** Includes the cluster's name, so that a rollback neither renames a cluster nor changes another one. */
function copyLocalKeys(stored: YamlTree, local: YamlTree, hostKeys: readonly string[]): YamlTree {
  const root = copyKeys(stored, local, ['cluster', 'ssh', 'inventory']);
  return mapEntries(root, (section, hosts) => {
    if (section === 'alerts') return keepWebhookConsistent(hosts, getEntry(local, section));
    if (!HOST_SECTIONS.some((candidate) => candidate === section)) return hosts;
    return mapEntries(hosts, (name, host) => {
      // A host can have had another role in the stored topology.
      const own = [section, ...HOST_SECTIONS].flatMap((key) => getEntry(getEntry(local, key), name) ?? []);
      return isUnmanaged(host) || isUnmanaged(own[0]) ? makeUnmanaged(host) : copyKeys(host, own[0], hostKeys);
    });
  });
}

/** The URL is a secret and comes from the local topology. The service behind it would reject another format. */
function keepWebhookConsistent(stored: YamlTree, local: YamlTree | undefined): YamlTree {
  const formats = [stored, local].map((alerts) => {
    const webhook = getEntry(alerts, 'webhook');
    const format = getEntry(webhook, 'format');
    return webhook && (format?.kind === 'scalar' ? format.source.toLowerCase() : 'json');
  });
  return formats.includes(undefined) || formats[0] === formats[1] ? stored : copyKeys(stored, local, ['webhook']);
}

function isUnmanaged(host: YamlTree | undefined): boolean {
  return ['managed', 'ssh'].some((key) => {
    const value = getEntry(host, key);
    return value?.kind === 'scalar' && readBoolean(value) === false;
  });
}

/** A rollback must not log in to a host that either of the two topologies marks as unmanaged. */
function makeUnmanaged(host: YamlTree): YamlTree {
  const source: YamlTree = { kind: 'map', entries: new Map([['managed', toYamlScalar(false)]]) };
  return copyKeys(host, source, ['managed', 'ssh', 'sysctl']);
}

function getEntry(tree: YamlTree | undefined, key: string): YamlTree | undefined {
  return tree?.kind === 'map' ? tree.entries.get(key) : undefined;
}

function mapEntries(tree: YamlTree, replace: (key: string, value: YamlTree) => YamlTree): YamlTree {
  if (tree.kind !== 'map') return tree;
  return { kind: 'map', entries: new Map([...tree.entries].map(([key, value]) => [key, replace(key, value)])) };
}

/** Gives the keys the values that they have in `source`, and removes those that `source` does not have. */
function copyKeys(target: YamlTree, source: YamlTree | undefined, keys: readonly string[]): YamlTree {
  if (target.kind !== 'map') return target;
  const entries = new Map(target.entries);
  for (const key of keys) {
    const value = getEntry(source, key);
    if (value === undefined) entries.delete(key);
    else entries.set(key, value);
  }
  return { kind: 'map', entries };
}
