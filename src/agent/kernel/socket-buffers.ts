/** Sizes the buffers of the VRRP process's sockets for bursts, such as one packet from each of 255 instances. */
import { SO_RCVBUFFORCE, SO_SNDBUFFORCE, SOL_SOCKET } from './linux-abi.ts';
import type { Rawio } from './rawio.ts';

/**
 * The kernel doubles this limit, and charges a small packet with 1 to 4 KiB, depending on the driver. The default limit
 * therefore holds only 50 to 250 packets.
 */
const BUFFER_BYTES = 2 * 1024 * 1024;

/** A failure is ignored, because the socket also works with the default sizes. */
export function enlargeBuffers(rawio: Rawio, fd: number): void {
  const size = new Uint8Array(Uint32Array.of(BUFFER_BYTES).buffer);
  for (const option of [SO_RCVBUFFORCE, SO_SNDBUFFORCE]) rawio.setsockopt(fd, SOL_SOCKET, option, size);
}
