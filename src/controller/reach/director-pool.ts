/**
 * The SSH connections of one command to the directors. The pool owns each connection from its login to its end, and
 * holds the cluster lock on it. A connection that breaks is closed, and opened again once for all who need it.
 */
import { type DirectorView, isUnread } from '../../model/status/director-view.ts';
import type { Connect, Connection } from '../transport/ssh/connection.ts';
import { rethrowOwnerConflict } from './cluster-ownership.ts';
import { createDirectorAgent, type DirectorAgent } from './director-agent.ts';
import { createHostFailure, type HostFailure, toHostFailure } from './host-failure.ts';
import type { LockHolder, LockOptions } from './lock.ts';
import { PoolLock } from './pool-lock.ts';
import { readDirector } from './read-director.ts';
import type { Target } from './read-hosts.ts';

const RECONNECT_TIMEOUT_MS = 5_000;

interface Member {
  readonly name: string;
  readonly target: Target;
  /** The open connection, or the reason why there is none. */
  link: Connection | HostFailure;
  connecting?: Promise<void> | undefined;
  lastPoll?: Promise<DirectorView>;
  /** The poll that waits for the running one. Callers share it, because it begins after they have asked. */
  nextPoll?: Promise<DirectorView> | undefined;
}

export interface PoolSource {
  /** The hosts that are no directors are ignored. */
  readonly targets: readonly Target[];
  readonly connect: Connect;
}

/**
 * Connects to the directors, runs `work`, and closes the connections. An unreachable director is no error here.
 * @throws FatalHostError (policy) if a director serves another cluster
 */
export async function withDirectorPool<Result>(
  { targets, connect }: PoolSource,
  work: (pool: DirectorPool) => Promise<Result>,
): Promise<Result> {
  const members = await Promise.all(
    targets
      .filter(({ wanted }) => wanted.director !== null)
      .map(async (target): Promise<Member> => {
        const name = target.wanted.host;
        return { name, target, link: await connect(target.connection).catch((error) => toHostFailure(name, error)) };
      }),
  );
  const pool = new DirectorPool(members, connect);
  try {
    for (const failure of pool.unconnected) rethrowOwnerConflict(failure);
    return await work(pool);
  } finally {
    await pool.close();
  }
}

export class DirectorPool {
  readonly #members: readonly Member[];
  readonly #connect: Connect;
  readonly #closing = new AbortController();
  #lock: PoolLock | undefined;

  constructor(members: readonly Member[], connect: Connect) {
    this.#members = members;
    this.#connect = connect;
  }

  get connections(): ReadonlyMap<string, Connection> {
    return new Map(this.#members.flatMap(({ name, link }) => (isOpen(link) ? [[name, link]] : [])));
  }

  get unconnected(): HostFailure[] {
    return this.#members.flatMap(({ link }) => (isOpen(link) ? [] : link));
  }

  agents(signal?: AbortSignal): ReadonlyMap<string, DirectorAgent> {
    return new Map([...this.connections].map(([name, link]) => [name, createDirectorAgent(name, link, signal)]));
  }

  listFailures(views: readonly DirectorView[]): HostFailure[] {
    return views
      .filter(isUnread)
      .map(
        ({ director, silence }) =>
          this.unconnected.find(({ host }) => host === director) ?? createHostFailure(director, silence),
      );
  }

  /** Runs `work` on all directors in parallel. The result of a director that fails or has no connection is its failure. */
  each<Result>(work: (connection: Connection, director: string) => Promise<Result>): Promise<(Result | HostFailure)[]> {
    return Promise.all(
      this.#members.map(({ name, link }) =>
        isOpen(link) ? work(link, name).catch((error: unknown) => toHostFailure(name, error)) : link,
      ),
    );
  }

  /** Like {@link each}, for a request to the agents that may take long. It is not sent to an agent that hangs. */
  eachAgent<Result>(
    work: (connection: Connection, director: string) => Promise<Result>,
  ): Promise<(Result | HostFailure)[]> {
    return Promise.all(
      this.#members.map(async (member) => {
        const view = await this.#poll(member);
        const { name, link } = member;
        if (!isOpen(link)) return link;
        if (isUnread(view) && view.isHung) return createHostFailure(name, view.silence);
        return work(link, name).catch((error: unknown) => toHostFailure(name, error));
      }),
    );
  }

  /** Reads the directors over the connections that are open now. */
  poll(): Promise<DirectorView[]> {
    return Promise.all(this.#members.map((member) => this.#poll(member)));
  }

  /**
   * Reads the directors, and reconnects where that is necessary.
   * @throws LockLostError if another run has taken the cluster lock
   */
  async views(): Promise<DirectorView[]> {
    const views = await Promise.all(
      this.#members.map(async (member) => {
        const view = await this.#poll(member);
        if (isOpen(member.link)) return view;
        await this.#reconnect(member);
        return this.#poll(member);
      }),
    );
    await this.#lock?.renew([...this.connections.values()]);
    return views;
  }

  /** Starts to open the lost connections again. A later poll uses them. */
  reconnect(): void {
    for (const member of this.#members) void this.#reconnect(member);
  }

  /**
   * Locks the connected directors until the pool is closed.
   * @throws LockHeldError, HostError, ConnectionFailure
   */
  async lock(holder: LockHolder, options: LockOptions): Promise<void> {
    this.#lock = await PoolLock.acquire([...this.connections.values()], holder, options);
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.all(this.#members.map(({ connecting }) => connecting));
    await this.#lock?.release();
    await Promise.allSettled([...this.connections.values()].map((connection) => connection.close()));
  }

  #poll(member: Member): Promise<DirectorView> {
    member.nextPoll ??= Promise.resolve(member.lastPoll).then(() => {
      member.nextPoll = undefined;
      return this.#read(member);
    });
    member.lastPoll = member.nextPoll;
    return member.nextPoll;
  }

  async #read(member: Member): Promise<DirectorView> {
    const { name, target, link } = member;
    if (!isOpen(link)) return { director: name, silence: formatFailure(link) };
    try {
      return await readDirector(target, link);
    } catch (error) {
      const failure = toHostFailure(name, error);
      await link.close().catch(() => undefined);
      member.link = failure;
      return { director: name, silence: formatFailure(failure) };
    }
  }

  async #reconnect(member: Member): Promise<void> {
    const { signal } = this.#closing;
    if (isOpen(member.link) || signal.aborted) return;
    member.connecting ??= this.#connect(member.target.connection, { signal, connectTimeoutMs: RECONNECT_TIMEOUT_MS })
      .catch((error: unknown) => toHostFailure(member.name, error))
      .then((link) => void Object.assign(member, { link, connecting: undefined }));
    await member.connecting;
  }
}

function isOpen(link: Member['link']): link is Connection {
  return 'runScript' in link;
}

/** Joins the failure message and its first hint into one sentence. */
function formatFailure({ message, hints }: HostFailure): string {
  const [hint] = hints.map((text) => text.replace(/^[A-Z](?![A-Z])/, (letter) => letter.toLowerCase()));
  return (hint === undefined ? message : `${message}; ${hint}`).replace(/\.$/, '');
}
