/**
 * Encodes and decodes netlink attributes: `length u16 | type u16 | payload`, padded to 4 bytes. Values are in host byte
 * order unless noted.
 */
import { MalformedError } from './byte-cursor.ts';
import { align, getU16, getU32, putU16, putU32 } from './host-byte-order.ts';

const NLA_F_NESTED = 0x8000;
/** The mask that removes the flags NLA_F_NESTED and NLA_F_NET_BYTEORDER from an attribute type. */
const NLA_TYPE_MASK = 0x3fff;
const ENCODER = new TextEncoder();
const DECODER = new TextDecoder();

/**
 * Writes netlink attributes in order, including nested attributes. Consecutive payloads share one large buffer, called
 * the slab. The buffer is shared because a batch of requests has tens of thousands of attributes, and allocating a
 * buffer for each payload would cost more than writing the payload.
 */
export class AttributeWriter {
  readonly #slabBytes: number;
  #bytes: Uint8Array;
  /** The start and the current end of the payload that is being written. */
  #start = 0;
  #length = 0;

  constructor(slabBytes = 256) {
    this.#slabBytes = slabBytes;
    this.#bytes = new Uint8Array(slabBytes);
  }

  u8(type: number, value: number): this {
    const at = this.#header(type, 1); // May switch to a new slab.
    this.#bytes[at] = value;
    return this;
  }

  u16(type: number, value: number): this {
    const at = this.#header(type, 2);
    this.#bytes[at] = value;
    this.#bytes[at + 1] = value >>> 8;
    return this;
  }

  /** Writes a 16-bit attribute in network byte order. Port numbers use this order. */
  u16Network(type: number, value: number): this {
    const at = this.#header(type, 2);
    this.#bytes[at] = value >>> 8;
    this.#bytes[at + 1] = value;
    return this;
  }

