/**
 * All directors for hours on end: a connection that broke (one of them reboots, a firewall forgets) is made again, and the
 * cluster's lock is taken there again.
 */

import type { AgentState } from '../../../model/status/agent-state.ts';
import type { DirectorView } from '../../../model/status/status-tables.ts';
import type { Connect } from '../../transport/ssh/connection.ts';
import { type DirectorAgent, directorAgent } from '../director-agent.ts';
import type { Time } from '../failover/failover.ts';
import { FailedHost, HostError } from '../failure.ts';
import type { Target } from '../hosts.ts';
import { type Holder, type Lock, type LockOptions, takeLock } from '../lock.ts';
import { closeDirectors, openDirectors, type Watched, watch } from '../poll-directors.ts';

export interface Crew {
  /** One look at all of them. */
  views(): Promise<DirectorView[]>;
  /** Those that could be asked at the last look. */
  agents(): ReadonlyMap<string, DirectorAgent>;
}

/** A director that restarts its agent, or one whose line was cut, is back long before. */
const SILENT_FOR_MS = 60_000;
const POLL_MS = 1_000;

export async function allStates(crew: Crew, time: Time): Promise<AgentState[]> {
  return (await allViews(crew, time)).flatMap(({ state }) => state ?? []);
}

/** What all directors say. @throws HostError when one does not in time: nobody would know what it does. */
export async function allViews(crew: Crew, time: Time): Promise<DirectorView[]> {
  const until = time.now() + SILENT_FOR_MS;
  for (;;) {
    const views = await crew.views();
    const silent = views.find(({ state }) => state === null);
    if (silent === undefined) return views;
    if (time.now() > until) {
      const why = silent.foreign === undefined ? silent.silence : `it still runs ${silent.foreign.program}`;
      throw new HostError(silent.director, `must be asked, too, and does not answer: ${why}`, [
        'without it, by hand: lvsctl drain RS --wait, the work, lvsctl undrain RS',
      ]);
    }
    await time.pause(POLL_MS);
  }
}

export class ConnectedCrew implements Crew {
  readonly #targets: readonly Target[];
  readonly #connect: Connect;
  readonly #locks = new Map<string, Lock>();
  #holder: Holder | undefined;
  #watched: Watched[] = [];

  constructor(targets: readonly Target[], connect: Connect) {
    this.#targets = targets;
    this.#connect = connect;
  }

  /** @throws when a director cannot be reached: nobody would know what it does. */
  async open(): Promise<void> {
    this.#watched = await openDirectors(this.#targets, this.#connect);
    for (const { failure } of this.#watched) if (failure !== null) throw new FailedHost(failure);
  }

  /** @throws LockHeldError, HostError, ConnectionFailure */
  async lock(holder: Holder, options: LockOptions): Promise<void> {
    const connections = this.#watched.flatMap(({ connection }) => connection ?? []);
    this.#locks.set('', await takeLock(connections, holder, options));
    this.#holder = holder;
  }

  async views(): Promise<DirectorView[]> {
    await this.#mend();
    const views = await watch(this.#watched);
    // What has broken since is found by asking.
    if (!this.#watched.some(({ connection }) => connection === null)) return views;
    await this.#mend();
    return watch(this.#watched);
  }

  agents(): ReadonlyMap<string, DirectorAgent> {
    return new Map(
      this.#watched.flatMap(({ target, connection }) =>
        connection === null ? [] : [[target.wanted.host, directorAgent(target.wanted.host, connection)] as const],
      ),
    );
  }

  async close(): Promise<void> {
    await Promise.all([...this.#locks.values()].map((lock) => lock.release()));
    await closeDirectors(this.#watched);
  }

  async #mend(): Promise<void> {
    const broken = this.#watched.filter(({ connection }) => connection === null);
    if (broken.length === 0) return;
    const again = await openDirectors(
      broken.map(({ target }) => target),
      (host) => this.#connect(host, { connectTimeoutMs: 5_000 }),
    );
    this.#watched = this.#watched.map((one) => again.find(({ target }) => target === one.target) ?? one);
    for (const { connection } of again) if (connection !== null) void this.#relock(connection);
  }

  /** As long as one director keeps it nobody else can have them all. */
  async #relock(connection: NonNullable<Watched['connection']>): Promise<void> {
    if (this.#holder === undefined) return;
    const lock = await takeLock([connection], this.#holder, { waitMs: 0 }).catch(() => null);
    if (lock !== null) this.#locks.set(connection.host.name, lock);
  }
}
