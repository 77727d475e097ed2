/**
 * Runs the trackers that the VRRP process cannot evaluate itself: scripts, files, processes and service health. The
 * states of all trackers are sent to the VRRP process in one message, because a thousand health statuses can change in
 * one event loop iteration. The message is sent only when a state has changed.
 */

import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { listTrackedObjects, type TrackedObjects } from '../../model/config/vrrp-tracked-objects.ts';
import type { HealthStatus } from '../checks/health/check-state.ts';
import { evaluateTrackedService } from '../checks/health/service-tracker.ts';
import type { Prober } from '../checks/prober.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { TrackerKind } from '../vrrp/protocol/supervisor-messages.ts';
import { TrackedFiles } from './tracked-files.ts';
import { TrackedProcesses, type TrackedProcessesOptions } from './tracked-processes.ts';
import { type RunScript, TrackedScripts } from './tracked-scripts.ts';
import type { VrrpClient } from './vrrp-client.ts';

export interface TrackersOptions extends Runtime, Pick<TrackedProcessesOptions, 'processTable'> {
  readonly runScript: RunScript;
  readonly vrrpClient: Pick<VrrpClient, 'publish'>;
  readonly prober: Pick<Prober, 'plan' | 'getCombinedHealth'>;
}

const NOTHING_TRACKED: TrackedObjects = { scripts: [], services: [], files: [], processes: [] };

export class Trackers {
  readonly #options: TrackersOptions;
  readonly #scripts: TrackedScripts;
  readonly #files: TrackedFiles;
  readonly #processes: TrackedProcesses;
  #tracked = NOTHING_TRACKED;
  #isScheduled = false;

  constructor(options: TrackersOptions) {
    const onChange = (): void => this.scheduleUpdate();
    this.#options = options;
    this.#scripts = new TrackedScripts({ ...options, run: options.runScript, onChange });
    this.#files = new TrackedFiles({ ...options, onChange });
    this.#processes = new TrackedProcesses({ ...options, onChange });
  }

  configure(stored: StoredConfig | null): void {
    this.#tracked = stored === null ? NOTHING_TRACKED : listTrackedObjects(stored.config, stored.self);
    this.#scripts.configure(this.#tracked.scripts);
    this.#files.configure(this.#tracked.files);
    this.#processes.configure(this.#tracked.processes);
  }

  /** Sends changed tracker states to the VRRP process at the end of this event loop iteration. */
  scheduleUpdate(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.afterInput(() => {
      this.#isScheduled = false;
      this.publish();
    });
  }

  /**
   * Returns why a tracked script last failed, why a tracked file cannot be checked, or why a process tracker is down.
   * Returns null if there is no problem.
   */
  getProblem(kind: TrackerKind, name: string): string | null {
    if (kind === 'script') return this.#scripts.problems()[name] ?? null;
    if (kind === 'process') return this.#processes.getProblem(name);
    return kind === 'file' ? (this.#files.problems()[name] ?? null) : null;
  }

  stop(): void {
    this.#scripts.stop();
    this.#files.stop();
    this.#processes.stop();
  }

  publish(): void {
    this.#options.vrrpClient.publish({
      type: 'tracking',
      scripts: this.#scripts.states(),
      services: this.#getServiceHealth(),
      files: this.#files.states(),
      ...(this.#tracked.processes.length > 0 && { processes: this.#processes.states() }),
    });
  }

  #getServiceHealth(): Record<string, HealthStatus> {
    const { services } = this.#tracked;
    if (services.length === 0) return {};
    const { prober } = this.#options;
    const destinations = Map.groupBy(prober.plan.destinations, ({ service }) => service);
    const getHealth = (service: ServiceConfig): HealthStatus =>
      evaluateTrackedService(service, destinations.get(service.name) ?? [], (probes) =>
        prober.getCombinedHealth(probes),
      );
    return Object.fromEntries(services.map((service) => [service.name, getHealth(service)]));
  }
}
