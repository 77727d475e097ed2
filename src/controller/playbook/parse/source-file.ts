/** The files of a playbook as they are read: what was found wrong in each, and where it stands. */

import { type Raw, wrong } from '../../../model/config/parser/raw-tree.ts';
import { readDocument } from '../../../model/config/parser/yaml-document.ts';
import { type Finding, inFileOrder, type Position, type Problem } from '../../../model/config/problem.ts';
import type { Place } from '../definition/playbook.ts';

/** The seam to the disk: absolute paths. */
export interface Files {
  /** null: it cannot be read. */
  readonly read: (path: string) => string | null;
  /** Names in a folder; none where there is no folder. */
  readonly list: (folder: string) => readonly string[];
}

/** One file that is being read. */
export interface Source {
  readonly path: string;
  /** As people named it. */
  readonly file: string;
  readonly findings: Finding[];
  readonly book: BookReading;
  /** Files that led here, to find one that includes itself. */
  readonly above: readonly string[];
}

/** What all files of one playbook share. */
export interface BookReading {
  readonly files: Files;
  readonly sources: Source[];
  readonly texts: string[];
}

const DEEPEST = 20;

/** Reads a file and its YAML; what is wrong is noted at the place that named it, or in the file. */
export function openSource(book: BookReading, path: string, file: string, above: readonly string[]): Opened {
  const text = book.files.read(path);
  if (text === null) return { problem: `the file ${file} cannot be read` };
  if (above.includes(path) || above.length > DEEPEST) return { problem: `${file} includes itself` };
  const source: Source = { path, file, findings: [], book, above: [...above, path] };
  book.sources.push(source);
  book.texts.push(text);
  const { root, findings } = readDocument(text, 'ansible');
  source.findings.push(...findings);
  return { source, root: findings.some(({ severity }) => severity === 'error') ? null : root };
}

export type Opened = { readonly source: Source; readonly root: Raw | null } | { readonly problem: string };

export function problemsIn(book: BookReading): Problem[] {
  const all = book.sources.flatMap(({ file, findings }) => inFileOrder(findings).map((one) => ({ file, ...one })));
  // A file that is used twice is read twice.
  return [...new Map(all.map((one) => [`${one.file}:${one.line}:${one.column}:${one.message}`, one])).values()];
}

export function complain(
  source: Source,
  raw: Raw,
  message: string,
  expected: string | null = null,
  suggestion: string | null = null,
): void {
  source.findings.push(wrong(raw, message, expected, suggestion));
}

/** The same, where the key stands. */
export function complainOfKey(
  source: Source,
  raw: Raw,
  message: string,
  expected: string | null = null,
  suggestion: string | null = null,
): void {
  complain(source, { ...raw, position: raw.keyPosition ?? raw.position }, message, expected, suggestion);
}

export function placeOf({ file }: Source, { position }: { readonly position: Position }): Place {
  return { file, ...position };
}

/** A Raw as plain values; own properties only, whatever the keys are called. */
export function plain(raw: Raw): unknown {
  if (raw.kind === 'scalar') return raw.value;
  if (raw.kind === 'list') return raw.items.map(plain);
  return Object.fromEntries([...raw.entries].map(([key, value]) => [key, plain(value)]));
}
