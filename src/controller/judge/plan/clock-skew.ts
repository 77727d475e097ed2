/**
 * Detects clock skew between directors. lvsctl can sign VRRP advertisements with an HMAC and a timestamp, and a
 * director rejects a timestamp that is too far from its own clock. The same applies to the peer sync messages of every
 * cluster with two or more directors. Skew is reported once it exceeds half of the allowed difference for
 * advertisements, where a rejection causes two MASTERs, and the whole difference for peer sync. Does no I/O.
 */

import { MAX_PEER_CLOCK_SKEW_MS } from '../../../model/config/peer-sync-settings.ts';
import { type Finding, hostFinding } from '../../../model/finding.ts';
import { CLOCK_RESOLUTION_MS } from '../../host/facts/clock.ts';
import type { HostSnapshot } from '../../reach/read-hosts.ts';

const PEER_SYNC_MESSAGES = 'the peer sync messages that carry drains';

interface ClockSample {
  readonly host: string;
  /** Lower bound of how far the host's clock is ahead of the local clock. `maxOffsetMs` is the upper bound. */
  readonly minOffsetMs: number;
  readonly maxOffsetMs: number;
  /** How far a timestamp may be off, in ms, for peer sync and each instance with HMAC. The keys name them. */
  readonly windows: ReadonlyMap<string, number>;
}

/** Each director is compared with those before it in the topology. */
export function findClockSkewProblems(snapshots: readonly HostSnapshot[]): ReadonlyMap<string, Finding> {
  const samples = snapshots.flatMap(toClockSample);
  const problems = new Map<string, Finding>();
  for (const [index, sample] of samples.entries()) {
    for (const other of samples.slice(0, index)) {
      const shared = [...sample.windows].filter(([name]) => other.windows.has(name));
      const [strictest] = shared.sort((a, b) => getSkewLimit(a) - getSkewLimit(b));
      const skewMs = Math.max(sample.minOffsetMs - other.maxOffsetMs, other.minOffsetMs - sample.maxOffsetMs);
      if (strictest === undefined || skewMs <= getSkewLimit(strictest) || problems.has(sample.host)) continue;
      const [messages, windowMs] = strictest;
      const direction = sample.minOffsetMs > other.maxOffsetMs ? 'ahead of' : 'behind';
      problems.set(
        sample.host,
        hostFinding(
          'host.clock_skew',
          `its clock is at least ${Math.round(skewMs / 100) / 10} s ${direction} that of ${other.host}, and ${messages} are rejected if the clocks differ by more than ${windowMs / 1000} s`,
          `synchronise both clocks (timedatectl set-ntp true; with chrony, also chronyc makestep) and apply again.`,
        ),
      );
    }
  }
  return problems;
}

function getSkewLimit([messages, windowMs]: readonly [string, number]): number {
  return messages === PEER_SYNC_MESSAGES ? windowMs : windowMs / 2;
}

function toClockSample(snapshot: HostSnapshot): ClockSample[] {
  if (!('facts' in snapshot) || snapshot.queriedMs === undefined) return [];
  const { target, facts, queriedMs } = snapshot;
  const { instances = [], exchanges = false } = target.wanted.director ?? {};
  const windows = instances.flatMap(({ name, hmacWindowMs }): [string, number][] =>
    hmacWindowMs === null ? [] : [[`signed advertisements of ${name}`, hmacWindowMs]],
  );
  if (exchanges) windows.push([PEER_SYNC_MESSAGES, MAX_PEER_CLOCK_SKEW_MS]);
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
