/** The state that the steps of one maintenance run share: what has happened to each host, and who is watched. */
import type { RealserverDrainResult } from '../../steps/drain/drain.ts';
import { formatMaintenanceReason, MAINTENANCE_CLAIM } from '../../steps/drain/maintenance-drains.ts';
import { planWorkDrains } from '../../steps/drain/work-drains.ts';
import { HostLifeCycle } from './host-life-cycle.ts';
import { INTERRUPTED, type MaintenanceFailure, toPolicyFailure } from './maintenance-failure.ts';
import type { MaintenanceOptions } from './maintenance-options.ts';
import { HostWatch } from './watch/host-watch.ts';
import { DEFAULT_MIN_HEALTHY_MS } from './watch/serving-time.ts';

export interface HostRecord {
  readonly host: string;
  /** `unfinished` means that the work or its undo has failed or may still be running, so the release is unknown. */
  work: 'not begun' | 'not needed' | 'unfinished' | 'done' | 'undone';
  /** It stays after a successful undo. */
  failure: MaintenanceFailure | null;
  seconds: number;
  /** Set if this run has neither drained the host nor returned it to service. */
  skipped?: true;
  /** The drain before the work. Absent for a host that this run did not drain. */
  drain?: RealserverDrainResult;
}

export class Rollout {
  readonly run: MaintenanceOptions;
  readonly cycle: HostLifeCycle;
  readonly watch: HostWatch;
  /** Whether a whole batch has served for its time. */
  isProven = false;
  /** False once the gate has passed after the latest work. */
  isGateDue = true;
  readonly #records = new Map<string, HostRecord>();

  constructor(run: MaintenanceOptions) {
    this.run = run;
    this.cycle = new HostLifeCycle(run);
    this.watch = new HostWatch({
      ...run,
      listOut: () => this.cycle.out,
      planDrain: (states, target) =>
        planWorkDrains(states, [target], formatMaintenanceReason(run.work.what), MAINTENANCE_CLAIM),
      onFailure: ({ name }, why) =>
        this.fail(name, toPolicyFailure(name, { why: `failed after it had returned to service: ${why}`, hints: [] })),
    });
  }

  /** The hosts that the run has dealt with, in the order in which it met them. */
  get records(): HostRecord[] {
    return [...this.#records.values()].filter(({ work, failure }) => work !== 'not begun' || failure !== null);
  }

  /** How long the next batch must serve. */
  get minHealthyMs(): number {
    return this.run.minHealthyMs ?? (this.isProven ? 0 : DEFAULT_MIN_HEALTHY_MS);
  }

  get(host: string): HostRecord {
    return this.#records.getOrInsert(host, { host, work: 'not begun', failure: null, seconds: 0 });
  }

  /** Records and reports a failure. That of an undo is added to the one that caused the undo. */
  fail(host: string, failure: MaintenanceFailure): void {
    const record = this.get(host);
    const [first, why] = [record.failure, failure.message.replace(`${host}: `, '')];
    const kind = first === null || failure.kind === 'interrupted' ? failure.kind : first.kind;
    const hints = [...new Set([...(first?.hints ?? []), ...failure.hints])];
    record.failure = first === null ? failure : { host, kind, message: `${first.message}; --undo: ${why}`, hints };
    this.run.reporter.done(host, first === null ? why : `--undo: ${why}`, 'bad');
  }

  /** @returns why no new batch may start, or null */
  findStop(): MaintenanceFailure | null {
    const { maxFail, stopping } = this.run;
    if (stopping()) return INTERRUPTED;
    const failed = this.records.filter(({ failure }) => failure !== null).length;
    const why = `${failed} ${failed === 1 ? 'host' : 'hosts'} failed, which exceeds --max-fail ${maxFail}`;
    return failed > maxFail ? toPolicyFailure(null, { why, hints: [] }) : null;
  }
}
