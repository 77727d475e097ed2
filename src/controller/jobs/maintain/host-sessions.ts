/**
 * SSH sessions to the hosts under maintenance. Also manages the completion records: files on each host that mark the
 * work as done, so that an interrupted run can resume.
 */

import { HostError } from '../../reach/host-failure.ts';
import { getSystem } from '../../system.ts';
import type { Connect, Connection, HostConnection } from '../../transport/ssh/connection.ts';
import {
  CLEAN_UP_SCRIPT,
  IS_BEGUN_SCRIPT,
  IS_FINISHED_SCRIPT,
  MARK_DONE_SCRIPT,
  WORK_FOLDER,
} from './detached-command.ts';
import type { MaintenanceWork } from './maintenance-task.ts';

const CONNECT_TIMEOUT_MS = 5_000;

/** Returns the time in epoch seconds, as `date +%s` prints it. */
export function getEpochSeconds(): string {
  return String(Math.floor(getSystem().wall() / 1000));
}

/** An SSH connection to one host. If the connection breaks, it is reopened when it is next needed. */
export class HostSession {
  readonly host: string;
  readonly folder: string;
  readonly #target: HostConnection | undefined;
  readonly #connect: Connect;
  readonly #abort: { readonly signal?: AbortSignal };
  #connection: Connection | null = null;

  /**
   * Creates a session for one host. The connection is opened on first use.
   * @param abort - its signal cancels pending operations
   */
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
    this.folder = folder;
  }

  /**
   * Runs a shell script on the host, connecting first if necessary.
   * @returns the script's standard output
   */
  async run(script: string, ...args: readonly string[]): Promise<string> {
    if (this.#target === undefined) throw new HostError(this.host, 'no SSH connection settings for this host');
    this.#connection ??= await this.#connect(this.#target, { ...this.#abort, connectTimeoutMs: CONNECT_TIMEOUT_MS });
    const argv = ['/bin/sh', '-c', script, 'sh', this.folder, ...args];
    const steps = [{ name: 'maintenance', commands: [{ kind: 'run', argv } as const] }];
    try {
      const result = await this.#connection.runScript(steps, { ...this.#abort, timeoutMs: 15_000 });
      if (result.failed !== null)
        throw new HostError(
          this.host,
          result.failed.stderr.trim() || 'a maintenance script failed without an error message',
        );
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

  /**
   * Prepares the SSH sessions for the hosts under maintenance.
   * @param folder - the folder on the hosts for the files that mark the work as done
   */
  constructor(hosts: ReadonlyMap<string, HostConnection>, connect: Connect, folder = WORK_FOLDER) {
    this.#hosts = hosts;
    this.#connect = connect;
    this.#folder = folder;
  }

  /** Runs `act` on all named hosts in parallel. */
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

/**
 * Returns the functions that check and delete the files that mark the maintenance work as done on the hosts.
 * @param work - a string that uniquely identifies the work
 */
export function createCompletionRecords(
  work: string,
  sessions: HostSessions,
): Pick<MaintenanceWork, 'finished' | 'begun' | 'forget'> {
  return {
    async finished(names) {
      const outputs = await sessions.each(names, (session) =>
        session.run(IS_FINISHED_SCRIPT, work, getEpochSeconds()).catch(() => ''),
      );
      return new Map(
        [...outputs].flatMap(([name, printed]) => {
          const [, seconds] = /^done (\d+)$/m.exec(printed) ?? [];
          return seconds === undefined ? [] : [[name, Number(seconds) * 1000] as const];
        }),
      );
    },
    async begun(names) {
      const outputs = await sessions.each(names, (session) => session.run(IS_BEGUN_SCRIPT, work).catch(() => ''));
      return names.filter((name) => /^begun$/m.test(outputs.get(name) ?? ''));
    },
    async forget(names) {
      await sessions.each(names, (session) => session.run(CLEAN_UP_SCRIPT).catch(() => ''));
    },
  };
}

/** For work that does not write these files itself, such as a playbook. */
export async function recordCompletion(work: string, names: readonly string[], sessions: HostSessions): Promise<void> {
  await sessions.each(names, (session) => session.run(MARK_DONE_SCRIPT, work, getEpochSeconds()).catch(() => ''));
}
