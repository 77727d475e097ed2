/** Keeps the stored holds: those of operators and of `lvsctl apply`. decisions/holds.ts adds the automatic ones. */

import { findRenamedInstances } from '../../model/config/renamed-instances.ts';
import type { HoldState } from '../../model/status/agent-state.ts';
import type { EventCode } from '../../model/status/event-code.ts';
import { JOIN_HOLD_OWNER } from '../../model/status/master-role-blocked-alarm.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import { type HoldRequests, PEER_MASTER_HOLD_MS } from '../decisions/holds.ts';
import { listLocalInstances } from '../decisions/local-instances.ts';
import { HttpError } from '../runtime/http-error.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import { type HoldRecord, holdsSchema } from '../vrrp/files/hold-schema.ts';
import { JoinHolds } from './join-holds.ts';

export interface HoldManagerOptions extends Runtime {
  readonly view: AgentView;
  readonly onChange: () => void;
  readonly stateFolder: string;
}

export class HoldManager {
  readonly #options: HoldManagerOptions;
  readonly #file: StateFile<readonly HoldRecord[]>;
  readonly #joinHolds: JoinHolds;
  readonly #startedMs: number;
  /** Whether each hold with `whileServed` is from before the start of this agent. */
  #areInherited = true;
  #holds: readonly HoldRecord[];
  #stored: StoredConfig | null = null;

  constructor(options: HoldManagerOptions) {
    const { clock, stateFolder } = options;
    this.#options = options;
    this.#startedMs = clock.now();
    this.#file = new StateFile(options, {
      path: `${stateFolder}/holds.json`,
      name: 'holds',
      schema: holdsSchema,
      entryDepth: 1,
      consequence: 'saved holds are missing',
      readFailedCode: 'vrrp.holds_read_failed',
    });
    this.#holds = this.#file.read() ?? [];
    this.#joinHolds = new JoinHolds(options, stateFolder);
  }

  configure(stored: StoredConfig | null): void {
    const renames = findRenamedInstances(this.#stored?.config, stored?.config);
    if (this.#holds.some(({ instance }) => renames.has(instance ?? '')))
      this.#save(
        this.#holds.flatMap((held) => {
          const instance = renames.get(held.instance ?? '');
          if (instance === undefined) return held;
          // The owner may already have placed a hold under the new name.
          return this.#holds.some((other) => isSame(other, { ...held, instance })) ? [] : { ...held, instance };
        }),
      );
    this.#stored = stored;
  }

  /** Holds the instances that this director is about to join. Call this before the VRRP process gets the configuration. */
  prepareJoins(next: StoredConfig | null): void {
    // lvsctl writes the file itself if it has found the agent stopped, but the agent may have started since.
    const saved = this.#file.writeProblem === null ? this.#file.read() : undefined;
    const written = saved?.filter((hold) => !this.#holds.some((own) => isSame(own, hold))) ?? [];
    this.#holds = [...this.#holds, ...written];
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
    const hasExpired = this.#remove((held) => this.#isExpired(held), 'vrrp.hold_expired', 'has expired') > 0;
    if (this.#joinHolds.update(this.#options.view.vrrp.instances) > 0 || hasExpired) this.#options.onChange();
  }

  get requests(): Pick<HoldRequests, 'requested' | 'joining'> {
    return { requested: this.#getActiveHolds(), joining: this.#joinHolds.vrrpHolds };
  }

  /** Includes a hold that has no effect while no peer is MASTER, because it takes effect again after a failover. */
  get states(): HoldState[] {
    const wallMs = this.#options.clock.wall();
    const requested = this.#holds
      .filter((hold) => !this.#isExpired(hold))
      .map((hold) => ({ ...hold, until: hold.until <= wallMs ? null : hold.until }));
    return [...requested, ...this.#joinHolds.states];
  }

  /**
   * Keeps one instance, or all instances, from becoming MASTER on this director.
   * @param allowsUnknown - allows an instance that is not in the configuration yet
   * @throws HttpError if the instance is unknown; Error if the hold cannot be saved
   */
  hold(hold: HoldRecord, allowsUnknown = false): void {
    const { instance, owner, reason, until } = hold;
    if (!allowsUnknown && instance !== null && !listLocalInstances(this.#stored).some(({ name }) => name === instance))
      throw new HttpError('unknown_instance', `this director has no VRRP instance named ${instance}`);
    this.#save([...this.#holds.filter((held) => !isSame(held, hold)), hold]);
    const subject = instance === null ? 'all instances are' : `${instance} is`;
    const origin = reason === null ? owner : `${owner}: ${reason}`;
    this.#log(
      'vrrp.hold_placed',
      instance,
      `${subject} held as BACKUP until ${new Date(until).toISOString()} (${origin})`,
    );
    this.#areInherited &&= hold.whileServed === undefined;
    this.#options.onChange();
  }

  /**
   * Removes the holds that match the instance and the owner. null matches all.
   * @returns the number of holds removed
   * @throws if the holds cannot be saved
   */
  release(instance: string | null, owner: string | null): number {
    const matches = (held: HoldRecord) =>
      (instance ?? held.instance) === held.instance && (owner ?? held.owner) === held.owner;
    const released = this.#remove(matches, 'vrrp.hold_released', 'was ended');
    const endsJoins = owner === null || owner === JOIN_HOLD_OWNER;
    const joins = this.#joinHolds.release((name) => endsJoins && (instance ?? name) === name, 'its hold was ended');
    this.#options.onChange();
    return released + joins;
  }

  #getActiveHolds(): readonly HoldRecord[] {
    const { getMasterStatus, all } = this.#options.view.peers;
    // A MASTER that has died before this agent started never reports. A rejected message shows that it is alive.
    const hasWaited = !this.#isStarting && all.length > 0 && all.every(({ lastRejection }) => lastRejection === null);
    return this.#holds.filter((held) => {
      const status = held.whileServed && getMasterStatus(held.whileServed);
      return (
        !this.#isExpired(held) && status !== 'not served' && !(status === 'unknown' && hasWaited && this.#areInherited)
      );
    });
  }

  get #isStarting(): boolean {
    return this.#options.clock.now() - this.#startedMs < PEER_MASTER_HOLD_MS;
  }

  /** A hold with `whileServed` lasts while a peer is MASTER, which is assumed until the peers have had time to report. */
  #isExpired({ until, whileServed }: HoldRecord): boolean {
    const status = whileServed && this.#options.view.peers.getMasterStatus(whileServed);
    return until <= this.#options.clock.wall() && status !== 'served' && !(status === 'unknown' && this.#isStarting);
  }

  #remove(matches: (held: HoldRecord) => boolean, code: EventCode, outcome: string): number {
    const removed = this.#holds.filter(matches);
    if (removed.length > 0) this.#save(this.#holds.filter((held) => !removed.includes(held)));
    for (const { instance, owner } of removed)
      this.#log(code, instance, `the hold on ${instance ?? 'all instances'} placed by ${owner} ${outcome}`);
    return removed.length;
  }

  #log(code: EventCode, instance: string | null, message: string): void {
    this.#options.journal.log('notice', code, message, instance === null ? {} : { instance });
  }

  #save(holds: readonly HoldRecord[]): void {
    // A full disk still allows the removal, so the last hold does not come back after a restart.
    this.#file.write(holds.length === 0 ? undefined : holds);
    this.#holds = holds;
  }
}

function isSame(one: HoldRecord, other: HoldRecord): boolean {
  return one.instance === other.instance && one.owner === other.owner;
}
