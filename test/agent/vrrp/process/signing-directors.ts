/** Simulated directors with HMAC enabled. Each has an adjustable wall clock and a process that can be restarted. */
import { expect } from 'vitest';
import type { LoopDependencies } from '../../../../src/agent/vrrp/process/event-loop.ts';
import type { ClockOffsetStore, ClockOffsets } from '../../../../src/agent/vrrp/process/hmac-clock-offset-store.ts';
import type { InstanceConfig } from '../../../../src/model/config/vrrp-instance.ts';
import { configuration, instance } from '../protocol/config-fixtures.ts';
import { type Host, Segment } from './simulated-segment.ts';

export const KEY = `7 hex:${'0f'.repeat(32)}`;
export const hmac = (mode: 'receive' | 'permissive' | 'enforce' = 'enforce', value = KEY): Partial<InstanceConfig> => ({
  hmac: { key: { source: 'literal', value }, mode },
});

const directors = new WeakMap<Segment, Director[]>();

/** A host with an adjustable wall clock and an in-memory clock offset store. */
export class Director {
  wallOffsetMs: number;
  savedOffsets: ClockOffsets | undefined;
  host: Host;
  readonly #segment: Segment;
  readonly #name: string;
  readonly #own: string;

  constructor(segment: Segment, name: string, own: string, more: Partial<InstanceConfig>, wallOffsetMs = 0) {
    this.#segment = segment;
    this.#name = name;
    this.#own = own;
    this.wallOffsetMs = wallOffsetMs;
    this.host = this.#start(more);
    directors.set(segment, [...(directors.get(segment) ?? []), this]);
  }

  /** Replaces the process. With `boot` set to 'another', it simulates a reboot. */
  restart(more: Partial<InstanceConfig>, boot: 'same' | 'another' = 'same'): void {
    void this.host.loop.stop(false);
    if (boot === 'another') this.savedOffsets = undefined;
    this.host = this.#start(more, boot === 'same' ? this.host.kernel : undefined);
  }

  configure(more: Partial<InstanceConfig>): void {
    this.host.loop.configure(configuration([instance(more)]), this.#name);
  }

  get state(): string {
    return this.host.getReport().state;
  }

  get dropped(): Readonly<Record<string, number>> {
    return this.host.getReport().dropped;
  }

  /** Answers an ARP probe as the kernel of a connected director does that has the address. */
  #receiveArpAnswer(name: string, frame: Uint8Array): void {
    if (frame[13] !== 0x06 || frame.subarray(28, 32).some(Boolean) || this.#segment.lan.cut.has(this.#name)) return;
    const address = frame.subarray(38, 42).join('.');
    for (const other of directors.get(this.#segment))
      if (other !== this && other.host.has(address) && !this.#segment.lan.cut.has(other.#name))
        this.host.claims.emit({ interface: name, address, mac: `02:00:00:00:01:0${other.#own.at(-1)}` });
  }

  #start(more: Partial<InstanceConfig>, kernel = this.#segment.kernel(this.#own)): Host {
    const { clock } = this.#segment;
    const clocks: ClockOffsetStore = {
      read: () => this.savedOffsets,
      write: (offsets) => {
        this.savedOffsets = offsets;
      },
    };
    const skewed = {
      now: () => clock.now(),
      wall: () => clock.wall() + this.wallOffsetMs,
      setTimer: (atMs: number, fn: () => void) => clock.setTimer(atMs, fn),
    };
    const wrapDependencies = (dependencies: LoopDependencies): LoopDependencies => ({
      ...dependencies,
      clock: skewed,
      clocks,
      frames: {
        getMac: (name) => dependencies.frames.getMac(name),
        close: () => {},
        sendFrame: (name, frame) => {
          clock.setTimer(clock.now() + 1, () => this.#receiveArpAnswer(name, frame));
          return dependencies.frames.sendFrame(name, frame);
        },
      },
    });
    return this.#segment.host(this.#name, this.#own, configuration([instance(more)]), kernel, wrapDependencies);
  }
}

export interface Pair {
  readonly segment: Segment;
  readonly a: Director;
  readonly b: Director;
}

export function electMaster(more: Partial<InstanceConfig> = hmac()): Pair {
  const segment = new Segment();
  const a = new Director(segment, 'a', '10.9.0.1', more);
  const b = new Director(segment, 'b', '10.9.0.2', more);
  segment.clock.advance(6000);
  expect([a.state, b.state]).toEqual(['MASTER', 'BACKUP']);
  return { segment, a, b };
}
