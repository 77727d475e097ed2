/**
 * Converts the text of a topology to a Config, or returns all problems at once. The caller reads the file, expands `~`
 * and fetches secrets. Problems are collected in three passes. The first checks the YAML syntax, the second parses the
 * values, and the third checks references and validation rules.
 */

import type { Config } from './config.ts';
import { formatYaml, type YamlTree } from './describe/format-yaml.ts';
import { getParentFolder } from './file-path.ts';
import { expandInventoryGroups, type HostSelector } from './include/inventory-groups.ts';
import { type IncludedFiles, readTopologyTree } from './include/read-topology-tree.ts';
import { explainFindings } from './keywords/explain-findings.ts';
import {
  createNodeError,
  findClosestNode,
  listSectionNames,
  type Raw,
  type RawScalar,
} from './parser/yaml-node-tree.ts';
import { createProblemReporter } from './problem-reporter.ts';
import { addDirectorVariants, mergePerDirectorValues } from './resolve/director-variants.ts';
import { resolveConfig } from './resolve/resolve-config.ts';
import { topology } from './schema/topology.ts';
import { replaceStraySpaces, showInvisibleCharacters } from './text/pasted-characters.ts';
import { findOversizedSection, findOversizedServices } from './topology-size.ts';
import { findNameErrors } from './validate/name-references.ts';
import { checkSameVips } from './validate/per-director-rules.ts';
import { runValidationRules } from './validate/run-rules.ts';
import {
  hasTooManyErrors,
  identifyFinding,
  limitProblems,
  type Problem,
  type RawProblem,
  sortFindings,
} from './validation-problem.ts';

export interface LoadedTopology {
  /** The topology as one YAML document that needs no other file. Its relative paths start at the main file. */
  readonly text: string;
  readonly config: Config;
  readonly warnings: readonly Problem[];
  /** The groups whose realservers come from the inventory. */
  readonly inventoryGroups: readonly string[];
}

/** What a topology can refer to. */
export interface TopologySources extends IncludedFiles {
  readonly selectHosts?: HostSelector;
  /** Says why the file that the key `inventory` names cannot be used. */
  readonly findInventoryProblem?: (path: string) => string | undefined;
}

type LoadResult = LoadedTopology | { readonly problems: readonly Problem[] };

/**
 * Parses and validates the text of a topology.
 * @param file - the file name that is shown in errors and warnings
 * @param base - the folder against which relative paths are resolved; defaults to the folder of the file
 * @param files - without it, `extends`, `include` and groups from an inventory are errors
 */
export function loadTopology(
  text: string,
  file: string,
  base: string = getParentFolder(file),
  files?: TopologySources,
): LoadResult {
  // No-break spaces are replaced only if the topology is invalid with them, so that no valid value changes.
  let hasStraySpaces = false;
  const keep = (original: string): string => {
    hasStraySpaces ||= replaceStraySpaces(original) !== original;
    return original;
  };
  const load = (prepare: (text: string) => string): LoadResult =>
    loadFiles(prepare(text), file, base, files && mapTexts(files, prepare));
  const result = load(keep);
  return 'problems' in result && hasStraySpaces ? load(replaceStraySpaces) : result;
}

function mapTexts(files: TopologySources, prepare: (text: string) => string): TopologySources {
  return {
    ...files,
    read(path) {
      const text = files.read(path);
      return typeof text === 'string' ? prepare(text) : text;
    },
  };
}

function loadFiles(text: string, file: string, base: string, files: TopologySources | undefined): LoadResult {
  const tree = readTopologyTree(text, file, files);
  const toProblems = (found: readonly RawProblem[]): Problem[] =>
    explainFindings(limitProblems(sortFindings(found))).map((finding) => ({
      file,
      ...finding,
      message: showInvisibleCharacters(finding.message),
    }));
  let findings = [...tree.findings];
  const hasErrors = (): boolean => findings.some(({ severity }) => severity === 'error');
  // Stop after a syntax error, a missing file or missing hosts, because further messages would follow from it.
  if (tree.root === null) return { problems: toProblems(findings) };
  const { root, inventoryGroups } = expandInventoryGroups(tree.root, files?.selectHosts, findings);
  findings = findings.concat(findOversizedSection(root) ?? []);
  if (hasErrors()) return { problems: toProblems(findings) };
  const place = { base, extendedFiles: tree.extendedFiles };
  const shared = loadTree(root, place);
  findings = findings.concat(shared.findings, checkInventory(root, shared.config, files));
  const variants = new Map<string, Config>();
  for (const director of hasTooManyErrors(shared.findings) ? [] : listSectionNames(root, 'directors')) {
    const own = loadDirectorTree(root, director, place, shared);
    findings = findings.concat(own.findings);
    if (own.config !== null) variants.set(director, own.config);
  }
  if (shared.config === null || hasErrors()) return { problems: toProblems(findings) };
  return {
    text: tree.hasOtherFiles || inventoryGroups.length > 0 ? formatMergedTopology(root) : text,
    config: addDirectorVariants(shared.config, variants),
    warnings: toProblems(findings),
    inventoryGroups,
  };
}

