/**
 * A netlink socket for commands. The kernel queues its reply before sendmsg returns, so requests are synchronous: send,
 * then read until the acknowledgement. Events use a separate socket (netlink-events.ts).
 */
import { align, getU16, getU32, putU32 } from '../wire/host-byte-order.ts';
import {
  type Acknowledgement,
  decodeAcknowledgement,
  decodeMessages,
  encodeMessages,
  type NetlinkMessage,
  NLM_F_ACK,
  NLM_F_DUMP,
  NLM_F_DUMP_INTR,
  NLM_F_MULTI,
  NLM_F_REQUEST,
  NLMSG_DONE,
  NLMSG_ERROR,
  NLMSG_HEADER,
} from '../wire/netlink.ts';
import { KernelError } from './kernel-error.ts';
import {
  AF_NETLINK,
  EAGAIN,
  EINTR,
  NETLINK_CAP_ACK,
  NETLINK_EXT_ACK,
  NETLINK_GET_STRICT_CHK,
  SO_RCVBUFFORCE,
  SOCK_RAW,
  SOL_NETLINK,
  SOL_SOCKET,
} from './linux-abi.ts';
import type { Rawio } from './rawio.ts';

/**
 * The size of the buffer for one received datagram. It is large enough because dump datagrams have at most 32 KiB, and
 * no other reply is longer.
 */
const RECEIVE_BYTES = 65_536;
/**
 * The size of the socket's receive buffer, which must hold all replies to one batch. Each reply is about 100 bytes long
 * but uses about 1 KiB of the buffer.
 */
const RECEIVE_BUFFER_BYTES = 8 * 1024 * 1024;
/** How many times to try a dump if the table changes while it is being read. */
const MAX_DUMP_ATTEMPTS = 5;
/**
 * The highest netlink sequence number (31 bits). If a batch of requests would reach it, numbering restarts before that
 * batch.
 */
const MAX_SEQUENCE = 0x7fff_ffff;

export interface NetlinkRequest {
  readonly type: number;
  readonly flags: number;
  readonly payload: Uint8Array;
}

/** Describes a request for error messages. */
export interface RequestContext {
  readonly operation: string;
  readonly target: string;
}

/** The raw reply to a dump request, with the sequence numbers set to zero. */
export interface Dump {
  readonly datagrams: readonly Uint8Array[];
}

/**
 * Returns the netlink messages of a dump, in order. The payloads share their memory with the datagrams.
 * @throws MalformedError
 */
export function decodeDump({ datagrams }: Dump): NetlinkMessage[] {
  return datagrams.flatMap((datagram) => decodeMessages(datagram).filter(({ type }) => type !== NLMSG_DONE));
}

export class NetlinkSocket {
  readonly #rawio: Rawio;
  readonly #fd: number;
  readonly #receiveBuffer = new Uint8Array(RECEIVE_BYTES);
  #sequence = 0;

