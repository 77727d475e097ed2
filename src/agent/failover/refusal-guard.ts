/**
 * Keeps a MASTER that is cut off from refusing clients when the network returns. Until the next advertisement, it
 * answers ARP beside the MASTER that serves them, but knows none of their connections and has no healthy realserver.
 * Without a refusal, a client repeats its packet, which then reaches the other MASTER.
 *
 * The health checks must fail too: after a real crash, the client of a lost connection needs the reset.
 */
import { type Address, parseAddress } from '../../model/address.ts';
import { createSemaphore } from '../../model/semaphore.ts';
import type { Clock } from '../kernel/clock.ts';
import type { Firewall, Refusal } from '../kernel/firewall.ts';
import { ListedRules } from '../kernel/listed-rules.ts';
import type { Journal } from '../runtime/journal.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import { GRACE_INTERVALS } from './isolation-tracker.ts';

/** How often a failed write is retried, and installed rules are checked. */
const RETRY_MS = 10_000;

export interface RefusalGuardOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  readonly firewall: Pick<Firewall, 'refusals'>;
  readonly reports: () => readonly InstanceReport[];
  /** True if the instance has no sign yet that it can reach the network. */
  readonly isUnproven: (instance: string) => boolean;
  /** True if this director has health checks, and none of them passes. */
  readonly failsAllChecks: () => boolean;
}

export class RefusalGuard {
  readonly #options: RefusalGuardOptions;
  readonly #rules: ListedRules<Refusal>;
  readonly #mutex = createSemaphore(1);
  #cutOffAtMs = Number.NEGATIVE_INFINITY;
  #error: string | null = null;
  #retryAtMs = 0;
  /** The VIPs of the last write, or null before the first, which removes the rules of an earlier agent. */
  #written: string | null = null;
  #isStopped = false;

  constructor(options: RefusalGuardOptions) {
    this.#options = options;
    this.#rules = new ListedRules(options.firewall.refusals);
  }

  get alarms(): string[] {
    return this.#error === null ? [] : [this.#error];
  }

  /** Call this about once a second, and after VRRP transitions. */
  update(): void {
    const { clock, reports, isUnproven, failsAllChecks } = this.#options;
    const nowMs = clock.now();
    const mayBeCutOff = ({ name, state }: InstanceReport): boolean => state === 'MASTER' && isUnproven(name);
    const holders = reports().filter((own) => mayBeCutOff(own) || own.lameDuckUntil !== undefined);
    if (holders.some(mayBeCutOff) && failsAllChecks()) this.#cutOffAtMs = nowMs;
    // A check can pass before the other MASTER has advertised, and clients follow its announcement a little later.
    const guarded = holders.filter((own) => nowMs - this.#cutOffAtMs < GRACE_INTERVALS * own.advertIntervalMs);
    const vips = guarded.flatMap((own) => own.vips.flatMap((vip) => parseAddress(vip) ?? []));
    const isRetryDue = (this.#error !== null || vips.length > 0) && nowMs >= this.#retryAtMs;
    if (!this.#isStopped && (isRetryDue || vips.join() !== this.#written)) void this.#write(vips);
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#write([]);
  }

  #write(vips: readonly Address[]): Promise<void> {
    const { clock, journal } = this.#options;
    const refusals = vips.flatMap((vip) => (['reset', 'unreachable'] as const).map((kind) => ({ vip, kind })));
    [this.#written, this.#retryAtMs] = [vips.join(), clock.now() + RETRY_MS];
    return this.#mutex.run(async () => {
      const error = await this.#rules.reconcile(refusals).then(
        () => null,
        ({ message }: Error) => message,
      );
      if (error !== null && error !== this.#error)
        journal.log('warning', 'vrrp.refusal_rules_failed', `${error}; the agent will retry`);
      this.#error = error;
    });
  }
}
