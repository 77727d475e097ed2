/** Opens the source files of a playbook and collects the errors in each file, with their positions. */

import { parseYamlDocument } from '../../../model/config/parser/yaml-document.ts';
import { createNodeError, type Raw } from '../../../model/config/parser/yaml-node-tree.ts';
import type { TextSyntax } from '../../../model/config/text/comments.ts';
import {
  type Position,
  type Problem,
  type RawProblem,
  sortFindings,
} from '../../../model/config/validation-problem.ts';
import { describeLimit, INPUT_LIMITS } from '../../../model/input-limits.ts';
import { TextFileError } from '../../read-text-file.ts';
import type { SourcePosition } from '../definition/playbook.ts';
import { PLAYBOOK_LIMITS } from '../playbook-limits.ts';
import { REAL_ANSIBLE_HINT } from './keywords.ts';

/** File system access for the parser. All paths are absolute. */
export interface FileReader {
  /** Returns the text of a file, or null if it cannot be opened. @throws TextFileError if its content is refused */
  readonly read: (path: string, syntax: TextSyntax) => string | null;
  /** Returns the names in a directory, or an empty list if it does not exist. */
  readonly list: (folder: string) => readonly string[];
}

/** A file that is being parsed. */
export interface SourceFile {
  readonly path: string;
  /** The path to show in messages, based on the path that the user gave. */
  readonly file: string;
  readonly findings: RawProblem[];
  readonly context: ParseContext;
  /** The chain of files that included this one, used to detect include cycles. */
  readonly includeChain: readonly string[];
}

/** State shared by all files of one playbook. */
export interface ParseContext {
  readonly files: FileReader;
  readonly sources: SourceFile[];
  readonly texts: string[];
  /** The files that were parsed, by path. A file can be included many times. */
  readonly documents: Map<string, ReturnType<typeof parseYamlDocument>>;
  playFile: string;
  characters: number;
  tasks: number;
}

/** Reads a file and adds it to the context. If its content is refused, the reason is added to its `findings`. */
export function readSource(source: SourceFile, syntax: TextSyntax): string | null {
  const { context } = source;
  try {
    const text = context.files.read(source.path, syntax);
    if (text === null) return null;
    context.sources.push(source);
    context.texts.push(text);
    context.characters += text.length;
    return text;
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    context.sources.push(source);
    reportErrorAt(source, error.position ?? { line: 1, column: 1 }, error.message);
    return null;
  }
}

/**
 * Reads a file and parses its YAML. Errors in its content are added to the `findings` of the SourceFile. Other errors,
 * such as include cycles, are returned to the caller. The root is null if the file has errors or is empty.
 */
export function openSource(
  context: ParseContext,
  path: string,
  file: string,
  includeChain: readonly string[],
): OpenedSource {
  if (includeChain.includes(path)) return { problem: `${file} includes itself` };
  const limit = findExceededLimit(context, includeChain.length);
  if (limit !== null) return { problem: `cannot load ${file}: the playbook has ${limit}` };
  const source: SourceFile = { path, file, findings: [], context, includeChain: [...includeChain, path] };
  const text = readSource(source, 'yaml');
  if (text === null)
    return source.findings.length > 0 ? { source, root: null } : { problem: `cannot read the file ${file}` };
  const document = context.documents.get(path) ?? parseYamlDocument(text, 'ansible');
  context.documents.set(path, document);
  // Ansible accepts an empty file of tasks or variables, but not an empty playbook.
  if (document.isEmpty && includeChain.length > 0) return { source, root: null };
  // An alias repeats its text, and each copy is checked for templates.
  context.characters += Math.max(0, countCharacters(document.root) - text.length);
  if (context.characters > PLAYBOOK_LIMITS.totalCharacters) {
    const size = describeLimit(PLAYBOOK_LIMITS.totalCharacters, 'characters in all its files and their aliases');
    return { problem: `cannot load ${file}: the playbook has ${size}` };
  }
  for (const finding of document.findings) source.findings.push(addVaultHint(finding));
  return { source, root: document.findings.some(({ severity }) => severity === 'error') ? null : document.root };
}

function countCharacters(raw: Raw | null): number {
  if (raw === null || raw.kind === 'scalar') return raw?.source.length ?? 0;
  const children = raw.kind === 'list' ? raw.items : [...raw.entries.values()];
  return children.reduce((sum, child) => sum + countCharacters(child), 0);
}

function findExceededLimit({ sources, characters }: ParseContext, depth: number): string | null {
  const { taskNesting, totalCharacters } = PLAYBOOK_LIMITS;
  if (depth > taskNesting) return describeLimit(taskNesting, 'levels of includes');
  if (sources.length > INPUT_LIMITS.includedFiles) return describeLimit(INPUT_LIMITS.includedFiles, 'included files');
  return characters > totalCharacters ? describeLimit(totalCharacters, 'characters in all its files') : null;
}

export function addVaultHint(finding: RawProblem): RawProblem {
  if (!finding.message.includes('ansible-vault')) return finding;
  return { ...finding, message: `content encrypted by ansible-vault is not supported; ${REAL_ANSIBLE_HINT}` };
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

export function reportErrorAt(source: SourceFile, position: Position, message: string): void {
  source.findings.push({ ...position, path: '', message, expected: null, suggestion: null, severity: 'error' });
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
