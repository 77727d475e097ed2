/** Converts the keepalived.conf files of a cluster into a topology, with notes on everything that needs attention. */

import type { Config } from '../../../../model/config/config.ts';
import { type Draft, type Entry, map, replaceEntries } from '../../editable-yaml-tree.ts';
import { compareIpvsTables } from '../../ipvsadm/compare-tables.ts';
import { isIpvsadmRules } from '../../ipvsadm/parse-rules.ts';
import { type DirectorHost, selectOwnAddresses } from './director-host.ts';
import { type DirectorSource, type ParsedDirector, parseDirector } from './director-source.ts';
import type { DirectorAddress } from './directors-section.ts';
import { findForeignFormat } from './foreign-formats.ts';
import { type ImportNote, ImportNotes } from './import-notes.ts';
import type { KeepalivedConfig } from './keepalived-config.ts';
import { addMarkedListeners } from './marked-listeners.ts';
import { type ImportedDirector, inferSourceAddresses } from './merge-directors.ts';
import { type ImportedTopology, markOpenQuestions } from './open-questions.ts';
import type { IncludeResolver, SourceFile } from './preprocessor.ts';
import { importTableServices } from './table-services.ts';
import { buildDraft, type DraftOptions } from './topology-draft.ts';
import { claimUniqueName } from './unique-name.ts';

export interface DirectorFile {
  /** The director that the file belongs to. If null, the name is derived from the file's name or its `router_id`. */
  readonly director: string | null;
  /** A keepalived.conf or a file of ipvsadm rules. */
  readonly file: SourceFile;
  /** Set if the file was read from the running director. */
  readonly host?: DirectorHost;
}

export interface ImportRequest extends DraftOptions {
  readonly files: readonly DirectorFile[];
  /** Resolves the includes of files without a `host`. */
  readonly include: IncludeResolver;
}

export interface ImportResult {
  /** The imported topology. It is null if the import failed, and then a note has the kind `wrong`. */
  readonly topology: ImportedTopology | null;
  readonly notes: readonly ImportNote[];
}

export function importKeepalived(request: ImportRequest): ImportResult {
  const notes = new ImportNotes();
  reportUnnamedRules(request.files, notes);
  const directors = parseDirectors(request, notes);
  if (notes.hasErrors) return { topology: null, notes: notes.all };
  reportUnusedOptions(request, directors, notes);
  const addresses = [...request.addresses, ...directors.flatMap((found) => findAddresses(found, request.addresses))];
  const draft = buildDraft(inferSourceAddresses(directors), { ...request, addresses }, notes);
  const topology = markOpenQuestions(draft, notes);
  if (topology.config !== null) reportTableDifferences(directors, topology.config, notes);
  return { topology, notes: notes.all };
}

export interface DirectorImport extends ParsedDirector {
  /** The settings that other directors see on the network, or null if they cannot be converted. */
  readonly network: Config | null;
  readonly notes: readonly ImportNote[];
}

/** Imports one director's file for a comparison with a topology. An open question about a service does not fail it. */
export function importDirector(
  source: DirectorSource,
  include: IncludeResolver,
  options: DraftOptions,
): DirectorImport {
  const notes = new ImportNotes();
  const hostName = source.host?.keepalived.configId ?? source.name;
  const parsed = parseDirector(source, { include, hostName, isOnDirector: source.host !== null }, notes);
  requireContent(source, parsed.keepalived, notes);
  if (notes.hasErrors) return { ...parsed, network: null, notes: notes.all };
  const draft = buildDraft([{ name: source.name, keepalived: parsed.keepalived }], options, notes);
  const { config } = markOpenQuestions(selectNetworkSettings(draft), notes);
  return { ...parsed, network: config, notes: notes.all };
}

const NETWORK_SECTIONS: readonly string[] = ['cluster', 'directors', 'vrrp', 'sync'];
const LOCAL_INSTANCE_KEYS: readonly string[] = ['track', 'routes', 'notify', 'garp'];

function selectNetworkSettings(draft: Draft): Draft {
  const sections = draft.kind === 'map' ? draft.entries.filter(({ key }) => NETWORK_SECTIONS.includes(key)) : [];
  const instances = sections.flatMap((section) => (section.key === 'vrrp' ? listEntries(section) : []));
  const local = new Set(instances.flatMap(listEntries).filter(({ key }) => LOCAL_INSTANCE_KEYS.includes(key)));
  return replaceEntries(map(...sections), (found) => (local.has(found) ? null : found));
}

function listEntries({ draft }: Entry): readonly Entry[] {
  return draft.kind === 'map' ? draft.entries : [];
}

type ReadDirector = ImportedDirector & ParsedDirector & Pick<DirectorSource, 'host'>;

