/** Tests which destinations the table reader queries again, using a fake kernel that records its queries. */
import { rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { formatListedName, ListingReader, parseListing } from '../../../src/agent/kernel/ipvs-proc-listing.ts';
import { TableReader } from '../../../src/agent/kernel/ipvs-table-reader.ts';
import type { Dump } from '../../../src/agent/kernel/netlink-socket.ts';
import { AttributeWriter } from '../../../src/agent/wire/netlink-attributes.ts';
import type { Address } from '../../../src/model/address.ts';
import type { ServiceEntry, ServiceId } from '../../../src/model/table/ipvs.ts';

/** The format printed by net/netfilter/ipvs/ip_vs_ctl.c. */
const LISTING = `IP Virtual Server version 1.2.1 (size=4096)
Prot LocalAddress:Port Scheduler Flags
  -> RemoteAddress:Port Forward Weight ActiveConn InActConn
TCP  0A4D0164:0050 wlc${' '}
  -> 0A4D0216:0050      Route   1      0          0${'         '}
  -> 0A4D0215:0050      Route   1      0          0${'         '}
TCP  [2001:0db8:0000:0000:0000:0000:0000:0001]:01BB sh persistent 300 80
  -> [2001:0db8:0000:0000:0000:0000:0000:0021]:01BB      Route   1      0          0
FWM  00000005 rr${' '}
`;

const address = (text: string, port: number): ServiceId => ({
  kind: 'address',
  protocol: 'tcp',
  address: text as Address,
  port,
});

it('finds a service in the /proc listing by its name', () => {
  const listing = parseListing(LISTING);
  const ids = [address('10.77.1.100', 80), address('2001:db8::1', 443), { kind: 'mark', mark: 5, family: 6 } as const];
  const lines = ids.map((id) => listing.get(formatListedName(id))?.split('\n').length);
  expect(lines).toEqual([3, 2, 2]);
  expect(listing.get(formatListedName(address('10.77.1.100', 81)))).toBeUndefined();
});

/** A fake kernel with services on tcp 10.0.0.1, ports 1 and up. Each has one realserver. */
class Kernel {
  readonly queriedPorts: number[] = [];
  readonly packets: number[];
  readonly weights: number[];
  hasListing = true;

  constructor(count: number) {
    this.packets = Array(count).fill(0);
    this.weights = Array(count).fill(1);
  }

  readonly reader = new TableReader({
    services: (before) => {
      const payloads = this.packets.map((packets, index) => servicePayload(index + 1, packets));
      return buildDump(payloads, before);
    },
    destinations: (id, before) => {
      const port = id.kind === 'address' ? id.port : 0;
      this.queriedPorts.push(port);
      return buildDump([destinationPayload(port, this.weights[port - 1] ?? 0)], before);
    },
    listing: () =>
      new Map(this.hasListing ? this.weights.map((weight, index) => [getListedName(index + 1), `${weight}`]) : []),
  });

  /** @returns the ports of the services whose destinations were queried */
  async read(): Promise<number[]> {
    this.queriedPorts.length = 0;
    this.table = await this.reader.read();
    this.seen = this.table.map(({ destinations }) => destinations[0]?.destination.weight);
    return [...this.queriedPorts];
  }

  table: readonly ServiceEntry[] = [];
  seen: (number | undefined)[] = [];
}

const getListedName = (port: number): string => formatListedName(address('10.0.0.1', port));
const ip = (last: number): Uint8Array => Uint8Array.of(10, 0, 0, last);

function counters(out: AttributeWriter, type: number, packets: number): void {
  const value = new Uint8Array(8);
  value[0] = packets;
  out.nested(type, (inner) => {
    for (const item of [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]) inner.raw(item, value);
  });
}

/** The attribute numbers are from uapi/linux/ip_vs.h. */
function servicePayload(port: number, packets: number): Uint8Array {
  const out = new AttributeWriter().prefix(1, 1, 0, 0).nested(1, (service) => {
    service.u16(1, 2).u16(2, 6).raw(3, ip(1), 16).u16Network(4, port).text(6, 'rr').u32(7, 0).u32(8, 0).u32(9, 0);
    counters(service, 12, packets);
  });
  return out.done();
}

function destinationPayload(port: number, weight: number): Uint8Array {
  const out = new AttributeWriter().prefix(5, 1, 0, 0).nested(2, (destination) => {
    destination.raw(1, ip(21), 16).u16Network(2, port).u32(3, 3).u32(4, weight);
    for (const zero of [5, 6, 7, 8, 9]) destination.u32(zero, 0);
    counters(destination, 12, 0);
  });
  return out.done();
}

/** Wraps a payload in a netlink header: `length u32 | type u16 | flags u16 | sequence u32 | port u32`. */
function message(payload: Uint8Array): Uint8Array {
  const bytes = Buffer.alloc(16 + payload.length);
  bytes.writeUInt32LE(bytes.length);
  bytes.writeUInt16LE(28, 4);
  bytes.set(payload, 16);
  return new Uint8Array(bytes);
}

/** Returns `before` if the bytes are identical, as NetlinkSocket.dump does. */
function buildDump(payloads: readonly Uint8Array[], before: Dump | undefined): Dump {
  const datagrams = payloads.map(message);
  const isSame =
    before?.datagrams.length === datagrams.length &&
    datagrams.every((datagram, index) => Buffer.compare(datagram, before.datagrams[index] ?? datagram) === 0);
  return isSame ? before : { datagrams };
}

describe('the table reader', () => {
  it('refreshes every service within eight reads when nothing changes', async () => {
    const kernel = new Kernel(16);
    expect(await kernel.read()).toHaveLength(16);
    const reads = [];
    for (let count = 0; count < 8; count++) reads.push(await kernel.read());
    expect(reads.map(({ length }) => length)).toEqual(Array(8).fill(2));
    expect(reads.flat().toSorted((a, b) => a - b)).toEqual(Array.from({ length: 16 }, (_, index) => index + 1));
  });

  it('queries a service immediately and for several more reads when its listing or counters change', async () => {
    const kernel = new Kernel(3);
    await kernel.read();
    kernel.weights[1] = 7;
    expect(await kernel.read()).toContain(2);
    expect(kernel.seen).toEqual([1, 7, 1]);
    for (let count = 0; count < 4; count++) expect(await kernel.read()).toContain(2);
    kernel.packets[2] = 9;
    expect(await kernel.read()).toContain(3);
  });

  it('queries an invalidated service, and all services if there is no listing', async () => {
    const kernel = new Kernel(9);
    await kernel.read();
    kernel.reader.invalidate(address('10.0.0.1', 5));
    expect(await kernel.read()).toContain(5);
    kernel.hasListing = false;
    expect(await kernel.read()).toHaveLength(9);
    expect(await kernel.read()).toHaveLength(9);
  });

  it('refreshes at most fifty services per read', async () => {
    const kernel = new Kernel(600);
    await kernel.read();
    const reads = [];
    for (let count = 0; count < 12; count++) reads.push(await kernel.read());
    expect(reads.map(({ length }) => length)).toEqual(Array(12).fill(50));
    expect(new Set(reads.flat()).size).toBe(600);
  });

  it('keeps the object identity of unchanged services and of an unchanged table', async () => {
    const kernel = new Kernel(3);
    await kernel.read();
    const { table } = kernel;
    for (let count = 0; count < 9; count++) await kernel.read();
    expect(kernel.table).toBe(table);
    kernel.packets[1] = 5;
    await kernel.read();
    expect(kernel.table.map((serviceEntry, index) => serviceEntry === table[index])).toEqual([true, false, true]);
    kernel.packets.shift();
    await kernel.read();
    expect(kernel.table).toHaveLength(2);
  });
});

describe('the listing reader', () => {
  const path = join(tmpdir(), `ip-vs-${process.pid}`);
  afterEach(() => rm(path, { force: true }));

  it('returns the same object for unchanged content, and reads files of any size', async () => {
    const reader = new ListingReader(path);
    expect(reader.read().size).toBe(0);
    await writeFile(path, LISTING);
    const first = reader.read();
    expect(first.size).toBe(5); // The two header lines count as entries too.
    expect(reader.read()).toBe(first);
    const many = Array.from({ length: 5_000 }, (_, mark) => `FWM  ${mark.toString(16).padStart(8, '0')} rr \n`);
    await writeFile(path, many.join(''));
    expect(reader.read().size).toBe(5_000);
    await writeFile(path, LISTING);
    expect(reader.read()).toEqual(first);
  });
});
