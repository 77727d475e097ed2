/**
 * Encodes and decodes IPVS services and destinations as generic netlink attributes (uapi/linux/ip_vs.h,
 * net/netfilter/ipvs/ip_vs_ctl.c). Addresses, ports and the IPv4 netmask are in network byte order; everything else is
 * in host order.
 */
import {
  type Address,
  addressFromBytes,
  addressToBytes,
  type Family,
  getFamily,
  PROTOCOL_NUMBERS,
} from '../../model/address.ts';
import {
  type DestinationEntry,
  type DestinationId,
  type Forwarding,
  getServiceFamily,
  type IpvsChange,
  type IpvsDestination,
  type IpvsService,
  type IpvsStats,
  type ServiceEntry,
  type ServiceId,
  type Tunnel,
} from '../../model/table/ipvs.ts';
import { MalformedError, Writer } from './byte-cursor.ts';
import { decodeGeneric } from './genetlink.ts';
import { CMD, CMD_ATTR, encodeCommand } from './ipvs-command.ts';
import type { Attributes, AttributeWriter } from './netlink-attributes.ts';

const SERVICE_ATTR = {
  family: 1, protocol: 2, address: 3, port: 4, mark: 5, scheduler: 6, flags: 7, timeout: 8, netmask: 9, stats64: 12,
} as const; // biome-ignore format: a table

const DESTINATION_ATTR = {
  address: 1, port: 2, forward: 3, weight: 4, upper: 5, lower: 6, active: 7, inactive: 8, persistent: 9,
  family: 11, stats64: 12, tunnelType: 13, tunnelPort: 14, tunnelFlags: 15,
} as const; // biome-ignore format: a table

const STATS_ATTR = { connections: 1, inPackets: 2, outPackets: 3, inBytes: 4, outBytes: 5 } as const;
const RATES_ATTR = { connections: 6, inPackets: 7, outPackets: 8, inBytes: 9, outBytes: 10 } as const;

const FLAG = { persistent: 0x1, onePacket: 0x4, scheduler1: 0x8, scheduler2: 0x10 } as const;
const FORWARDING: readonly Forwarding[] = ['nat', 'local', 'tun', 'dr', 'bypass'];
const FORWARDING_MASK = 0x7;
const TUNNEL_TYPES: readonly Tunnel['type'][] = ['ipip', 'gue', 'gre'];
const TUNNEL_CHECKSUMS: readonly Tunnel['checksum'][] = ['none', 'full', 'remote'];

/** The size of union nf_inet_addr. An IPv4 address uses the first four bytes, followed by zeros. */
const INET_ADDRESS_BYTES = 16;

const FAMILIES = { 4: 2, 6: 10 } as const;

/** Encodes a change to the IPVS table as a generic netlink payload. */
export function encodeChange(change: IpvsChange): Uint8Array {
  return encodeCommand(COMMANDS[change.op], (out) => {
    if ('service' in change) {
      out.nested(CMD_ATTR.service, (inner) => putService(inner, change.service));
      return;
    }
    out.nested(CMD_ATTR.service, (inner) => putIdentity(inner, change.id));
    if (change.op === 'delete-service') return;
    out.nested(CMD_ATTR.destination, (inner) => {
      putDestinationIdentity(inner, change.destination);
      if (change.op !== 'delete-destination') putDestination(inner, change.destination);
    });
  });
}

const COMMANDS: Readonly<Record<IpvsChange['op'], number>> = {
  'new-service': CMD.newService,
  'set-service': CMD.setService,
  'delete-service': CMD.deleteService,
  'new-destination': CMD.newDestination,
  'set-destination': CMD.setDestination,
  'delete-destination': CMD.deleteDestination,
};

/** Encodes a request that lists the realservers of an IPVS service. The kernel calls them destinations. */
export function encodeDestinationDump(id: ServiceId): Uint8Array {
  return encodeCommand(CMD.getDestination, (out) => out.nested(CMD_ATTR.service, (inner) => putIdentity(inner, id)));
}

function putIdentity(out: AttributeWriter, id: ServiceId): void {
  out.u16(SERVICE_ATTR.family, FAMILIES[getServiceFamily(id)]);
  if (id.kind === 'mark') {
    out.u32(SERVICE_ATTR.mark, id.mark);
    return;
  }
  out
    .u16(SERVICE_ATTR.protocol, PROTOCOL_NUMBERS[id.protocol])
    .raw(SERVICE_ATTR.address, addressToBytes(id.address), INET_ADDRESS_BYTES)
    .u16Network(SERVICE_ATTR.port, id.port);
}

