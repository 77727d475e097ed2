/**
 * Converts one or two keepalived.conf files into a valid topology, plus notes on everything that was not imported. The
 * importer first generates a topology and validates it. Each item that fails validation is removed and reported. The
 * importer repeats these steps until the topology is valid.
 */

import type { Address } from '../../../../model/address.ts';
import type { Config } from '../../../../model/config/config.ts';
import { loadTopology } from '../../../../model/config/load-topology.ts';
import type { Problem } from '../../../../model/config/validation-problem.ts';
import {
  type Draft,
  type Entry,
  entry,
  findItemsOnPath,
  type Item,
  map,
  removeItems,
} from '../../editable-yaml-tree.ts';
import { formatYaml } from '../../format-yaml.ts';
import { buildDirectorsSection, type DirectorAddress } from './directors-section.ts';
import { type ImportNote, ImportNotes } from './import-notes.ts';
import { parseKeepalivedConfig } from './keepalived-config.ts';
import {
  assignRealserverNames,
  claimUniqueName,
  type ImportedDirector,
  mergeServices,
  mergeVirtualRouters,
  type RealserverNames,
} from './merge-directors.ts';
import { guessNatGateways } from './nat-gateways.ts';
import { type IncludeResolver, parseStatements, type SourceFile } from './statement-parser.ts';
import { buildSyncGroupsSection, buildVrrpSection } from './vrrp-section.ts';

export interface ImportRequest {
  /**
   * The keepalived.conf files, each with the name of its director. If a name is null, it is derived from the file's
   * name or its `router_id`.
   */
  readonly files: readonly { readonly director: string | null; readonly file: SourceFile }[];
  readonly include: IncludeResolver;
  /** Director addresses that the files do not contain. */
  readonly addresses: readonly DirectorAddress[];
  /** Realserver names chosen by the user. */
  readonly names: RealserverNames;
  /** The cluster name, or null if the user has not given one. */
  readonly cluster: string | null;
  /** Whether secrets are written as `${env:…}` references or as plain text. @default 'reference' */
  readonly secrets?: 'reference' | 'text';
}

export interface ImportResult {
  /**
   * The imported topology, or null if the import failed. After a failure, at least one of the `notes` has the kind
   * `wrong`.
   */
  readonly topology: { readonly text: string; readonly config: Config; readonly warnings: readonly Problem[] } | null;
  readonly notes: readonly ImportNote[];
}

export function importKeepalived(request: ImportRequest): ImportResult {
  const notes = new ImportNotes();
  const directors = parseDirectorFiles(request, notes);
  if (notes.all.some(({ kind }) => kind === 'wrong')) return { topology: null, notes: notes.all };
  const topology = pruneUntilValid(removeEmptyServices(buildDraft(directors, request, notes), notes), notes);
  return { topology, notes: notes.all };
}

/**
 * Parses the keepalived.conf of each director. A missing director name is derived from the file name (`lb1.conf` gives
 * lb1), or from `router_id` if the file is named keepalived.conf.
 */
