/** What a keepalived.conf says that a topology does not carry, or that a person has to decide: each with its place. */
import type { Origin } from '../../topology-draft.ts';

export type At = Origin;

export interface ImportNote {
  readonly at: At;
  /** wrong: the text cannot be read on; lost: lvsctl will not do it; decide: a person has to; harmless: nothing depends on it. */
  readonly kind: 'wrong' | 'lost' | 'decide' | 'harmless';
  /** As it stands in the file, shortened. */
  readonly what: string;
  /** Why, and what to do about it: one clause. */
  readonly why: string;
}

/** Takes what is to be told while something is read. */
export class ImportNotes {
  readonly #all: ImportNote[] = [];

  /** In the order of files and lines, each once. */
  get all(): readonly ImportNote[] {
    const unique = new Map(this.#all.map((note) => [`${formatOrigin(note.at)} ${note.what} ${note.why}`, note]));
    const files = [...new Set(this.#all.map(({ at }) => at.file))];
    const fileIndex = ({ at }: ImportNote): number => files.indexOf(at.file);
    return [...unique.values()].sort((a, b) => fileIndex(a) - fileIndex(b) || a.at.line - b.at.line);
  }

  add(kind: ImportNote['kind'], at: At, what: string, why: string): void {
    this.#all.push({
      kind,
      at,
      what: what.length > MAX_QUOTE_LENGTH ? `${what.slice(0, MAX_QUOTE_LENGTH)}…` : what,
      why,
    });
  }
}

const MAX_QUOTE_LENGTH = 80;

export function formatOrigin({ file, line }: At): string {
  return `${file}:${line}`;
}

/** `file:line: what: why` */
export function formatImportNote({ at, what, why }: ImportNote): string {
  return `${formatOrigin(at)}: ${what}: ${why}`;
}
