/**
 * Encodes DNS queries and decodes responses (RFC 1035 section 4) for the DNS check, using the `dns-packet` package.
 * Only the header, the question and the answer section are read. Records are returned as text fields.
 */
import dnsPacket, { type MxData, type SoaData, type SrvData } from 'dns-packet';
import { parseAddress } from '../../model/address.ts';
import { MalformedError, Reader } from './byte-cursor.ts';
import { decodeBuffer } from './wrap-decoder-errors.ts';

/**
 * A decoder of the `dns-packet` package. After each call, `decode.bytes` is the number of bytes that the call consumed.
 */
interface Codec<Value> {
  readonly decode: ((buffer: Buffer, offset: number) => Value) & { readonly bytes: number };
}

/**
 * The `dns-packet` decoders for names and records. The cast is needed because the package's type definitions omit these
 * decoders.
 *
 * The package's decoder for whole messages is not used, for two reasons. It ignores the declared length of most
 * records, and it rejects a truncated response that declares more records than are present.
 */
const codecs = dnsPacket as unknown as { name: Codec<string>; record(type: RecordType): Codec<unknown> };

export const RECORD_TYPES = { A: 1, NS: 2, CNAME: 5, SOA: 6, PTR: 12, MX: 15, TXT: 16, AAAA: 28, SRV: 33 } as const;
export type RecordType = keyof typeof RECORD_TYPES;

export interface DnsQuestion {
  /** A domain name, with or without the trailing dot. `.` is the root. */
  readonly name: string;
  readonly type: RecordType;
}

export interface DnsAnswer {
  readonly id: number;
  readonly isResponse: boolean;
  /**
   * Whether the TC flag is set. The flag means that the response did not fit in the message, so records may be missing.
   */
  readonly isTruncated: boolean;
  readonly rcode: number;
  /** The question, with its name in lower case and without the trailing dot. null if the response has none. */
  readonly question: { readonly name: string; readonly type: number } | null;
  /** The records of class IN in the answer section. */
  readonly records: readonly DnsRecord[];
}

export interface DnsRecord {
  readonly type: number;
  /**
   * The data of the record as text fields, or an empty list for unknown record types. Addresses are in canonical form,
   * and names are in lower case without the trailing dot.
   */
  readonly fields: readonly string[];
}

const CLASS_IN = 1;
const RESPONSE = 0x8000;
/** The size limits for a label and for a whole domain name (RFC 1035 section 2.3.4). */
const MAX_LABEL_BYTES = 63;
const MAX_NAME_BYTES = 255;

/**
 * Encodes a query with the "recursion desired" flag. Without that flag, a resolver would answer only from its cache.
 * @throws RangeError if the name is not a valid domain name
 */
export function encodeQuery(id: number, { name, type }: DnsQuestion): Uint8Array {
  const labels = name === '.' ? [] : name.replace(/\.$/, '').split('.');
  const lengths = labels.map((label) => Buffer.byteLength(label));
  if (lengths.some((length) => length === 0 || length > MAX_LABEL_BYTES)) {
    throw new RangeError(`'${name}' has a label that is empty or longer than ${MAX_LABEL_BYTES} bytes`);
  }
  if (lengths.reduce((sum, length) => sum + length + 1, 1) > MAX_NAME_BYTES) {
    throw new RangeError(`'${name}' is longer than ${MAX_NAME_BYTES} bytes`);
  }
  return Uint8Array.from(dnsPacket.encode({ id, flags: dnsPacket.RECURSION_DESIRED, questions: [{ name, type }] }));
}

/**
 * Decodes the header, the question and the answer section of a DNS response.
 * @throws MalformedError
 */
export function decodeAnswer(bytes: Uint8Array): DnsAnswer {
  return decodeBuffer(bytes, (message) => {
    const reader = new Reader(message);
    const [id, flags, questions, answers] = [reader.u16(), reader.u16(), reader.u16(), reader.u16()];
    reader.skip(4); // The counts of the authority and additional sections.
    if (questions > 1) throw new MalformedError(`expected one question, found ${questions}`);
    const isTruncated = (flags & dnsPacket.TRUNCATED_RESPONSE) !== 0;
    const question = questions === 0 ? null : readEntryHeader(message, reader);
    const records: DnsRecord[] = [];
    // A truncated response may declare more records than it contains, so stop at the end of its data.
    for (let index = 0; index < answers && !(isTruncated && reader.remaining === 0); index++) {
      const record = readRecord(message, reader);
      if (record !== undefined) records.push(record);
    }
    return {
      id,
      isResponse: (flags & RESPONSE) !== 0,
      isTruncated,
      rcode: flags & 15,
      question: question && { name: question.name, type: question.type },
      records,
    };
  });
}

/** Reads the name, type and class with which both questions and records start. */
function readEntryHeader(message: Buffer, reader: Reader): { name: string; type: number; isInternet: boolean } {
  const name = formatName(codecs.name.decode(message, reader.offset));
  reader.skip(codecs.name.decode.bytes);
  return { name, type: reader.u16(), isInternet: reader.u16() === CLASS_IN };
}

function readRecord(message: Buffer, reader: Reader): DnsRecord | undefined {
  const { type, isInternet } = readEntryHeader(message, reader);
  reader.skip(4); // The TTL.
  const start = reader.offset;
  reader.skip(reader.u16());
  if (!isInternet) return undefined;
  const typeName = (Object.keys(RECORD_TYPES) as RecordType[]).find((name) => RECORD_TYPES[name] === type);
  if (typeName === undefined) return { type, fields: [] };
  const { decode } = codecs.record(typeName);
  const data = decode(message.subarray(0, reader.offset), start);
  if (start + decode.bytes !== reader.offset) throw new MalformedError(`${typeName} record has the wrong length`);
  return { type, fields: toFields(typeName, data) };
}

function toFields(type: RecordType, data: unknown): string[] {
  switch (type) {
    case 'A':
    case 'AAAA':
      return [parseAddress(data as string) ?? (data as string)];
    case 'NS':
    case 'CNAME':
    case 'PTR':
      return [formatName(data as string)];
    case 'MX': {
      const { preference, exchange } = data as MxData;
      return [String(preference), formatName(exchange)];
    }
    case 'SRV': {
      const { priority, weight, port, target } = data as SrvData;
      return [...[priority, weight, port].map(String), formatName(target)];
    }
    case 'SOA': {
      const { mname, rname, serial, refresh, retry, expire, minimum } = data as SoaData;
      // The `dns-packet` package escapes dots within a label, but only in the mailbox name (`rname`). Remove that
      // escaping, so that all names have the same format.
      const names = [mname, rname.replaceAll('\\.', '.')].map(formatName);
      return [...names, ...[serial, refresh, retry, expire, minimum].map(String)];
    }
    case 'TXT':
      return (data as Buffer[]).map((text) => new TextDecoder().decode(text));
  }
}

/**
 * Converts a name to lower case. Escapes spaces, control bytes and non-ASCII bytes as in zone files (RFC 1035 section
 * 5.1).
 */
function formatName(name: string): string {
  return Array.from(Buffer.from(name), (byte) =>
    byte < 0x21 || byte > 0x7e ? `\\${String(byte).padStart(3, '0')}` : String.fromCharCode(byte).toLowerCase(),
  ).join('');
}
