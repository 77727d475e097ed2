/**
 * Collects all holds. A hold keeps this director from becoming MASTER. Operators place some holds, and the agent places
 * others automatically, based on messages from its peers. The full list is sent to the VRRP process whenever the list
 * changes and whenever the supervisor connects to that process.
 */

import { findRenamedInstances } from '../../model/config/renamed-instances.ts';
import type { AgentState } from '../../model/status/agent-state.ts';
import { AGENT_HOLD_OWNER, JOIN_HOLD_OWNER } from '../../model/status/master-role-blocked-alarm.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { PEER_MASTER_HOLD_MS } from '../peer-sync/outdated-config-hold.ts';
import type { PeerMasterStatus } from '../peer-sync/peer-masters.ts';
import type { PeerSync } from '../peer-sync/peer-sync.ts';
import { HttpError } from '../runtime/http-error.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { InstanceReport, ToVrrp } from '../vrrp/protocol/supervisor-messages.ts';
import type { Deferral } from './automatic-step-down.ts';
import { JoinHolds } from './join-holds.ts';
import type { HoldRecord } from './takeover-hold-schema.ts';
import { HoldStore, toVrrpHold } from './takeover-hold-store.ts';

export interface HoldManagerOptions extends Runtime {
  readonly peerSync: PeerSync;
  /** Folder of holds.json and joining.json. */
  readonly stateFolder: string;
  /** Returns the instances for which this director leaves the MASTER role to a healthier peer. */
  readonly getDeferrals: () => readonly Deferral[];
  /**
   * Sends a message to the VRRP process.
   * @returns true if the VRRP process was connected
   */
  readonly send: (message: ToVrrp) => boolean;
}

