/** The files of a playbook as they are read: what was found wrong in each, and where it stands. */

import { createNodeError, type Raw } from '../../../model/config/parser/raw-tree.ts';
import { parseYamlDocument } from '../../../model/config/parser/yaml-document.ts';
import { type Finding, type Position, type Problem, sortFindings } from '../../../model/config/problem.ts';
import type { SourcePosition } from '../definition/playbook.ts';

/** The seam to the disk: absolute paths. */
export interface FileReader {
  /** null: it cannot be read. */
  readonly read: (path: string) => string | null;
  /** Names in a folder; none where there is no folder. */
  readonly list: (folder: string) => readonly string[];
}

/** One file that is being read. */
export interface SourceFile {
  readonly path: string;
  /** As people named it. */
  readonly file: string;
  readonly findings: Finding[];
  readonly context: ParseContext;
  /** Files that led here, to find one that includes itself. */
  readonly includeChain: readonly string[];
}

/** What all files of one playbook share. */
export interface ParseContext {
  readonly files: FileReader;
  readonly sources: SourceFile[];
  readonly texts: string[];
}

const MAX_INCLUDE_DEPTH = 20;

/** Reads a file and its YAML; what is wrong is noted at the place that named it, or in the file. */
export function openSource(
  context: ParseContext,
  path: string,
  file: string,
  includeChain: readonly string[],
): OpenedSource {
  const text = context.files.read(path);
  if (text === null) return { problem: `the file ${file} cannot be read` };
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
  // A file that is used twice is read twice.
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

/** The same, where the key stands. */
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

/** A Raw as plain values; own properties only, whatever the keys are called. */
export function toPlainValue(raw: Raw): unknown {
  if (raw.kind === 'scalar') return raw.value;
  if (raw.kind === 'list') return raw.items.map(toPlainValue);
  return Object.fromEntries([...raw.entries].map(([key, value]) => [key, toPlainValue(value)]));
}
