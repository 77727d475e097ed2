/** Keeps the cluster lock while connections break and return. The lock on a director ends with its connection. */
import type { Connection } from '../transport/ssh/connection.ts';
import { acquireLock, type Lock, type LockHolder, type LockOptions, replaceLock } from './lock.ts';

export class LockLostError extends Error {
  override name = 'LockLostError';
  /** The exit code for a held lock. */
  readonly code = 6;
  readonly hints = ['run the same command again when lvsctl lock status shows no holder'];
}

export class PoolLock {
  readonly #holder: LockHolder;
  readonly #locks: Lock[];
  readonly #count: number;
  #locked: readonly Connection[];
  /** Whether there was a moment without any lock, and some director has not been locked since. */
  #hasGap = false;
  #renewal: Promise<void> = Promise.resolve();

  private constructor(holder: LockHolder, connections: readonly Connection[], lock: Lock) {
    this.#holder = holder;
    this.#count = connections.length;
    this.#locked = connections;
    this.#locks = [lock];
  }

  /** @throws LockHeldError, HostError, ConnectionFailure */
  static async acquire(
    connections: readonly Connection[],
    holder: LockHolder,
    options: LockOptions,
  ): Promise<PoolLock> {
    return new PoolLock(holder, connections, await acquireLock(connections, holder, options));
  }

  /**
   * Locks the new ones among the open connections. A refusal is harmless while another director has been locked all the
   * time: a run that waits for the lock takes it on a rebooted director, but still cannot begin.
   * @throws LockLostError otherwise or after `lock release --force`, and at every later call
   */
  renew(open: readonly Connection[]): Promise<void> {
    this.#renewal = this.#renewal.then(() => this.#renew(open));
    return this.#renewal;
  }

  async release(): Promise<void> {
    await Promise.all(this.#locks.map((lock) => lock.release()));
  }

  async #renew(open: readonly Connection[]): Promise<void> {
    this.#locked = this.#locked.filter((connection) => open.includes(connection));
    if (this.#locked.length === 0) this.#hasGap = true;
    for (const connection of open.filter((own) => !this.#locked.includes(own))) {
      const lock = await replaceLock(connection, this.#holder).catch(({ message }: Error) => {
        if (this.#hasGap)
          throw new LockLostError(
            `this run lost the cluster lock together with its connections, and cannot get it back: ${message}`,
          );
      });
      if (lock === null) throw new LockLostError('this run was ended with lvsctl lock release --force');
      if (lock === undefined) continue;
      this.#locks.push(lock);
      this.#locked = [...this.#locked, connection];
    }
    if (this.#locked.length === this.#count) this.#hasGap = false;
  }
}