function parseDirectorFiles({ files, include }: ImportRequest, notes: ImportNotes): ImportedDirector[] {
  const taken = new Set(files.flatMap(({ director }) => director ?? []));
  return files.map(({ director, file }) => {
    const keepalived = parseKeepalivedConfig(parseStatements(file, include, notes), notes);
    if (director !== null) return { name: director, keepalived };
    const stem = file.name.replace(/^.*\//, '').replace(/\.[^.]*$/, '');
    const preferredName = stem === 'keepalived' ? (keepalived.routerId ?? 'lb1') : stem;
    return { name: claimUniqueName(preferredName, 'lb1', taken), keepalived };
  });
}

/** Maps the known addresses of the directors to their names. A realserver at such an address is that director. */
function findDirectorNames(directors: readonly ImportedDirector[], given: readonly DirectorAddress[]): RealserverNames {
  const sources = directors.flatMap(({ name, keepalived }) =>
    keepalived.instances.flatMap(({ source }) => (source === null ? [] : [[source, name] as const])),
  );
  return new Map([...sources, ...given.map(({ address, director }) => [address, director] as const)]);
}

function buildDraft(directors: readonly ImportedDirector[], request: ImportRequest, notes: ImportNotes): Draft {
  const { names: given, cluster, secrets = 'reference' } = request;
  const routers = mergeVirtualRouters(directors);
  const known = new Map([...findDirectorNames(directors, request.addresses), ...given]);
  const names = assignRealserverNames(directors, known);
  const services = mergeServices(directors, names, notes).filter(
    (candidate) => !reportIfFwmarkService(candidate, notes),
  );
  const sections = mergeGlobalSections(directors, notes);
  const scripts = mergeScripts(directors, notes);
  return map(
    entry('cluster', cluster ?? 'imported', null, cluster === null ? CLUSTER_COMMENT : null),
    entry('directors', buildDirectorsSection(directors, routers, request.addresses, notes), null, HOSTS_COMMENT),
    names.size === 0
      ? null
      : entry(
          'realservers',
          buildRealserversSection(names, known, guessNatGateways(directors, routers)),
          null,
          REALSERVERS_COMMENT,
        ),
    scripts.length === 0 ? null : entry('scripts', map(...scripts)),
    routers.length === 0 ? null : entry('vrrp', buildVrrpSection(routers, secrets, notes)),
    ...buildSyncGroupsSection(directors, routers, notes),
    ...sections,
    services.length === 0 ? null : entry('services', map(...services)),
  );
}

/**
 * Adds an import note and returns true if the service uses a fwmark. Such a service cannot be imported, because lvsctl
 * creates the marking rules itself, and keepalived.conf does not say which packets to mark.
 */
function reportIfFwmarkService({ key, draft, at }: Entry, notes: ImportNotes): boolean {
  const hasFwmark = draft.kind === 'map' && draft.entries.some((candidate) => candidate.key === 'fwmark');
  if (hasFwmark && at !== null)
    notes.add(
      'lost',
      at,
      `virtual_server fwmark (${key})`,
      'lvsctl creates the marking rules itself; add the service by hand with `fwmark`, and list the addresses and ports to mark under `listen`',
    );
  return hasFwmark;
}

const CLUSTER_COMMENT = 'DECIDE: choose a name for the cluster. It appears in managed files and locks.';
const HOSTS_COMMENT =
  'DECIDE: check that SSH can reach the hosts by these names (~/.ssh/config, `ssh: { host, user }`, or -i INVENTORY).';
const REALSERVERS_COMMENT = `${HOSTS_COMMENT}\nNames are generated unless you pass --name ADDRESS=NAME.`;

function buildRealserversSection(
  names: RealserverNames,
  given: RealserverNames,
  via: ReadonlyMap<Address, Address>,
): Draft {
  return map(
    ...[...names].map(([address, name]) => {
      const gateway = via.get(address);
      const decide = [
        ...(given.has(address) ? [] : [`DECIDE: choose a name for ${address}.`]),
        ...(gateway === undefined ? [] : [`DECIDE: check that ${gateway} is the gateway of ${name}.`]),
      ];
      const parts = map(entry('rip', address), gateway === undefined ? null : entry('gateway', gateway));
      return entry(name, parts, null, decide.length === 0 ? null : decide.join('\n'));
    }),
  );
}

/**
 * Merges the `sync` and `ipvs` sections of all directors. If several files define a section, the section from the first
 * file is used.
 */
function mergeGlobalSections(directors: readonly ImportedDirector[], notes: ImportNotes): Entry[] {
  const found = new Map<string, Entry>();
  for (const part of directors.flatMap(({ keepalived }) => keepalived.sections)) {
    const before = found.get(part.key);
    if (before === undefined) found.set(part.key, part);
    else if (JSON.stringify(before.draft, omitOrigin) !== JSON.stringify(part.draft, omitOrigin) && part.at !== null)
      notes.add(
        'decide',
        part.at,
        part.key === 'sync' ? 'lvs_sync_daemon' : 'lvs_timeouts',
        'differs between the files; the value from the first file is used',
      );
  }
  return [...found.values()];
}

function omitOrigin(key: string, value: unknown): unknown {
  return key === 'at' ? undefined : value;
}

function mergeScripts(directors: readonly ImportedDirector[], notes: ImportNotes): Entry[] {
  const found = new Map<string, Entry>();
  for (const script of directors.flatMap(({ keepalived }) => keepalived.scripts)) {
    const before = found.get(script.key);
    if (before === undefined) found.set(script.key, script);
    else if (
      JSON.stringify(before.draft, omitOrigin) !== JSON.stringify(script.draft, omitOrigin) &&
      script.at !== null
    )
      notes.add(
        'decide',
        script.at,
        `vrrp_script ${script.key}`,
        'differs between the files; the value from the first file is used',
      );
  }
  return [...found.values()];
}

/** Removes services without `realservers`, because an omitted list would mean all realservers. */
function removeEmptyServices(draft: Draft, notes: ImportNotes): Draft {
  const services = draft.kind === 'map' ? draft.entries.find(({ key }) => key === 'services')?.draft : undefined;
  if (services?.kind !== 'map') return draft;
  const empty = services.entries.filter(
    (candidate) => candidate.draft.kind !== 'map' || !candidate.draft.entries.some(({ key }) => key === 'realservers'),
  );
  for (const { key, at } of empty)
    if (at !== null) notes.add('lost', at, `virtual_server (${key})`, NO_REALSERVERS_REASON);
  return empty.length === 0 ? draft : removeItems(draft, new Set(empty));
}

const NO_REALSERVERS_REASON = 'none of its realservers could be imported';

/**
 * The maximum number of validation passes. Removing one item can cause a new error, so several passes may be needed.
 * Every pass removes something, so the loop always ends.
 */
const MAX_PASSES = 100;

function pruneUntilValid(first: Draft, notes: ImportNotes): ImportResult['topology'] {
  let draft = first;
  for (let pass = 0; pass < MAX_PASSES; pass++) {
    const text = `${HEADER}${formatYaml(draft)}`;
    const loaded = loadTopology(text, 'topology.yaml');
    if (!('problems' in loaded)) return { text, config: loaded.config, warnings: loaded.warnings };
    const errors = loaded.problems.filter(({ severity }) => severity === 'error');
    const removed = new Set(errors.flatMap((problem) => findItemToRemove(problem, draft, notes) ?? []));
    if (removed.size === 0) break;
    draft = removeEmptyServices(removeItems(draft, removed), notes);
  }
  notes.add(
    'wrong',
    { file: 'topology.yaml', line: 1 },
    'the topology',
    'no valid topology remains after removing the unsupported settings',
  );
  return null;
}

/**
 * Selects the item to remove from the generated topology to fix a validation problem. This is the rejected value
 * itself, or the smallest enclosing item that can be removed safely.
 */
function findItemToRemove(problem: Problem, draft: Draft, notes: ImportNotes): Item | undefined {
  const parts = findItemsOnPath(draft, problem.path);
  const unitPath = getRemovalPath(problem.path);
  const part = findItemsOnPath(draft, unitPath).at(-1) ?? parts.at(-1);
  if (part === undefined) return undefined;
  const at = [...parts].reverse().find((item) => item.at !== null)?.at;
  if (at != null)
    notes.add(
      'lost',
      at,
      unitPath || problem.path,
      [problem.message, problem.expected].filter(Boolean).join('; expected '),
    );
  return part;
}

/**
 * Returns the path of the topology item to remove when validation rejects a key. If the key belongs to a health check
 * or a tracked item, that whole item is removed, because it would behave differently without the key. A rejected
 * `listen` removes the whole service.
 */
function getRemovalPath(path: string): string {
  const item = /^.*?\.(?:checks|track\.[a-z]+)\[\d+\](?=\.|$)/.exec(path)?.[0];
  return item ?? path.replace(/^(services\.[^.[]+)\.listen$/, '$1');
}

const HEADER = `# Generated by \`lvsctl import\` from keepalived.conf. Keys that are not set use lvsctl's defaults (\`lvsctl explain KEY\`).
# For example, failed realservers get weight 0 instead of being removed, and new ones wait for their first check.
`;
