/** Delivers what the spool holds for one channel, again and again until it is taken. One delivery at a time, the oldest first. */

import type { Alert } from '../../../model/status/alert.ts';
import type { Clock } from '../../kernel/clock.ts';
import type { Journal } from '../../runtime/journal.ts';
import { getRetryDelayMs } from './retry-backoff.ts';
import type { ChannelName, Spool } from './spool.ts';

/** A way out. */
export interface Channel {
  readonly name: ChannelName;
  /** Where to, as people may read it. */
  readonly target: string;
  /** So long after the first alert others are waited for, to go with it. */
  readonly batchDelayMs: number;
  /** From one delivery to the next, at least. */
  readonly pauseMs: number;
  /** Alerts in one delivery. */
  readonly maxBatchSize: number;
  /**
   * @returns what went wrong although it was taken, or undefined
   * @throws Error whose message holds no secret
   */
  send(alerts: readonly Alert[], signal: AbortSignal): Promise<string | undefined>;
}

export interface DeliveryOptions {
  readonly clock: Clock;
  readonly random: () => number;
  readonly journal: Journal;
  readonly spool: Spool;
}

/** How long a delivery may take when the agent ends. */
const SHUTDOWN_TIMEOUT_MS = 4_000;

export class Delivery {
  readonly channel: Channel;
  readonly #options: DeliveryOptions;
  readonly #aborter = new AbortController();
  #failures = 0;
  #problem = '';
  #notBeforeMs = Number.NEGATIVE_INFINITY;
  #sending: Promise<void> | null = null;
  #isScheduled = false;
  #isStopped = false;
  #cancelTimer: () => void = () => {};

  constructor(channel: Channel, options: DeliveryOptions) {
    this.channel = channel;
    this.#options = options;
  }

  /** Why alerts wait, or null. */
  get problem(): string | null {
    const waiting = this.#pending.length;
    if (this.#failures === 0 || waiting === 0) return null;
    return `${waiting} alerts wait to be sent by ${this.channel.name} to ${this.channel.target}: ${this.#problem}`;
  }

  /** There may be something to deliver. */
  wake(): void {
    const { clock } = this.#options;
    if (this.#sending !== null || this.#isScheduled || this.#isStopped || this.#pending.length === 0) return;
    const dueMs = Math.max(clock.now() + this.channel.batchDelayMs, this.#notBeforeMs);
    this.#isScheduled = true;
    this.#cancelTimer = clock.setTimer(dueMs, () => {
      this.#isScheduled = false;
      this.#sending = this.#deliver().then(() => {
        this.#sending = null;
        this.wake();
      });
    });
  }

  /** @param isForGood - what waits is tried once more, since no other process will do so soon */
  async stop(isPermanent: boolean): Promise<void> {
    const { clock } = this.#options;
    this.#isStopped = true;
    this.#cancelTimer();
    const cancel = clock.setTimer(clock.now() + SHUTDOWN_TIMEOUT_MS, () => this.#aborter.abort());
    await this.#sending;
    const before = this.#failures;
    const canContinue = (): boolean => !this.#aborter.signal.aborted && this.#failures <= before;
    while (isPermanent && canContinue() && this.#pending.length > 0) await this.#deliver();
    cancel();
    this.#aborter.abort();
  }

  get #pending(): readonly Alert[] {
    return this.#options.spool.pending(this.channel.name);
  }

  async #deliver(): Promise<void> {
    this.#options.spool.expire();
    const alerts = this.#pending.slice(0, this.channel.maxBatchSize);
    if (alerts.length > 0) await this.#send(alerts);
  }

  async #send(alerts: readonly Alert[]): Promise<void> {
    const { clock, journal, spool } = this.#options;
    const { name, target, pauseMs } = this.channel;
    const fields = { channel: name, target, alerts: alerts.length };
    try {
      const warning = await this.channel.send(alerts, this.#aborter.signal);
      spool.markDelivered(new Set(alerts.map(({ id }) => id)), name);
      const tries = this.#failures === 0 ? '' : ` at try ${this.#failures + 1}`;
      journal.log('info', 'alert', `${formatAlertCount(alerts)} sent by ${name} to ${target}${tries}`, fields);
      if (warning !== undefined) journal.log('warning', 'alert', `${name} to ${target}: ${warning}`, fields);
      this.#failures = 0;
      this.#notBeforeMs = clock.now() + pauseMs;
    } catch (error) {
      this.#failures++;
      this.#problem = (error as Error).message;
      const delayMs = getRetryDelayMs(this.#failures, this.#options.random());
      this.#notBeforeMs = clock.now() + delayMs;
      const next = `next try in ${Math.round(delayMs / 1000)} s`;
      const message = `${formatAlertCount(alerts)} not sent by ${name} to ${target}: ${this.#problem}; ${next}`;
      journal.log('warning', 'alert', message, { ...fields, failures: this.#failures });
    }
  }
}

function formatAlertCount({ length }: readonly Alert[]): string {
  return length === 1 ? '1 alert' : `${length} alerts`;
}
