/**
 * Encodes and decodes the kernel's conntrack entries (uapi/linux/netfilter/nfnetlink_conntrack.h). Addresses are in the
 * notation of /proc/net/ip_vs_conn, so that the two tables can be compared.
 */
import { PROTOCOL_NUMBERS } from '../../model/address.ts';
import type { ConnectionId } from '../../model/ipvs-connection.ts';
import { Reader, Writer } from './byte-cursor.ts';
import { type NetlinkMessage, NLM_F_CREATE, NLM_F_EXCL } from './netlink.ts';
import { type Attributes, AttributeWriter, decodeAttributes } from './netlink-attributes.ts';

/** A connection as the client has opened it, and as the server sees it. */
export interface Mapping extends ConnectionId {
  readonly destination: string;
  readonly destinationPort: number;
  readonly source: string;
  readonly sourcePort: number;
}

export interface TrackedConnection extends Mapping {
  /** Whether both sides have sent a packet. */
  readonly isReplied: boolean;
  /** Whether it is an established TCP connection, or a UDP flow with replies. */
  readonly isOpen: boolean;
}

type Request = Omit<NetlinkMessage, 'sequence'>;
type Tuple = readonly [from: string, fromPort: number, to: string, toPort: number];

const MESSAGE = { new: 0x100, get: 0x101, delete: 0x102 } as const;
const CTA = { original: 1, reply: 2, status: 3, protocolInfo: 4, sourceNat: 6, timeout: 7 } as const;
const TUPLE = { ip: 1, protocol: 2 } as const;
const PROTO = { number: 1, sourcePort: 2, destinationPort: 3 } as const;
const TCP = { info: 1, state: 1, originalFlags: 4, replyFlags: 5 } as const;
const NAT = { ports: 3, minPort: 1, maxPort: 2 } as const;
/** The value of nfgen_family, and the attribute types that depend on it. */
const IPV4 = { family: 2, source: 1, destination: 2, natAddress: 1 } as const;
const IPV6 = { family: 10, source: 3, destination: 4, natAddress: 4 } as const;
const STATUS = { seenReply: 0x2, assured: 0x4, confirmed: 0x8 } as const;
const TCP_ESTABLISHED = 3;
/** IP_CT_TCP_FLAG_SACK_PERM and IP_CT_TCP_FLAG_BE_LIBERAL, as value and mask. The sequence numbers are not known. */
const LIBERAL = Uint8Array.of(0x0a, 0x0a);
/** The kernel's default timeouts, in seconds. */
const TIMEOUTS = { tcp: 432_000, udp: 120 } as const;
const HEADER_LENGTH = 4;

export const LIST_REQUEST: Request = { type: MESSAGE.get, flags: 0, payload: new Uint8Array(HEADER_LENGTH) };

export function encodeCreation(mapping: Mapping): Request {
  const { protocol, client, clientPort, destination, destinationPort, source, sourcePort } = mapping;
  const writer = startRequest(mapping);
  // The reply has the realserver but no destination NAT, so packets still pass through IPVS. The kernel adds the source.
  writeTuple(writer, CTA.reply, protocol, [destination, destinationPort, client, clientPort]);
  writer.nested(CTA.sourceNat, () =>
    writer
      .raw(getLayout(source).natAddress, toBytes(source))
      .nested(NAT.ports, () => writer.u16Network(NAT.minPort, sourcePort).u16Network(NAT.maxPort, sourcePort)),
  );
  writer.raw(CTA.status, new Writer(4).u32(STATUS.seenReply | STATUS.assured | STATUS.confirmed).done());
  writer.raw(CTA.timeout, new Writer(4).u32(protocol === 'tcp' ? TIMEOUTS.tcp : TIMEOUTS.udp).done());
  if (protocol === 'tcp')
    writer.nested(CTA.protocolInfo, () =>
      writer.nested(TCP.info, () =>
        writer.u8(TCP.state, TCP_ESTABLISHED).raw(TCP.originalFlags, LIBERAL).raw(TCP.replyFlags, LIBERAL),
      ),
    );
  return { type: MESSAGE.new, flags: NLM_F_CREATE | NLM_F_EXCL, payload: writer.done() };
}

