/**
 * Stores undelivered alerts as one file each, so that they survive network outages and restarts. The spool is limited
 * in size and age. Files are written asynchronously, so that a burst of alerts does not block the agent.
 */

import { join } from 'node:path';
import * as z from 'zod/mini';
import { timeSchema } from '../../../model/config/field-schemas.ts';
import { createSemaphore } from '../../../model/semaphore.ts';
import type { Alert } from '../../../model/status/alert.ts';
import { readJson, writeJsonAsync } from '../../runtime/json-file.ts';
import { validate } from '../../runtime/json-validator.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import { setAside } from '../../runtime/set-aside-files.ts';
import { formatAlertCount } from './alert-builder.ts';
import type { ChannelName } from './channel.ts';

/** The maximum number of stored alerts. This many alerts use about 0.5 MB. */
const MAX_ALERTS = 1_000;
/** How long an undelivered alert is kept. This is long enough to cover a mail server outage over a weekend. */
const MAX_AGE_MS = 3 * 24 * 3_600_000;

interface SpoolEntry {
  readonly file: string;
  readonly alert: Alert;
  readonly pending: readonly ChannelName[];
  /** When the alert was spooled, in epoch ms. The event itself may be older. */
  readonly since: number;
}

export const alertKindSchema = z.literal([
  'instance',
  'group',
  'realserver',
  'service',
  'command',
  'tracker',
  'standby',
  'writer',
  'test',
]);

const spoolEntrySchema = z.object({
  alert: z.object({
    schema: z.literal(1),
    id: z.string(),
    at: timeSchema,
    cluster: z.string(),
    director: z.string(),
    kind: alertKindSchema,
    name: z.string(),
    service: z.nullable(z.string()),
    from: z.nullable(z.string()),
    to: z.string(),
    cause: z.string(),
    late: z.boolean(),
    message: z.string(),
  }),
  pending: z.array(z.literal(['mail', 'webhook'])),
  since: timeSchema,
});

export interface SpoolOptions extends Runtime {
  readonly folder: string;
}

export class Spool {
  readonly #options: SpoolOptions;
  readonly #mutex = createSemaphore(1);
  #entries: readonly SpoolEntry[];
  #sequence: number;
  #problem: string | undefined;

  constructor(options: SpoolOptions) {
    this.#options = options;
    this.#entries = this.#load();
    this.#sequence = Math.max(0, ...this.#entries.map(({ file }) => Number.parseInt(file, 10)));
  }

  /** Returns the alerts that are pending for a channel, oldest first. */
  pending(channel: ChannelName): readonly Alert[] {
    return this.#entries.filter(({ pending }) => pending.includes(channel)).map(({ alert }) => alert);
  }

  /** Returns the newest spooled alert about the same instance, sync group, service or realserver. */
  findNewest({ kind, name, service }: Pick<Alert, 'kind' | 'name' | 'service'>): Alert | undefined {
    const isSame = ({ alert }: SpoolEntry): boolean =>
      alert.kind === kind && alert.name === name && alert.service === service;
    return this.#entries.findLast(isSame)?.alert;
  }

  /**
   * Stores an alert for delivery over the given channels. The promise resolves when the alert has been written to disk,
   * or the write has failed.
   */
  add(alert: Alert, pending: readonly ChannelName[]): Promise<void> {
    this.#sequence++;
    const file = `${String(this.#sequence).padStart(12, '0')}-${alert.id}.json`;
    const entry = { file, alert, pending, since: this.#options.clock.wall() };
    this.#entries = [...this.#entries, entry];
    const surplus = this.#entries.slice(0, Math.max(0, this.#entries.length - MAX_ALERTS));
    if (surplus.length > 0) this.#drop(surplus, `the queue is full (limit ${MAX_ALERTS})`);
    return this.#write(entry);
  }

  markDelivered(ids: ReadonlySet<string>, channel: ChannelName): void {
    this.#removeChannel(channel, ({ alert }) => ids.has(alert.id));
  }

  /** Drops the alerts that are pending for a channel that is no longer configured. */
  abandon(channel: ChannelName): void {
    const waiting = this.pending(channel).length;
    if (waiting === 0) return;
    this.#removeChannel(channel, () => true);
    this.#options.journal.log(
      'warning',
      'alert.channel_removed',
      `dropped ${formatAlertCount(waiting)} because the ${channel} channel is no longer configured`,
    );
  }

