/**
 * A reader and a writer for binary data. They use network byte order, except for the `Host` methods, which are for
 * kernel structures (little-endian on all supported CPUs).
 */

/**
 * Thrown when received data is truncated or invalid. The cause is the peer or the network, not a bug in this program.
 */
export class MalformedError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'MalformedError';
  }
}

/** Reads values sequentially from a byte array. Reading past the end throws MalformedError. */
export class Reader {
  readonly #view: DataView;
  readonly #bytes: Uint8Array;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  get offset(): number {
    return this.#offset;
  }

  get remaining(): number {
    return this.#bytes.length - this.#offset;
  }

  u8(): number {
    return this.#view.getUint8(this.#advance(1));
  }

  u16(): number {
    return this.#view.getUint16(this.#advance(2));
  }

  u32(): number {
    return this.#view.getUint32(this.#advance(4));
  }

  /**
   * Reads a 64-bit unsigned integer in network byte order. Values above 2^53 are rounded, because the result is a
   * JavaScript number.
   */
  u64(): number {
    return Number(this.#view.getBigUint64(this.#advance(8)));
  }

  u16Host(): number {
    return this.#view.getUint16(this.#advance(2), true);
  }

  u32Host(): number {
    return this.#view.getUint32(this.#advance(4), true);
  }

  i32Host(): number {
    return this.#view.getInt32(this.#advance(4), true);
  }

  /** Reads the next `length` bytes. The result is a view of the input, not a copy. */
  bytes(length: number): Uint8Array {
    const start = this.#advance(length);
    return this.#bytes.subarray(start, start + length);
  }

  rest(): Uint8Array {
    return this.bytes(this.remaining);
  }

  skip(length: number): void {
    this.#advance(length);
  }

  #advance(length: number): number {
    if (length < 0 || length > this.remaining) {
      throw new MalformedError(
        `truncated data: need ${length} bytes at offset ${this.#offset}, but only ${this.remaining} remain`,
      );
    }
    const start = this.#offset;
    this.#offset += length;
    return start;
  }
}

/** Appends binary values to a buffer that grows as needed. */
export class Writer {
  #bytes: Uint8Array;
  #view: DataView;
  #length = 0;

  constructor(capacity = 64) {
    this.#bytes = new Uint8Array(capacity);
    this.#view = new DataView(this.#bytes.buffer);
  }

  get length(): number {
    return this.#length;
  }

  u8(value: number): this {
    const at = this.#extend(1);
    this.#view.setUint8(at, value);
    return this;
  }

  u16(value: number): this {
    const at = this.#extend(2);
    this.#view.setUint16(at, value);
    return this;
  }

  u32(value: number): this {
    const at = this.#extend(4);
    this.#view.setUint32(at, value);
    return this;
  }

  /** Writes a 64-bit unsigned integer in network byte order. Values are exact up to 2^53. */
  u64(value: number): this {
    const at = this.#extend(8);
    this.#view.setBigUint64(at, BigInt(value));
    return this;
  }

  u16Host(value: number): this {
    const at = this.#extend(2);
    this.#view.setUint16(at, value, true);
    return this;
  }

  u32Host(value: number): this {
    const at = this.#extend(4);
    this.#view.setUint32(at, value, true);
    return this;
  }

  bytes(bytes: Uint8Array): this {
    const at = this.#extend(bytes.length);
    this.#bytes.set(bytes, at);
    return this;
  }

  zeros(count: number): this {
    this.#extend(count);
    return this;
  }

  /** Overwrites 16 bits in network order, for a length or checksum that is only known later. */
  patchU16(offset: number, value: number): this {
    this.#view.setUint16(offset, value);
    return this;
  }

  patchU32Host(offset: number, value: number): this {
    this.#view.setUint32(offset, value, true);
    return this;
  }

  /** Returns a copy of the written bytes. */
  done(): Uint8Array {
    return this.#bytes.slice(0, this.#length);
  }

  /**
   * Reserves `count` zero-filled bytes and returns their offset. This method may replace the buffer and its DataView,
   * so call this method before you access the buffer or the DataView.
   */
  #extend(count: number): number {
    const start = this.#length;
    const needed = start + count;
    if (needed > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
      grown.set(this.#bytes);
      this.#bytes = grown;
      this.#view = new DataView(grown.buffer);
    }
    this.#length = needed;
    return start;
  }
}
