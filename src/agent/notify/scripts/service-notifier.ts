/**
 * Runs the notify commands of services: `quorum.up`, `quorum.down` and the `notify` commands of realservers. The
 * commands for one quorum or realserver run in order, and once per state change. The last notified states are forgotten
 * at a reboot. The commands then run again, because a reboot also undoes their effects.
 */

import { join } from 'node:path';
import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { createSemaphore } from '../../../model/semaphore.ts';
import type { Quorum } from '../../checks/health/quorum.ts';
import { describeQuorum } from '../../checks/health/service-events.ts';
import { isKeptByFailOpen, type ServiceHealth } from '../../checks/health/service-health.ts';
import type { ServiceMember } from '../../checks/health/service-member.ts';
import type { Clock } from '../../kernel/clock.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import type { RunProgram } from '../../runtime/script-runner.ts';
import { type NotifiedState, toSubjectKey } from '../instances-and-sync-groups.ts';
import { LastNotifiedStore } from '../last-notified-store.ts';
import { Notifier } from './notifier.ts';
import type { NotificationOrigin } from './notify-command.ts';
import { formatRealserverName, listServiceSubjects, type ServiceSubject } from './quorums-and-realservers.ts';

/** The maximum number of commands that run at once, because a thousand realservers can go down together. */
const MAX_CONCURRENT_COMMANDS = 8;
/** How long to delay saving the notified states, so that all changes within this time are saved in one write. */
const WRITE_DELAY_MS = 100;

export interface ServiceNotifierOptions extends Runtime {
  readonly runProgram: RunProgram;
  /** Folder of state that is valid until reboot. */
  readonly runtimeFolder: string;
}

export class ServiceNotifier {
  readonly #clock: Clock;
  readonly #lastNotified: LastNotifiedStore;
  readonly #notifier: Notifier;
  #subjects: ReadonlyMap<string, ServiceSubject> = new Map();

  constructor(options: ServiceNotifierOptions) {
    const { clock, journal, runProgram, runtimeFolder } = options;
    this.#clock = clock;
    this.#lastNotified = new LastNotifiedStore(
      options,
      join(runtimeFolder, 'services-notified.json'),
      (write) => void clock.setTimer(clock.now() + WRITE_DELAY_MS, write),
    );
    const semaphore = createSemaphore(MAX_CONCURRENT_COMMANDS);
    this.#notifier = new Notifier({
      clock,
      journal,
      run: (program, signal) => semaphore.run(() => runProgram(program, signal)),
      lastNotified: this.#lastNotified,
    });
  }

  configure(origin: NotificationOrigin, config: Config): void {
    const subjects = listServiceSubjects(config);
    this.#subjects = new Map(subjects.map((subject) => [toSubjectKey(subject), subject]));
    this.#lastNotified.retain((key) => this.#subjects.has(key));
    this.#notifier.configure(origin, subjects);
  }

  /**
   * Returns the last notified quorum state. Returns `unknown` if the service has no quorum commands, nothing has been
   * notified yet, or the last notified state is STOP.
   */
  getNotifiedQuorum(service: string): Quorum {
    const state = this.#lastNotified.get(toSubjectKey({ type: 'QUORUM', name: service }))?.state;
    return state === 'UP' ? 'up' : state === 'DOWN' ? 'down' : 'unknown';
  }

  /**
   * Runs the notify commands for the quorum and the realservers of a service, if their states have changed. Only real
   * health check results count, not states that are assumed until a result arrives. A failing realserver is not
   * reported as down while it stays in service because nearly all realservers are failing (fail-open).
   */
  onEvaluated(service: ServiceConfig, members: readonly ServiceMember[], health: ServiceHealth): void {
    if (health.quorum !== 'unknown') {
      this.#notify({ type: 'QUORUM', name: service.name }, health.quorum, describeQuorum(service, health));
    }
    for (const { name: realserver, verdict, isPresumed, isAway, error } of members) {
      if (verdict === 'unknown' || isPresumed || isAway || isKeptByFailOpen(health, realserver)) continue;
      const cause = error ?? 'its checks pass';
      this.#notify({ type: 'REALSERVER', name: formatRealserverName(service.name, realserver) }, verdict, cause);
    }
  }

  async stop(isPermanent: boolean): Promise<void> {
    await this.#notifier.stop(isPermanent, this.#clock.wall());
    this.#lastNotified.flush();
  }

  #notify(identity: Pick<ServiceSubject, 'type' | 'name'>, state: 'up' | 'down', cause: string): void {
    const subject = this.#subjects.get(toSubjectKey(identity));
    if (subject === undefined) return;
    const to: NotifiedState = state === 'up' ? 'UP' : 'DOWN';
    this.#notifier.onStateChange({ subject, to, cause, priority: 0, at: this.#clock.wall(), seen: 'transition' });
  }
}
