/**
 * Watches the hosts that a rollout has finished, and drains a realserver that fails again. One reading of the directors
 * serves all hosts. `maintain` and the playbook module `wait_healthy` share it.
 */
import type { Config } from '../../../../model/config/config.ts';
import type { AgentState } from '../../../../model/status/agent-state.ts';
import { type DirectorView, isUnread, listReadStates } from '../../../../model/status/director-view.ts';
import { findActiveDrain } from '../../../../model/status/drain.ts';
import { DirectorBroadcast } from '../../../reach/director-broadcast.ts';
import { HostError } from '../../../reach/host-failure.ts';
import { type PollClock, pollUntil } from '../../../reach/poll-clock.ts';
import { type DrainBody, type DrainTarget, findQuorumGaps } from '../../../steps/drain/drain-plan.ts';
import { getSystem } from '../../../system.ts';
import { listDrainTargets, type MaintainedHost } from '../batches.ts';
import type { DirectorConnections } from '../director-connections.ts';
import { HealthHistory, type Trouble, type WatchedHost } from './health-history.ts';

const POLL_MS = 1_000;
/** As long as other steps wait for a director. */
const SILENCE_LIMIT_MS = 60_000;
/** As long as a host may need to pass its checks after the work. */
const DOUBT_LIMIT_MS = 300_000;

export interface WatchOptions {
  readonly config: Config;
  readonly connections: DirectorConnections;
  readonly owner: string;
  readonly time: PollClock;
  /** Lists the hosts that the run has out of service. They count for no quorum, and their checks are not used. */
  readonly listOut: () => readonly MaintainedHost[];
  readonly planDrain: (states: readonly AgentState[], target: DrainTarget) => readonly DrainBody[];
  /** Called once for a host that fails. The host is then no longer watched. */
  readonly onFailure: (host: MaintainedHost, why: string) => void;
}

function isUndrained(state: AgentState, realserver: string, service: string): boolean {
  return findActiveDrain(state, realserver, service) === undefined;
}

export class HostWatch {
  failures = 0;
  /** The failed realservers that are still in service, with the reason. */
  readonly undrained = new Map<MaintainedHost, string>();
  readonly drained = new Map<MaintainedHost, number>();
  readonly #options: WatchOptions;
  readonly #history = new HealthHistory();
  readonly #watched = new Map<string, WatchedHost>();
  readonly #ended = new AbortController();
  #doubts = new Map<string, Trouble>();
  #lastLook: Promise<unknown> = Promise.resolve();
  #loop: Promise<void> | undefined;

  constructor(options: WatchOptions) {
    this.#options = options;
  }

  /** @param excused - the trackers that may be down */
  add(host: MaintainedHost, excused: ReadonlySet<string>): void {
    this.#history.reset(host.name);
    const { instances } = this.#options.config;
    const runsVrrp = instances.some(({ speakers }) => speakers.some(({ director }) => director === host.name));
    this.#watched.set(host.name, { ...host, excused, runsVrrp });
    this.#loop ??= this.#poll();
  }

  has(name: string): boolean {
    return this.#watched.has(name);
  }

  /** Ends all interest in a host, because work on it begins. */
  remove(name: string): void {
    this.#watched.delete(name);
    for (const hosts of [this.undrained, this.drained])
      for (const host of hosts.keys()) if (host.name === name) hosts.delete(host);
  }

  /** Ends the watch of a host that has failed. The next reading that finds the quorum safe drains it. */
  drainLater(host: MaintainedHost): void {
    this.remove(host.name);
    if (host.drainTarget !== null) this.undrained.set(host, 'the directors could not be read');
    this.#loop ??= this.#poll();
  }

  /** Reads the directors now, after the reading that is under way. */
  look(): Promise<DirectorView[]> {
    const look = this.#lastLook.then(() => this.#look());
    this.#lastLook = look.catch(() => undefined);
    return look;
  }

  /**
   * Waits until every watched host has either passed or failed its latest probes.
   * @throws HostError if a director does not answer, because its view of the hosts is then unknown
   */
  async settle(stopping: () => boolean, doing: (host: string, what: string) => void = () => {}): Promise<void> {
    if (this.#watched.size === 0) return;
    const { time } = this.#options;
    const startMs = time.now();
    const findSilent = (views: readonly DirectorView[]) => views.filter(isUnread).find(({ foreign }) => !foreign);
    const silent = await pollUntil({
      time,
      intervalMs: POLL_MS,
      timeoutMs: DOUBT_LIMIT_MS,
      read: async () => findSilent(await this.look()),
      isDone: (view) => stopping() || (view ? time.now() - startMs >= SILENCE_LIMIT_MS : this.#doubts.size === 0),
      onWait: (view) => view && doing(view.director, `waiting: ${view.silence}`),
    });
    if (stopping()) return;
    if (silent !== undefined)
      throw new HostError(silent.director, `cannot watch the finished hosts without this director: ${silent.silence}`);
    for (const [name, { why }] of this.#doubts) this.#fail(name, why);
  }

  async end(): Promise<void> {
    this.#ended.abort();
    await this.#loop;
  }

  async #poll(): Promise<void> {
    const { signal } = this.#ended;
    while (!signal.aborted) {
      // A lasting error, such as a lost lock, also reaches the run through its own next reading.
      if (this.#watched.size + this.undrained.size > 0) await this.look().catch(() => undefined);
      await this.#options.time.pause(POLL_MS, signal);
    }
  }

  /** @returns the directors that are in service */
  async #look(): Promise<DirectorView[]> {
    const { connections, listOut, time } = this.#options;
    // A host that returns during the reading may appear in it as it was during its work.
    const [watched, outBefore] = [[...this.#watched.values()], listOut()];
    const all = await connections.views();
    const out = new Set([...outBefore, ...listOut()].map(({ name }) => name));
    const views = all.filter(({ director }) => !out.has(director));
    const troubles = this.#history.judge(views, watched, time.now());
    for (const host of this.#watched.values()) if (!watched.includes(host)) this.#history.reset(host.name);
    for (const [name, { why, isFailure }] of troubles) if (isFailure) this.#fail(name, why);
    this.#doubts = new Map([...troubles].filter(([name]) => this.has(name)));
    await this.#drainFailed(listReadStates(views));
    return views;
  }

  #fail(name: string, why: string): void {
    const host = this.#watched.get(name);
    if (host === undefined) return;
    this.failures++;
    this.drainLater(host);
    this.#options.onFailure(host, why);
  }

  /** A host that is down counts as needed too. If all hosts fail for one cause, some must serve when it ends. */
  async #drainFailed(states: readonly AgentState[]): Promise<void> {
    const { config, connections, listOut, owner, planDrain, time } = this.#options;
    if (states.length === 0) return;
    const leaving = [...listOut()];
    for (const host of this.undrained.keys()) {
      let [obstacle] = findQuorumGaps(config, states, listDrainTargets([...leaving, host]), isUndrained);
      if (obstacle === undefined) {
        leaving.push(host);
        const broadcast = new DirectorBroadcast(connections.agents(), time);
        const bodies = listDrainTargets([host]).flatMap((target) => planDrain(states, target));
        await broadcast.send(
          '/v1/drain',
          bodies.map((body) => ({ ...body, owner })),
        );
        const [failure] = broadcast.failures;
        obstacle = failure && `${failure.message}; if the drain has arrived, lvsctl undrain ${host.name} ends it`;
      }
      if (obstacle === undefined && this.undrained.delete(host)) this.drained.set(host, getSystem().wall());
      if (obstacle !== undefined && this.undrained.has(host)) this.undrained.set(host, obstacle);
    }
  }
}
