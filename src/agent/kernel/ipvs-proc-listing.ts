/**
 * /proc/net/ip_vs (net/netfilter/ipvs/ip_vs_ctl.c): the whole table in a few system calls, though not all that is known of it. What
 * it says of a service is compared with what it said before, never understood: only the service's own name is.
 */
import { closeSync, openSync, readSync } from 'node:fs';
import { addressToBytes, getFamily } from '../../model/address.ts';
import type { ServiceId } from '../wire/ipvs.ts';

const PATH = '/proc/net/ip_vs';
/** The kernel gives a page at a time. */
const PAGE_BYTES = 4096;

/** By name, what is said of a service and its destinations. */
export type Listing = ReadonlyMap<string, string>;

/** Reads it again and again into the same memory: of a big table it is most of a megabyte, twice a second. */
export class ListingReader {
  readonly #path: string;
  #bytes = Buffer.alloc(16 * PAGE_BYTES);
  /** As it was understood last. */
  #lastContent = Buffer.alloc(0);
  #listing: Listing = new Map();

  constructor(path = PATH) {
    this.#path = path;
  }

  /** The same object as before where it says the same; empty where there is none. */
  read(): Listing {
    const length = this.#fill();
    const content = this.#bytes.subarray(0, length);
    if (content.equals(this.#lastContent)) return this.#listing;
    this.#lastContent = Buffer.from(content);
    this.#listing = parseListing(this.#lastContent.toString('latin1'));
    return this.#listing;
  }

  /** @returns how many bytes there are */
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

/** A service is a line that begins at the margin, and those below it that do not. */
export function parseListing(text: string): Listing {
  const listing = new Map<string, string>();
  for (const part of text.split(/\n(?=\S)/)) {
    const name = part.slice(0, part.indexOf(' ', 5));
    // Marks of both families have one name: whatever changes in one, both have changed.
    listing.set(name, `${listing.get(name) ?? ''}${part}`);
  }
  return listing;
}

/** `TCP  0A4D0164:0050`, `UDP  [2001:0db8:0000:0000:0000:0000:0000:0001]:0035`, `FWM  00000005`. */
export function formatListedName(id: ServiceId): string {
  if (id.kind === 'mark') return `FWM  ${hex(id.mark, 8)}`;
  const bytes = Buffer.from(addressToBytes(id.address)).toString('hex');
  const address = getFamily(id.address) === 4 ? bytes.toUpperCase() : `[${bytes.match(/.{4}/g)?.join(':')}]`;
  return `${id.protocol.toUpperCase()}  ${address}:${hex(id.port, 4)}`;
}

function hex(value: number, digits: number): string {
  return value.toString(16).toUpperCase().padStart(digits, '0');
}
