/**
 * Keeps SSH connections to all directors open for the whole maintenance, which can take hours. A connection may break,
 * for example after a reboot or a firewall timeout. It is then reopened, and the cluster lock is acquired again on that
 * director.
 */

import type { AgentState } from '../../../model/status/agent-state.ts';
import type { DirectorView } from '../../../model/status/status-tables.ts';
import type { Connect, Connection } from '../../transport/ssh/connection.ts';
import { createDirectorAgent, type DirectorAgent } from '../director-agent.ts';
import { FatalHostError, HostError } from '../host-failure.ts';
import { acquireLock, type Lock, type LockHolder, type LockOptions } from '../lock.ts';
import { type PollClock, pollUntil } from '../poll-clock.ts';
import { closeDirectors, openDirectors, type PolledDirector, pollDirectors } from '../poll-directors.ts';
import type { Target } from '../read-hosts.ts';

export interface DirectorConnections {
  /** Polls all directors once. */
  views(): Promise<DirectorView[]>;
  /** Returns the agents of the directors that were connected at the last poll. */
  agents(): ReadonlyMap<string, DirectorAgent>;
}

/** How long to wait for a director to respond. An agent restart or a reconnect takes much less time. */
const DIRECTOR_TIMEOUT_MS = 60_000;
const POLL_MS = 1_000;

export async function fetchAllStates(directors: DirectorConnections, time: PollClock): Promise<AgentState[]> {
  return (await fetchAllViews(directors, time)).flatMap(({ state }) => state ?? []);
}

/**
 * Polls until every director responds.
 * @throws HostError on timeout, because a director that does not respond might still send traffic to a host under
 * maintenance
 */
export async function fetchAllViews(directors: DirectorConnections, time: PollClock): Promise<DirectorView[]> {
  const isDone = (views: readonly DirectorView[]): boolean => views.every(({ state }) => state !== null);
  const views = await pollUntil({
    time,
    intervalMs: POLL_MS,
    timeoutMs: DIRECTOR_TIMEOUT_MS,
    read: () => directors.views(),
    isDone,
  });
  const silent = views.find(({ state }) => state === null);
  if (silent === undefined) return views;
  const why = silent.foreign === undefined ? silent.silence : `it still runs ${silent.foreign.program}`;
  throw new HostError(silent.director, `maintenance requires all directors, but this one is not responding: ${why}`, [
    'to continue without it, run lvsctl drain REALSERVER --wait, do the work, then run lvsctl undrain REALSERVER',
  ]);
}

export class SshDirectorConnections implements DirectorConnections {
  readonly #targets: readonly Target[];
  readonly #connect: Connect;
  readonly #locks = new Map<string, Lock>();
  #holder: LockHolder | undefined;
  #polled: PolledDirector[] = [];

  constructor(targets: readonly Target[], connect: Connect) {
    this.#targets = targets;
    this.#connect = connect;
  }

  /**
   * Connects to all directors.
   * @throws if a director is unreachable, because it might still send traffic to a host under maintenance
   */
  async open(): Promise<void> {
    this.#polled = await openDirectors(this.#targets, this.#connect);
    for (const { failure } of this.#polled) if (failure !== null) throw new FatalHostError(failure);
  }

  /**
   * Acquires the cluster lock on all connected directors.
   * @throws LockHeldError, HostError, ConnectionFailure
   */
  async lock(holder: LockHolder, options: LockOptions): Promise<void> {
    const connections = this.#polled.flatMap(({ connection }) => connection ?? []);
    this.#locks.set('', await acquireLock(connections, holder, options));
    this.#holder = holder;
  }

  async views(): Promise<DirectorView[]> {
    await this.#reconnect();
    const views = await pollDirectors(this.#polled);
    // If the poll has revealed a broken connection, reconnect and poll again.
    if (!this.#polled.some(({ connection }) => connection === null)) return views;
    await this.#reconnect();
    return pollDirectors(this.#polled);
  }

  agents(): ReadonlyMap<string, DirectorAgent> {
    return new Map(
      this.#polled.flatMap(({ target, connection }) =>
        connection === null ? [] : [[target.wanted.host, createDirectorAgent(target.wanted.host, connection)] as const],
      ),
    );
  }

  /** Returns the connections to the directors, after reopening those that were lost. */
  async list(): Promise<Connection[]> {
    await this.views();
    return this.#polled.flatMap(({ connection }) => connection ?? []);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#locks.values()].map((lock) => lock.release()));
    await closeDirectors(this.#polled);
  }

  async #reconnect(): Promise<void> {
    const broken = this.#polled.filter(({ connection }) => connection === null);
    if (broken.length === 0) return;
    const reopened = await openDirectors(
      broken.map(({ target }) => target),
      (host) => this.#connect(host, { connectTimeoutMs: 5_000 }),
    );
    this.#polled = this.#polled.map((polled) => reopened.find(({ target }) => target === polled.target) ?? polled);
    for (const { connection } of reopened) if (connection !== null) void this.#relock(connection);
  }

  /**
   * Acquires the cluster lock on a director again after a reconnect. A failure is ignored. Another lvsctl process needs
   * the lock on all directors, so the locks on the remaining directors still keep it out.
   */
  async #relock(connection: NonNullable<PolledDirector['connection']>): Promise<void> {
    if (this.#holder === undefined) return;
    const lock = await acquireLock([connection], this.#holder, { waitMs: 0 }).catch(() => null);
    if (lock !== null) this.#locks.set(connection.host.name, lock);
  }
}
