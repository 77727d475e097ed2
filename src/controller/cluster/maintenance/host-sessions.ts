/** Ways to the hosts that are worked on, and what those remember of the work: so a run that was cut off can go on. */
import type { Connect, Connection, HostConnection } from '../../transport/ssh/connection.ts';
import { HostError } from '../failure.ts';
import type { MaintenanceWork } from './command-work.ts';
import { CLEAN_UP_SCRIPT, IS_FINISHED_SCRIPT, MARK_DONE_SCRIPT, WORK_FOLDER } from './detached-command.ts';

const CONNECT_TIMEOUT_MS = 5_000;

/** Epoch seconds, as date +%s prints them. */
export function getEpochSeconds(): string {
  return String(Math.floor(Date.now() / 1000));
}

/** A way to a host that is made again when it has broken. */
export class HostSession {
  readonly host: string;
  readonly #target: HostConnection | undefined;
  readonly #connect: Connect;
  readonly #folder: string;
  readonly #abort: { readonly signal?: AbortSignal };
  #connection: Connection | null = null;

  /** @param until - fires when nobody waits for an answer any more */
  constructor(
    host: string,
    target: HostConnection | undefined,
    connect: Connect,
    folder: string,
    abort: { readonly signal?: AbortSignal },
  ) {
    this.#abort = abort;
    this.host = host;
    this.#target = target;
    this.#connect = connect;
    this.#folder = folder;
  }

  /** @returns what it printed */
  async run(script: string, ...args: readonly string[]): Promise<string> {
    if (this.#target === undefined) throw new HostError(this.host, 'nobody knows how to reach it');
    this.#connection ??= await this.#connect(this.#target, { ...this.#abort, connectTimeoutMs: CONNECT_TIMEOUT_MS });
    const argv = ['/bin/sh', '-c', script, 'sh', this.#folder, ...args];
    const steps = [{ name: 'maintenance', commands: [{ kind: 'run', argv } as const] }];
    try {
      const result = await this.#connection.runScript(steps, { ...this.#abort, timeoutMs: 15_000 });
      if (result.failed !== null) throw new HostError(this.host, result.failed.stderr.trim() || 'a script failed');
      return result.steps[0]?.stdout ?? '';
    } catch (error) {
      if (!(error instanceof HostError)) await this.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    await this.#connection?.close().catch(() => undefined);
    this.#connection = null;
  }
}

export class HostSessions {
  readonly #hosts: ReadonlyMap<string, HostConnection>;
  readonly #connect: Connect;
  readonly #folder: string;

  /** @param folder on the hosts, for what they remember */
  constructor(hosts: ReadonlyMap<string, HostConnection>, connect: Connect, folder = WORK_FOLDER) {
    this.#hosts = hosts;
    this.#connect = connect;
    this.#folder = folder;
  }

  /** At once on all of them. */
  async each<T>(
    names: readonly string[],
    act: (session: HostSession) => Promise<T>,
    abort: { readonly signal?: AbortSignal } = {},
  ): Promise<Map<string, T>> {
    const runOnHost = async (name: string): Promise<[string, T]> => {
      const session = new HostSession(name, this.#hosts.get(name), this.#connect, this.#folder, abort);
      try {
        return [name, await act(session)];
      } finally {
        await session.close();
      }
    };
    return new Map(await Promise.all(names.map(runOnHost)));
  }
}

/** @param work - what tells it from other work, as a whole */
export function createCompletionRecords(
  work: string,
  sessions: HostSessions,
): Pick<MaintenanceWork, 'finished' | 'forget'> {
  return {
    async finished(names) {
      const outputs = await sessions.each(names, (session) =>
        session.run(IS_FINISHED_SCRIPT, work, getEpochSeconds()).catch(() => ''),
      );
      return new Set(names.filter((name) => outputs.get(name)?.trim() === 'done'));
    },
    async forget(names) {
      await sessions.each(names, (session) => session.run(CLEAN_UP_SCRIPT).catch(() => ''));
    },
  };
}

/** For work that does not write it down itself. */
export async function recordCompletion(work: string, names: readonly string[], sessions: HostSessions): Promise<void> {
  await sessions.each(names, (session) => session.run(MARK_DONE_SCRIPT, work, getEpochSeconds()).catch(() => ''));
}
