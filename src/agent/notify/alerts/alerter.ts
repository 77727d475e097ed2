/**
 * Turns each state change into one alert and queues it for the configured channels. The state in the last alert for
 * each instance and sync group is stored on disk. A change that happens while the agent is down therefore raises an
 * alert after the restart.
 */

import type { AlertsConfig } from '../../../model/config/config.ts';
import { type Renames, renameKeys } from '../../../model/config/renamed-instances.ts';
import type { AlertTestReport, AlertTestResult } from '../../../model/status/alert-test.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import { type NotifiedState, toSubjectKey, type VrrpSubject } from '../instances-and-sync-groups.ts';
import type { LastNotifiedStore } from '../last-notified-store.ts';
import type { NotificationOrigin } from '../scripts/notify-command.ts';
import type { StateChange } from '../state-changes.ts';
import {
  type AlertEvent,
  buildAlert,
  buildTestEvent,
  healthChangeToEvent,
  stateChangeToEvent,
} from './alert-builder.ts';
import { Delivery, type DeliveryOptions } from './alert-delivery.ts';
import { type Channel, type ChannelName, type Receipt, RefusalError } from './channel.ts';
import { GONE } from './formats/pagerduty.ts';
import { getHealthStatus, type HealthChange, type HealthSnapshot } from './health-changes.ts';
import type { Incident, OpenIncidents } from './open-incidents.ts';

export interface AlerterOptions extends DeliveryOptions, Pick<Runtime, 'createUuid'> {
  readonly createChannels: (alerts: AlertsConfig, director: string) => Channel[];
  readonly lastNotified: LastNotifiedStore;
  readonly incidents: OpenIncidents;
}

/** A state that lasts until its cause ends. */
export interface Condition {
  readonly kind: keyof typeof CONDITION_STATES;
  readonly name: string;
  /** undefined while it is not known. */
  readonly isBad: boolean | undefined;
  readonly cause: string;
}

const CONDITION_STATES = {
  command: { bad: 'failed', good: 'ok' },
  tracker: { bad: 'down', good: 'up' },
  standby: { bad: 'serving', good: 'waiting' },
  writer: { bad: 'failed', good: 'ok' },
} as const;

