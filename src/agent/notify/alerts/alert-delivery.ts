/**
 * Delivers the queued alerts over one channel (mail or webhook) and retries until they are accepted. Sends one batch at
 * a time, oldest first.
 */

import type { Alert } from '../../../model/status/alert.ts';
import type { Clock } from '../../kernel/clock.ts';
import type { Journal } from '../../runtime/journal.ts';
import { formatAlertCount } from './alert-builder.ts';
import type { ChannelName, Spool } from './spool.ts';

/** A transport for alerts: mail or webhook. */
export interface Channel {
  readonly name: ChannelName;
  /** The destination, for log messages. Contains no secrets. */
  readonly target: string;
  /** How long to wait after the first alert, so that later ones can join the batch. */
  readonly batchDelayMs: number;
  /** Minimum time between two deliveries. */
  readonly pauseMs: number;
  readonly maxBatchSize: number;
  /**
   * Sends a batch of alerts.
   * @returns a warning if the delivery was only partly successful, otherwise undefined
   * @throws Error with secrets redacted from its message
   */
  send(alerts: readonly Alert[], signal: AbortSignal): Promise<string | undefined>;
}

export interface DeliveryOptions {
  readonly clock: Clock;
  readonly random: () => number;
  readonly journal: Journal;
  readonly spool: Spool;
}

/** Time allowed for deliveries when the agent stops. */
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

  /** The reason why pending alerts are not being delivered, or null if delivery works or no alert is pending. */
  get problem(): string | null {
    const waiting = this.#pending.length;
    if (this.#failures === 0 || waiting === 0) return null;
    return `cannot send ${formatAlertCount(waiting)} by ${this.channel.name} to ${this.channel.target}: ${this.#problem}`;
  }

  /** Schedules a delivery if alerts are pending. */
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

  /**
   * Stops delivering alerts.
   * @param isPermanent - if true, makes one last attempt to send pending alerts, because no new agent process will
   * start soon
   */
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
      const tries = this.#failures === 0 ? '' : ` on attempt ${this.#failures + 1}`;
      journal.log(
        'info',
        'alert.sent',
        `sent ${formatAlertCount(alerts.length)} by ${name} to ${target}${tries}`,
        fields,
      );
      if (warning !== undefined) journal.log('warning', 'alert.rejected', `${name} to ${target}: ${warning}`, fields);
      this.#failures = 0;
      this.#notBeforeMs = clock.now() + pauseMs;
    } catch (error) {
      this.#failures++;
      this.#problem = (error as Error).message;
      const delayMs = getRetryDelayMs(this.#failures, this.#options.random());
      this.#notBeforeMs = clock.now() + delayMs;
      const next = `retrying in ${Math.round(delayMs / 1000)} s`;
      const message = `cannot send ${formatAlertCount(alerts.length)} by ${name} to ${target}: ${this.#problem}; ${next}`;
      journal.log('warning', 'alert.send_failed', message, { ...fields, failures: this.#failures });
    }
  }
}

const [INITIAL_RETRY_MS, MAX_RETRY_MS] = [5_000, 600_000];

/**
 * Returns the delay before the next delivery attempt. The delay doubles with each failure, up to ten minutes. Half of
 * it is random jitter, so that the directors do not all contact a recovering server at the same time.
 * @param failures - number of consecutive failures, starting at 1
 * @param random - 0 ≤ random < 1
 */
export function getRetryDelayMs(failures: number, random: number): number {
  const fullMs = Math.min(MAX_RETRY_MS, INITIAL_RETRY_MS * 2 ** Math.min(failures - 1, 20));
  return fullMs / 2 + (fullMs / 2) * random;
}
