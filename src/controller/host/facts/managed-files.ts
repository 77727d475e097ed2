/** Managed files: what is in them, whether they carry our header, and what they record. */
import type { FileContents } from './file-contents.ts';

export interface FileFacts {
  readonly content: string;
  /** The hash that its header states for the body; null: it has no header of ours. */
  readonly managed: string | null;
}

/** How our files are known. */
export interface FileMarkers {
  /** A header begins with it; it is on line 1, or on line 2 below a `#!`. */
  readonly header: string;
  readonly record: string;
}

export function parseManagedFiles(
  texts: FileContents,
  paths: readonly string[],
  { header }: FileMarkers,
): Record<string, FileFacts> {
  return Object.fromEntries(
    paths.flatMap((path) => {
      const content = texts[path];
      if (content === undefined) return [];
      const line = content.split('\n', 2).find((candidate) => candidate.startsWith(header));
      return [[path, { content, managed: line === undefined ? null : (/ ([0-9a-f]{64})$/.exec(line)?.[1] ?? null) }]];
    }),
  );
}

/** Record lines of all files that are ours, without the mark. */
export function extractRecords(files: Readonly<Record<string, FileFacts>>, { record }: FileMarkers): string[] {
  const start = `${record} `;
  return Object.values(files)
    .filter(({ managed }) => managed !== null)
    .flatMap(({ content }) => content.split('\n').filter((line) => line.startsWith(start)))
    .map((line) => line.slice(start.length));
}
