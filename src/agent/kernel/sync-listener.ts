/**
 * Receives a copy of the connection sync messages that have passed the firewall. A filter in the kernel leaves out the
 * ordinary entries. The socket is raw, because a UDP socket would count each filtered message as a receive error.
 */
import { getFamily } from '../../model/address.ts';
import { Writer } from '../wire/byte-cursor.ts';
import { SYNC_FLAGS } from '../wire/ipvs-sync.ts';
import { KernelError } from './kernel-error.ts';
import {
  AF_INET,
  AF_INET6,
  IP_RECVTTL,
  IPPROTO_IP,
  IPPROTO_IPV6,
  IPPROTO_UDP,
  IPV6_RECVHOPLIMIT,
  SO_BINDTODEVICE,
  SOCK_RAW,
  SOL_SOCKET,
} from './linux-abi.ts';
import { type SyncEndpoint, sendToPeers } from './local-sync-daemon.ts';
import { META, type Rawio, READABLE } from './rawio.ts';
import { encodeInetSockaddr } from './socket-address.ts';
import { enlargeBuffers } from './socket-buffers.ts';

export interface SyncListener {
  /** Whether the interface has been replaced, so that nothing arrives any more. */
  isStale(): boolean;
  close(): void;
}

/** The methods throw Error. */
export interface SyncNetwork {
  /** Delivers the other directors' messages without entries and, if wanted, those that may have a template. */
  listen(endpoint: SyncEndpoint, wantsTemplates: boolean, onMessage: (message: Uint8Array) => void): SyncListener;
  send(messages: readonly Uint8Array[], endpoint: SyncEndpoint): Promise<void>;
}

const UDP_HEADER = 8;
/** Other work gets its turn after this many messages. */
const MESSAGES_PER_TURN = 200;

export function openSyncNetwork(rawio: Rawio): SyncNetwork {
  return { listen: (...given) => listen(rawio, ...given), send: sendToPeers };
}

function listen(
  rawio: Rawio,
  { device, group, port }: SyncEndpoint,
  wantsTemplates: boolean,
  onMessage: (message: Uint8Array) => void,
): SyncListener {
  const isIpv4 = getFamily(group) === 4;
  const check = (result: number): number => {
    if (result < 0)
      throw new KernelError({ operation: 'listen to connection sync on', target: device, errno: -result });
    return result;
  };
  const ifindex = check(rawio.ifIndex(device));
  const fd = check(rawio.socket(isIpv4 ? AF_INET : AF_INET6, SOCK_RAW, IPPROTO_UDP));
  const [buffer, meta] = [new Uint8Array(65_536), new Int32Array(META.size)];
  const receive = (): void => {
    for (let count = 0; count < MESSAGES_PER_TURN; count++) {
      const length = rawio.recvmsg(fd, buffer, null, meta, 0);
      if (length < 0) return;
      // Only an IPv4 socket gets the IP header. TTL 0 marks the agent's own messages to its sync daemon.
      const start = (isIpv4 ? 4 * ((buffer[0] ?? 0) & 0xf) : 0) + UDP_HEADER;
      if (meta[META.ttl] !== 0) onMessage(buffer.subarray(start, length));
    }
  };
  try {
    check(rawio.attachFilter(fd, buildFilter(isIpv4, port, wantsTemplates)));
    check(rawio.setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, Buffer.from(`${device}\0`)));
    const [level, option] = isIpv4 ? [IPPROTO_IP, IP_RECVTTL] : [IPPROTO_IPV6, IPV6_RECVHOPLIMIT];
    check(rawio.setsockopt(fd, level, option, Uint8Array.of(1, 0, 0, 0)));
    check(rawio.bind(fd, encodeInetSockaddr(group, 0, ifindex)));
    enlargeBuffers(rawio, fd);
    const watch = rawio.poll(fd, READABLE, receive);
    if (typeof watch === 'number') throw new KernelError({ operation: 'watch', target: device, errno: -watch });
    return {
      isStale: () => rawio.ifIndex(device) !== ifindex,
      close() {
        rawio.pollStop(watch);
        rawio.close(fd);
      },
    };
  } catch (error) {
    rawio.close(fd);
    throw error;
  }
}

/** The instructions of classic BPF (Documentation/networking/filter.rst). Loads are relative to the index register. */
const BPF = { index: 0x01, indexAfterIpv4: 0xb1, load8: 0x50, load16: 0x48, ifEqual: 0x15, ifSet: 0x45, end: 0x06 };

/** A message with several entries passes whole. The offsets are those of wire/ipvs-sync.ts. */
function buildFilter(isIpv4: boolean, port: number, wantsTemplates: boolean): Uint8Array {
  type Jump = 'next' | 'accept' | 'reject';
  const program: readonly (readonly [code: number, value: number, ifTrue?: Jump, ifFalse?: Jump])[] = [
    [isIpv4 ? BPF.indexAfterIpv4 : BPF.index, 0],
    [BPF.load16, 2],
    [BPF.ifEqual, port, 'next', 'reject'],
    [BPF.load8, UDP_HEADER + 5],
    [BPF.ifEqual, 1, 'next', 'reject'],
    [BPF.load8, UDP_HEADER + 4],
    [BPF.ifEqual, 0, 'accept', wantsTemplates ? 'next' : 'reject'],
    [BPF.ifEqual, 1, 'next', 'accept'],
    [BPF.load16, UDP_HEADER + 14],
    [BPF.ifSet, SYNC_FLAGS.template, 'accept', 'reject'],
    [BPF.end, 0xffff],
    [BPF.end, 0],
  ];
  const writer = new Writer(8 * program.length);
  for (const [index, [code, value, ifTrue = 'next', ifFalse = 'next']] of program.entries()) {
    const skips = { next: 0, accept: program.length - 3 - index, reject: program.length - 2 - index };
    writer.u16Host(code).u8(skips[ifTrue]).u8(skips[ifFalse]).u32Host(value);
  }
  return writer.done();
}
