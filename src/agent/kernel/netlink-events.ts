/** Subscribes to the kernel's events on netlink multicast groups. */
import { MalformedError, Writer } from '../wire/byte-cursor.ts';
import { decodeMessages, type NetlinkMessage, NLMSG_OVERRUN } from '../wire/netlink.ts';
import { KernelError } from './kernel-error.ts';
import {
  AF_NETLINK,
  EAGAIN,
  NETLINK_ADD_MEMBERSHIP,
  NETLINK_NETFILTER,
  NETLINK_ROUTE,
  SO_RCVBUFFORCE,
  SOCK_RAW,
  SOL_NETLINK,
  SOL_SOCKET,
} from './linux-abi.ts';
import { type Rawio, READABLE } from './rawio.ts';

export interface EventSource {
  readonly name: string;
  readonly protocol: number;
  readonly groups: readonly number[];
}

/** RTNLGRP_LINK, RTNLGRP_IPV4_IFADDR and RTNLGRP_IPV6_IFADDR in uapi/linux/rtnetlink.h. */
export const ADDRESS_EVENTS: EventSource = {
  name: 'interfaces and addresses',
  protocol: NETLINK_ROUTE,
  groups: [1, 5, 9],
};

/** NFNLGRP_NFTABLES in uapi/linux/netfilter/nfnetlink.h. */
export const NFTABLES_EVENTS: EventSource = { name: 'nftables', protocol: NETLINK_NETFILTER, groups: [7] };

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
 * Starts listening for events from the kernel.
 * @returns a function that stops listening
 * @throws KernelError
 */
export function watchNetlink(rawio: Rawio, source: EventSource, handlers: NetlinkEventHandlers): () => void {
  const context = { operation: `watch ${source.name}`, target: '' };
  const fd = rawio.socket(AF_NETLINK, SOCK_RAW, source.protocol);
  if (fd < 0) throw new KernelError({ ...context, errno: -fd });
  const state: Watch = { open: true, overrun: false };
  const failed = subscribe(rawio, fd, source.groups);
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
 * Binds the socket and joins the multicast groups.
 * @returns 0 on success, or −errno
 */
function subscribe(rawio: Rawio, fd: number, groups: readonly number[]): number {
  const encodeU32 = (value: number): Uint8Array => new Uint8Array(Uint32Array.of(value).buffer);
  rawio.setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, encodeU32(RECEIVE_BUFFER_BYTES));
  // Bind to a netlink port that the kernel chooses. An unbound socket has port 0, which is the kernel's own port, so it
  // would receive no broadcasts.
  const bound = rawio.bind(fd, new Writer(12).u16Host(AF_NETLINK).zeros(10).done());
  if (bound < 0) return bound;
  const joined = groups.map((group) => rawio.setsockopt(fd, SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, encodeU32(group)));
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
 * then reads the whole state again.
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
