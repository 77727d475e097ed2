/** Converts the keepalived.conf files of a cluster into a topology, with notes on everything that needs attention. */
import type { Config } from '../../../../model/config/config.ts';
import { type Draft, type Entry, map, replaceEntries } from '../../editable-yaml-tree.ts';
import { explainEmptyFile, findTemplateLine } from './foreign-formats.ts';
import { type ImportNote, ImportNotes } from './import-notes.ts';
import { type KeepalivedConfig, parseKeepalivedConfig } from './keepalived-config.ts';
import { claimUniqueName, type ImportedDirector, inferSourceAddresses } from './merge-directors.ts';
import { type ImportedTopology, markOpenQuestions } from './open-questions.ts';
import type { ConfEnvironment, IncludeResolver, SourceFile } from './preprocessor.ts';
import { parseStatements } from './statement-parser.ts';
import { buildDraft, type DraftOptions } from './topology-draft.ts';

export interface ImportRequest extends DraftOptions {
  /**
   * The keepalived.conf files, each with the name of its director. If a name is null, it is derived from the file's
   * name or its `router_id`.
   */
  readonly files: readonly { readonly director: string | null; readonly file: SourceFile }[];
  readonly include: IncludeResolver;
}

export interface ImportResult {
  /** The imported topology. It is null if the import failed, and then a note has the kind `wrong`. */
  readonly topology: ImportedTopology | null;
  readonly notes: readonly ImportNote[];
}

export function importKeepalived(request: ImportRequest): ImportResult {
  const notes = new ImportNotes();
  const directors = parseDirectorFiles(request, notes);
  const topology = notes.hasErrors ? null : markOpenQuestions(buildDraft(directors, request, notes), notes);
  return { topology, notes: notes.all };
}

export interface DirectorImport {
  readonly keepalived: KeepalivedConfig;
  /** The settings that other directors see on the network, or null if they cannot be converted. */
  readonly network: Config | null;
  readonly notes: readonly ImportNote[];
}

/** Imports one director's file for a comparison with a topology. An open question about a service does not fail it. */
export function importDirector(file: SourceFile, environment: ConfEnvironment, options: DraftOptions): DirectorImport {
  const notes = new ImportNotes();
  const keepalived = parseFile(file, environment, notes);
  if (notes.hasErrors) return { keepalived, network: null, notes: notes.all };
  const draft = buildDraft([{ name: environment.hostName, keepalived }], options, notes);
  const { config } = markOpenQuestions(selectNetworkSettings(draft), notes);
  return { keepalived, network: config, notes: notes.all };
}

const NETWORK_SECTIONS: readonly string[] = ['cluster', 'directors', 'vrrp', 'sync'];
const LOCAL_INSTANCE_KEYS: readonly string[] = ['track', 'notify', 'garp'];

function selectNetworkSettings(draft: Draft): Draft {
  const sections = draft.kind === 'map' ? draft.entries.filter(({ key }) => NETWORK_SECTIONS.includes(key)) : [];
  const instances = sections.flatMap((section) => (section.key === 'vrrp' ? listEntries(section) : []));
  const local = new Set(instances.flatMap(listEntries).filter(({ key }) => LOCAL_INSTANCE_KEYS.includes(key)));
  return replaceEntries(map(...sections), (found) => (local.has(found) ? null : found));
}

function listEntries({ draft }: Entry): readonly Entry[] {
  return draft.kind === 'map' ? draft.entries : [];
}

/**
 * Parses the keepalived.conf of each director. A missing director name is derived from the file name (`lb1.conf` gives
 * lb1), or from `router_id` if the file is named keepalived.conf.
 */
function parseDirectorFiles({ files, include }: ImportRequest, notes: ImportNotes): ImportedDirector[] {
  const taken = new Set(files.flatMap(({ director }) => director ?? []));
  const allHostNames = files.map(({ director, file }) => director ?? getStem(file));
  const directors = files.map(({ director, file }) => {
    const stem = getStem(file);
    const keepalived = parseFile(file, { include, hostName: director ?? stem, allHostNames }, notes);
    const preferredName = stem === 'keepalived' ? (keepalived.routerId ?? 'lb1') : stem;
    return { name: director ?? claimUniqueName(preferredName, 'lb1', taken), keepalived };
  });
  return inferSourceAddresses(directors);
}

function getStem({ name }: SourceFile): string {
  return name.replace(/^.*\//, '').replace(/\.[^.]*$/, '');
}

function parseFile(file: SourceFile, environment: ConfEnvironment, notes: ImportNotes): KeepalivedConfig {
  const line = findTemplateLine(file.text);
  if (line !== undefined) {
    notes.add('wrong', { file: file.name, line }, 'this line', 'the file is a template; import the generated file');
    return parseKeepalivedConfig([], notes);
  }
  const keepalived = parseKeepalivedConfig(parseStatements(file, environment, notes), notes);
  if (keepalived.instances.length + keepalived.services.length === 0)
    notes.add('wrong', { file: file.name, line: 1 }, 'this file', explainEmptyFile(file.text));
  return keepalived;
}
