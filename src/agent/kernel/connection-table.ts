/** Reads the kernel's IPVS connection table, with a time limit because it can have millions of lines. */
import { createReadStream } from 'node:fs';
import { open } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import type { Address } from '../../model/address.ts';
import { type ConnectionEntry, parseConnectionEntry } from '../../model/ipvs-connection.ts';

/**
 * Lists the entries for these VIPs, with their origin. Returns null if the table is too large.
 * @throws Error
 */
export type ListConnections = (vips: ReadonlySet<Address>) => Promise<readonly ConnectionEntry[] | null>;

export const CONNECTION_TABLE = '/proc/net/ip_vs_conn';
const MAX_LIST_MS = 2_000;

export const listSystemConnections: ListConnections = async (vips) => {
  const parse = (line: string): ConnectionEntry | undefined => {
    const entry = parseConnectionEntry(line);
    return entry !== undefined && vips.has(entry.virtual) ? entry : undefined;
  };
  const { found, isWhole } = await readConnectionTable(`${CONNECTION_TABLE}_sync`, parse, { maxMs: MAX_LIST_MS });
  return isWhole ? found : null;
};

/**
 * Lists the whole table, a page of lines at a time. Before Linux 6.14, the kernel finds each page by counting entries
 * from the start. The time then grows with the square of the size, and lines are skipped when earlier entries expire.
 * @throws Error if the table cannot be read
 */
export type ListTablePages = (options: { readonly withOrigin: boolean }) => AsyncGenerator<readonly string[], void>;

export const listSystemTablePages: ListTablePages = async function* ({ withOrigin }) {
  const file = await open(withOrigin ? `${CONNECTION_TABLE}_sync` : CONNECTION_TABLE);
  const buffer = Buffer.alloc(CHUNK_BYTES);
  try {
    for (let rest = ''; ;) {
      const { bytesRead } = await file.read(buffer, 0, buffer.length, null);
      if (bytesRead === 0) return;
      const lines = (rest + buffer.toString('latin1', 0, bytesRead)).split('\n');
      rest = lines.pop() ?? '';
      yield lines;
    }
  } finally {
    await file.close();
  }
};

export interface TableLimits {
  readonly maxMs: number;
  /** The lines to read even after `maxMs`. A busy host can need that time for a table that is small. */
  readonly minLines?: number;
  /** The most items to collect. */
  readonly maxItems?: number;
}

/** A read blocks a thread of the pool until this much is listed, which takes long in a large table. */
const CHUNK_BYTES = 16_384;
/** The additional time for `minLines`. */
const MAX_OVERTIME_MS = 5_000;

/**
 * Reads the table until its end or a limit. A table that is missing, because IPVS is not loaded, is empty.
 * @param parse - returns undefined if the line is not wanted
 * @throws Error if the file cannot be read
 */
export async function readConnectionTable<Item>(
  path: string,
  parse: (line: string) => Item | undefined,
  { maxMs, minLines = 0, maxItems = Number.POSITIVE_INFINITY }: TableLimits,
): Promise<{ readonly found: Item[]; readonly isWhole: boolean }> {
  const found: Item[] = [];
  const input = createReadStream(path, { encoding: 'latin1', highWaterMark: CHUNK_BYTES });
  let timer: NodeJS.Timeout | undefined;
  const isWhole = await new Promise<boolean>((resolve, reject) => {
    let [lines, isLate] = [0, false];
    timer = setTimeout(() => {
      isLate = true;
      if (lines >= minLines) resolve(false);
      else timer = setTimeout(resolve, MAX_OVERTIME_MS, false);
    }, maxMs);
    createInterface({ input })
      .on('line', (line) => {
        if (++lines > minLines && isLate) return resolve(false);
        const item = input.destroyed ? undefined : parse(line);
        if (item === undefined) return;
        if (found.length < maxItems) found.push(item);
        else resolve(false);
      })
      .on('close', () => resolve(true))
      .on('error', (error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? resolve(true) : reject(error)));
  }).finally(() => {
    clearTimeout(timer);
    input.destroy();
  });
  return { found, isWhole };
}
