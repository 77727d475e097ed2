/** Dispatches state changes to the event stream, the `notify` commands and the alerts. */

import { join } from 'node:path';
import type { TrackerState } from '../../model/status/agent-state.ts';
import type { AlertTestReport } from '../../model/status/alert-test.ts';
import type { Prober } from '../checks/prober.ts';
import type { ServicePolicies } from '../checks/service-health-evaluator.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { RunProgram } from '../runtime/script-runner.ts';
import type { FromVrrp, InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import { Alerter, type AlerterOptions } from './alerts/alerter.ts';
import { listConditions } from './alerts/conditions.ts';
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
import { RoleCommands, type RoleCommandsOptions } from './scripts/role-commands.ts';
import { ServiceNotifier } from './scripts/service-notifier.ts';
import { type StateChange, StateChangeTracker, type Transition } from './state-changes.ts';
import { UnknownRouterEvents } from './unknown-router-events.ts';

export interface NotificationDispatcherOptions
  extends Runtime,
    Pick<AlerterOptions, 'createChannels'>,
    Pick<RoleCommandsOptions, 'isRoleKnown'> {
  readonly runProgram: RunProgram;
  readonly prober: Pick<Prober, 'plan' | 'getState'>;
  readonly drainsItself?: (service: string, realserver: string) => boolean;
  readonly policies: Pick<ServicePolicies, 'listWithReserves'>;
  /** Lists the trackers whose failure need not change a VRRP state. Returns undefined while that is not known. */
  readonly listAlertingTrackers: () => readonly TrackerState[] | undefined;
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
  readonly commands: RoleCommands;
  readonly #options: NotificationDispatcherOptions;
  readonly #transitions: StateChangeTracker;
  readonly #alerter: Alerter;
  readonly #unknownRouters: UnknownRouterEvents;
  /**
   * The health statuses at the last call of {@link checkHealthChanges}. If null, the next call only stores the statuses
   * and raises no alerts.
   */
  #health: HealthSnapshot | null = null;
  #isScheduled = false;
  #subjects: readonly VrrpSubject[] = [];
  /** The instances and sync groups that have a `lower_priority` or a `confirm` command. */
  #reclaiming: readonly VrrpSubject[] = [];

  constructor(options: NotificationDispatcherOptions) {
    const { clock, journal, runProgram, stateFolder, isRoleKnown } = options;
    this.#options = options;
    const openStore = (file: string): LastNotifiedStore => new LastNotifiedStore(options, join(stateFolder, file));
    const lastNotified = openStore('notified.json');
    // A reboot undoes what the commands did. After a crash, the stored states do not show that the director has stopped.
    detectReboot(options, () => lastNotified.markAllStopped());
    this.commands = new RoleCommands({ clock, journal, run: runProgram, lastNotified, isRoleKnown });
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
    this.#subjects = subjects;
    this.#reclaiming = subjects.filter(({ notify }) => (notify.lowerPriority ?? notify.confirm) !== undefined);
    this.services.configure(origin, config);
    this.#alerter.configure(origin, config.alerts, subjects);
    this.commands.configure(origin, subjects, () => {
      const renames = this.#transitions.configure(subjects, this.#options.clock.wall());
      this.#alerter.rename(renames);
      return renames;
    });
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
      this.commands.onLowerPriority({ subject, ...event, ...details });
    }
  }

  /** Call this when a peer that was MASTER too no longer is. */
  onRivalGone(instance: string): void {
    for (const subject of this.#reclaiming) if (subject.members.includes(instance)) this.commands.onRivalGone(subject);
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

  /** Raises an alert for each condition that has begun or ended since the last call. */
  checkConditions(): void {
    const trackers = this.#alerter.isEnabled ? this.#options.listAlertingTrackers() : undefined;
    if (trackers === undefined) return;
    const services = this.#options.policies.listWithReserves();
    this.#alerter.onConditions(listConditions(this.#subjects, this.commands.states, trackers, services));
  }

  /** Raises an alert for each health status that has changed since the last call. */
  checkHealthChanges(): void {
    if (!this.#alerter.isEnabled) {
      this.#health = null;
      return;
    }
    const { clock, prober, drainsItself } = this.#options;
    const before = this.#health;
    const now = buildHealthSnapshot(prober.plan, (key) => prober.getState(key), drainsItself);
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
      this.commands.stop(isPermanent, clock.wall()),
      this.services.stop(isPermanent),
      this.#alerter.stop(isPermanent),
    ]);
  }

  #onStateChange(change: StateChange): void {
    this.commands.onStateChange(change);
    this.#alerter.onStateChange(change);
  }
}