/**
 * Parses the files of each director. A missing director name is derived from the file name (`lb1.conf` gives lb1), or
 * from `router_id` if the file is named keepalived.conf.
 */
function parseDirectors({ files, include }: ImportRequest, notes: ImportNotes): ReadDirector[] {
  const taken = new Set(files.flatMap(({ director }) => director ?? []));
  const allHostNames = files.map(({ director, file }) => director ?? getStem(file));
  return [...Map.groupBy(files, (given) => given.director ?? given).values()].map((own) => {
    const source = collectSource(own, notes);
    const { host } = source;
    const environment =
      host === null
        ? { include, hostName: source.name, allHostNames }
        : { include: host.include, hostName: host.keepalived.configId, isOnDirector: true };
    const { keepalived: configured, table } = parseDirector(source, environment, notes);
    const services = [...configured.services, ...importTableServices(table, configured.services, notes)].map(
      (service) => addMarkedListeners(service, host?.markRules ?? [], notes),
    );
    const keepalived = { ...configured, services };
    requireContent(source, keepalived, notes);
    const preferredName = source.name === 'keepalived' ? (keepalived.routerId ?? 'lb1') : source.name;
    return { name: own[0]?.director ?? claimUniqueName(preferredName, 'lb1', taken), keepalived, table, host };
  });
}

/** Beside a keepalived.conf, a file of rules belongs to one of the directors and is not a director of its own. */
function reportUnnamedRules(files: readonly DirectorFile[], notes: ImportNotes): void {
  const rules = files.filter(({ file }) => isIpvsadmRules(file.text));
  if (rules.length === files.length) return;
  const reason = 'pass ipvsadm rules and keepalived.conf with the name of their director: lb1=CONF lb1=RULES';
  for (const { director, file } of rules)
    if (director === null) notes.add('wrong', { file: file.name, line: 1 }, 'this file', reason);
}

function collectSource(files: readonly DirectorFile[], notes: ImportNotes): DirectorSource {
  const [name = ''] = files.map(({ director, file }) => director ?? getStem(file));
  const all = files.map(({ file }) => file);
  const rules = all.filter(({ text }) => isIpvsadmRules(text));
  const [conf = null, ...others] = all.filter((file) => !rules.includes(file));
  for (const { name: file } of others)
    notes.add('wrong', { file, line: 1 }, 'this file', `${name} already has a keepalived.conf; name another director`);
  return { name, conf, rules, host: files[0]?.host ?? null };
}

function getStem({ name }: SourceFile): string {
  return name.replace(/^.*\//, '').replace(/\.[^.]*$/, '');
}

function requireContent({ conf, rules }: DirectorSource, found: KeepalivedConfig, notes: ImportNotes): void {
  const file = conf ?? rules[0];
  if (file === undefined || found.instances.length + found.services.length > 0) return;
  const format = conf === null ? undefined : findForeignFormat(conf.text);
  // The notes on the lines of another program's file would only mislead.
  if (format !== undefined) notes.discard(file.name);
  else if (notes.hasErrors) return;
  const missing = conf === null ? 'service with a realserver' : 'usable vrrp_instance or virtual_server';
  const reason = `found no ${missing}${format === undefined ? '' : `; the file looks like ${format}`}`;
  notes.add('wrong', { file: file.name, line: 1 }, 'this file', reason);
}

function reportUnusedOptions(options: DraftOptions, directors: readonly ReadDirector[], notes: ImportNotes): void {
  const at = { file: 'command line', line: 1 };
  const names = directors.map(({ name }) => name);
  const destinations = directors.flatMap(({ keepalived }) =>
    keepalived.services.flatMap((found) => found.destinations),
  );
  for (const { director } of options.addresses)
    if (!names.includes(director))
      notes.add('decide', at, `--dip ${director}`, `not used, because the directors are ${names.join(', ')}`);
  for (const [address, name] of options.names)
    if (!destinations.some((destination) => destination.address === address))
      notes.add('decide', at, `--name ${address}=${name}`, 'not used, because no realserver has this address');
}

/** Returns the director's own addresses, except on interfaces for which the user has given one. */
function findAddresses({ name, keepalived, host }: ReadDirector, given: readonly DirectorAddress[]): DirectorAddress[] {
  return selectOwnAddresses(name, keepalived, host?.addresses ?? []).filter(
    (found) => !given.some((dip) => dip.director === name && dip.interface === found.interface),
  );
}

/** Reports changes that were made with ipvsadm, or to keepalived.conf after keepalived read it. */
function reportTableDifferences(directors: readonly ReadDirector[], config: Config, notes: ImportNotes): void {
  for (const { at, subject, description } of directors.flatMap(({ table }) => compareIpvsTables(table, config)))
    notes.add('lost', at, subject, description);
}