function putService(out: AttributeWriter, service: IpvsService): void {
  const { id, persistence } = service;
  const family = getServiceFamily(id);
  const flags =
    (persistence === null ? 0 : FLAG.persistent) |
    (service.onePacket ? FLAG.onePacket : 0) |
    (service.schedulerFallback ? FLAG.scheduler1 : 0) |
    (service.schedulerPort ? FLAG.scheduler2 : 0);
  putIdentity(out, id);
  out
    .text(SERVICE_ATTR.scheduler, service.scheduler)
    .raw(SERVICE_ATTR.flags, new Writer(8).u32Host(flags).u32Host(0xffff_ffff).done())
    .u32(SERVICE_ATTR.timeout, Math.ceil((persistence?.timeoutMs ?? 0) / 1000))
    .raw(SERVICE_ATTR.netmask, encodeNetmask(family, persistence?.prefixLength ?? (family === 4 ? 32 : 128)));
}

/**
 * Encodes the netmask attribute of an IPVS service. For IPv4 the value is a mask in network byte order. For IPv6 the
 * value is a prefix length in host byte order.
 */
function encodeNetmask(family: Family, prefixLength: number): Uint8Array {
  if (family === 6) return new Writer(4).u32Host(prefixLength).done();
  return new Writer(4).u32(prefixLength === 0 ? 0 : (0xffff_ffff << (32 - prefixLength)) >>> 0).done();
}

function decodeNetmask(family: Family, attributes: Attributes): number {
  const value = attributes.u32(SERVICE_ATTR.netmask);
  if (family === 6) return value;
  return [...value.toString(2)].filter((bit) => bit === '1').length;
}

/**
 * Decodes an IPVS service and its counters, without its realservers.
 * @throws MalformedError
 */
export function decodeService(payload: Uint8Array): Omit<ServiceEntry, 'destinations'> {
  const attributes = decodeGeneric(payload).attributes.nested(CMD_ATTR.service);
  const family = decodeFamily(attributes.u16(SERVICE_ATTR.family));
  const flags = attributes.u32(SERVICE_ATTR.flags);
  const persistence = {
    timeoutMs: attributes.u32(SERVICE_ATTR.timeout) * 1000,
    prefixLength: decodeNetmask(family, attributes),
  };
  const service: IpvsService = {
    id: decodeIdentity(family, attributes),
    scheduler: attributes.text(SERVICE_ATTR.scheduler),
    onePacket: (flags & FLAG.onePacket) !== 0,
    schedulerFallback: (flags & FLAG.scheduler1) !== 0,
    schedulerPort: (flags & FLAG.scheduler2) !== 0,
    persistence: (flags & FLAG.persistent) === 0 ? null : persistence,
  };
  return { service, stats: decodeStats(attributes.nested(SERVICE_ATTR.stats64)) };
}

function decodeIdentity(family: Family, attributes: Attributes): ServiceId {
  if (attributes.get(SERVICE_ATTR.mark) !== undefined) {
    return { kind: 'mark', mark: attributes.u32(SERVICE_ATTR.mark), family };
  }
  const address = decodeInetAddress(attributes.getRequired(SERVICE_ATTR.address), family);
  return {
    kind: 'address',
    protocol: decodeProtocol(attributes.u16(SERVICE_ATTR.protocol)),
    address,
    port: attributes.u16Network(SERVICE_ATTR.port),
  };
}

function putDestinationIdentity(out: AttributeWriter, { address, port }: DestinationId): void {
  out
    .u16(DESTINATION_ATTR.family, FAMILIES[getFamily(address)])
    .raw(DESTINATION_ATTR.address, addressToBytes(address), INET_ADDRESS_BYTES)
    .u16Network(DESTINATION_ATTR.port, port);
}

function putDestination(out: AttributeWriter, destination: IpvsDestination): void {
  const { tunnel } = destination;
  out
    .u32(DESTINATION_ATTR.forward, FORWARDING.indexOf(destination.forward))
    .u32(DESTINATION_ATTR.weight, destination.weight)
    .u32(DESTINATION_ATTR.upper, destination.upperThreshold)
    .u32(DESTINATION_ATTR.lower, destination.lowerThreshold);
  if (tunnel === null) return;
  out
    .u8(DESTINATION_ATTR.tunnelType, TUNNEL_TYPES.indexOf(tunnel.type))
    .u16Network(DESTINATION_ATTR.tunnelPort, tunnel.port)
    .u16(DESTINATION_ATTR.tunnelFlags, TUNNEL_CHECKSUMS.indexOf(tunnel.checksum));
}

