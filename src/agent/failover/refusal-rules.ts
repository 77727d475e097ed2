/** Keeps the firewall rules of the refusal guard (decisions/refusal-guard.ts) in the kernel. */

import type { Address } from '../../model/address.ts';
import { getTranslatedPort } from '../../model/config/listener-checks.ts';
import { hasSeveralPorts } from '../../model/config/listeners.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { createSemaphore } from '../../model/semaphore.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import type { Clock } from '../kernel/clock.ts';
import type { Firewall, Refusal, ReplySource } from '../kernel/firewall.ts';
import { ListedRules } from '../kernel/listed-rules.ts';
import type { Journal } from '../runtime/journal.ts';

/** How often a failed write is retried, and installed rules are checked. */
const RETRY_MS = 10_000;

export interface RefusalRulesOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  readonly firewall: Pick<Firewall, 'refusals' | 'untranslatedReplies'>;
  readonly view: AgentView;
}

export class RefusalRules {
  readonly #options: RefusalRulesOptions;
  readonly #refusalRules: ListedRules<Refusal>;
  readonly #replyRules: ListedRules<ReplySource>;
  readonly #mutex = createSemaphore(1);
  #error: string | null = null;
  #retryAtMs = 0;
  /** The VIPs of the last write, or null before the first, which removes the rules of an earlier agent. */
  #written: string | null = null;
  #isStopped = false;

  constructor(options: RefusalRulesOptions) {
    this.#options = options;
    this.#refusalRules = new ListedRules(options.firewall.refusals);
    this.#replyRules = new ListedRules(options.firewall.untranslatedReplies);
  }

  get alarms(): string[] {
    return this.#error === null ? [] : [this.#error];
  }

  /** Call this about once a second. */
  update(vips: readonly Address[]): void {
    const isRetryDue = (this.#error !== null || vips.length > 0) && this.#options.clock.now() >= this.#retryAtMs;
    if (!this.#isStopped && (isRetryDue || vips.join() !== this.#written)) void this.#write(vips);
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#write([]);
  }

  #write(vips: readonly Address[]): Promise<void> {
    const { clock, journal, view } = this.#options;
    const refusals = vips.flatMap((vip) => (['reset', 'unreachable'] as const).map((kind) => ({ vip, kind })));
    const sources = vips.length === 0 ? [] : listReplySources(view.stored?.config.services ?? []);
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
