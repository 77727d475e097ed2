/**
 * Keeps a director that joins a running instance BACKUP until it has heard the MASTER, because VRRP may be blocked between
 * them. Such a join hold does not expire, and survives a reboot.
 */

import type { Renames } from '../../model/config/renamed-instances.ts';
import type { HoldState } from '../../model/status/agent-state.ts';
import { JOIN_HOLD_OWNER } from '../../model/status/master-role-blocked-alarm.ts';
import type { Journal } from '../runtime/journal.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import { JOINING_FILE, JOINING_FORMAT, type JoiningInstance, toJoinHold } from '../vrrp/files/joining-file.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import type { Hold } from '../vrrp/protocol/takeover-hold.ts';

export class JoinHolds {
  readonly #file: StateFile<readonly JoiningInstance[]>;
  readonly #journal: Journal;
  #joining: readonly JoiningInstance[] = [];

  constructor(runtime: Runtime, stateFolder: string) {
    this.#journal = runtime.journal;
    this.#file = new StateFile(runtime, {
      ...JOINING_FORMAT,
      path: `${stateFolder}/${JOINING_FILE}`,
      consequence: 'this director may become MASTER before it has heard the other directors',
    });
    this.reload();
  }

  /** Reads the file again. `lvsctl apply` writes it just before it sends the configuration with the new instances. */
  reload(): void {
    this.#joining = this.#file.read() ?? [];
  }

  /** Holds renamed instances under their new names too. The VRRP process uses the old names until it is configured. */
  addRenamed(renames: Renames): void {
    const added = this.#joining.flatMap((entry) => {
      const instance = renames.get(entry.instance);
      const isNeeded = instance !== undefined && !this.#joining.some((other) => other.instance === instance);
      return isNeeded ? [{ ...entry, instance }] : [];
    });
    if (added.length === 0) return;
    this.#joining = [...this.#joining, ...added];
    this.#file.write(this.#joining);
  }

  get states(): HoldState[] {
    const reason = 'no advertisement from the MASTER has arrived since this director joined';
    return this.#joining.map(({ instance, since }) => ({
      instance,
      owner: JOIN_HOLD_OWNER,
      reason,
      since,
      until: null,
    }));
  }

  get vrrpHolds(): Hold[] {
    return this.#joining.map(toJoinHold);
  }

  /**
   * Ends the holds of the instances that have heard a MASTER, or that were MASTER already.
   * @returns the number of holds that ended
   */
  update(reports: readonly InstanceReport[]): number {
    const hasJoined = (instance: string): boolean =>
      reports.some(
        ({ name, state, advertsReceived }) => name === instance && (advertsReceived > 0 || state === 'MASTER'),
      );
    return this.release(hasJoined, 'it has joined the other directors');
  }

  /** @returns the number of holds that ended */
  release(matches: (instance: string) => boolean, cause: string): number {
    const released = this.#joining.filter(({ instance }) => matches(instance));
    if (released.length === 0) return 0;
    this.#joining = this.#joining.filter((entry) => !released.includes(entry));
    this.#file.write(this.#joining);
    for (const { instance } of released)
      this.#journal.log('notice', 'vrrp.hold_released', `${instance} may become MASTER: ${cause}`, { instance });
    return released.length;
  }
}
