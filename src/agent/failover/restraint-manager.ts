/** Keeps the restraints of the VRRP process up to date (vrrp/protocol/restraints.ts). */
import type { StoredConfig } from '../config/config-schema.ts';
import { CONTACT_TIMEOUT_MS, isInContact } from '../peer-sync/peer-state.ts';
import type { Restraint } from '../vrrp/protocol/instance-state.ts';
import type { ToVrrp } from '../vrrp/protocol/supervisor-messages.ts';
import { type IsolationInputs, IsolationTracker } from './isolation-tracker.ts';

export interface RestraintManagerOptions {
  readonly observe: () => IsolationInputs;
  /** Whether this director is copying a connection table, or is about to. undefined if it never does. */
  readonly isResyncing: () => boolean | undefined;
  /** @returns true if the VRRP process was connected */
  readonly send: (message: ToVrrp) => boolean;
}

export class RestraintManager {
  readonly #options: RestraintManagerOptions;
  readonly #isolation = new IsolationTracker();
  /** The instances that preempt because of their configured priority. Others do so only if the MASTER has a failure. */
  #preempting: readonly string[] = [];
  #unproven: ReadonlySet<string> = new Set();
  #advertsSinceMs: number | null = null;
  #lastSent = '';

  constructor(options: RestraintManagerOptions) {
    this.#options = options;
  }

  configure(stored: StoredConfig | null): void {
    this.#isolation.configure(stored?.config ?? null);
    this.#preempting = (stored?.config.instances ?? []).flatMap(({ name, preempt, speakers }) => {
      const own = speakers.find(({ director }) => director === stored?.self)?.priority ?? 0;
      return preempt && speakers.some(({ priority }) => priority < own) ? [name] : [];
    });
  }

  /** Whether the instance may be cut off from the network (isolation-tracker.ts). */
  isUnproven(instance: string): boolean {
    return this.#unproven.has(instance);
  }

  /** Returns the message for a new connection to the VRRP process. */
  getInitialMessage(): ToVrrp {
    const message = this.#buildMessage();
    this.#lastSent = JSON.stringify(message);
    return message;
  }

  update(): void {
    const message = this.#buildMessage();
    const text = JSON.stringify(message);
    if (text !== this.#lastSent && this.#options.send(message)) this.#lastSent = text;
  }

  #buildMessage(): ToVrrp {
    const inputs = this.#options.observe();
    this.#unproven = new Set(this.#isolation.update(inputs));
    const restraints = new Map<string, Restraint>([...this.#unproven].map((name) => [name, { isUnproven: true }]));
    if (this.#awaitsResync(inputs))
      for (const name of this.#preempting) restraints.set(name, { ...restraints.get(name), isNonPreempting: true });
    return { type: 'restraints', restraints: Object.fromEntries(restraints) };
  }

  /** When contact returns, a MASTER's advertisement can arrive before the peer sync message that starts the resync. */
  #awaitsResync({ nowMs, reports, peers }: IsolationInputs): boolean {
    const receivesAdverts = reports.some(
      ({ state, since, lastAdvert }) => state === 'BACKUP' && lastAdvert != null && lastAdvert.at >= since,
    );
    this.#advertsSinceMs = receivesAdverts ? (this.#advertsSinceMs ?? nowMs) : null;
    const isResyncing = this.#options.isResyncing();
    if (isResyncing !== false) return isResyncing === true;
    const isRecent = nowMs - (this.#advertsSinceMs ?? nowMs) < CONTACT_TIMEOUT_MS;
    return isRecent && !peers.every((peer) => isInContact(peer, nowMs));
  }
}
