/** Keeps the stored holds: those of operators and of `lvsctl apply`. decisions/holds.ts adds the automatic ones. */

import { findRenamedInstances } from '../../model/config/renamed-instances.ts';
import type { HoldState } from '../../model/status/agent-state.ts';
import { JOIN_HOLD_OWNER } from '../../model/status/master-role-blocked-alarm.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import { type HoldRequests, PEER_MASTER_HOLD_MS } from '../decisions/holds.ts';
import { listLocalInstances } from '../decisions/local-instances.ts';
import { HttpError } from '../runtime/http-error.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { JoinHolds } from './join-holds.ts';
import type { HoldRecord } from './takeover-hold-schema.ts';
import { HoldStore } from './takeover-hold-store.ts';

export interface HoldManagerOptions extends Runtime {
  readonly view: AgentView;
  readonly onChange: () => void;
  /** Folder of holds.json and joining.json. */
  readonly stateFolder: string;
}

export class HoldManager {
  readonly #options: HoldManagerOptions;
  readonly #store: HoldStore;
  readonly #joinHolds: JoinHolds;
  readonly #startedMs: number;
  /** Whether each hold with `whileServed` is from before the start of this agent. */
  #areInherited = true;
  #stored: StoredConfig | null = null;

  constructor(options: HoldManagerOptions) {
    const { clock, stateFolder } = options;
    this.#options = options;
    this.#startedMs = clock.now();
    this.#store = new HoldStore({
      ...options,
      path: `${stateFolder}/holds.json`,
      isExtended: (hold) => this.#isExtended(hold),
    });
    this.#joinHolds = new JoinHolds(options, stateFolder);
  }

  configure(stored: StoredConfig | null): void {
    this.#store.rename(findRenamedInstances(this.#stored?.config, stored?.config));
    this.#stored = stored;
  }

  /** Holds the instances that this director is about to join. Call this before the VRRP process gets the configuration. */
  prepareJoins(next: StoredConfig | null): void {
    this.#joinHolds.reload();
    this.#joinHolds.addRenamed(findRenamedInstances(this.#stored?.config, next?.config));
    this.#options.onChange();
  }

  /** Ends the join holds that a configuration does not need. Call this after the VRRP process has accepted it. */
  releaseObsoleteJoins(current: StoredConfig | null): void {
    const joinable = listLocalInstances(current).filter((own) => own.speakers.length + own.foreignPeers.length > 1);
    this.#joinHolds.release(
      (instance) => !joinable.some(({ name }) => name === instance),
      'it was renamed or removed, or has no peer to wait for',
    );
    this.#options.onChange();
  }

  /** Ends the holds that have expired, and those of the joining instances that have heard their MASTER. */
  expire(): void {
    const hasExpired = this.#store.expire();
    if (this.#joinHolds.update(this.#options.view.vrrp.instances) > 0 || hasExpired) this.#options.onChange();
  }

  get requests(): Pick<HoldRequests, 'requested' | 'joining'> {
    return { requested: this.#getActiveHolds(), joining: this.#joinHolds.vrrpHolds };
  }

  get states(): HoldState[] {
    const requested = this.#getActiveHolds().map(({ whileServed, until, ...hold }) => ({
      ...hold,
      ...(whileServed === undefined ? {} : { whileServed: [...whileServed] }),
      until: until <= this.#options.clock.wall() ? null : until,
    }));
    return [...requested, ...this.#joinHolds.states];
  }

  /**
   * Keeps one instance, or all instances, from becoming MASTER on this director.
   * @param allowsUnknown - allows an instance that is not in the configuration yet
   * @throws HttpError if the instance is unknown; Error if the hold cannot be saved
   */
  hold(hold: HoldRecord, allowsUnknown = false): void {
    const { instance } = hold;
    if (
      !allowsUnknown &&
      instance !== null &&
      !listLocalInstances(this.#stored).some(({ name }) => name === instance)
    ) {
      throw new HttpError('unknown_instance', `this director has no VRRP instance named ${instance}`);
    }
    this.#store.add(hold);
    this.#areInherited &&= hold.whileServed === undefined;
    this.#options.onChange();
  }

  /**
   * Removes the holds that match the instance and the owner. null matches all.
   * @returns the number of holds removed
   * @throws if the holds cannot be saved
   */
  release(instance: string | null, owner: string | null): number {
    const released = this.#store.release(instance, owner).length;
    const endsJoins = owner === null || owner === JOIN_HOLD_OWNER;
    const joins = this.#joinHolds.release((name) => endsJoins && (instance ?? name) === name, 'its hold was released');
    this.#options.onChange();
    return released + joins;
  }

  #getActiveHolds(): readonly HoldRecord[] {
    const { getMasterStatus, all } = this.#options.view.peers;
    // A MASTER that has died before this agent started never reports. A rejected message shows that it is alive.
    const hasWaited = !this.#isStarting && all.length > 0 && all.every(({ lastRejection }) => lastRejection === null);
    return this.#store.all.filter(({ whileServed }) => {
      const status = whileServed && getMasterStatus(whileServed);
      return status !== 'not served' && !(status === 'unknown' && hasWaited && this.#areInherited);
    });
  }

  get #isStarting(): boolean {
    return this.#options.clock.now() - this.#startedMs < PEER_MASTER_HOLD_MS;
  }

  /**
   * Whether an expired hold still keeps this director from becoming MASTER. This is the case while another director is
   * MASTER for the VIPs in the hold's `whileServed` list. Just after start-up no director has reported yet, so another
   * director is assumed to be MASTER.
   */
  #isExtended({ whileServed }: HoldRecord): boolean {
    const status = whileServed && this.#options.view.peers.getMasterStatus(whileServed);
    return status === 'served' || (status === 'unknown' && this.#isStarting);
  }
}
