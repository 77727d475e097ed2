/** Connects to removed hosts during an apply, and records the result of their clean-up on the directors. */

import { type RemovedHostRecord, readRemovedHosts } from '../../../judge/plan/removed-host-records.ts';
import { describeLeftOver, type RemovedHost } from '../../../judge/plan/removed-hosts-plan.ts';
import { writeRemovedHosts } from '../../../judge/plan/removed-hosts-store.ts';
import { createHostFailure, type HostFailure, toHostFailure } from '../../../reach/host-failure.ts';
import { readHosts } from '../../../reach/read-hosts.ts';
import { failHost, type HostRun, type Run } from '../../../steps/run/run.ts';

/** A removed host is often switched off, so the apply waits only half as long for it as for other hosts. */
const CONNECT_TIMEOUT_MS = 10_000;

/** A removed host with its connection and current state, or the reason why it cannot be read. */
export type RemovedHostSession =
  | { readonly removed: RemovedHost; readonly host: HostRun }
  | { readonly removed: RemovedHost; readonly failure: HostFailure };

/** Connects to the hosts in parallel, runs `work`, and closes the connections. */
export async function withRemovedHosts(
  run: Run,
  hosts: readonly RemovedHost[],
  work: (sessions: readonly RemovedHostSession[]) => Promise<boolean>,
): Promise<boolean> {
  const sessions = await Promise.all(hosts.map((removed) => openSession(run, removed)));
  try {
    return !run.stopping() && (await work(sessions));
  } finally {
    await Promise.allSettled(sessions.map((session) => ('host' in session ? session.host.connection.close() : null)));
  }
}

async function openSession({ connect, signal }: Run, removed: RemovedHost): Promise<RemovedHostSession> {
  const [reading] =
    connect === undefined
      ? []
      : await readHosts([removed.target], {
          connect: (host, options) => connect(host, { ...options, connectTimeoutMs: CONNECT_TIMEOUT_MS }),
          release: Promise.resolve(null),
          ...(signal ? { signal } : {}),
        });
  if (reading === undefined) return { removed, failure: createHostFailure(removed.name, 'not contacted') };
  if ('failure' in reading) return { removed, failure: reading.failure };
  return { removed, host: { ...reading, ok: 1, changed: 0, failure: null, activity: '' } };
}

/** Returns the name and the actual addresses of a removed host, to test whether it is a member under another name. */
export function describeMachine({ removed, host }: Extract<RemovedHostSession, { host: unknown }>): RemovedHostRecord {
  return { ...removed, addresses: host.facts.network.addresses.map(({ address }) => address) };
}

/** Stores the list of removed hosts on the directors. Returns false if that fails on a director. */
export async function saveRemovedHosts(
  run: Run,
  directors: readonly HostRun[],
  hosts: readonly RemovedHostRecord[],
): Promise<boolean> {
  for (const director of directors) {
    try {
      director.facts = await writeRemovedHosts(director, hosts);
    } catch (error) {
      return failHost(run, director, toHostFailure(director.target.wanted.host, error));
    }
  }
  return true;
}

/**
 * Records the result of a clean-up on the directors, and warns the operator if the host is left over.
 * @param cause - why the host could not be cleaned up, or null if it is clean
 */
export function recordCleanUp(
  run: Run,
  directors: readonly HostRun[],
  removed: RemovedHost,
  cause: string | null,
): Promise<boolean> {
  if (cause !== null) run.emit({ type: 'warning', message: describeLeftOver(removed, cause).message });
  const others = readRemovedHosts(directors.map(({ facts }) => facts)).filter(({ name }) => name !== removed.name);
  return saveRemovedHosts(run, directors, cause === null ? others : [...others, { ...removed, isLeftOver: true }]);
}
