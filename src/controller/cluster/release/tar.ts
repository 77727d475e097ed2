/**
 * Writes a POSIX ustar archive of regular files (IEEE 1003.1, pax, "ustar Interchange Format"). The output is
 * reproducible.
 */

export interface TarEntry {
  /** The file name in the archive. It has at most 100 bytes and no leading slash. */
  readonly name: string;
  readonly mode: number;
  readonly content: Uint8Array;
}

const BLOCK_BYTES = 512;

/** Yields the header, content and padding of each entry, then two empty blocks. The content is not copied. */
export function* generateTarBlocks(entries: readonly TarEntry[]): Generator<Uint8Array> {
  for (const entry of entries) {
    yield buildHeader(entry);
    yield entry.content;
    const rest = entry.content.length % BLOCK_BYTES;
    if (rest > 0) yield new Uint8Array(BLOCK_BYTES - rest);
  }
  yield new Uint8Array(2 * BLOCK_BYTES);
}

/**
 * Builds the tar header of a file. The owner is always root and the modification time is always 0, so that the archive
 * is reproducible.
 */
function buildHeader({ name, mode, content }: TarEntry): Uint8Array {
  const bytes = new Uint8Array(BLOCK_BYTES);
  const put = (offset: number, text: string) => bytes.set(new TextEncoder().encode(text), offset);
  if (new TextEncoder().encode(name).length > 100)
    throw new RangeError(`${name}: a ustar file name is limited to 100 bytes`);
  put(0, name);
  put(100, formatOctal(mode, 8));
  put(108, formatOctal(0, 8));
  put(116, formatOctal(0, 8));
  put(124, formatOctal(content.length, 12));
  put(136, formatOctal(0, 12));
  put(148, '        ');
  put(156, '0');
  put(257, 'ustar\u000000');
  put(265, 'root');
  put(297, 'root');
  const sum = bytes.reduce((total, byte) => total + byte, 0);
  put(148, `${sum.toString(8).padStart(6, '0')}\u0000 `);
  return bytes;
}

function formatOctal(value: number, width: number): string {
  return `${value.toString(8).padStart(width - 1, '0')}\u0000`;
}
