/** Gives a component the real clock and disk, and a silent journal. */
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { systemClock } from '../../src/agent/kernel/clock.ts';
import { Journal } from '../../src/agent/runtime/journal.ts';

/** @param options - replaces or adds fields. `wall` replaces only the wall clock. */
export function createRuntime({ wall = systemClock.wall, ...options } = {}) {
  const [clock, journal] = [{ ...systemClock, wall }, new Journal(() => {}, wall)];
  return { clock, afterInput: setImmediate, fs, journal, random: Math.random, createUuid: randomUUID, ...options };
}