/** Limits a test, for which an operator is waiting, if the mail server has a longer timeout. */
const TEST_TIMEOUT_MS = 60_000;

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
  #format = 'json';
  /** The instances and sync groups that raise alerts. */
  #subjects: readonly VrrpSubject[] = [];

  constructor(options: AlerterOptions) {
    this.#options = options;
  }

  /**
   * Applies the alert settings. Does nothing if they are unchanged. If they have changed, delivery of the pending
   * alerts is retried immediately.
   */
  configure(origin: NotificationOrigin, alerts: AlertsConfig, subjects: readonly VrrpSubject[]): void {
    this.#origin = origin;
    this.#subjects = subjects.filter(({ alert }) => alert);
    this.#configureChannels(origin, alerts);
    for (const incident of this.#listIncidents())
      if (incident.kind === 'test' || this.#isRemovedSubject(incident)) this.#resolve(incident, GONE);
  }

  #configureChannels(origin: NotificationOrigin, alerts: AlertsConfig): void {
    const configured = JSON.stringify([origin, alerts]);
    if (configured === this.#configured) return;
    this.#configured = configured;
    this.#isReady = false;
    this.#format = alerts.webhook?.format ?? 'json';
    const previous = this.#deliveries;
    const channels = this.#options.createChannels(alerts, origin.director);
    this.#deliveries = channels.map((channel) => new Delivery(channel, this.#options));
    for (const name of ['mail', 'webhook'] as const) {
      if (this.#channelNames.includes(name)) continue;
      this.#options.spool.abandon(name);
      this.#options.failures.clear(name);
    }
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

  /** Raises an alert when a condition begins, and when it ends or is no longer listed. */
  onConditions(conditions: readonly Condition[]): void {
    const { clock, lastNotified } = this.#options;
    const listed = new Map(conditions.map((own) => [toSubjectKey({ type: own.kind, name: own.name }), own]));
    const gone = lastNotified.keys().flatMap((key): [string, Condition][] => {
      const [, kind, name = ''] = /^(command|tracker|standby) (.*)$/s.exec(key) ?? [];
      const cause = 'it is no longer in the configuration';
      return kind && !listed.has(key) ? [[key, { kind: kind as Condition['kind'], name, isBad: false, cause }]] : [];
    });
    for (const [key, { kind, name, isBad, cause }] of [...listed, ...gone]) {
      if (isBad === undefined || isBad === (lastNotified.get(key) !== undefined)) continue;
      const { bad, good } = CONDITION_STATES[kind];
      const [from, to] = isBad ? [good, bad] : [bad, good];
      void this.#enqueue({ kind, name, service: null, from, to, cause, at: clock.wall(), late: false });
      lastNotified.set(key, isBad ? { state: 'DOWN', left: [] } : undefined);
    }
  }

  onHealthChange(change: HealthChange, at: number): void {
    void this.#enqueue(healthChangeToEvent(change, at));
  }

  /** Resolves the incidents of realservers and services that are up or no longer exist, if no alert has done so. */
  resolveEndedIncidents(health: HealthSnapshot): void {
    for (const incident of this.#listIncidents()) {
      const { kind, name, service } = incident;
      if (kind !== 'realserver' && kind !== 'service') continue;
      const status = getHealthStatus(health, service ?? name, service === null ? null : name) ?? GONE;
      if (status === 'up' || status === GONE) this.#resolve(incident, status);
    }
  }

  /** Sends a test alert through every channel, and returns the answers. */
  async test(): Promise<AlertTestReport> {
    const { clock } = this.#options;
    const timeout = new AbortController();
    const cancel = clock.setTimer(clock.now() + TEST_TIMEOUT_MS, () => timeout.abort());
    const results = this.#deliveries.map(async (delivery): Promise<AlertTestResult> => {
      const { name: channel, target } = delivery.channel;
      const { answer, isComplete } = await this.#sendTest(delivery, timeout.signal).catch((error: Error) => ({
        answer: timeout.signal.aborted ? `no answer within ${TEST_TIMEOUT_MS / 1000} s` : error.message,
        isComplete: false,
      }));
      return { channel, format: channel === 'webhook' ? this.#format : null, target, accepted: isComplete, answer };
    });
    return { channels: await Promise.all(results).finally(cancel) };
  }

  async stop(isPermanent: boolean): Promise<void> {
    await Promise.all([this.#previousStopped, this.#options.spool.flush()]);
    await Promise.all(this.#deliveries.map((delivery) => delivery.stop(isPermanent)));
    await this.#options.spool.flush();
  }

  get #channelNames(): ChannelName[] {
    return this.#deliveries.map(({ channel }) => channel.name);
  }

  async #sendTest(delivery: Delivery, signal: AbortSignal): Promise<Receipt> {
    const { clock, createUuid, incidents } = this.#options;
    const send = (event: AlertEvent) => delivery.sendNow(buildAlert(event, this.#origin, createUuid()), signal);
    const opening = buildTestEvent(clock.wall());
    if (delivery.channel.name !== 'webhook' || !this.#hasIncidents) return send(opening);
    const closing = { ...opening, to: GONE };
    let isOpened = false;
    // If the agent stops during the test, the next process resolves the incident.
    incidents.record(opening);
    try {
      await send(opening);
      isOpened = true;
      const receipt = await send(closing);
      incidents.record(closing);
      return receipt;
    } catch (error) {
      if (!isOpened && error instanceof RefusalError) {
        incidents.record(closing);
        throw error;
      }
      this.#resolve(opening, GONE);
      throw new Error(`${(error as Error).message}; the agent keeps trying to resolve the test incident`);
    }
  }

  get #hasIncidents(): boolean {
    return this.#format === 'pagerduty';
  }

  #listIncidents(): Incident[] {
    return this.#hasIncidents ? this.#options.incidents.list() : [];
  }

  #isRemovedSubject({ kind, name }: Incident): boolean {
    if (kind !== 'instance' && kind !== 'group') return false;
    return !this.#subjects.some((subject) => subject.name === name && subject.type === kind.toUpperCase());
  }

  #resolve({ kind, name, service, to: from }: Incident, to: string): void {
    const event = { kind, name, service, from, to, cause: 'the problem has ended', at: this.#options.clock.wall() };
    void this.#enqueue({ ...event, late: true }, ['webhook']);
  }

  async #enqueue(event: AlertEvent, channels = this.#listChannelsFor(event)): Promise<void> {
    if (channels.length === 0) return;
    const written = this.#options.spool.add(buildAlert(event, this.#origin, this.#options.createUuid()), channels);
    if (this.#hasIncidents && channels.includes('webhook')) this.#options.incidents.record(event);
    this.#wake();
    await written;
  }

  /** An instance that is removed from the topology stops, but that must not open an incident that nothing resolves. */
  #listChannelsFor(event: AlertEvent): ChannelName[] {
    const skipsWebhook = this.#hasIncidents && this.#isRemovedSubject(event);
    return this.#channelNames.filter((name) => name !== 'webhook' || !skipsWebhook);
  }

  #wake(): void {
    if (this.#isReady) for (const delivery of this.#deliveries) delivery.wake();
  }
}
