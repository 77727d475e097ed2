/**
 * Turns each state change into one alert and queues it for the configured channels. The state in the last alert for
 * each instance and sync group is stored on disk. A change that happens while the agent is down therefore raises an
 * alert after the restart.
 */
import { randomUUID } from 'node:crypto';
import type { AlertsConfig } from '../../../model/config/config.ts';
import { type Renames, renameKeys } from '../../../model/config/renamed-instances.ts';
import { type NotifiedState, toSubjectKey } from '../instances-and-sync-groups.ts';
import type { LastNotifiedStore } from '../last-notified-store.ts';
import type { NotificationOrigin } from '../scripts/notify-command.ts';
import type { StateChange } from '../state-changes.ts';
import { type AlertEvent, buildAlert, healthChangeToEvent, stateChangeToEvent } from './alert-builder.ts';
import { type Channel, Delivery, type DeliveryOptions } from './alert-delivery.ts';
import type { HealthChange } from './health-changes.ts';
import { createMailChannel } from './mail-channel.ts';
import { createWebhookChannel } from './webhook-channel.ts';

export interface AlerterOptions extends DeliveryOptions {
  readonly lastNotified: LastNotifiedStore;
}

export class Alerter {
  readonly #options: AlerterOptions;
  /**
   * For each instance and sync group, the state that its last alert reported. The map includes states that have not
   * been written to disk yet.
   */
  readonly #last = new Map<string, NotifiedState>();
  #origin: NotificationOrigin = { cluster: '', director: '' };
  #configured = '';
  #deliveries: readonly Delivery[] = [];
  #previousStopped: Promise<void> = Promise.resolve();
  #isReady = false;

  constructor(options: AlerterOptions) {
    this.#options = options;
  }

  /**
   * Applies the alert settings. Does nothing if they are unchanged. If they have changed, delivery of the pending
   * alerts is retried immediately.
   */
  configure(origin: NotificationOrigin, alerts: AlertsConfig): void {
    this.#origin = origin;
    const configured = JSON.stringify([origin, alerts]);
    if (configured === this.#configured) return;
    this.#configured = configured;
    this.#isReady = false;
    const previous = this.#deliveries;
    this.#deliveries = createChannels(alerts, origin.director).map((channel) => new Delivery(channel, this.#options));
    for (const name of ['mail', 'webhook'] as const)
      if (!this.#channelNames.includes(name)) this.#options.spool.abandon(name);
    // Wait until the senders that use the old alert settings have stopped. Otherwise an old and a new sender could both
    // send the same alert.
    this.#previousStopped = Promise.all([
      this.#previousStopped,
      ...previous.map((delivery) => delivery.stop(false)),
    ]).then(() => {
      if (this.#configured === configured) this.#isReady = true;
      this.#wake();
    });
  }

  /** Keeps the last reported states of renamed instances and sync groups. */
  rename(renames: Renames): void {
    renameKeys(this.#last, renames);
    this.#options.lastNotified.rename(renames);
  }

  /** True if at least one channel is configured. */
  get isEnabled(): boolean {
    return this.#deliveries.length > 0;
  }

  /** Delivery problems, one message each. */
  get problems(): string[] {
    return this.#deliveries.flatMap(({ problem }) => problem ?? []);
  }

  onStateChange(change: StateChange): void {
    const { spool, lastNotified } = this.#options;
    const key = toSubjectKey(change.subject);
    const from = this.#last.get(key) ?? lastNotified.get(key)?.state ?? null;
    if (from === change.to) return;
    this.#last.set(key, change.to);
    const remember = (): void => lastNotified.set(key, { state: change.to, left: [] });
    // If no earlier state is known, as on a new director, raise an alert only if the new state is MASTER or FAULT.
    const shouldAlert = change.subject.alert && (from !== null || change.to === 'MASTER' || change.to === 'FAULT');
    const event = stateChangeToEvent(change, from);
    // Check whether this alert is already queued on disk. The previous process may have exited after it queued the
    // alert but before it saved the state.
    const isSpooled = change.seen === 'found' && spool.findNewest(event)?.to === change.to;
    // Queue the alert on disk before saving the state. A crash between the two steps can then duplicate the alert, but
    // cannot lose it.
    if (shouldAlert && !isSpooled) void this.#enqueue(event).then(remember);
    else remember();
  }

  onHealthChange(change: HealthChange, at: number): void {
    void this.#enqueue(healthChangeToEvent(change, at));
  }

  async stop(isPermanent: boolean): Promise<void> {
    await Promise.all([this.#previousStopped, this.#options.spool.flush()]);
    await Promise.all(this.#deliveries.map((delivery) => delivery.stop(isPermanent)));
    await this.#options.spool.flush();
  }

  get #channelNames() {
    return this.#deliveries.map(({ channel }) => channel.name);
  }

  async #enqueue(event: AlertEvent): Promise<void> {
    if (!this.isEnabled) return;
    const written = this.#options.spool.add(buildAlert(event, this.#origin, randomUUID()), this.#channelNames);
    this.#wake();
    await written;
  }

  #wake(): void {
    if (this.#isReady) for (const delivery of this.#deliveries) delivery.wake();
  }
}

function createChannels({ smtp, webhook }: AlertsConfig, director: string): Channel[] {
  return [
    ...(smtp === null ? [] : [createMailChannel(smtp, director)]),
    ...(webhook === null ? [] : [createWebhookChannel(webhook)]),
  ];
}
