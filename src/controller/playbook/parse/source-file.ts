/** Opens the source files of a playbook and collects the errors in each file, with their positions. */

import { parseYamlDocument } from '../../../model/config/parser/yaml-document.ts';
import { createNodeError, type Raw } from '../../../model/config/parser/yaml-node-tree.ts';
import { type Finding, type Position, type Problem, sortFindings } from '../../../model/config/validation-problem.ts';
import type { SourcePosition } from '../definition/playbook.ts';

/** File system access for the parser. All paths are absolute. */
export interface FileReader {
  /** Returns the text of a file, or null if the file cannot be read. */
  readonly read: (path: string) => string | null;
  /** Returns the names in a directory, or an empty list if it does not exist. */
  readonly list: (folder: string) => readonly string[];
}

/** A file that is being parsed. */
export interface SourceFile {
  readonly path: string;
  /** The path to show in messages, based on the path that the user gave. */
  readonly file: string;
  readonly findings: Finding[];
  readonly context: ParseContext;
  /** The chain of files that included this one, used to detect include cycles. */
  readonly includeChain: readonly string[];
}

/** State shared by all files of one playbook. */
export interface ParseContext {
  readonly files: FileReader;
  readonly sources: SourceFile[];
  readonly texts: string[];
}

const MAX_INCLUDE_DEPTH = 20;

/**
 * Reads a file and parses its YAML. Syntax errors are added to the `findings` of the SourceFile. Read errors and
 * include cycles are returned to the caller.
 */
export function openSource(
  context: ParseContext,
  path: string,
  file: string,
  includeChain: readonly string[],
): OpenedSource {
  const text = context.files.read(path);
  if (text === null) return { problem: `cannot read the file ${file}` };
  if (includeChain.includes(path) || includeChain.length > MAX_INCLUDE_DEPTH)
    return { problem: `${file} includes itself` };
  const source: SourceFile = { path, file, findings: [], context, includeChain: [...includeChain, path] };
  context.sources.push(source);
  context.texts.push(text);
  const { root, findings } = parseYamlDocument(text, 'ansible');
  source.findings.push(...findings);
  return { source, root: findings.some(({ severity }) => severity === 'error') ? null : root };
}

export type OpenedSource = { readonly source: SourceFile; readonly root: Raw | null } | { readonly problem: string };

export function collectProblems(context: ParseContext): Problem[] {
  const all = context.sources.flatMap(({ file, findings }) =>
    sortFindings(findings).map((finding) => ({ file, ...finding })),
  );
  // Remove duplicate problems. They occur because a file that is included twice is also parsed twice.
  return [...new Map(all.map((item) => [`${item.file}:${item.line}:${item.column}:${item.message}`, item])).values()];
}

export function reportError(
  source: SourceFile,
  raw: Raw,
  message: string,
  expected: string | null = null,
  suggestion: string | null = null,
): void {
  source.findings.push(createNodeError(raw, message, expected, suggestion));
}

/** Reports an error at the position of the node's key instead of its value. */
export function reportErrorAtKey(
  source: SourceFile,
  raw: Raw,
  message: string,
  expected: string | null = null,
  suggestion: string | null = null,
): void {
  reportError(source, { ...raw, position: raw.keyPosition ?? raw.position }, message, expected, suggestion);
}

export function getPosition({ file }: SourceFile, { position }: { readonly position: Position }): SourcePosition {
  return { file, ...position };
}

/** Converts a YAML node to a plain value. Every key becomes an own property, including `__proto__`. */
export function toPlainValue(raw: Raw): unknown {
  if (raw.kind === 'scalar') return raw.value;
  if (raw.kind === 'list') return raw.items.map(toPlainValue);
  return Object.fromEntries([...raw.entries].map(([key, value]) => [key, toPlainValue(value)]));
}
