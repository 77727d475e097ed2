/**
 * Parses the files that lvsctl manages: their content, their header, and the `#:` lines that record what lvsctl
 * configured.
 */
import type { FileContents } from './file-contents.ts';

export interface FileFacts {
  readonly content: string;
  /** The hash of the file's body, as stated in the lvsctl header. null if the file has no such header. */
  readonly managed: string | null;
}

/** The line prefixes that identify the header and the `#:` record lines in managed files. */
export interface FileMarkers {
  /** The prefix of the header line. The header is on line 1, or on line 2 after a `#!` line. */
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

/** Returns the `#:` lines of the managed files, without that prefix. */
export function extractRecords(files: Readonly<Record<string, FileFacts>>, { record }: FileMarkers): string[] {
  const start = `${record} `;
  return Object.values(files)
    .filter(({ managed }) => managed !== null)
    .flatMap(({ content }) => content.split('\n').filter((line) => line.startsWith(start)))
    .map((line) => line.slice(start.length));
}
