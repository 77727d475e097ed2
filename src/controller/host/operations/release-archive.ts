/**
 * The format in which an agent release is uploaded, and the shell script that unpacks it. Each file is a line
 * `MODE SIZE NAME`, followed by the content. The format is not tar, because minimal RHEL images have no `tar`.
 */

export interface ArchiveEntry {
  /** A relative path without white space. */
  readonly name: string;
  readonly mode: number;
  readonly content: Uint8Array;
}

/** Yields the archive before compression. The content is not copied. */
export function* generateArchive(entries: readonly ArchiveEntry[]): Generator<Uint8Array> {
  for (const { name, mode, content } of entries) {
    yield new TextEncoder().encode(`${mode.toString(8)} ${content.length} ${name}\n`);
    yield content;
  }
}

/**
 * Unpacks the compressed archive `$0` into the folder `$1`. Neither `read` nor this form of `dd` takes more bytes from
 * the pipe than it needs. The script does not notice a truncated archive, so the caller must verify the files.
 */
export const UNPACK_SCRIPT = `cd "$1" && gzip -dc "$0" | while read -r mode size name; do
  dd of="$name" bs=1M count="$size" iflag=count_bytes,fullblock status=none && chmod "$mode" "$name" || exit
done`;