  expire(): void {
    const oldest = this.#options.clock.wall() - MAX_AGE_MS;
    const old = this.#entries.filter(({ since }) => since < oldest);
    if (old.length > 0) this.#drop(old, 'not delivered within three days');
  }

  /** Waits for all pending file operations. */
  flush(): Promise<void> {
    return this.#mutex.run(async () => {});
  }

  #removeChannel(channel: ChannelName, matches: (entry: SpoolEntry) => boolean): void {
    const after = this.#entries.map((entry) =>
      entry.pending.includes(channel) && matches(entry)
        ? { ...entry, pending: entry.pending.filter((other) => other !== channel) }
        : entry,
    );
    const changed = after.filter((entry, index) => entry !== this.#entries[index]);
    this.#entries = after.filter(({ pending }) => pending.length > 0);
    for (const entry of changed) void (entry.pending.length > 0 ? this.#write(entry) : this.#remove(entry));
  }

  #drop(dropped: readonly SpoolEntry[], reason: string): void {
    this.#entries = this.#entries.filter((entry) => !dropped.includes(entry));
    for (const entry of dropped) void this.#remove(entry);
    this.#options.journal.log('error', 'alert.dropped', `dropped ${formatAlertCount(dropped.length)}: ${reason}`, {
      alerts: dropped.length,
    });
  }

  #write({ file, ...stored }: SpoolEntry): Promise<void> {
    return this.#runFileOperation(() => writeJsonAsync(this.#options.fs, join(this.#options.folder, file), stored));
  }

  #remove({ file }: SpoolEntry): Promise<void> {
    return this.#runFileOperation(() =>
      this.#options.fs.promises.rm(join(this.#options.folder, file), { force: true }),
    );
  }

  /**
   * Runs a file operation after all earlier ones. A write error is only logged, because the alert stays in memory and
   * this process can still send it.
   */
  #runFileOperation(work: () => Promise<void>): Promise<void> {
    return this.#mutex.run(async () => {
      const problem = await work().then(
        () => undefined,
        (error: Error) => `cannot save pending alerts to disk: ${error.message}`,
      );
      if (problem !== undefined && problem !== this.#problem)
        this.#options.journal.log('error', 'alert.spool_write_failed', problem);
      this.#problem = problem;
    });
  }

  #load(): SpoolEntry[] {
    const { folder, journal } = this.#options;
    try {
      this.#options.fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
      return this.#options.fs
        .readdirSync(folder)
        .sort()
        .flatMap((file) => this.#read(file));
    } catch (error) {
      journal.log(
        'error',
        'alert.spool_read_failed',
        `cannot read the alert queue in ${folder}: ${(error as Error).message}`,
      );
      return [];
    }
  }

  /** Reads one stored alert from its file. Sets the file aside if it does not contain a valid alert. */
  #read(file: string): SpoolEntry[] {
    const path = join(this.#options.folder, file);
    try {
      if (!/^\d+-[\w-]+\.json$/.test(file)) throw new Error('unexpected file name');
      return [{ ...validate(spoolEntrySchema, readJson(this.#options.fs, path), 'alert'), file }];
    } catch (error) {
      const message = `${path} is not a valid alert and is not sent: ${(error as Error).message}`;
      this.#options.journal.log('error', 'alert.spool_file_invalid', `${message}; ${this.#setAside(file)}`, { path });
      return [];
    }
  }

  /**
   * Moves a file out of the spool folder, where an older release would delete it.
   * @returns the outcome, as part of a log message
   */
  #setAside(file: string): string {
    const { folder } = this.#options;
    try {
      const copy = setAside(this.#options.fs, join(folder, file), `${folder}-${file}`);
      this.#options.fs.rmSync(join(folder, file), { force: true });
      return `the file is kept as ${copy}`;
    } catch (error) {
      return `it cannot be set aside (${(error as Error).message})`;
    }
  }
}
