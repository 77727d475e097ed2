/**
 * Runs the trackers that the VRRP process cannot evaluate itself: scripts, files, processes and service health. Their
 * states go out in one message, because a thousand health statuses can change in one iteration of the event loop.
 */

import { listAnnouncementsOf } from '../../model/config/bgp.ts';
import type { AnnouncementConfig } from '../../model/config/schema/bgp.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { listTrackedObjects, type TrackedObjects } from '../../model/config/vrrp-tracked-objects.ts';
import { formatProcessTracker } from '../../model/config/vrrp-tracked-process.ts';
import type { TrackerState } from '../../model/status/agent-state.ts';
import type { HealthStatus } from '../checks/health/check-state.ts';
import { evaluateTrackedService } from '../checks/health/service-tracker.ts';
import type { Prober } from '../checks/prober.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { RunScript } from '../runtime/script-runner.ts';
import type { TrackerKind, TrackerReport } from '../vrrp/protocol/supervisor-messages.ts';
import { TrackedFiles } from './tracked-files.ts';
import { TrackedProcesses, type TrackedProcessesOptions } from './tracked-processes.ts';
import { TrackedScripts } from './tracked-scripts.ts';
import type { VrrpClient } from './vrrp-client.ts';

export interface TrackersOptions extends Runtime, Pick<TrackedProcessesOptions, 'processTable'> {
  readonly runScript: RunScript;
  /** Called when a script, a file or a process has changed its state. */
  readonly onTrackerChange: () => void;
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
  #roleScripts: ReadonlySet<string> = new Set();
  #isScheduled = false;

  constructor(options: TrackersOptions) {
    const onChange = (): void => {
      this.scheduleUpdate();
      options.onTrackerChange();
    };
    this.#options = options;
    this.#scripts = new TrackedScripts({
      ...options,
      run: options.runScript,
      onChange,
      isRole: (name) => this.#roleScripts.has(name),
    });
    this.#files = new TrackedFiles({ ...options, onChange });
    this.#processes = new TrackedProcesses({ ...options, onChange });
  }

  configure(stored: StoredConfig | null): void {
    this.#tracked = stored === null ? NOTHING_TRACKED : listTrackedObjects(stored.config, stored.self);
    const scripts = stored?.config.instances.flatMap(({ track }) => track.scripts) ?? [];
    this.#roleScripts = new Set(scripts.flatMap(({ name, role }) => (role ? name : [])));
    this.#scripts.configure(this.#tracked.scripts);
    this.#files.configure(this.#tracked.files);
    this.#processes.configure(this.#tracked.processes);
  }

  /** Publishes at the end of this iteration of the event loop. */
  scheduleUpdate(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.afterInput(() => {
      this.#isScheduled = false;
      this.publish();
    });
  }

  #getProblem(kind: TrackerKind, name: string): string | null {
    if (kind === 'script') return this.#scripts.getProblem(name);
    if (kind === 'process') return this.#processes.getProblem(name);
    return kind === 'file' ? this.#files.getProblem(name) : null;
  }

  /** Returns the scripts and processes of an announcement. They act like VRRP trackers with `on_fail: hand_over`. */
  listAnnounced({ track: { scripts = [], processes = [] } }: AnnouncementConfig): TrackerState[] {
    const describe = (kind: 'script' | 'process', name: string, reverse = false): TrackerState => {
      const state = (kind === 'script' ? this.#scripts : this.#processes).states()[name] ?? 'unknown';
      const isDown = state !== 'unknown' && (state === 'down') !== reverse;
      return { kind, name, weight: 0, onFail: 'hand_over', state, isDown, error: this.#getProblem(kind, name) };
    };
    return [
      ...scripts.map((name) =>
        describe('script', name, this.#tracked.scripts.find((own) => own.name === name)?.reverse),
      ),
      ...processes.map((own) => describe('process', formatProcessTracker(own), own.reverse)),
    ];
  }

  /**
   * Completes a report of the VRRP process. That process keeps the last state of a script until the next result, so that
   * no role moves. The state may be that of another command, so it is not reported as a success of this one.
   */
  describe(tracker: TrackerReport): TrackerState {
    const { kind, name, state, isDown } = tracker;
    const isStale = kind === 'script' && !isDown && (this.#scripts.states()[name] ?? state) !== state;
    return { ...tracker, ...(isStale && { state: 'unknown' }), error: this.#getProblem(kind, name) };
  }

  /** Lists the trackers whose failure need not change a VRRP state. Returns undefined until the VRRP process reports. */
  listAlerting({ stored, vrrp }: AgentView): TrackerState[] | undefined {
    if (stored === null || vrrp.reported === null) return undefined;
    const alerting = new Set(stored.config.instances.flatMap(({ name, alert }) => (alert ? name : [])));
    const reports = vrrp.instances.flatMap(({ name, trackers = [] }) => (alerting.has(name) ? trackers : []));
    return [
      ...reports.flatMap((own) => (own.onFail ? { ...own, error: this.#getProblem(own.kind, own.name) } : [])),
      ...listAnnouncementsOf(stored.config, stored.self).flatMap((own) => this.listAnnounced(own)),
    ];
  }

  stop(): void {
    for (const trackers of [this.#scripts, this.#files, this.#processes]) trackers.configure([]);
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
    const [{ services }, { prober }] = [this.#tracked, this.#options];
    if (services.length === 0) return {};
    const destinations = Map.groupBy(prober.plan.destinations, ({ service }) => service);
    const getHealth = (service: ServiceConfig): HealthStatus =>
      evaluateTrackedService(service, destinations.get(service.name) ?? [], (probes) =>
        prober.getCombinedHealth(probes),
      );
    return Object.fromEntries(services.map((service) => [service.name, getHealth(service)]));
  }
}
