/**
 * Collects import notes: keepalived.conf statements that are not imported or that need a decision, each with its source
 * line.
 */
import { listFirst } from '../../../../model/repeated-lines.ts';
import type { Origin } from '../../editable-yaml-tree.ts';

export interface ImportNote {
  readonly at: Origin;
  /**
   * The kind of note:
   * - `wrong`: a fatal error.
   * - `lost`: the statement is not imported, so the behaviour changes.
   * - `decide`: the user must make a decision.
   * - `harmless`: the statement is not imported, but this has no effect.
   */
  readonly kind: 'wrong' | 'lost' | 'decide' | 'harmless';
  /** The keepalived.conf statement that the note is about, shortened if it is long. */
  readonly what: string;
  /** The reason for the note, and what the user should do. */
  readonly why: string;
  /** Set on a `decide` note if the topology is invalid until the user has decided. `what` is then a topology key. */
  readonly required?: true;
  /** Identifies a note that a command treats specially. */
  readonly code?: 'controls-keepalived' | 'unknown-keyword';
}

export class ImportNotes {
  #all: ImportNote[] = [];

  /** The notes without duplicates, sorted by file and line. */
  get all(): readonly ImportNote[] {
    const unique = new Map(this.#all.map((note) => [`${formatOrigin(note.at)} ${note.what} ${note.why}`, note]));
    const files = [...new Set(this.#all.map(({ at }) => at.file))];
    const fileIndex = ({ at }: ImportNote): number => files.indexOf(at.file);
    return [...unique.values()].sort((a, b) => fileIndex(a) - fileIndex(b) || a.at.line - b.at.line);
  }

  get hasErrors(): boolean {
    return this.#all.some(({ kind }) => kind === 'wrong');
  }

  discard(file: string): void {
    this.#all = this.#all.filter(({ at }) => at.file !== file);
  }

  addOpenQuestion(at: Origin, path: string, why: string): void {
    this.#all.push({ kind: 'decide', at, what: shorten(path), why, required: true });
  }

  add(kind: ImportNote['kind'], at: Origin, what: string, why: string, code?: ImportNote['code']): void {
    this.#all.push({ kind, at, what: shorten(what), why, ...(code === undefined ? {} : { code }) });
  }
}

const MAX_QUOTE_LENGTH = 80;

function shorten(text: string): string {
  return text.length > MAX_QUOTE_LENGTH ? `${text.slice(0, MAX_QUOTE_LENGTH)}…` : text;
}

export function formatOrigin({ file, line }: Origin): string {
  return `${file}:${line}`;
}

/** Formats a note as `file:line: statement: reason`. */
export function formatImportNote({ at, what, why }: ImportNote): string {
  return `${formatOrigin(at)}: ${what}: ${why}`;
}

const MAX_LISTED_PLACES = 5;

/** Formats notes with one line for each statement and reason. The line lists the other places of the statement. */
export function formatImportNotes(notes: readonly ImportNote[]): string[] {
  return [...Map.groupBy(notes, ({ what, why }) => `${what} ${why}`).values()].flatMap(([first, ...others]) => {
    if (first === undefined) return [];
    const places = others.map(({ at }) => (at.file === first.at.file ? `line ${at.line}` : formatOrigin(at)));
    return `${formatImportNote(first)}${others.length === 0 ? '' : ` (also ${listFirst(places, MAX_LISTED_PLACES)})`}`;
  });
}
