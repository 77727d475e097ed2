/**
 * Whether the clocks of directors that sign their advertisements agree: what one signs, another believes only if it is of about
 * now. Told well before that fails. Pure.
 */
import { CLOCK_RESOLUTION_MS } from '../../host/facts/clock.ts';
import type { HostSnapshot } from '../hosts.ts';

interface ClockSample {
  readonly host: string;
  /** By how much its clock is ahead of ours, ms: at least and at most. */
  readonly minOffsetMs: number;
  readonly maxOffsetMs: number;
  /** Windows of the instances that it signs or believes signed. */
  readonly windows: ReadonlyMap<string, number>;
}

/** By host: what is wrong, one sentence each. The first director of the topology that an instance has is what others are compared with. */
export function findClockSkewProblems(readings: readonly HostSnapshot[]): ReadonlyMap<string, string> {
  const samples = readings.flatMap(toClockSample);
  const problems = new Map<string, string>();
  for (const [index, one] of samples.entries()) {
    for (const other of samples.slice(0, index)) {
      const shared = [...one.windows].filter(([name]) => other.windows.has(name));
      const [name, windowMs] = shared.sort(([, a], [, b]) => a - b)[0] ?? [];
      const skewMs = Math.max(one.minOffsetMs - other.maxOffsetMs, other.minOffsetMs - one.maxOffsetMs);
      if (windowMs === undefined || skewMs <= windowMs / 2 || problems.has(one.host)) continue;
      const direction = one.minOffsetMs > other.maxOffsetMs ? 'ahead of' : 'behind';
      problems.set(
        one.host,
        `its clock is at least ${Math.round(skewMs / 100) / 10} s ${direction} that of ${other.host}, and signed advertisements of ${name} may be ${windowMs / 1000} s old or early; set the clocks of both (timedatectl set-ntp true, or chronyc makestep) and apply again.`,
      );
    }
  }
  return problems;
}

function toClockSample(reading: HostSnapshot): ClockSample[] {
  if (!('facts' in reading) || reading.queriedMs === undefined) return [];
  const { target, facts, queriedMs } = reading;
  const windows = (target.wanted.director?.instances ?? []).flatMap(({ name, hmacWindowMs }) =>
    hmacWindowMs === null ? [] : [[name, hmacWindowMs] as const],
  );
  if (facts.clock === null || windows.length === 0) return [];
  return [
    {
      host: target.wanted.host,
      minOffsetMs: facts.clock - queriedMs.until,
      maxOffsetMs: facts.clock + CLOCK_RESOLUTION_MS - queriedMs.from,
      windows: new Map(windows),
    },
  ];
}
