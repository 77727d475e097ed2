/**
 * Simulated directors for fault injection. A process can stall, crash, restart, stop or lose power. The network can
 * lose, delay, reorder and duplicate packets, and can be cut in one direction. One clock and one seed make each run
 * reproducible.
 */
import type { LoopDependencies } from '../../../../src/agent/vrrp/process/event-loop.ts';
import type { InstanceReport } from '../../../../src/agent/vrrp/protocol/supervisor-messages.ts';
import type { Config } from '../../../../src/model/config/config.ts';
import type { FakeAddresses } from '../../kernel/fakes/fake-addresses.ts';
import { address } from '../protocol/config-fixtures.ts';
import { type Random, seededRandom } from '../protocol/seeded-random.ts';
import { type Host, Segment } from './simulated-segment.ts';

/**
 * Sits between a process and its kernel. While the gate is shut, events are queued (a stall). After `kill`, they are
 * discarded.
 */
class EventGate {
  #waiting: { readonly fn: () => void; readonly isPacket: boolean }[] = [];
  #isShut = false;
  #isDead = false;

  shut(): void {
    this.#isShut = true;
  }

  /** Delivers the queued events, packets first, because the real loop reads packets before it runs timers. */
  open(): void {
    this.#isShut = false;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const kind of [true, false])
      for (const { fn, isPacket } of waiting) if (isPacket === kind) this.pass(fn, kind);
  }

  kill(): void {
    this.#isDead = true;
  }

  pass(fn: () => void, isPacket = false): void {
    if (this.#isDead) return;
    if (this.#isShut) this.#waiting.push({ fn, isPacket });
    else fn();
  }

  wrap({ clock, addresses, network, ...rest }: LoopDependencies): LoopDependencies {
    return {
      ...rest,
      clock: {
        now: () => clock.now(),
        wall: () => clock.wall(),
        setTimer: (atMs, fn) => {
          let isCancelled = false;
          const cancel = clock.setTimer(atMs, () => this.pass(() => isCancelled || fn()));
          return () => {
            isCancelled = true;
            cancel();
          };
        },
      },
      addresses: {
        links: () => addresses.links(),
        addresses: () => addresses.addresses(),
        awaitUsable: (added) => addresses.awaitUsable(added),
        addAll: (requests) => addresses.addAll(requests),
        removeAll: (targets) => addresses.removeAll(targets),
        close: () => addresses.close(),
        watch: (events) =>
          addresses.watch({
            onLink: (link, change) => this.pass(() => events.onLink(link, change)),
            onAddress: (item, change) => this.pass(() => events.onAddress(item, change)),
            onLost: () => this.pass(() => events.onLost()),
          }),
      },
      network: {
        open: (options, handlers) =>
          network.open(options, {
            onPacket: (packet) => this.pass(() => handlers.onPacket(packet), true),
            onError: handlers.onError,
          }),
      },
    };
  }
}

/** A simulated director whose VRRP process may or may not be running. */
export class Director {
  readonly name: string;
  readonly own: string;
  readonly #segment: FaultySegment;
  readonly #config: Config;
  #kernel: FakeAddresses;
  #gate = new EventGate();
  #host: Host | undefined;
  #isStopping = false;
  readonly #transitionsByProcess: Host['transitions'][] = [];

  constructor(segment: FaultySegment, name: string, own: string, config: Config) {
    this.#segment = segment;
    this.name = name;
    this.own = own;
    this.#config = config;
    this.#kernel = segment.kernel(own);
    this.start();
  }

  start(): void {
    if (this.#isStopping) this.kill();
    if (this.#host !== undefined) return;
    this.#gate = new EventGate();
    this.#host = this.#segment.host(this.name, this.own, this.#config, this.#kernel, (machinery) =>
      this.#gate.wrap(machinery),
    );
    this.#transitionsByProcess.push(this.#host.transitions);
    this.#host.loop.handleMessage({ type: 'ready' });
  }

  /** Returns the transitions of all processes that this director has run. */
  history(): { readonly at: number; readonly text: string }[] {
    const all = this.#transitionsByProcess.flatMap((transitions, life) =>
      transitions.map((transition) => ({ ...transition, life })),
    );
    return all.map(({ at, life, instance, from, to, cause }) => ({
      at,
      text: `${this.name} (process ${life + 1}) ${instance}: ${from} → ${to}, ${cause}`,
    }));
  }

  get kernel(): FakeAddresses {
    return this.#kernel;
  }

  get isRunning(): boolean {
    return this.#host !== undefined;
  }

  getReport(instance = 'public'): InstanceReport | undefined {
    return this.#host?.getReport(instance);
  }

  /** Sends a supervisor message. A stalled process receives it when it wakes. */
  handleMessage(message: Parameters<Host['loop']['handleMessage']>[0]): void {
    const host = this.#host;
    if (host !== undefined) this.#gate.pass(() => host.loop.handleMessage(message));
  }

  /** Whether the VIP is on a real interface. A lame duck's loopback does not count. */
  has(vip: string): boolean {
    return this.#kernel.addresses().some((candidate) => candidate.address === vip && candidate.ifindex !== 1);
  }

  stall(): void {
    this.#gate.shut();
  }

  wake(): void {
    this.#gate.open();
  }

  /** Simulates SIGKILL: no packet is sent and the kernel state stays. */
  kill(): void {
    this.#gate.kill();
    this.#host = undefined;
    this.#isStopping = false;
  }

  /**
   * Simulates SIGTERM. A process that is still waiting for its successor at the next `start` is killed.
   * @param release - whether this is a real stop rather than a restart
   */
  stop(release: boolean): void {
    this.wake();
    void this.#host?.loop.stop(release);
    const states = this.#host?.loop.report().instances.map(({ state }) => state) ?? [];
    if (states.every((state) => state === 'INIT')) this.kill();
    else this.#isStopping = true;
  }

  powerOff(): void {
    this.kill();
    this.#kernel = this.#segment.kernel(this.own);
  }

  link(isUp: boolean, index = 2): void {
    this.#kernel.setLink({ index, name: `eth${index - 1}`, running: isUp });
  }

  deleteAddress(vip: string): void {
    this.#kernel.remove({ interface: 'eth1', address: address(vip), prefixLength: 32 });
  }
}

/** Packet loss, duplication and delay. */
export interface Noise {
  /** In percent. */
  readonly lost: number;
  readonly doubled: number;
  readonly delayMs: number;
}

/** A healthy network. */
export const NO_NOISE: Noise = { lost: 0, doubled: 0, delayMs: 2 };

export class FaultySegment extends Segment {
  readonly #random: Random;
  noise: Noise = NO_NOISE;
  /** Entries of the form `from to`. Packets in that direction are dropped. */
  readonly blockedPaths = new Set<string>();

  constructor(seed: number) {
    super();
    this.#random = seededRandom(seed);
    this.lan.delaysMs = (from, to) => {
      if (this.blockedPaths.has(`${from} ${to}`)) return [];
      const { lost, doubled, delayMs } = this.noise;
      if (this.#random(100) < lost) return [];
      const delay = (): number => (delayMs === 0 ? 0 : 1 + this.#random(delayMs));
      return this.#random(100) < doubled ? [delay(), delay()] : [delay()];
    };
  }
}