  /**
   * Opens a netlink socket for the given protocol.
   * @throws KernelError
   */
  constructor(rawio: Rawio, protocol: number) {
    this.#rawio = rawio;
    this.#fd = rawio.socket(AF_NETLINK, SOCK_RAW, protocol);
    if (this.#fd < 0) {
      throw new KernelError({ operation: 'open netlink socket', target: '', errno: -this.#fd });
    }
    const on = Uint8Array.of(1, 0, 0, 0);
    for (const option of [NETLINK_EXT_ACK, NETLINK_CAP_ACK, NETLINK_GET_STRICT_CHK]) {
      rawio.setsockopt(this.#fd, SOL_NETLINK, option, on);
    }
    const size = new Uint8Array(Uint32Array.of(RECEIVE_BUFFER_BYTES).buffer);
    rawio.setsockopt(this.#fd, SOL_SOCKET, SO_RCVBUFFORCE, size);
  }

  /**
   * Sends one request and waits for its acknowledgement. Returns the reply, if there is one.
   * @throws KernelError
   */
  request(request: NetlinkRequest, context: RequestContext): NetlinkMessage | undefined {
    const sequence = this.#send([{ ...request, flags: request.flags | NLM_F_REQUEST | NLM_F_ACK }], context);
    let reply: NetlinkMessage | undefined;
    for (const message of this.#readReplies(context)) {
      if (message.sequence !== sequence) continue;
      if (message.type === NLMSG_ERROR) {
        throwIfFailed(decodeAcknowledgement(message), context);
        break;
      }
      reply = { ...message, payload: message.payload.slice() };
    }
    return reply;
  }

  /**
   * Sends a dump request and returns the complete reply.
   * @param before - the previous result of the same request
   * @returns `before` itself if the reply is byte-identical
   * @throws KernelError, with EINTR if the table changed during every attempt
   */
  dump(request: NetlinkRequest, context: RequestContext, before?: Dump): Dump {
    for (let tries = 1; ; tries++) {
      const dumped = this.#dumpOnce(request, context, before);
      if (dumped !== null) return dumped;
      if (tries === MAX_DUMP_ATTEMPTS)
        throw new KernelError({
          ...context,
          errno: EINTR,
          detail: 'the kernel table changed during every read attempt',
        });
    }
  }

  /**
   * Yields a large dump one datagram at a time. The payloads are valid until the next one is read.
   * @throws KernelError
   */
  *dumpInPages(request: NetlinkRequest, context: RequestContext): Generator<NetlinkMessage[], void> {
    const sequence = this.#send([{ ...request, flags: request.flags | NLM_F_REQUEST | NLM_F_DUMP }], context);
    for (let end: DumpProgress | null = null; !end?.last;) {
      const datagram = this.#receive(context);
      end = scanDumpDatagram(datagram, sequence);
      if (end === null) continue;
      throwIfFailed(end.acknowledgement, context);
      yield decodeDump({ datagrams: [datagram] });
    }
  }

  /**
   * Sends many requests in one system call. Only the last request asks for an acknowledgement, but the kernel still
   * reports each failed request and continues with the next.
   * @returns one acknowledgement per request, with errno 0 on success
   * @throws KernelError if the socket itself fails
   */
  batch(requests: readonly NetlinkRequest[], context: RequestContext): Acknowledgement[] {
    const results = requests.map(() => SUCCESS);
    if (requests.length === 0) return results;
    const marked = requests.map((request, index) => ({
      ...request,
      flags: request.flags | NLM_F_REQUEST | (index === requests.length - 1 ? NLM_F_ACK : 0),
    }));
    const last = this.#send(marked, context);
    for (const message of this.#readReplies(context)) {
      const index = message.sequence - (last - requests.length + 1);
      if (message.type !== NLMSG_ERROR || !(index in results)) continue;
      results[index] = decodeAcknowledgement(message);
      if (message.sequence === last) break;
    }
    return results;
  }

  close(): void {
    this.#rawio.close(this.#fd);
  }

  /** Makes one attempt to read a dump. Returns null if the table changed during the dump. */
  #dumpOnce(request: NetlinkRequest, context: RequestContext, before: Dump | undefined): Dump | null {
    const sequence = this.#send([{ ...request, flags: request.flags | NLM_F_REQUEST | NLM_F_DUMP }], context);
    const datagrams: Uint8Array[] = [];
    let interrupted = false;
    for (;;) {
      const datagram = this.#receive(context);
      const end = scanDumpDatagram(datagram, sequence);
      if (end === null) continue;
      interrupted ||= end.interrupted;
      const known = before?.datagrams[datagrams.length];
      datagrams.push(known !== undefined && hasSameBytes(known, datagram) ? known : datagram.slice());
      if (!end.last) continue;
      throwIfFailed(end.acknowledgement, context);
      if (interrupted) return null;
      const isUnchanged =
        before?.datagrams.length === datagrams.length &&
        datagrams.every((datagram, at) => datagram === before.datagrams[at]);
      return isUnchanged ? before : { datagrams };
    }
  }

  /**
   * Sends the requests, with consecutive sequence numbers.
   * @returns the sequence number of the last request
   */
  #send(requests: readonly NetlinkRequest[], context: RequestContext): number {
    if (this.#sequence + requests.length >= MAX_SEQUENCE) this.#sequence = 0;
    const messages = requests.map(({ type, flags, payload }) => {
      this.#sequence += 1;
      return { type, flags, sequence: this.#sequence, payload };
    });
    const sent = this.#rawio.sendmsg(this.#fd, encodeMessages(messages), null, null, 0);
    if (sent < 0) throw new KernelError({ ...context, errno: -sent });
    return this.#sequence;
  }

  /**
   * Yields the kernel's replies one at a time. The payloads share their memory with the receive buffer, so the next
   * datagram overwrites them.
   */
  *#readReplies(context: RequestContext): Generator<NetlinkMessage, void> {
    for (;;) yield* decodeMessages(this.#receive(context));
  }

  #receive(context: RequestContext): Uint8Array {
    const length = this.#rawio.recvmsg(this.#fd, this.#receiveBuffer, null, null, 0);
    if (length < 0) {
      const detail = length === -EAGAIN ? 'the kernel did not answer' : undefined;
      throw new KernelError({ ...context, errno: -length, detail });
    }
    return this.#receiveBuffer.subarray(0, length);
  }
}

function throwIfFailed({ errno, text }: Acknowledgement, context: RequestContext): void {
  if (errno !== 0) throw new KernelError({ ...context, errno, detail: text });
}

interface DumpProgress {
  readonly last: boolean;
  readonly interrupted: boolean;
  readonly acknowledgement: Acknowledgement;
}

/**
 * Sets the sequence numbers in a datagram to zero, so that the datagram can be compared with an earlier dump. Also
 * reports whether it is the last datagram of the dump. Returns null if the datagram belongs to another request.
 */
function scanDumpDatagram(datagram: Uint8Array, sequence: number): DumpProgress | null {
  let interrupted = false;
  for (let at = 0; at + NLMSG_HEADER <= datagram.length; at += align(Math.max(getU32(datagram, at), NLMSG_HEADER))) {
    if (getU32(datagram, at + 8) !== sequence) return null;
    putU32(datagram, at + 8, 0);
    const [type, flags] = [getU16(datagram, at + 4), getU16(datagram, at + 6)];
    if ((flags & NLM_F_DUMP_INTR) !== 0) interrupted = true;
    if (type === NLMSG_ERROR || type === NLMSG_DONE) {
      const [message] = decodeMessages(datagram.subarray(at));
      return {
        last: true,
        interrupted,
        acknowledgement: message === undefined ? SUCCESS : decodeAcknowledgement(message),
      };
    }
    if ((flags & NLM_F_MULTI) === 0) return { last: true, interrupted, acknowledgement: SUCCESS };
  }
  return { last: false, interrupted, acknowledgement: SUCCESS };
}

const SUCCESS: Acknowledgement = { errno: 0, text: undefined };

function hasSameBytes(known: Uint8Array, datagram: Uint8Array): boolean {
  return known.length === datagram.length && Buffer.compare(known, datagram) === 0;
}
