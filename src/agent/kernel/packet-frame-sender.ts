/** Implements {@link FrameSender} with a send-only AF_PACKET socket. */
import type { FrameSender } from './frame-sender.ts';
import { KernelError } from './kernel-error.ts';
import { AF_PACKET, SOCK_RAW } from './linux-abi.ts';
import type { Rawio } from './rawio.ts';
import { encodePacketSockaddr } from './socket-address.ts';
import { enlargeBuffers } from './socket-buffers.ts';

/**
 * Opens a packet socket for sending raw Ethernet frames.
 * @throws KernelError
 */
export function openFrameSender(rawio: Rawio): FrameSender {
  // With protocol 0 the socket receives no packets, so traffic on the interfaces causes no load.
  const fd = rawio.socket(AF_PACKET, SOCK_RAW, 0);
  if (fd < 0) throw new KernelError({ operation: 'open packet socket', target: '', errno: -fd });
  enlargeBuffers(rawio, fd);
  return {
    sendFrame: (interfaceName, frame) => {
      const context = { operation: 'send frame', target: `dev ${interfaceName}` };
      const ifindex = rawio.ifIndex(interfaceName);
      if (ifindex < 0) return new KernelError({ ...context, errno: -ifindex, detail: 'no such interface' });
      const result = rawio.sendmsg(fd, frame, encodePacketSockaddr(ifindex), null, 0);
      return result < 0 ? new KernelError({ ...context, errno: -result }) : undefined;
    },
    getMac: (interfaceName) => {
      const mac = new Uint8Array(6);
      return rawio.ifMac(fd, interfaceName, mac) < 0 ? undefined : mac;
    },
    close: () => {
      rawio.close(fd);
    },
  };
}
