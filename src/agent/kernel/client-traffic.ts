/** Shows whether clients reach a program on this director. IPVS counts only the packets of its own services. */
import { closeSync, openSync, readSync } from 'node:fs';
import { type Address, addressFromBytes, addressToBytes } from '../../model/address.ts';
import { AF_PACKET, ETH_P_IP, ETH_P_IPV6, PACKET_HOST, SOCK_DGRAM } from './linux-abi.ts';
import type { Rawio } from './rawio.ts';
import { encodePacketSockaddr } from './socket-address.ts';

/** The IP packets that were sent to the MAC address of an interface, before any firewall. */
export interface PacketSample {
  readonly sources: ReadonlySet<Address>;
  readonly destinations: ReadonlySet<Address>;
  /** Set if so many packets have arrived that some may be missing. */
  readonly isPartial: boolean;
}

export interface ClientTraffic {
  /** Returns what an interface has received since the last call, which starts to watch it. null if it cannot. */
  sample(device: string): PacketSample | null;
  /** Stops watching all other interfaces, because each one costs the kernel a little for each packet. */
  retain(devices: ReadonlySet<string>): void;
  /** Whether a program has an established TCP connection on one of these addresses. False if that cannot be read. */
  hasConnections(addresses: readonly Address[]): boolean;
}

/** The default receive buffer holds more packets than this, even large ones. The kernel drops the rest. */
const COMPLETE_PACKETS = 32;
const MAX_READS = 512;
/** The offset of `sll_pkttype` in a sockaddr_ll. */
const PACKET_TYPE_AT = 10;

export function openClientTraffic(rawio: Rawio): ClientTraffic {
  const sockets = new Map<string, { readonly ifindex: number; readonly fds: readonly number[] }>();
  const close = (device: string): void => {
    for (const fd of sockets.get(device)?.fds ?? []) rawio.close(fd);
    sockets.delete(device);
  };
  return {
    sample(device) {
      const ifindex = rawio.ifIndex(device);
      if (sockets.get(device)?.ifindex !== ifindex) close(device);
      const fds = sockets.get(device)?.fds ?? [ETH_P_IP, ETH_P_IPV6].flatMap((type) => open(rawio, ifindex, type));
      sockets.set(device, { ifindex, fds });
      if (fds.length === 2) return readSample(rawio, fds);
      close(device);
      return null;
    },
    retain(devices) {
      for (const device of sockets.keys()) if (!devices.has(device)) close(device);
    },
    hasConnections: (addresses) => ['tcp', 'tcp6'].some((table) => hasEstablished(`/proc/net/${table}`, addresses)),
  };
}

function open(rawio: Rawio, ifindex: number, etherType: number): number[] {
  // With protocol 0 the socket receives nothing until it is bound.
  const fd = ifindex < 0 ? ifindex : rawio.socket(AF_PACKET, SOCK_DGRAM, 0);
  if (fd < 0) return [];
  if (rawio.bind(fd, encodePacketSockaddr(ifindex, etherType)) >= 0) return [fd];
  rawio.close(fd);
  return [];
}

function readSample(rawio: Rawio, fds: readonly number[]): PacketSample {
  const [header, sender] = [new Uint8Array(40), new Uint8Array(20)];
  const sample = { sources: new Set<Address>(), destinations: new Set<Address>(), isPartial: false };
  for (const [index, fd] of fds.entries()) {
    const [at, length] = index === 0 ? [12, 4] : [8, 16];
    for (let count = 1; count <= MAX_READS && rawio.recvmsg(fd, header, sender, null, 0) >= 0; count++) {
      sample.isPartial ||= count >= COMPLETE_PACKETS;
      if (sender[PACKET_TYPE_AT] !== PACKET_HOST) continue;
      sample.sources.add(addressFromBytes(header.subarray(at, at + length)));
      sample.destinations.add(addressFromBytes(header.subarray(at + length, at + 2 * length)));
    }
  }
  return sample;
}

/** Reads only up to the first match, because the table of a busy proxy is long (proc_net_tcp.rst). */
function hasEstablished(path: string, addresses: readonly Address[]): boolean {
  const local = addresses.map((address) => Buffer.from(addressToBytes(address)).swap32().toString('hex'));
  // A socket for both families lists an IPv4 address in its mapped form.
  const pattern = new RegExp(String.raw`: (0{16}FFFF0000)?(${local.join('|')}):\w{4} \w+:\w{4} 01 `, 'i');
  const buffer = Buffer.alloc(65_536);
  let fd: number | undefined;
  try {
    fd = openSync(path, 'r');
    // Each read returns whole lines.
    for (let length = readSync(fd, buffer); length > 0; length = readSync(fd, buffer))
      if (pattern.test(buffer.toString('latin1', 0, length))) return true;
    return false;
  } catch {
    return false;
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}
