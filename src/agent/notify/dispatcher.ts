/** Dispatches state changes to the event stream, the `notify` commands and the alerts. */

import { join } from 'node:path';
import type { AlertTestReport } from '../../model/status/alert-test.ts';
import { formatVridConflictAlarm } from '../../model/status/vrrp-conflicts.ts';
import type { Prober } from '../checks/prober.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { Journal } from '../runtime/journal.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { RunProgram } from '../runtime/script-runner.ts';
import type { FromVrrp, InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import { Alerter, type AlerterOptions } from './alerts/alerter.ts';
import { FailureStore } from './alerts/failure-store.ts';
import {
  buildHealthSnapshot,
  findHealthChanges,
  type HealthSnapshot,
  keepKnownHealth,
} from './alerts/health-changes.ts';
import { OpenIncidents } from './alerts/open-incidents.ts';
import { Spool } from './alerts/spool.ts';
import { listVrrpSubjects, type VrrpSubject } from './instances-and-sync-groups.ts';
import { LastNotifiedStore } from './last-notified-store.ts';
import { detectReboot } from './reboot-marker.ts';
import { Notifier } from './scripts/notifier.ts';
import { ServiceNotifier } from './scripts/service-notifier.ts';
import { type StateChange, StateChangeTracker, type Transition } from './state-changes.ts';

export interface NotificationDispatcherOptions extends Runtime, Pick<AlerterOptions, 'createChannels'> {
  readonly runProgram: RunProgram;
  readonly prober: Pick<Prober, 'plan' | 'getState'>;
  /**
   * The folder for notification state that must survive a reboot: notified.json, alerted.json, alert-failures.json,
   * alert-incidents.json and the undelivered alerts in `alerts`.
   */
  readonly stateFolder: string;
  /**
   * The folder for services-notified.json, which stores the last notified states of the services until the next reboot.
   */
  readonly runtimeFolder: string;
}

export class NotificationDispatcher {
  readonly services: ServiceNotifier;
  readonly #options: NotificationDispatcherOptions;
  readonly #transitions: StateChangeTracker;
  readonly #notifier: Notifier;
  readonly #alerter: Alerter;
  readonly #unknownRouters: UnknownRouterEvents;
  /**
   * The health statuses at the last call of {@link checkHealthChanges}. If null, the next call only stores the statuses
   * and raises no alerts.
   */
  #health: HealthSnapshot | null = null;
  #isScheduled = false;
  /** The instances and sync groups that have a `lower_priority` command. */
  #reclaiming: readonly VrrpSubject[] = [];

  constructor(options: NotificationDispatcherOptions) {
    const { clock, journal, runProgram, stateFolder } = options;
    this.#options = options;
    const openStore = (file: string): LastNotifiedStore => new LastNotifiedStore(options, join(stateFolder, file));
    const lastNotified = openStore('notified.json');
    // A reboot undoes what the commands did. After a crash, the stored states do not show that the director has stopped.
    detectReboot(options, () => lastNotified.markAllStopped());
    this.#notifier = new Notifier({ clock, journal, run: runProgram, lastNotified });
    const spool = new Spool({ ...options, folder: join(stateFolder, 'alerts') });
    this.services = new ServiceNotifier(options);
    this.#alerter = new Alerter({
      ...options,
      spool,
      lastNotified: openStore('alerted.json'),
      failures: new FailureStore(options, join(stateFolder, 'alert-failures.json')),
      incidents: new OpenIncidents(options, join(stateFolder, 'alert-incidents.json')),
    });
    this.#unknownRouters = new UnknownRouterEvents(journal);
    this.#transitions = new StateChangeTracker((change) => this.#onStateChange(change));
  }

  configure(stored: StoredConfig | null): void {
    if (stored === null) return;
    const { config, self } = stored;
    const origin = { cluster: config.cluster, director: self };
    const subjects = listVrrpSubjects(config, self);
    this.#reclaiming = subjects.filter(({ notify }) => notify.lowerPriority !== undefined);
    this.#notifier.configure(origin, subjects);
    this.services.configure(origin, config);
    this.#alerter.configure(origin, config.alerts, subjects);
    const renames = this.#transitions.configure(subjects, this.#options.clock.wall());
    this.#notifier.rename(renames);
    this.#alerter.rename(renames);
  }

  onTransition(transition: Transition): void {
    const { instance, from, to, cause, at } = transition;
    const level = to === 'FAULT' ? 'warning' : 'notice';
    const message = `${instance}: ${from} → ${to} (${cause})`;
    this.#options.journal.record(level, 'vrrp.transition', message, { instance, from, to }, at);
    this.#transitions.onTransition(transition);
  }

  onLowerPriority({ instance, cause, priority }: Extract<FromVrrp, { type: 'lower-priority' }>): void {
    const event = { to: 'MASTER', at: this.#options.clock.wall(), seen: 'transition' } as const;
    for (const subject of this.#reclaiming.filter(({ members }) => members.includes(instance))) {
      const details = subject.type === 'GROUP' ? { cause: `${instance}: ${cause}`, priority: 0 } : { cause, priority };
      this.#notifier.onLowerPriority({ subject, ...event, ...details });
    }
  }

  /**
   * Logs the current state of each VRRP instance, and notifies about state changes that were missed. Call it with the
   * first status report after connecting to the VRRP process.
   */
  onConnected(instances: readonly InstanceReport[]): void {
    const { clock, journal } = this.#options;
    for (const { name, state, cause, since } of instances) {
      const when = new Date(since).toISOString();
      journal.record('info', 'vrrp.state_reported', `${name} has been ${state} since ${when} (${cause})`, {
        instance: name,
        to: state,
      });
    }
    this.#transitions.onConnected(instances, clock.wall());
  }

  /**
   * Logs the unknown VRRP routers that have appeared or disappeared. Call it with the status report that the VRRP
   * process sends every second.
   */
  onReport(instances: readonly InstanceReport[]): void {
    this.#unknownRouters.onReport(instances);
  }

  /** Raises an alert for each health status that has changed since the last call. */
  checkHealthChanges(): void {
    if (!this.#alerter.isEnabled) {
      this.#health = null;
      return;
    }
    const { clock, prober } = this.#options;
    const before = this.#health;
    const now = buildHealthSnapshot(prober.plan, (key) => prober.getState(key));
    this.#health = before === null ? now : keepKnownHealth(before, now);
    const changes = before === null ? [] : findHealthChanges(before, this.#health);
    for (const change of changes) this.#alerter.onHealthChange(change, clock.wall());
    this.#alerter.resolveEndedIncidents(this.#health);
  }

  testAlerts(): Promise<AlertTestReport> {
    return this.#alerter.test();
  }

  /**
   * Schedules one call of {@link checkHealthChanges} for the end of this event loop iteration. A thousand statuses may
   * change in one iteration, and one call handles them all.
   */
  scheduleHealthChanges(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.afterInput(() => {
      this.#isScheduled = false;
      this.checkHealthChanges();
    });
  }

  /** True if all known VRRP instances have stopped on this director. */
  get areStopped(): boolean {
    return this.#transitions.areStopped;
  }

  /** Reasons why alerts are not being delivered. */
  get problems(): readonly string[] {
    return this.#alerter.problems;
  }

  async stop(isPermanent: boolean): Promise<void> {
    const { clock } = this.#options;
    await Promise.all([
      this.#notifier.stop(isPermanent, clock.wall()),
      this.services.stop(isPermanent),
      this.#alerter.stop(isPermanent),
    ]);
  }

  #onStateChange(change: StateChange): void {
    this.#notifier.onStateChange(change);
    this.#alerter.onStateChange(change);
  }
}

/** Logs an event when an unknown VRRP router starts or stops advertising one of this director's VRIDs. */
export class UnknownRouterEvents {
  readonly #journal: Journal;
  /** The message to log when each router disappears, keyed by instance and source address. */
  #goneMessages = new Map<string, string>();

  constructor(journal: Journal) {
    this.#journal = journal;
  }

  /**
   * Logs the unknown routers that have appeared or disappeared since the previous report.
   * @param instances - the latest report of the VRRP process
   */
  onReport(instances: readonly InstanceReport[]): void {
    const current = new Map<string, string>();
    for (const instance of instances)
      for (const router of instance.strangers ?? []) {
        const { name, vrid } = instance;
        const key = `${name} ${router.source}`;
        if (!this.#goneMessages.has(key)) {
          const fields = { instance: name, source: router.source };
          this.#journal.log(
            'warning',
            'vrrp.unknown_router_detected',
            formatVridConflictAlarm(instance, router),
            fields,
          );
        }
        current.set(key, `${router.source} has stopped advertising VRID ${vrid} (instance ${name})`);
      }
    for (const [key, text] of this.#goneMessages)
      if (!current.has(key)) this.#journal.log('info', 'vrrp.unknown_router_gone', text);
    this.#goneMessages = current;
  }
}
