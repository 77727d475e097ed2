/** Watches the hosts that have passed `wait_healthy` with `watch: true`, until the playbook ends. */

import type { Config } from '../../../../model/config/config.ts';
import type { AgentState } from '../../../../model/status/agent-state.ts';
import { listReadStates } from '../../../../model/status/director-view.ts';
import type { MaintainedHost } from '../../../jobs/maintain/batches.ts';
import { listExcusedTrackers, toHealthSubject } from '../../../jobs/maintain/host-health.ts';
import { HostWatch } from '../../../jobs/maintain/watch/host-watch.ts';
import { DEFAULT_MIN_HEALTHY_MS, letServe } from '../../../jobs/maintain/watch/serving-time.ts';
import { type ClusterOptions, openCluster } from '../../../load/load-cluster.ts';
import { throttleProgress } from '../../../output/progress-throttle.ts';
import { withDirectorPool } from '../../../reach/director-pool.ts';
import { SYSTEM_POLL_CLOCK } from '../../../reach/poll-clock.ts';
import { resolveDrainTargets } from '../../../steps/drain/drain-plan.ts';
import { planWorkDrains } from '../../../steps/drain/work-drains.ts';
import { getOperatorId } from '../../context/operator-identity-and-prompt.ts';

export interface PlayWatchOptions {
  readonly config: Config;
  readonly options: ClusterOptions;
  readonly doing: (host: string, what: string) => void;
  readonly note: (message: string) => void;
  /** Realservers that this run has drained and not yet undrained. */
  readonly drainedHosts: Set<string>;
  readonly stopping: () => boolean;
}

export class PlayWatch {
  /** Why each watched host has failed. */
  readonly failures = new Map<string, string>();
  readonly #options: PlayWatchOptions;
  /** A failed host is drained with the reason of its last drain, so that the next run of the playbook returns it. */
  readonly #reasons = new Map<string, string>();
  readonly #excused = new Map<string, ReadonlySet<string>>();
  readonly #ended = Promise.withResolvers<void>();
  #closed: Promise<void> | undefined;
  #watch: HostWatch | undefined;
  #isProven = false;

  constructor(options: PlayWatchOptions) {
    this.#options = options;
  }

  /** Says why no further host may leave the service, or returns null. */
  get objection(): string | null {
    const names = [...this.failures.keys()].join(', ');
    return names === '' ? null : `${names} failed after the return to service`;
  }

  /** Ends the watch of a host, because the playbook takes it out of service. */
  onTakeOut(host: string, states: readonly AgentState[], reason?: string): void {
    this.#watch?.remove(host);
    this.#excused.set(host, listExcusedTrackers(states, host));
    if (reason !== undefined) this.#reasons.set(host, reason);
  }

  /** @throws HostError if a director does not answer */
  async settle(): Promise<void> {
    await this.#watch?.settle(() => this.objection !== null || this.#options.stopping(), this.#options.doing);
  }

  /** @param forMs - how long the hosts must serve now, or null for the default of `maintain --min-healthy` */
  async add(names: readonly string[], forMs: number | null): Promise<void> {
    const { doing, note } = this.#options;
    const watch = this.#watch ?? (await this.#open());
    const hosts = names.map((name) => this.#toHost(name));
    const states = listReadStates(await watch.look());
    for (const host of hosts) watch.add(host, this.#excused.get(host.name) ?? listExcusedTrackers(states, host.name));
    const stopping = (): boolean => this.#options.stopping() || this.objection !== null;
    const ms = forMs ?? (this.#isProven ? 0 : DEFAULT_MIN_HEALTHY_MS);
    if (ms > 0)
      await letServe(
        { watch, time: SYSTEM_POLL_CLOCK, doing: throttleProgress(doing), warn: note, stopping },
        hosts,
        ms,
      );
    this.#isProven = true;
  }

  /** Takes a last look, and closes the connections. It returns the further problems, or null if nothing is watched. */
  async end(): Promise<string[] | null> {
    const watch = this.#watch;
    if (watch === undefined) return null;
    this.#watch = undefined;
    const { stopping, drainedHosts } = this.#options;
    const problems: string[] = [];
    if (!stopping()) {
      await watch
        .settle(() => this.objection !== null || stopping())
        .catch((error: Error) => problems.push(error.message));
      if (watch.undrained.size > 0) await watch.look();
    }
    await watch.end();
    this.#ended.resolve();
    await this.#closed;
    for (const name of this.failures.keys()) if (this.#toHost(name).drainTarget !== null) drainedHosts.add(name);
    for (const [{ name }, why] of watch.undrained) {
      drainedHosts.delete(name);
      problems.push(`${name} is not drained: ${why}`);
    }
    return problems;
  }

  #toHost(name: string): MaintainedHost {
    const { config } = this.#options;
    const { isDirector, drainTarget } = toHealthSubject(config, name);
    const [target = null] = drainTarget?.services.length
      ? resolveDrainTargets(config, { names: [name], services: null })
      : [];
    return { name, isDirector, drainTarget: target };
  }

  async #open(): Promise<HostWatch> {
    const { config, options, drainedHosts, note } = this.#options;
    const opened = Promise.withResolvers<HostWatch>();
    const cluster = await openCluster(options, { needsSecrets: false });
    this.#closed = withDirectorPool(cluster, (connections) => {
      this.#watch = new HostWatch({
        config,
        connections,
        owner: getOperatorId(),
        time: SYSTEM_POLL_CLOCK,
        listOut: () => [...drainedHosts].map((name) => this.#toHost(name)),
        planDrain: (states, target) => {
          const reason = this.#reasons.get(target.realserver) ?? 'playbook';
          return planWorkDrains(states, [target], reason, (text) => text === reason);
        },
        onFailure: ({ name }, why) => {
          this.failures.set(name, `failed after it had returned to service: ${why}`);
          note(`${name}: ${this.failures.get(name)}`);
        },
      });
      opened.resolve(this.#watch);
      return this.#ended.promise;
    }).catch(opened.reject);
    return opened.promise;
  }
}
