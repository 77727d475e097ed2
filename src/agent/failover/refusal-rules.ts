/** Keeps the firewall rules of the refusal guard (decisions/refusal-guard.ts) in the kernel. */

import { getTranslatedPort } from '../../model/config/listener-checks.ts';
import { hasSeveralPorts } from '../../model/config/listeners.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { createSemaphore } from '../../model/semaphore.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import type { GuardDecision } from '../decisions/refusal-guard.ts';
import type { Clock } from '../kernel/clock.ts';
import type { Firewall, GuardRule } from '../kernel/firewall.ts';
import { ListedRules } from '../kernel/listed-rules.ts';
import type { Journal } from '../runtime/journal.ts';

/** How often a failed write is retried, and installed rules are checked. */
const RETRY_MS = 10_000;

export interface RefusalRulesOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  readonly firewall: Pick<Firewall, 'guard'>;
  readonly view: AgentView;
}

export class RefusalRules {
  readonly #options: RefusalRulesOptions;
  readonly #rules: ListedRules<GuardRule>;
  readonly #mutex = createSemaphore(1);
  #error: string | null = null;
  #retryAtMs = 0;
  /** The last decision as JSON, or null before the first, which removes the rules of an earlier agent. */
  #decided: string | null = null;
  #desired: readonly GuardRule[] = [];
  #isStopped = false;

  constructor(options: RefusalRulesOptions) {
    this.#options = options;
    this.#rules = new ListedRules(options.firewall.guard);
  }

  get alarms(): string[] {
    return this.#error === null ? [] : [this.#error];
  }

  /** Call this about once a second. */
  update({ vips, delayedVips, delayMs }: GuardDecision): void {
    const { clock, view } = this.#options;
    const decided = JSON.stringify([vips, delayedVips]);
    const isRetryDue = (this.#error !== null || vips.length > 0) && clock.now() >= this.#retryAtMs;
    if (this.#isStopped || (!isRetryDue && decided === this.#decided)) return;
    [this.#decided, this.#retryAtMs] = [decided, clock.now() + RETRY_MS];
    void this.#write([
      ...vips.map((address) => ({ kind: 'refusal', address }) as const),
      ...(vips.length === 0 ? [] : listReplyRules(view.stored?.config.services ?? [])),
      ...delayedVips.map((address) => ({ kind: 'delay', address, seconds: Math.ceil(delayMs / 1000) }) as const),
    ]);
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#write([]);
  }

  /** A write that has had to wait uses the latest rules, so that a slow firewall does not fall behind. */
  #write(rules: readonly GuardRule[]): Promise<void> {
    this.#desired = rules;
    return this.#mutex.run(async () => {
      try {
        await this.#rules.reconcile(this.#desired);
        this.#error = null;
      } catch (error) {
        const { message } = error as Error;
        if (message !== this.#error)
          this.#options.journal.log('warning', 'vrrp.refusal_rules_failed', `${message}; the agent will retry`);
        this.#error = message;
      }
    });
  }
}

/**
 * Port ranges are left out, because they can include the source ports of the realserver's own connections. UDP has no
 * connection to reset.
 */
function listReplyRules(services: readonly ServiceConfig[]): GuardRule[] {
  const sources = new Map<string, GuardRule>();
  for (const service of services.filter(({ mode }) => mode === 'nat'))
    for (const listener of service.listen.filter(({ protocol }) => protocol !== 'udp'))
      for (const destination of service.realservers) {
        const [{ address }, { protocol }] = [destination, listener];
        const port = getTranslatedPort(service, destination) ?? (hasSeveralPorts(listener) ? null : listener.port);
        if (port !== null) sources.set(`${protocol} ${address} ${port}`, { kind: 'reply', address, protocol, port });
      }
  return [...sources.values()];
}