/**
 * Decodes an IPVS destination and its counters.
 * @throws MalformedError
 */
export function decodeDestination(payload: Uint8Array, serviceFamily: Family): DestinationEntry {
  const attributes = decodeGeneric(payload).attributes.nested(CMD_ATTR.destination);
  const familyNumber =
    attributes.get(DESTINATION_ATTR.family) === undefined ? undefined : attributes.u16(DESTINATION_ATTR.family);
  const family = familyNumber === undefined ? serviceFamily : decodeFamily(familyNumber);
  const forward = FORWARDING[attributes.u32(DESTINATION_ATTR.forward) & FORWARDING_MASK];
  if (forward === undefined) throw new MalformedError('unknown forwarding method');
  return {
    destination: {
      address: decodeInetAddress(attributes.getRequired(DESTINATION_ATTR.address), family),
      port: attributes.u16Network(DESTINATION_ATTR.port),
      forward,
      weight: attributes.u32(DESTINATION_ATTR.weight),
      upperThreshold: attributes.u32(DESTINATION_ATTR.upper),
      lowerThreshold: attributes.u32(DESTINATION_ATTR.lower),
      tunnel: forward === 'tun' ? decodeTunnel(attributes) : null,
    },
    active: attributes.u32(DESTINATION_ATTR.active),
    inactive: attributes.u32(DESTINATION_ATTR.inactive),
    persistent: attributes.u32(DESTINATION_ATTR.persistent),
    ...decodeStatsAndRates(attributes.nested(DESTINATION_ATTR.stats64)),
  };
}

/**
 * Decodes the tunnel settings of a realserver. If the tunnel attributes are missing, the type is IPIP, because kernels
 * before 5.2 support only IPIP and omit these attributes.
 */
function decodeTunnel(attributes: Attributes): Tunnel {
  if (attributes.get(DESTINATION_ATTR.tunnelType) === undefined) return { type: 'ipip', port: 0, checksum: 'none' };
  const flags =
    attributes.get(DESTINATION_ATTR.tunnelFlags) === undefined ? 0 : attributes.u16(DESTINATION_ATTR.tunnelFlags);
  return {
    type: TUNNEL_TYPES[attributes.u8(DESTINATION_ATTR.tunnelType)] ?? 'ipip',
    port: attributes.u16Network(DESTINATION_ATTR.tunnelPort),
    checksum: TUNNEL_CHECKSUMS[flags] ?? 'none',
  };
}

function decodeStatsAndRates(attributes: Attributes): Pick<DestinationEntry, 'stats' | 'rates'> {
  const stats = decodeStats(attributes);
  const rates = decodeStats(attributes, RATES_ATTR);
  return rates === NO_TRAFFIC ? { stats } : { stats, rates };
}

/** Shared by all entries without traffic, which are most entries of a large table. */
const NO_TRAFFIC: IpvsStats = { connections: 0, inPackets: 0, outPackets: 0, inBytes: 0, outBytes: 0 };

function decodeStats(attributes: Attributes, types: Readonly<Record<keyof IpvsStats, number>> = STATS_ATTR): IpvsStats {
  const connections = attributes.u64(types.connections);
  const inPackets = attributes.u64(types.inPackets);
  const outPackets = attributes.u64(types.outPackets);
  const inBytes = attributes.u64(types.inBytes);
  const outBytes = attributes.u64(types.outBytes);
  if (connections + inPackets + outPackets + inBytes + outBytes === 0) return NO_TRAFFIC;
  return { connections, inPackets, outPackets, inBytes, outBytes };
}

function decodeInetAddress(bytes: Uint8Array, family: Family): Address {
  const length = family === 4 ? 4 : 16;
  if (bytes.length < length) throw new MalformedError(`invalid IPv${family} address length: ${bytes.length} bytes`);
  return addressFromBytes(bytes.subarray(0, length));
}

function decodeFamily(number: number): Family {
  if (number === FAMILIES[4]) return 4;
  if (number === FAMILIES[6]) return 6;
  throw new MalformedError(`IPVS entry has unknown address family ${number}`);
}

function decodeProtocol(number: number): 'tcp' | 'udp' | 'sctp' {
  for (const protocol of ['tcp', 'udp', 'sctp'] as const) if (PROTOCOL_NUMBERS[protocol] === number) return protocol;
  throw new MalformedError(`IPVS service has unknown protocol ${number}`);
}
