import { describe, expect, it } from 'vitest';
import type { DesiredHost } from '../../../../src/controller/host/desired/desired-host.ts';
import { findClockSkewProblems } from '../../../../src/controller/judge/plan/clock-skew.ts';
import type { HostSnapshot } from '../../../../src/controller/reach/read-hosts.ts';
import { freshFacts } from '../../host/operations/host-facts-fixture.ts';

const NOW = 1_795_000_000_000;

interface HostClock {
  readonly host: string;
  /** Offset of the host's clock from the local one, in ms. */
  readonly ahead: number | null;
  /** Duration of the query, in ms. */
  readonly took?: number;
  readonly windows?: Readonly<Record<string, number | null>>;
}

function buildSnapshot({ host, ahead, took = 100, windows = { public: 5_000 } }: HostClock): HostSnapshot {
  const instances = Object.entries(windows).map(([name, hmacWindowMs]) => ({ name, hmacWindowMs }));
  const target = {
    wanted: { host, director: { instances, exchanges: true } } as unknown as DesiredHost,
    connection: {} as never,
  };
  const clock = ahead === null ? null : Math.floor((NOW + ahead + took / 2) / 1000) * 1000;
  return { target, connection: {} as never, facts: freshFacts({ clock }), queriedMs: { from: NOW, until: NOW + took } };
}
const problems = (...all: readonly HostClock[]) =>
  [...findClockSkewProblems(all.map(buildSnapshot))].map(([host, { message }]) => [host, message]);

describe('clock skew between directors', () => {
  it('is accepted if it is small', () => {
    for (const ahead of [-2_400, -500, 0, 500, 2_400])
      expect(problems({ host: 'lb1', ahead: 0 }, { host: 'lb2', ahead })).toEqual([]);
  });

  it('is reported on the second director, with a fix, if it exceeds half the window', () => {
    expect(problems({ host: 'lb1', ahead: 0 }, { host: 'lb2', ahead: 3_600_000 })).toEqual([
      [
        'lb2',
        'its clock is at least 3598.9 s ahead of that of lb1, and signed advertisements of public are rejected if the clocks differ by more than 5 s; synchronise both clocks (timedatectl set-ntp true; with chrony, also chronyc makestep) and apply again.',
      ],
    ]);
    expect(problems({ host: 'lb1', ahead: 0 }, { host: 'lb2', ahead: -8_000 })[0]?.[1]).toMatch(
      / s behind that of lb1/,
    );
  });

  it('is not inferred from a slow response', () => {
    expect(problems({ host: 'lb1', ahead: 0 }, { host: 'lb2', ahead: 8_000, took: 20_000 })).toEqual([]);
  });

  it('may be larger if the window is wider', () => {
    const wide = { public: 30_000 };
    expect(problems({ host: 'lb1', ahead: 0, windows: wide }, { host: 'lb2', ahead: 10_000, windows: wide })).toEqual(
      [],
    );
    const both = { public: 30_000, quick: 5_000 };
    expect(
      problems({ host: 'lb1', ahead: 0, windows: both }, { host: 'lb2', ahead: 10_000, windows: both })[0]?.[1],
    ).toContain('of quick are rejected if the clocks differ by more than 5 s');
  });

  it('is reported without HMAC if it endangers peer sync', () => {
    const none = { public: null };
    const find = (ahead) => problems({ host: 'lb1', ahead: 0, windows: none }, { host: 'lb2', ahead, windows: none });
    expect(find(55_000)).toEqual([]);
    expect(find(65_000)[0]?.[1]).toContain('peer sync messages that carry drains are rejected');
  });

  it('is not judged by the HMAC window of an instance that is not shared, or if a clock is unknown', () => {
    expect(problems({ host: 'lb1', ahead: 0 }, { host: 'lb2', ahead: 25_000, windows: { other: 5_000 } })).toEqual([]);
    expect(problems({ host: 'lb1', ahead: 0 }, { host: 'lb2', ahead: null })).toEqual([]);
  });
});
