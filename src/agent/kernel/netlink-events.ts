/** Subscribes to link and address events on rtnetlink's multicast groups. */
import { MalformedError, Writer } from '../wire/byte-cursor.ts';
import { decodeMessages, type NetlinkMessage, NLMSG_OVERRUN } from '../wire/netlink.ts';
import { KernelError } from './kernel-error.ts';
import {
  AF_NETLINK,
  EAGAIN,
  NETLINK_ADD_MEMBERSHIP,
  NETLINK_ROUTE,
  SO_RCVBUFFORCE,
  SOCK_RAW,
  SOL_NETLINK,
  SOL_SOCKET,
} from './linux-abi.ts';
import { type Rawio, READABLE } from './rawio.ts';

/** The rtnetlink multicast groups to join, from enum rtnetlink_groups in uapi/linux/rtnetlink.h. */
const GROUPS = { link: 1, ipv4Address: 5, ipv6Address: 9 } as const;

/**
 * The size of the socket's receive buffer. In tests, a burst of 10,000 events caused no loss at this size. An overflow
 * triggers {@link NetlinkEventHandlers.onLost}.
 */
const RECEIVE_BUFFER_BYTES = 4 * 1024 * 1024;
/**
 * The maximum number of reads each time the socket becomes readable, so that a flood of events does not delay timers.
 */
const MAX_READS_PER_WAKEUP = 64;

export interface NetlinkEventHandlers {
  /**
   * Called for each event from the kernel. The message's payload is valid only until the next read, which overwrites
   * it.
   */
  onMessage(message: NetlinkMessage): void;
  /** Called when the kernel has dropped events (ENOBUFS). */
  onLost(): void;
}

/**
 * Starts listening for link and address events from the kernel.
 * @returns a function that stops listening
 * @throws KernelError
 */
export function watchRtnetlink(rawio: Rawio, handlers: NetlinkEventHandlers): () => void {
  const context = { operation: 'watch interfaces and addresses', target: '' };
  const fd = rawio.socket(AF_NETLINK, SOCK_RAW, NETLINK_ROUTE);
  if (fd < 0) throw new KernelError({ ...context, errno: -fd });
  const state: Watch = { open: true, overrun: false };
  const failed = subscribe(rawio, fd);
  const poll = failed < 0 ? failed : rawio.poll(fd, READABLE, () => read(rawio, fd, state, handlers));
  if (typeof poll === 'number') {
    rawio.close(fd);
    throw new KernelError({ ...context, errno: -poll });
  }
  return () => {
    if (!state.open) return;
    state.open = false;
    rawio.pollStop(poll);
    rawio.close(fd);
  };
}

/**
 * Binds the socket and joins the multicast groups for link and address events.
 * @returns 0 on success, or −errno
 */
function subscribe(rawio: Rawio, fd: number): number {
  const encodeU32 = (value: number): Uint8Array => new Uint8Array(Uint32Array.of(value).buffer);
  rawio.setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, encodeU32(RECEIVE_BUFFER_BYTES));
  // Bind to a netlink port that the kernel chooses. An unbound socket has port 0, which is the kernel's own port, so it
  // would receive no broadcasts.
  const bound = rawio.bind(fd, new Writer(12).u16Host(AF_NETLINK).zeros(10).done());
  if (bound < 0) return bound;
  const joined = Object.values(GROUPS).map((group) =>
    rawio.setsockopt(fd, SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, encodeU32(group)),
  );
  return Math.min(...joined);
}

const receiveBuffer = new Uint8Array(65_536);

interface Watch {
  open: boolean;
  /**
   * True if the kernel has dropped events. The kernel then keeps dropping events without notice until the socket's
   * queue is empty.
   */
  overrun: boolean;
}

/**
 * Reads the queued events and passes them to the handlers. After a buffer overrun, it discards events until the queue
 * is empty, and only then calls {@link NetlinkEventHandlers.onLost} to trigger a full reload. An earlier reload could
 * miss changes, because the kernel keeps dropping events until the queue is empty (net/netlink/af_netlink.c,
 * NETLINK_S_CONGESTED).
 */
function read(rawio: Rawio, fd: number, watch: Watch, handlers: NetlinkEventHandlers): void {
  for (let count = 0; watch.open && count < MAX_READS_PER_WAKEUP; count++) {
    const length = rawio.recvmsg(fd, receiveBuffer, null, null, 0);
    if (length === -EAGAIN) {
      if (watch.overrun) {
        watch.overrun = false;
        handlers.onLost();
      }
      return;
    }
    if (length < 0) watch.overrun = true;
    else if (!watch.overrun) deliver(receiveBuffer.subarray(0, length), handlers);
  }
}

/**
 * Decodes a datagram and passes its messages to the handlers. For a malformed datagram it calls `onLost`, whose handler
 * then reads all interfaces and addresses again.
 */
function deliver(datagram: Uint8Array, handlers: NetlinkEventHandlers): void {
  let messages: NetlinkMessage[];
  try {
    messages = decodeMessages(datagram);
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    handlers.onLost();
    return;
  }
  for (const message of messages) {
    if (message.type === NLMSG_OVERRUN) handlers.onLost();
    else handlers.onMessage(message);
  }
}
