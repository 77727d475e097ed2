/** Adapts the decoders of the `netlink` and `dns-packet` packages, which take Buffers and throw plain errors. */
import { MalformedError } from './byte-cursor.ts';

/**
 * Calls `decode` with a Buffer view of `bytes`.
 * @throws MalformedError for any error that `decode` throws
 */
export function decodeBuffer<Result>(bytes: Uint8Array, decode: (buffer: Buffer) => Result): Result {
  try {
    return decode(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
  } catch (error) {
    throw error instanceof MalformedError ? error : new MalformedError((error as Error).message);
  }
}