export class HoldManager {
  readonly #options: HoldManagerOptions;
  readonly #store: HoldStore;
  readonly #joinHolds: JoinHolds;
  readonly #startedMs: number;
  #stored: StoredConfig | null = null;
  /** The list of holds (restrictions on becoming MASTER) that was last sent to the VRRP process, as JSON. */
  #lastSent = '';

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
    this.sendIfChanged();
  }

  /** Ends the join holds that a configuration does not need. Call this after the VRRP process has accepted it. */
  releaseObsoleteJoins(current: StoredConfig | null): void {
    const joinable = current?.config.instances.filter(
      ({ speakers, foreignPeers }) =>
        speakers.some(({ director }) => director === current.self) && speakers.length + foreignPeers.length > 1,
    );
    this.#joinHolds.release(
      (instance) => !joinable?.some(({ name }) => name === instance),
      'it was renamed or removed, or has no peer to wait for',
    );
    this.sendIfChanged();
  }

  /** Ends the holds of the joining instances that have heard their MASTER. */
  updateJoins(reports: readonly InstanceReport[]): void {
    if (this.#joinHolds.update(reports) > 0) this.sendIfChanged();
  }

  /**
   * All holds that keep this director from becoming MASTER, including those that the agent has placed automatically.
   */
  get holds(): NonNullable<AgentState['holds']> {
    const { outdatedConfig } = this.#options.peerSync;
    const outdatedHolds = outdatedConfig === null ? [] : [{ instance: null, ...outdatedConfig }];
    const automatic = [...outdatedHolds, ...this.#options.getDeferrals()].map((hold) => ({
      ...hold,
      owner: AGENT_HOLD_OWNER,
      until: null,
    }));
    const requested = this.#getActiveHolds().map(({ whileServed, until, ...hold }) => ({
      ...hold,
      ...(whileServed === undefined ? {} : { whileServed: [...whileServed] }),
      until: until <= this.#options.clock.wall() ? null : until,
    }));
    return [...requested, ...this.#joinHolds.states, ...automatic];
  }

  /**
   * Keeps one instance, or all instances, from becoming MASTER on this director.
   * @param allowsUnknown - allows an instance that is not in the configuration yet
   * @throws HttpError if the instance is unknown; Error if the hold cannot be saved
   */
  hold(hold: HoldRecord, allowsUnknown = false): void {
    const { instance } = hold;
    const { config, self } = this.#stored ?? {};
    const localInstances = config?.instances.filter(({ speakers }) =>
      speakers.some(({ director }) => director === self),
    );
    if (!allowsUnknown && instance !== null && !localInstances?.some(({ name }) => name === instance)) {
      throw new HttpError('unknown_instance', `this director has no VRRP instance named ${instance}`);
    }
    this.#store.add(hold);
    this.sendIfChanged();
  }

  /**
   * Removes the holds (restrictions on becoming MASTER) that match the instance and the owner. If both are null, it
   * also removes the hold that the agent places automatically when this director's configuration is outdated.
   * @returns the number of holds removed
   * @throws if the holds cannot be saved
   */
  release(instance: string | null, owner: string | null): number {
    const released = this.#store.release(instance, owner).length;
    const endsJoins = owner === null || owner === JOIN_HOLD_OWNER;
    const joins = this.#joinHolds.release((name) => endsJoins && (instance ?? name) === name, 'its hold was released');
    const wasOutdated = instance === null && owner === null && this.#options.peerSync.releaseOutdatedHold();
    this.sendIfChanged();
    return released + joins + (wasOutdated ? 1 : 0);
  }

  /** Removes the holds (restrictions on becoming MASTER) that have expired. */
  expire(): void {
    if (this.#store.expire()) this.sendIfChanged();
  }

  /**
   * Returns the message with all holds (restrictions on becoming MASTER). It is sent each time the supervisor connects
   * to the VRRP process.
   */
  getInitialMessage(): ToVrrp {
    const message = this.#buildMessage();
    this.#lastSent = JSON.stringify(message.holds);
    return message;
  }

  #getActiveHolds(): readonly HoldRecord[] {
    return this.#store.all.filter((hold) => this.#getPeerMasterStatus(hold) !== 'not served');
  }

  /**
   * Whether an expired hold still keeps this director from becoming MASTER. This is the case while another director is
   * MASTER for the VIPs in the hold's `whileServed` list. Just after start-up no director has reported yet, so another
   * director is assumed to be MASTER.
   */
  #isExtended(hold: HoldRecord): boolean {
    const status = this.#getPeerMasterStatus(hold);
    const isStarting = this.#options.clock.now() - this.#startedMs < PEER_MASTER_HOLD_MS;
    return status === 'served' || (status === 'unknown' && isStarting);
  }

  #getPeerMasterStatus({ whileServed }: HoldRecord): PeerMasterStatus | null {
    return whileServed === undefined ? null : this.#options.peerSync.getPeerMasterStatus(whileServed);
  }

  #buildMessage(): Extract<ToVrrp, { type: 'holds' }> {
    const { clock } = this.#options;
    const offsetMs = clock.wall() - clock.now();
    const requested = this.#getActiveHolds().map((hold) => {
      const until = Math.max(
        hold.until,
        this.#getPeerMasterStatus(hold) === 'served' ? clock.wall() + PEER_MASTER_HOLD_MS : 0,
      );
      return toVrrpHold({ ...hold, until }, (epochMs) => Math.round(epochMs - offsetMs));
    });
    // These entries leave the MASTER role to a healthier director. `endsAlone` cancels them if no other director
    // advertises as MASTER, because a degraded MASTER is better than none.
    const deferrals = this.#options
      .getDeferrals()
      .map(({ instance, reason }) => ({ instance, reason, untilMs: null, endsAlone: true }));
    return {
      type: 'holds',
      holds: [...requested, ...this.#joinHolds.vrrpHolds, ...this.#options.peerSync.holds(), ...deferrals],
    };
  }

  sendIfChanged(): void {
    const message = this.#buildMessage();
    const text = JSON.stringify(message.holds);
    if (text !== this.#lastSent && this.#options.send(message)) this.#lastSent = text;
  }
}
