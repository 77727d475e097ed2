/** Parses the replies on BIRD's control socket. A line starts with a code of four digits, or continues with a space. */

/** The lines of a reply, without their codes. */
export type BirdReply = readonly string[];

/** Returns undefined until the last line has arrived, which has a space after its code. */
export function parseReply(text: string): BirdReply | undefined {
  if (!text.endsWith('\n')) return undefined;
  const last = text.slice(text.lastIndexOf('\n', text.length - 2) + 1, -1);
  if (!/^\d{4} /.test(last)) return undefined;
  return text.split('\n').map((line) => line.replace(/^(\d{4}[- ]| )/, ''));
}

/** Reads `show protocols`. Returns the last column of each BGP protocol, such as `Established`, by name. */
export function parseBgpProtocols(lines: BirdReply): Map<string, string> {
  const rows = lines.map((line) => /^(\S+) +BGP +\S+ +(\S+) +[\d:. -]*(.*)$/.exec(line));
  return new Map(
    rows.flatMap((row) => (row ? [[row[1] ?? '', (row[3] || row[2] || '').trim().replaceAll(/\s+/g, ' ')]] : [])),
  );
}

/** Reads `show bfd sessions`. Returns the addresses of the neighbours whose session is up. */
export function parseBfdNeighbours(lines: BirdReply): string[] {
  return lines.flatMap((line) => /^(\S+) +\S+ +Up /.exec(line)?.[1] ?? []);
}

/** Reads `show route`. Returns the addresses of the host routes that come from a protocol. */
export function parseHostRoutes(lines: BirdReply, protocol: string): string[] {
  return lines.flatMap((line) => (line.includes(`[${protocol} `) ? (/^(\S+)\/(?:32|128) /.exec(line)?.[1] ?? []) : []));
}
