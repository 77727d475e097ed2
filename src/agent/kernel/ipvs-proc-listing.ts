/**
 * Reads /proc/net/ip_vs (net/netfilter/ipvs/ip_vs_ctl.c), which lists the whole table in a few system calls but omits
 * some fields. The file is used only to detect changes, so only the name of each service is parsed, and the rest is
 * compared as text.
 */
import { closeSync, openSync, readSync } from 'node:fs';
import { addressToBytes, getFamily } from '../../model/address.ts';
import type { ServiceId } from '../../model/table/ipvs.ts';

const PATH = '/proc/net/ip_vs';
/** The kernel returns one page per read. */
const PAGE_BYTES = 4096;

/** The text of each service and its destinations, keyed by the service's name in /proc/net/ip_vs. */
export type Listing = ReadonlyMap<string, string>;

/**
 * Reads /proc/net/ip_vs. It reuses one buffer, because a large table is almost a megabyte and is read twice a second.
 */
export class ListingReader {
  readonly #path: string;
  #bytes = Buffer.alloc(16 * PAGE_BYTES);
  /** The content that `#listing` was parsed from. */
  #lastContent = Buffer.alloc(0);
  #listing: Listing = new Map();

  constructor(path = PATH) {
    this.#path = path;
  }

  /**
   * Reads and parses /proc/net/ip_vs. Returns the previous object if the content is unchanged, and an empty listing if
   * the file cannot be read.
   */
  read(): Listing {
    const length = this.#fill();
    const content = this.#bytes.subarray(0, length);
    if (content.equals(this.#lastContent)) return this.#listing;
    this.#lastContent = Buffer.from(content);
    this.#listing = parseListing(this.#lastContent.toString('latin1'));
    return this.#listing;
  }

  /**
   * Reads the whole file into the buffer.
   * @returns the number of bytes read
   */
  #fill(): number {
    let fd: number | undefined;
    let length = 0;
    try {
      fd = openSync(this.#path, 'r');
      for (;;) {
        if (length + PAGE_BYTES > this.#bytes.length)
          this.#bytes = Buffer.concat([this.#bytes], 2 * this.#bytes.length);
        const count = readSync(fd, this.#bytes, length, this.#bytes.length - length, null);
        if (count === 0) return length;
        length += count;
      }
    } catch {
      return 0;
    } finally {
      if (fd !== undefined) closeSync(fd);
    }
  }
}

/**
 * Splits the text of /proc/net/ip_vs by service. Each service is an unindented line followed by the indented lines of
 * its destinations.
 */
export function parseListing(text: string): Listing {
  const listing = new Map<string, string>();
  for (const part of text.split(/\n(?=\S)/)) {
    const name = part.slice(0, part.indexOf(' ', 5));
    // An IPv4 and an IPv6 fwmark service with the same mark have the same name, so a change in either counts as a
    // change in both.
    listing.set(name, `${listing.get(name) ?? ''}${part}`);
  }
  return listing;
}

/**
 * Formats a service ID as it appears in /proc/net/ip_vs: `TCP  0A4D0164:0050`, `UDP
 * [2001:0db8:0000:0000:0000:0000:0000:0001]:0035`, `FWM  00000005`.
 */
export function formatListedName(id: ServiceId): string {
  if (id.kind === 'mark') return `FWM  ${hex(id.mark, 8)}`;
  const bytes = Buffer.from(addressToBytes(id.address)).toString('hex');
  const address = getFamily(id.address) === 4 ? bytes.toUpperCase() : `[${bytes.match(/.{4}/g)?.join(':')}]`;
  return `${id.protocol.toUpperCase()}  ${address}:${hex(id.port, 4)}`;
}

function hex(value: number, digits: number): string {
  return value.toString(16).toUpperCase().padStart(digits, '0');
}
