/**
 * Converts the text of a topology to a Config, or returns all problems at once. The caller reads the file, expands `~`
 * and fetches secrets. Problems are collected in three passes. The first checks the YAML syntax, the second parses the
 * values, and the third checks references and validation rules.
 */

import type { Config } from './config.ts';
import { getParentFolder } from './file-path.ts';
import { mergePerDirectorValues } from './parser/merge-per-director.ts';
import { parseYamlDocument } from './parser/yaml-document.ts';
import { listSectionNames, type Raw } from './parser/yaml-node-tree.ts';
import { addDirectorVariants } from './per-director.ts';
import { createProblemReporter } from './problem-reporter.ts';
import { resolveConfig } from './resolve/resolve-config.ts';
import { topology } from './schema/topology.ts';
import { findNameErrors } from './validate/name-references.ts';
import { checkSameVips } from './validate/per-director-rules.ts';
import { runValidationRules } from './validate/run-rules.ts';
import { type Finding, type Problem, sortFindings } from './validation-problem.ts';

export interface LoadedTopology {
  readonly config: Config;
  readonly warnings: readonly Problem[];
}

/**
 * Parses and validates the text of a topology.
 * @param file - the file name that is shown in errors and warnings
 * @param base - the folder against which relative paths are resolved; defaults to the folder of the file
 */
export function loadTopology(
  text: string,
  file: string,
  base: string = getParentFolder(file),
): LoadedTopology | { readonly problems: readonly Problem[] } {
  const { root, findings: syntaxErrors } = parseYamlDocument(text);
  const toProblems = (found: readonly Finding[]): Problem[] =>
    sortFindings(found).map((finding) => ({ file, ...finding }));
  // Stop after a syntax error, because the parsed YAML tree is then unreliable and further messages could be
  // misleading.
  if (root === null || syntaxErrors.length > 0) return { problems: toProblems(syntaxErrors) };
  const shared = loadTree(root, base);
  const findings = [...shared.findings];
  const variants = new Map<string, Config>();
  for (const director of listSectionNames(root, 'directors')) {
    const own = loadDirectorTree(root, director, base, shared);
    findings.push(...own.findings);
    if (own.config !== null) variants.set(director, own.config);
  }
  if (shared.config === null || findings.some(({ severity }) => severity === 'error'))
    return { problems: toProblems(findings) };
  return { config: addDirectorVariants(shared.config, variants), warnings: toProblems(findings) };
}

interface LoadedTree {
  /** The configuration is valid only if no finding is an error. */
  readonly config: Config | null;
  readonly findings: readonly Finding[];
}

function loadTree(root: Raw, base: string): LoadedTree {
  const findings: Finding[] = [];
  const nameErrors = findNameErrors(root);
  const rawTopology = topology.parse(root, findings);
  if (rawTopology === undefined) return { config: null, findings: [...findings, ...nameErrors] };
  const earlier = { values: findings.filter(({ severity }) => severity === 'error'), names: nameErrors };
  findings.push(...nameErrors);
  const report = createProblemReporter(root, findings);
  const config = resolveConfig({ rawTopology, base, report });
  runValidationRules({ rawTopology, config, root, report }, earlier);
  return { config, findings };
}

/** Loads the topology with a director's own values, and keeps only the findings that these values cause. */
function loadDirectorTree(root: Raw, director: string, base: string, shared: LoadedTree): LoadedTree {
  const merged = mergePerDirectorValues(root, director);
  if (merged === null) return { config: null, findings: [] };
  const { config, findings: found } = loadTree(merged, base);
  const findings = [...found];
  if (shared.config !== null && config !== null)
    checkSameVips(shared.config, config, createProblemReporter(merged, findings));
  const identify = ({ line, column, message }: Finding): string => `${line}:${column} ${message}`;
  const known = new Set(shared.findings.map(identify));
  const own = findings.filter((finding) => !known.has(identify(finding)));
  return { config, findings: own.map((finding) => ({ ...finding, message: `on ${director}: ${finding.message}` })) };
}
