/** Ways to the hosts that are worked on, and what those remember of the work: so a run that was cut off can go on. */
import type { Connect, Connection, HostConnection } from '../../transport/ssh/connection.ts';
import { HostError } from '../failure.ts';
import type { Work } from './command-work.ts';
import { DONE, FINISHED, FORGET, WORK_FOLDER } from './detached-command.ts';

const DIAL_MS = 5_000;

/** Epoch seconds, as date +%s prints them. */
export function now(): string {
  return String(Math.floor(Date.now() / 1000));
}

/** A way to a host that is made again when it has broken. */
export class Line {
  readonly host: string;
  readonly #target: HostConnection | undefined;
  readonly #connect: Connect;
  readonly #folder: string;
  readonly #until: { readonly signal?: AbortSignal };
  #connection: Connection | null = null;

  /** @param until - fires when nobody waits for an answer any more */
  constructor(
    host: string,
    target: HostConnection | undefined,
    connect: Connect,
    folder: string,
    until: { readonly signal?: AbortSignal },
  ) {
    this.#until = until;
    this.host = host;
    this.#target = target;
    this.#connect = connect;
    this.#folder = folder;
  }

  /** @returns what it printed */
  async run(script: string, ...args: readonly string[]): Promise<string> {
    if (this.#target === undefined) throw new HostError(this.host, 'nobody knows how to reach it');
    this.#connection ??= await this.#connect(this.#target, { ...this.#until, connectTimeoutMs: DIAL_MS });
    const argv = ['/bin/sh', '-c', script, 'sh', this.#folder, ...args];
    const steps = [{ name: 'maintenance', commands: [{ kind: 'run', argv } as const] }];
    try {
      const result = await this.#connection.runScript(steps, { ...this.#until, timeoutMs: 15_000 });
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

export class Lines {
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
    act: (line: Line) => Promise<T>,
    until: { readonly signal?: AbortSignal } = {},
  ): Promise<Map<string, T>> {
    const one = async (name: string): Promise<[string, T]> => {
      const line = new Line(name, this.#hosts.get(name), this.#connect, this.#folder, until);
      try {
        return [name, await act(line)];
      } finally {
        await line.close();
      }
    };
    return new Map(await Promise.all(names.map(one)));
  }
}

/** @param work - what tells it from other work, as a whole */
export function memoryOf(work: string, lines: Lines): Pick<Work, 'finished' | 'forget'> {
  return {
    async finished(names) {
      const said = await lines.each(names, (line) => line.run(FINISHED, work, now()).catch(() => ''));
      return new Set(names.filter((name) => said.get(name)?.trim() === 'done'));
    },
    async forget(names) {
      await lines.each(names, (line) => line.run(FORGET).catch(() => ''));
    },
  };
}

/** For work that does not write it down itself. */
export async function remember(work: string, names: readonly string[], lines: Lines): Promise<void> {
  await lines.each(names, (line) => line.run(DONE, work, now()).catch(() => ''));
}
