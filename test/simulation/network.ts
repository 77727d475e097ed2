/**
 * Two Ethernet segments. eth1 has the router with the clients behind it, and eth2 has the realservers. A cut drops
 * frames and leaves the carrier up.
 */
import { Duplex } from 'node:stream';
import { parseArpSender } from '../../src/agent/wire/arp.ts';
import type { VirtualTime } from './virtual-time.ts';

const LATENCY_MS = 0.5;
const RETRANSMIT_MS = 1_000;
const CONNECT_TIMEOUT_MS = 3_000;

export const toSegment = (address) => (/^(10\.9\.0\.|fd09::)/.test(address) ? 'eth1' : 'eth2');

/** A socket outlives the address that it is bound to. */
const hasAddress = (director, address) => !address?.startsWith('10.9.0.') || director.address === address;

export class Network {
  /** Each function says whether it drops `{from, to, segment, protocol}`. */
  readonly cuts = new Set();
  /** Each `{loss, delayMs}` applies to all packets between directors. */
  readonly disturbances = new Set();
  /** The ARP cache of the router and the realservers: the director for each VIP. */
  readonly arp = new Map();
  readonly directors = [];
  /** If set, collects a function that delivers each peer sync message that a cut has stopped. */
  held?: (() => void)[];
  readonly #time: VirtualTime;
  readonly #random;
  readonly #sockets = new Set();

  constructor(time: VirtualTime, random) {
    this.#time = time;
    this.#random = random;
  }

  passes(from, to, segment, protocol = 'other') {
    for (const drops of this.cuts) if (drops({ from, to, segment, protocol })) return false;
    return true;
  }

  connects(one, other, segment, protocol?) {
    return this.passes(one, other, segment, protocol) && this.passes(other, one, segment, protocol);
  }

  /** Returns the outside of a director's process, as the agent expects it. */
  attach(director, process) {
    const open = (socket) => {
      const own = { ...socket, director, process };
      const close = () => void this.#sockets.delete(own);
      this.#sockets.add(own);
      process.onExit(close);
      return close;
    };
    return {
      network: { open: (options, handlers) => this.#openVrrp(director, open, options, handlers) },
      datagrams: { open: ({ address }, handlers) => this.#openUdp(director, open, address, handlers) },
      claims: { listen: (segment, _family, receive) => open({ protocol: 'arp', segment, receive }) },
      frames: { getMac: () => director.mac, sendFrame: (segment, frame) => this.#sendArp(director, segment, frame) },
      syncNetwork: {
        listen: ({ id }, _wantsTemplates, receive) => ({
          isStale: () => false,
          close: open({ protocol: 'sync', segment: 'eth2', id, receive }),
        }),
        send: async ([message], { id }) =>
          this.#transmit(
            director,
            'sync',
            'eth2',
            (socket) => socket.id === id,
            ({ receive }) => receive(message),
          ),
      },
      resyncTransport: {
        connect: (from, to) => this.#connect(director, process, from, to),
        createListener: ({ onStream }) => createListener(open, onStream),
      },
    };
  }

  /** @param source - the sender's address if the packet is unicast IP */
  #transmit(sender, protocol, segment, isAddressed, deliver, source?) {
    if (!hasAddress(sender, source)) return;
    const receives = (socket) =>
      socket.protocol === protocol && socket.segment === segment && socket.director !== sender && isAddressed(socket);
    for (const socket of this.#sockets) {
      const address = socket.address ?? socket.addresses?.[0];
      if (!receives(socket) || !hasAddress(socket.director, address)) continue;
      const passes = this.passes(sender.name, socket.director.name, segment, protocol);
      if (!passes && protocol === 'peer-sync') this.held?.push(() => deliver(socket));
      const delayMs = passes ? this.#drawDelayMs() : Infinity;
      if (delayMs === Infinity) continue;
      socket.director.receive(segment, source, address);
      socket.process.after(delayMs, () => this.#sockets.has(socket) && deliver(socket));
    }
  }

  #drawDelayMs() {
    let delayMs = LATENCY_MS;
    for (const { loss, delayMs: mostMs } of this.disturbances)
      delayMs += this.#random() < loss ? Infinity : this.#random() * mostMs;
    return delayMs;
  }

  #openVrrp(director, open, { interface: segment, source, transport, group, sendsOnly }, { onPacket }) {
    const addresses = sendsOnly ? [] : transport === 'multicast' ? [source, group] : [source];
    const send = (payload, destination) => {
      const packet = { payload: payload.slice(), source, destination, ttl: 255, ifindex: 1 };
      const deliver = ({ receive, process }) => receive({ ...packet, receivedAtMs: process.clock.now() });
      const unicast = transport === 'multicast' ? undefined : source;
      this.#transmit(director, 'vrrp', segment, (socket) => socket.addresses.includes(destination), deliver, unicast);
    };
    return { send, close: open({ protocol: 'vrrp', segment, addresses, receive: onPacket }) };
  }