  u32(type: number, value: number): this {
    const at = this.#header(type, 4);
    putU32(this.#bytes, at, value);
    return this;
  }

  /** Writes a NUL-terminated string. */
  text(type: number, value: string): this {
    return this.raw(type, ENCODER.encode(`${value}\0`));
  }

  /**
   * Writes an attribute whose value is the given bytes.
   * @param size - pad the payload with zeros to this many bytes
   */
  raw(type: number, payload: Uint8Array, size = payload.length): this {
    const at = this.#header(type, size);
    this.#bytes.set(payload, at);
    return this;
  }

  nested(type: number, build: (inner: AttributeWriter) => void): this {
    // Store the offset relative to the start of the payload, because `build` may move the payload to a new buffer.
    const offset = this.#header(type | NLA_F_NESTED, 0) - 4 - this.#start;
    build(this);
    putU16(this.#bytes, this.#start + offset, this.#length - this.#start - offset);
    return this;
  }

  /** Writes plain bytes with no attribute header, for the fixed header before the attributes. */
  prefix(...bytes: readonly number[]): this {
    const at = this.#extend(bytes.length);
    this.#bytes.set(bytes, at);
    return this;
  }

  /** Returns the written payload and resets the writer for reuse. */
  done(): Uint8Array {
    const written = this.#bytes.subarray(this.#start, this.#length);
    this.#start = this.#length;
    return written;
  }

  /**
   * Writes an attribute header and reserves space for the value.
   * @returns the offset of the attribute's zero-filled value
   */
  #header(type: number, payloadLength: number): number {
    const at = this.#extend(4 + align(payloadLength));
    putU16(this.#bytes, at, 4 + payloadLength);
    putU16(this.#bytes, at + 2, type);
    return at + 4;
  }

  /**
   * Reserves `count` bytes and returns their offset. The reserved bytes are always zero, because no part of the buffer
   * is ever reused.
   */
  #extend(count: number): number {
    if (this.#length + count > this.#bytes.length) {
      const partial = this.#bytes.subarray(this.#start, this.#length);
      this.#bytes = new Uint8Array(Math.max(this.#slabBytes, 2 * (partial.length + count)));
      this.#bytes.set(partial);
      this.#start = 0;
      this.#length = partial.length;
    }
    const at = this.#length;
    this.#length += count;
    return at;
  }
}

/**
 * Looks up netlink attributes by type, ignoring the flag bits. If a type is repeated, the last attribute is used, as in
 * the kernel. The class stores only offsets, because creating a view of each attribute would cost more than reading it.
 * A table of 10,000 destinations has about 250,000 attributes.
 */
export class Attributes {
  readonly #bytes: Uint8Array;
  /** Where each type's value starts. The initial size covers all IPVS types, so that the array need not grow. */
  readonly #starts: (number | undefined)[] = new Array(16);

  /**
   * Finds the position of each attribute in `bytes`, between the two offsets.
   * @throws MalformedError
   */
  constructor(bytes: Uint8Array, start: number, end: number) {
    this.#bytes = bytes;
    for (let at = start; at < end;) {
      const length = at + 4 <= end ? getU16(bytes, at) : 0;
      if (length < 4 || at + length > end) {
        throw new MalformedError(
          `invalid netlink attribute length ${length} at offset ${at - start} (${end - at} bytes remain)`,
        );
      }
      const type = getU16(bytes, at + 2) & NLA_TYPE_MASK;
      this.#starts[type] = at + 4;
      at += align(length);
    }
  }

  /**
   * Returns the value of an attribute, or undefined if the attribute is missing. The result is a view of the input, not
   * a copy.
   */
  get(type: number): Uint8Array | undefined {
    const start = this.#starts[type];
    return start === undefined ? undefined : this.#bytes.subarray(start, this.#getEnd(start));
  }

  /**
   * Returns the value of an attribute that must be present.
   * @throws MalformedError if the attribute is missing; the methods below also throw if the value is too short
   */
  getRequired(type: number): Uint8Array {
    const start = this.#locate(type, 0);
    return this.#bytes.subarray(start, this.#getEnd(start));
  }

  u8(type: number): number {
    return this.#bytes[this.#locate(type, 1)] ?? 0;
  }

  u16(type: number): number {
    return getU16(this.#bytes, this.#locate(type, 2));
  }

  /** Reads a 16-bit attribute in network byte order. Port numbers use this order. */
  u16Network(type: number): number {
    const host = this.u16(type);
    return ((host & 0xff) << 8) | (host >>> 8);
  }

  u32(type: number): number {
    return getU32(this.#bytes, this.#locate(type, 4));
  }

  /** Reads a 64-bit unsigned attribute. The result is exact up to 2^53. */
  u64(type: number): number {
    const at = this.#locate(type, 8);
    return getU32(this.#bytes, at) + getU32(this.#bytes, at + 4) * 0x1_0000_0000;
  }

  text(type: number): string {
    return decodeText(this.getRequired(type));
  }

  nested(type: number): Attributes {
    const start = this.#locate(type, 0);
    return new Attributes(this.#bytes, start, this.#getEnd(start));
  }

  #getEnd(start: number): number {
    return start - 4 + getU16(this.#bytes, start - 4);
  }

  #locate(type: number, length: number): number {
    const start = this.#starts[type];
    if (start === undefined) throw new MalformedError(`netlink attribute ${type} is missing`);
    if (start + length > this.#getEnd(start)) throw new MalformedError(`netlink attribute ${type} is too short`);
    return start;
  }
}

/**
 * Decodes a sequence of netlink attributes.
 * @throws MalformedError
 */
export function decodeAttributes(bytes: Uint8Array, start = 0): Attributes {
  return new Attributes(bytes, start, bytes.length);
}

function decodeText(bytes: Uint8Array): string {
  const end = bytes.indexOf(0);
  return DECODER.decode(end < 0 ? bytes : bytes.subarray(0, end));
}