export function encodeDeletion(connection: ConnectionId): Request {
  return { type: MESSAGE.delete, flags: 0, payload: startRequest(connection).done() };
}

function startRequest({ protocol, client, clientPort, virtual, virtualPort }: ConnectionId): AttributeWriter {
  const writer = new AttributeWriter().prefix(getLayout(client).family, 0, 0, 0);
  writeTuple(writer, CTA.original, protocol, [client, clientPort, virtual, virtualPort]);
  return writer;
}

function writeTuple(
  writer: AttributeWriter,
  type: number,
  protocol: string,
  [from, fromPort, to, toPort]: Tuple,
): void {
  const { source, destination } = getLayout(from);
  writer.nested(type, () => {
    writer.nested(TUPLE.ip, () => writer.raw(source, toBytes(from)).raw(destination, toBytes(to)));
    writer.nested(TUPLE.protocol, () =>
      writer
        .u8(PROTO.number, protocol === 'tcp' ? PROTOCOL_NUMBERS.tcp : PROTOCOL_NUMBERS.udp)
        .u16Network(PROTO.sourcePort, fromPort)
        .u16Network(PROTO.destinationPort, toPort),
    );
  });
}

/**
 * @returns undefined for a protocol other than TCP and UDP
 * @throws MalformedError
 */
export function decodeTrackedConnection(payload: Uint8Array): TrackedConnection | undefined {
  const attributes = decodeAttributes(payload, HEADER_LENGTH);
  const original = attributes.nested(CTA.original);
  const number = original.nested(TUPLE.protocol).u8(PROTO.number);
  if (number !== PROTOCOL_NUMBERS.tcp && number !== PROTOCOL_NUMBERS.udp) return undefined;
  const layout = payload[0] === IPV4.family ? IPV4 : IPV6;
  const [client, clientPort, virtual, virtualPort] = readTuple(original, layout);
  const [destination, destinationPort, source, sourcePort] = readTuple(attributes.nested(CTA.reply), layout);
  const isReplied = (new Reader(attributes.getRequired(CTA.status)).u32() & STATUS.seenReply) !== 0;
  const protocol = number === PROTOCOL_NUMBERS.tcp ? 'tcp' : 'udp';
  const isOpen = isReplied && (protocol === 'udp' || isEstablished(attributes));
  return {
    protocol,
    client,
    clientPort,
    virtual,
    virtualPort,
    destination,
    destinationPort,
    source,
    sourcePort,
    isReplied,
    isOpen,
  };
}

function isEstablished(attributes: Attributes): boolean {
  if (attributes.get(CTA.protocolInfo) === undefined) return false;
  return attributes.nested(CTA.protocolInfo).nested(TCP.info).u8(TCP.state) === TCP_ESTABLISHED;
}

function readTuple(tuple: Attributes, { source, destination }: typeof IPV4 | typeof IPV6): Tuple {
  const [ip, ports] = [tuple.nested(TUPLE.ip), tuple.nested(TUPLE.protocol)];
  const [from, to] = [toText(ip.getRequired(source)), toText(ip.getRequired(destination))];
  return [from, ports.u16Network(PROTO.sourcePort), to, ports.u16Network(PROTO.destinationPort)];
}

function getLayout(address: string): typeof IPV4 | typeof IPV6 {
  return address.includes(':') ? IPV6 : IPV4;
}

function toBytes(address: string): Uint8Array {
  return Uint8Array.fromHex(address.replaceAll(':', ''));
}

function toText(bytes: Uint8Array): string {
  const hex = bytes.toHex();
  return bytes.length === 4 ? hex.toUpperCase() : hex.replaceAll(/.{4}(?!$)/g, '$&:');
}