  #openUdp(director, open, address, { onOpen, onDatagram }) {
    const segment = toSegment(address);
    const send = (bytes, to) => {
      const deliver = ({ receive }) => receive(bytes, address);
      this.#transmit(director, 'peer-sync', segment, (socket) => socket.address === to, deliver, address);
    };
    queueMicrotask(onOpen);
    return { send, close: open({ protocol: 'peer-sync', segment, address, receive: onDatagram }) };
  }

  /** A gratuitous ARP moves the VIP's traffic. The kernel of another director answers a probe for its address. */
  #sendArp(sender, segment, frame) {
    // An IPv6 VIP moves with the IPv4 VIP of its instance, so neighbour discovery is left out.
    if (frame[12] !== 0x08) return;
    const target = frame.subarray(38, 42).join('.');
    if (parseArpSender(frame).address === target) {
      const neighbour = segment === 'eth1' ? 'router' : 'realservers';
      if (this.passes(sender.name, neighbour, segment)) this.arp.set(target, sender);
      return;
    }
    for (const owner of this.directors) {
      if (!owner.holds(target) || !this.passes(sender.name, owner.name, segment)) continue;
      const deliver = ({ receive }) => receive({ interface: segment, address: target, mac: owner.macText });
      this.#transmit(owner, 'arp', segment, (socket) => socket.director === sender, deliver);
    }
  }

  async #connect(director, process, from, to) {
    const server = [...this.#sockets].find(({ protocol, address }) => protocol === 'tcp' && address === to);
    const isOpen = () => this.connects(director.name, server.director.name, toSegment(to), 'peer-sync');
    if (server === undefined || !isOpen()) {
      await new Promise((resolve) => process.after(CONNECT_TIMEOUT_MS, resolve));
      throw new Error(`cannot connect to ${to}`);
    }
    const [own, other] = createStreams(this.#time, [process, server.process], isOpen);
    server.process.afterInput(() => server.receive(other, from));
    return own;
  }
}

function createListener(open, receive) {
  let close = () => {};
  return {
    problem: null,
    isListening: false,
    bind(address) {
      if (this.isListening === (address !== undefined)) return;
      this.isListening = address !== undefined;
      if (this.isListening) close = open({ protocol: 'tcp', address, receive });
      else close();
    },
  };
}

/** Returns the two ends of a reliable connection. Its data waits, in order, while `isOpen` returns false. */
export function createStreams(time, processes, isOpen = () => true) {
  const ends = processes.map((process, index) => {
    const pending = [];
    const flush = () => {
      if (!isOpen()) return time.after(RETRANSMIT_MS, flush);
      const other = ends[1 - index];
      for (const data of pending.splice(0))
        processes[1 - index].deliver(() => (data ? other.push(data) : other.destroy()));
    };
    const send = (data) => pending.push(data) === 1 && time.after(0, flush);
    let isClosed = false;
    const finish = (done = () => {}) => {
      if (!isClosed) send(null);
      isClosed = true;
      done();
    };
    process.onExit(finish);
    return new Duplex({
      read() {},
      write(data, _encoding, done) {
        send(data);
        done();
      },
      final: finish,
      destroy: (_error, done) => finish(done),
    });
  });
  return ends;
}
