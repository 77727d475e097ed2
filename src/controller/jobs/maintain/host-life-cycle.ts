/**
 * Takes hosts out of service for a maintenance, and brings them back. This covers drains, withdrawals and MASTER roles.
 *
 * Before the work begins, a run that stops undoes its own drains and withdrawals. After that, only a passed test
 * returns a host. A host that an earlier run left out of service counts as worked on. A MASTER role never moves back,
 * because each move puts connections at risk.
 */

import { listAnnouncementsOf } from '../../../model/config/bgp.ts';
import type { AgentState, OverrideState } from '../../../model/status/agent-state.ts';
import { isRead, isUnread, listReadStates, type UnreadDirector } from '../../../model/status/director-view.ts';
import type { RealserverDrainResult } from '../../steps/drain/drain.ts';
import { findMaintenanceDrains, formatMaintenanceReason } from '../../steps/drain/maintenance-drains.ts';
import type { FailoverMove } from '../../steps/failover/failover-move.ts';
import { getSystem } from '../../system.ts';
import { listDrainTargets, type MaintainedHost } from './batches.ts';
import { type DirectorWait, fetchAllStates, fetchAllViews } from './director-connections.ts';
import { createHarmFinder } from './drain-harm.ts';
import { drainForMaintenance, undrainAfterMaintenance } from './drain-realservers.ts';
import { listExcusedTrackers } from './host-health.ts';
import type { MaintenanceOptions } from './maintenance-options.ts';
import type { HostProblem } from './maintenance-verifier.ts';
import { evacuateDirector } from './move-master-roles.ts';
import {
  announceAfterMaintenance,
  checkWithdrawal,
  findMaintenanceWithdrawals,
  type MaintenanceWithdrawal,
  withdrawForMaintenance,
} from './withdraw-for-maintenance.ts';

export type MaintenanceDrain = Pick<OverrideState, 'realserver' | 'owner' | 'since' | 'reason'>;
export type MovedRole = Pick<FailoverMove, 'instances' | 'from' | 'to'>;

/** What is not as before at the end of a run. Drains and withdrawals of earlier runs are included. */
export interface Leftovers {
  readonly drained: readonly MaintenanceDrain[];
  readonly withdrawn: readonly MaintenanceWithdrawal[];
  readonly moved: readonly MovedRole[];
  /** For these directors, the lists show what this run has asked for and not taken back. */
  readonly unread: readonly UnreadDirector[];
}

export interface TakeOutRequest {
  /** Describes the work, for the reason of the drain. */
  readonly what: string;
  readonly doing: (host: string, what: string) => void;
  readonly stopping: () => boolean;
  /** Runs once the hosts have no client, and before `stopping` is asked for the last time. */
  readonly beforeWork?: () => Promise<void>;
}

export function listHostsOutOfService(states: readonly AgentState[]): Set<string> {
  return new Set([
    ...findMaintenanceDrains(states).map(({ realserver }) => realserver),
    ...findMaintenanceWithdrawals(states).map(({ director }) => director),
  ]);
}

export class HostLifeCycle {
  readonly #run: MaintenanceOptions;
  /** When this run began to take out each host, until every director has confirmed their return. */
  readonly #out = new Map<MaintainedHost, number>();
  readonly #moved: MovedRole[] = [];
  readonly #excusedTrackers = new Map<string, ReadonlySet<string>>();

  constructor(run: MaintenanceOptions) {
    this.#run = run;
  }

