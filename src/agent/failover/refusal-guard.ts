/**
 * Keeps a MASTER that is cut off from refusing clients when the network returns. Until the next advertisement, it
 * answers ARP beside the MASTER that serves them, but knows none of their connections and has no healthy realserver.
 * Without a refusal, a client repeats its packet, which then reaches the other MASTER.
 *
 * As a NAT gateway, it would also forward the replies of those connections with the realserver's address. A client
 * answers such a packet with a reset, which ends the connection if the client can reach the realserver.
 *
 * The health checks must fail too: after a real crash, the client of a lost connection needs the reset.
 */
import { type Address, parseAddress } from '../../model/address.ts';
import type { Config } from '../../model/config/config.ts';
import { getTranslatedPort } from '../../model/config/listener-checks.ts';
import { hasSeveralPorts } from '../../model/config/listeners.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { createSemaphore } from '../../model/semaphore.ts';
import type { Clock } from '../kernel/clock.ts';
import type { Firewall, Refusal, ReplySource } from '../kernel/firewall.ts';
import { ListedRules } from '../kernel/listed-rules.ts';
import type { Journal } from '../runtime/journal.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import { GRACE_INTERVALS } from './isolation-tracker.ts';

/** How often a failed write is retried, and installed rules are checked. */
const RETRY_MS = 10_000;

export interface RefusalGuardOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  readonly firewall: Pick<Firewall, 'refusals' | 'untranslatedReplies'>;
  readonly config: () => Config | null;
  readonly reports: () => readonly InstanceReport[];
  /** True if the instance has no sign yet that it can reach the network. */
  readonly isUnproven: (instance: string) => boolean;
  /** True if this director has health checks, and none of them passes. */
  readonly failsAllChecks: () => boolean;
}

export class RefusalGuard {
  readonly #options: RefusalGuardOptions;
  readonly #refusalRules: ListedRules<Refusal>;
  readonly #replyRules: ListedRules<ReplySource>;
  readonly #mutex = createSemaphore(1);
  #cutOffAtMs = Number.NEGATIVE_INFINITY;
  #error: string | null = null;
  #retryAtMs = 0;
  /** The VIPs of the last write, or null before the first, which removes the rules of an earlier agent. */
  #written: string | null = null;
  #isStopped = false;

  constructor(options: RefusalGuardOptions) {
    this.#options = options;
    this.#refusalRules = new ListedRules(options.firewall.refusals);
    this.#replyRules = new ListedRules(options.firewall.untranslatedReplies);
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
    const { clock, journal, config } = this.#options;
    const refusals = vips.flatMap((vip) => (['reset', 'unreachable'] as const).map((kind) => ({ vip, kind })));
    const sources = vips.length === 0 ? [] : listReplySources(config()?.services ?? []);
    [this.#written, this.#retryAtMs] = [vips.join(), clock.now() + RETRY_MS];
    return this.#mutex.run(async () => {
      const errors = [await tryReconcile(this.#refusalRules, refusals), await tryReconcile(this.#replyRules, sources)];
      const error = errors.find((message) => message !== null) ?? null;
      if (error !== null && error !== this.#error)
        journal.log('warning', 'vrrp.refusal_rules_failed', `${error}; the agent will retry`);
      this.#error = error;
    });
  }
}

/** @returns the error message, or null */
function tryReconcile<Rule>(rules: ListedRules<Rule>, desired: readonly Rule[]): Promise<string | null> {
  return rules.reconcile(desired).then(
    () => null,
    ({ message }: Error) => message,
  );
}

/**
 * Port ranges are left out, because they can include the source ports of the realserver's own connections. UDP has no
 * connection to reset.
 */
function listReplySources(services: readonly ServiceConfig[]): ReplySource[] {
  const sources = new Map<string, ReplySource>();
  for (const service of services.filter(({ mode }) => mode === 'nat'))
    for (const listener of service.listen.filter(({ protocol }) => protocol !== 'udp'))
      for (const destination of service.realservers) {
        const [{ address }, { protocol }] = [destination, listener];
        const port = getTranslatedPort(service, destination) ?? (hasSeveralPorts(listener) ? null : listener.port);
        if (port !== null) sources.set(`${protocol} ${address} ${port}`, { address, protocol, port });
      }
  return [...sources.values()];
}
