/**
 * Requests of ipvsadm and ip with the replies of a real kernel (test/golden/netlink.json, recorded by
 * capture-netlink.ts).
 */
import { decodeMessages, type NetlinkMessage } from '../../../src/agent/wire/netlink.ts';
import recorded from '../../golden/netlink.json' with { type: 'json' };

export const fromHex = (hex: string): Uint8Array => Uint8Array.from(Buffer.from(hex, 'hex'));

/** Returns the command's exchange at this index. A negative index counts from the end. */
export function getRecordedExchange(
  command: string,
  at = -1,
): { readonly request: Uint8Array; readonly answers: Uint8Array[] } {
  const found = recorded.find((candidate) => candidate.command === command)?.exchanges.at(at);
  if (found === undefined) throw new RangeError(`nothing recorded for ${command} at ${at}`);
  return { request: fromHex(found.request), answers: found.answers.map(fromHex) };
}

/** Returns the payload of a single-message datagram by skipping the 16-byte nlmsghdr. */
export const getPayload = (datagram: Uint8Array): Uint8Array => datagram.slice(16);

export const decodeDatagrams = (datagrams: readonly Uint8Array[]): NetlinkMessage[] =>
  datagrams.flatMap(decodeMessages);

/**
 * Returns attributes as `[type, hex]` pairs sorted by type, with the `nested` types expanded. It is independent of the
 * decoder under test.
 */
export function toAttributeTree(attributes: Uint8Array, nested: readonly number[] = []): unknown[] {
  const entries: [number, unknown][] = [];
  for (let at = 0; at < attributes.length;) {
    const length = attributes[at]! + 256 * attributes[at + 1]!;
    const type = (attributes[at + 2]! + 256 * attributes[at + 3]!) & 0x7fff;
    const payload = attributes.slice(at + 4, at + length);
    entries.push([type, nested.includes(type) ? toAttributeTree(payload) : Buffer.from(payload).toString('hex')]);
    at += (length + 3) & ~3;
  }
  return entries.sort(([left], [right]) => left - right);
}
