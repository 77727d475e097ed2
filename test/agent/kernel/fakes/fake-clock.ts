/** A clock that tests advance manually. */
import type { Clock } from '../../../../src/agent/kernel/clock.ts';

interface Timer {
  readonly atMs: number;
  readonly fn: () => void;
}

export class FakeClock implements Clock {
  #nowMs: number;
  readonly #wallOffsetMs: number;
  #timers: Timer[] = [];

  constructor(nowMs = 0, wallMs = 1_700_000_000_000) {
    this.#nowMs = nowMs;
    this.#wallOffsetMs = wallMs - nowMs;
  }

  now(): number {
    return this.#nowMs;
  }

  wall(): number {
    return Math.floor(this.#nowMs + this.#wallOffsetMs);
  }

  setTimer(atMs: number, fn: () => void): () => void {
    const timer = { atMs, fn };
    this.#timers.push(timer);
    return () => {
      this.#timers = this.#timers.filter((other) => other !== timer);
    };
  }

  /** Returns when the next timer is due, or undefined if none is set. */
  nextAtMs(): number | undefined {
    return this.#earliest()?.atMs;
  }

  /** Advances to `atMs` and fires the due timers, ordered by time and then by creation. */
  advanceTo(atMs: number): void {
    for (let due = this.#earliest(); due !== undefined && due.atMs <= atMs; due = this.#earliest()) {
      this.#timers.splice(this.#timers.indexOf(due), 1);
      this.#nowMs = Math.max(this.#nowMs, due.atMs);
      due.fn();
    }
    this.#nowMs = Math.max(this.#nowMs, atMs);
  }

  advance(byMs: number): void {
    this.advanceTo(this.#nowMs + byMs);
  }

  /** Simulates a stalled process: time passes but no timer fires. Overdue timers fire on the next advance. */
  stall(byMs: number): void {
    this.#nowMs += byMs;
  }

  #earliest(): Timer | undefined {
    return this.#timers.reduce<Timer | undefined>(
      (first, timer) => (first === undefined || timer.atMs < first.atMs ? timer : first),
      undefined,
    );
  }
}