  /** The hosts that this run has taken out of service, or is taking out. */
  get out(): MaintainedHost[] {
    return [...this.#out.keys()];
  }

  /** Returns the trackers that were down before the host was taken out (`listExcusedTrackers`). */
  getExcusedTrackers(host: string): ReadonlySet<string> {
    // The first answer stays, so that an undo does not excuse what the work has broken.
    return this.#excusedTrackers.getOrInsert(host, new Set());
  }

  /**
   * Drains the hosts, moves their MASTER roles and withdraws them. If the work may not start, also because of an
   * exception, this is undone.
   * @returns the drains once the work may start, otherwise the reason why it may not
   */
  async takeOut(
    hosts: readonly MaintainedHost[],
    request: TakeOutRequest,
  ): Promise<readonly RealserverDrainResult[] | HostProblem> {
    const states = await fetchAllStates(toDirectorWait(this.#run));
    const earlier = listHostsOutOfService(states);
    for (const { name } of hosts)
      if (!this.#excusedTrackers.has(name)) this.#excusedTrackers.set(name, listExcusedTrackers(states, name));
    for (const host of hosts) this.#out.set(host, getSystem().wall());
    const own = hosts.filter((host) => !earlier.has(host.name));
    let isOut = false;
    try {
      const findHarm = createHarmFinder(this.#run.config, states, listDrainTargets(hosts));
      const result = await this.#removeTraffic(hosts, request, findHarm);
      isOut = !('why' in result);
      return result;
    } finally {
      if (!isOut) await this.#undo(own);
    }
  }

  /** @returns null once the host is in service, otherwise the reason why it is not */
  async putBack(host: MaintainedHost): Promise<HostProblem | null> {
    const run = this.#run;
    // The first Ctrl-C lets the host return.
    const wait = { ...toDirectorWait(run), stopping: () => run.signal.aborted };
    for (const note of await undrainAfterMaintenance(run, await fetchAllViews(wait), listDrainTargets([host])))
      run.reporter.line(note);
    const why = host.isDirector
      ? await announceAfterMaintenance({ ...run, ...wait, director: host.name, warn: run.reporter.warn })
      : null;
    this.#out.delete(host);
    return why === null ? null : { why, hints: [] };
  }

  /** @param failed - the hosts that were drained again after their return, with the time */
  async listLeftovers(failed: ReadonlyMap<MaintainedHost, number>): Promise<Leftovers> {
    const { config, connections, owner, work } = this.#run;
    const views = await connections
      .views()
      .catch((error: Error) => config.directors.map(({ name }) => ({ director: name, silence: error.message })));
    const [states, unread] = [listReadStates(views), views.filter(isUnread)];
    const [drained, withdrawn]: [MaintenanceDrain[], MaintenanceWithdrawal[]] = [
      findMaintenanceDrains(states),
      findMaintenanceWithdrawals(states),
    ];
    for (const [{ name, drainTarget }, since] of unread.length === 0 ? [] : [...this.#out, ...failed]) {
      const request = { owner, since, reason: formatMaintenanceReason(work.what) };
      if (drainTarget !== null && !drained.some(({ realserver }) => realserver === name))
        drained.push({ realserver: name, ...request });
      if (listAnnouncementsOf(config, name).length > 0 && unread.some(({ director }) => director === name))
        withdrawn.push({ director: name, ...request });
    }
    return { drained, withdrawn, moved: this.#moved, unread };
  }

  async #removeTraffic(
    hosts: readonly MaintainedHost[],
    { what, doing, stopping, beforeWork }: TakeOutRequest,
    findHarm: (states: readonly AgentState[]) => string | null,
  ): Promise<readonly RealserverDrainResult[] | HostProblem> {
    const run = this.#run;
    const { owner, reporter, verifier } = run;
    const context = { ...run, doing, stopping, warn: reporter.warn, timeoutMs: run.drainTimeoutMs ?? run.timeoutMs };
    let harm: string | null = null;
    const isHarmful = (states: readonly AgentState[]): boolean => {
      harm ??= findHarm(states);
      return harm !== null;
    };
    const drains = await drainForMaintenance(
      { ...context, onTimeout: run.onDrainTimeout, note: reporter.line, what, isHarmful },
      listDrainTargets(hosts),
    );
    if ('why' in drains) return harm === null ? drains : { why: harm, hints: [] };
    const onMoved = ({ instances, from, to }: FailoverMove): void => void this.#moved.push({ instances, from, to });
    for (const { name } of hosts.filter(({ isDirector }) => isDirector && !stopping())) {
      const own = { ...context, director: name };
      const blocker =
        (await checkWithdrawal(own, verifier)) ??
        (await evacuateDirector({ ...own, resyncTimeoutMs: run.timeoutMs, onMoved })) ??
        (stopping() ? null : await withdrawForMaintenance(own, owner, what));
      if (blocker !== null) return blocker;
    }
    if (!stopping()) await beforeWork?.();
    if (stopping()) return { why: 'interrupted', hints: [] };
    const why = drains.length === 0 ? null : findHarm(await fetchAllStates(toDirectorWait(run)));
    return why === null ? drains : { why, hints: [] };
  }

  /** It does not wait for a director that is unread, because peer sync brings it the end of a drain. */
  async #undo(hosts: readonly MaintainedHost[]): Promise<void> {
    const run = this.#run;
    if (hosts.length === 0) return;
    try {
      const views = await run.connections.views();
      for (const { director } of findMaintenanceWithdrawals(listReadStates(views)))
        if (hosts.some(({ name }) => name === director))
          await run.connections.agents().get(director)?.post('/v1/announce', {});
      await undrainAfterMaintenance(run, views.filter(isRead), listDrainTargets(hosts));
      if (views.every(isRead)) for (const host of hosts) this.#out.delete(host);
    } catch (error) {
      const names = hosts.map(({ name }) => name).join(', ');
      run.reporter.warn(`cannot return ${names} to service: ${(error as Error).message}`);
    }
  }
}

/** Returns the settings for a wait for the directors that ends with the first Ctrl-C. */
export function toDirectorWait({ connections, reporter, stopping, time }: MaintenanceOptions): DirectorWait {
  return { connections, doing: reporter.doing, stopping, time };
}