function checkInventory(root: Raw, config: Config | null, files: TopologySources | undefined): RawProblem[] {
  const problem = config?.inventory ? files?.findInventoryProblem?.(config.inventory) : undefined;
  return problem === undefined ? [] : [createNodeError(findClosestNode(root, ['inventory']), problem, null)];
}

interface TreePlace {
  readonly base: string;
  readonly extendedFiles: readonly string[];
}

interface LoadedTree {
  /** The configuration is valid only if no finding is an error. */
  readonly config: Config | null;
  readonly findings: readonly RawProblem[];
}

function loadTree(root: Raw, { base, extendedFiles }: TreePlace): LoadedTree {
  const findings: RawProblem[] = [];
  const rawTopology = topology.parse(root, findings);
  if (hasTooManyErrors(findings)) return { config: null, findings };
  const oversized = rawTopology && findOversizedServices(rawTopology, root);
  if (oversized !== undefined) return { config: null, findings: [oversized] };
  // A text that is not valid as a name is not also reported as unknown.
  const invalid = new Set(
    findings.flatMap(({ path, severity, hint }) => (severity === 'error' && !hint?.knownKeys ? path : [])),
  );
  const nameErrors = findNameErrors(root).filter(({ path }) => !invalid.has(path));
  if (rawTopology === undefined || hasTooManyErrors(nameErrors))
    return { config: null, findings: [...findings, ...nameErrors] };
  const earlier = { values: findings.filter(({ severity }) => severity === 'error'), names: nameErrors };
  for (const error of nameErrors) findings.push(error);
  const report = createProblemReporter(root, findings);
  const config = resolveConfig({ rawTopology, base, report });
  const rawServices = new Map(rawTopology.services);
  runValidationRules({ rawTopology, rawServices, config, root, extendedFiles, report }, earlier);
  return { config, findings };
}

/** Loads the topology with a director's own values, and keeps only the findings that these values cause. */
function loadDirectorTree(root: Raw, director: string, place: TreePlace, shared: LoadedTree): LoadedTree {
  const merged = mergePerDirectorValues(root, director);
  if (merged === null) return { config: null, findings: [] };
  const { config, findings: found } = loadTree(merged, place);
  const findings = [...found];
  if (shared.config !== null && config !== null)
    checkSameVips(shared.config, config, createProblemReporter(merged, findings));
  const known = new Set(shared.findings.map(identifyFinding));
  const own = findings.filter((finding) => !known.has(identifyFinding(finding)));
  return { config, findings: own.map((finding) => ({ ...finding, message: `on ${director}: ${finding.message}` })) };
}

/**
 * Writes a topology from several sources as one text, for the history and the support bundle. Scalars that
 * came from one anchor stay aliases of each other, so that every copy of a secret can be masked.
 */
function formatMergedTopology(root: Raw): string {
  const firstCopies = new Map<string, { readonly anchor: string; readonly tree: { anchor?: string } }>();
  const convert = (raw: Raw): YamlTree => {
    if (raw.kind === 'list') return { kind: 'list', items: raw.items.map(convert) };
    if (raw.kind === 'map')
      return { kind: 'map', entries: new Map([...raw.entries].map(([key, child]) => [key, convert(child)])) };
    const { value, source, position } = raw;
    const origin = `${position.file}:${position.line}:${position.column}:${source}`;
    const first = firstCopies.get(origin);
    const tree: { kind: 'scalar'; value: RawScalar['value']; source: string; anchor?: string } = {
      kind: 'scalar',
      value,
      source,
    };
    if (first === undefined) {
      firstCopies.set(origin, { anchor: `a${firstCopies.size}`, tree });
      return tree;
    }
    first.tree.anchor = first.anchor;
    return { ...tree, alias: first.anchor };
  };
  if (root.kind !== 'map') return formatYaml(convert(root));
  const order = Object.keys(topology.keys);
  const sections = [...root.entries].toSorted(([a], [b]) => order.indexOf(a) - order.indexOf(b));
  return formatYaml(convert({ ...root, entries: new Map(sections) }));
}
