/** Deals with the hosts that have failed, between the batches of a maintenance: it undoes their work or takes them out. */
import { isRead } from '../../../model/status/director-view.ts';
import type { MaintainedHost } from './batches.ts';
import { type MaintenanceFailure, toPolicyFailure, toRunFailure } from './maintenance-failure.ts';
import type { MaintenanceWork } from './maintenance-task.ts';
import { waitForNextBatch } from './next-batch.ts';
import type { Rollout } from './rollout.ts';
import { runSteps } from './step-runner.ts';
import { CALLED_OFF, UNDO_STEPS } from './steps.ts';

export class FailedHosts {
  readonly #rollout: Rollout;
  readonly #handled = new Set<MaintainedHost>();

  constructor(rollout: Rollout) {
    this.#rollout = rollout;
  }

  /** Handles each failed host once, also one that fails meanwhile. After Ctrl-C, it only drains realservers. */
  async handle(): Promise<void> {
    const { run, watch } = this.#rollout;
    for (let hosts = this.#listNew(); hosts.length > 0 && !run.signal.aborted; hosts = this.#listNew()) {
      if (watch.undrained.size > 0) await watch.look();
      if (run.stopping()) return;
      const handled = run.undo === null ? await this.#takeOutDirectors(hosts) : await this.#undo(hosts, run.undo);
      for (const host of handled) this.#handled.add(host);
    }
  }

  #listNew(): MaintainedHost[] {
    return this.#rollout.records.flatMap(({ host, work, failure }) =>
      failure === null || failure.kind === 'interrupted' || work === 'not begun'
        ? []
        : this.#rollout.run.hosts.filter((own) => own.name === host && !this.#handled.has(own)),
    );
  }

  /** The watch drains realservers by itself. It leaves directors, because two hand-overs must not overlap. */
  async #takeOutDirectors(hosts: readonly MaintainedHost[]): Promise<readonly MaintainedHost[]> {
    const { run, cycle } = this.#rollout;
    const { reporter, stopping, work } = run;
    for (const host of hosts.filter((own) => own.isDirector && !cycle.out.includes(own))) {
      if (!(await run.connections.views()).every(isRead)) break;
      const result = await cycle.takeOut([host], { what: work.what, doing: reporter.doing, stopping });
      if ('why' in result) reporter.warn(`${host.name} has failed, but stays in service: ${result.why}`);
      else reporter.done(host.name, 'failed, and no longer serves clients', 'attention');
    }
    return hosts;
  }

  async #undo(waiting: readonly MaintainedHost[], undo: MaintenanceWork): Promise<readonly MaintainedHost[]> {
    const rollout = this.#rollout;
    const { run, watch } = rollout;
    const giveUp = (hosts: readonly MaintainedHost[], { message, ...failure }: MaintenanceFailure) => {
      for (const { name } of hosts) rollout.fail(name, { ...failure, host: name, message: `not run: ${message}` });
      return hosts;
    };
    const next = await waitForNextBatch(run, waiting, waiting.length, run.stopping).catch(toRunFailure);
    if ('kind' in next) return giveUp(waiting, next);
    const { hosts, objections } = next;
    if (hosts.length === 0) return giveUp(waiting, toPolicyFailure(null, { why: objections.join('; '), hints: [] }));
    const stop = await runSteps(UNDO_STEPS, { rollout, hosts, work: undo });
    if (stop !== null) return stop === CALLED_OFF ? [] : giveUp(hosts, stop);
    const returned = hosts.map(({ name }) => name).filter((name) => watch.has(name));
    await undo.forget(returned);
    for (const name of returned) run.reporter.done(name, 'undone, and back in service', 'attention');
    return hosts;
  }
}
