/**
 * Converts the text of a topology to a Config, or returns all problems at once. The caller reads the file, expands `~`
 * and fetches secrets. Problems are collected in three passes. The first checks the YAML syntax, the second parses the
 * values, and the third checks references and validation rules.
 */
import type { Config } from './config.ts';
import { getParentFolder } from './file-path.ts';
import { parseYamlDocument } from './parser/yaml-document.ts';
import { createProblemReporter } from './problem-reporter.ts';
import { resolveConfig } from './resolve/resolve-config.ts';
import { topology } from './schema/topology.ts';
import { findNameErrors } from './validate/name-references.ts';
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
  const findings: Finding[] = [...syntaxErrors];
  const toProblems = (found: readonly Finding[]): Problem[] =>
    sortFindings(found).map((finding) => ({ file, ...finding }));
  // Stop after a syntax error, because the parsed YAML tree is then unreliable and further messages could be
  // misleading.
  if (root === null || syntaxErrors.length > 0) return { problems: toProblems(findings) };
  const nameErrors = findNameErrors(root);
  const rawTopology = topology.parse(root, findings);
  if (rawTopology === undefined) return { problems: toProblems([...findings, ...nameErrors]) };
  const earlier = { values: [...findings], names: nameErrors };
  findings.push(...nameErrors);
  const report = createProblemReporter(root, findings);
  const config = resolveConfig({ rawTopology, base, report });
  runValidationRules({ rawTopology, config, root, report }, earlier);
  if (findings.some(({ severity }) => severity === 'error')) return { problems: toProblems(findings) };
  return { config, warnings: toProblems(findings) };
}
