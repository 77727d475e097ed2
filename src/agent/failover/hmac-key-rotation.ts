/**
 * Rotates the HMAC settings of VRRP advertisements one director at a time. Until all directors report the same
 * configuration, this director keeps accepting the old key. It also keeps signing advertisements in a way that its
 * peers accept.
 */

import { findRenamedInstances, withRenamedKeys } from '../../model/config/renamed-instances.ts';
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import { type Finding, hostFinding } from '../../model/finding.ts';
import type { EventCode } from '../../model/status/event-code.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import { listLocalInstances } from '../decisions/local-instances.ts';
import { hasConfig } from '../peer-sync/peer-state.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import { ROTATIONS_FORMAT } from '../vrrp/files/hmac-schema.ts';
import { type HmacStatePaths, readHmacState } from '../vrrp/files/hmac-state-file.ts';
import {
  finishRotation,
  getHmacSettings,
  getSigningKey,
  isSendingWantedKey,
  type KeyRotation,
  type KeyRotations,
  startRotation,
  switchToWantedKey,
} from '../vrrp/protocol/key-rotation.ts';
import type { ToVrrp } from '../vrrp/protocol/supervisor-messages.ts';

/** An old key is accepted until all directors have had the same configuration, and none has used it, for this long. */
const RETIRE_DELAY_MS = 60_000;
/** The same with an unmanaged router, whose key must be changed by hand. */
const RETIRE_DELAY_FOREIGN_MS = 600_000;
/** An unfinished rotation raises an alarm after this time, within which `lvsctl apply` should finish. */
const SYNC_TIMEOUT_MS = 60_000;

export interface KeyRotatorOptions extends Runtime {
  readonly paths: HmacStatePaths;
  readonly view: AgentView;
  readonly send: (message: ToVrrp) => unknown;
}

export class KeyRotator {
  readonly #options: KeyRotatorOptions;
  readonly #file: StateFile<KeyRotations>;
  #states: KeyRotations;
  #stored: StoredConfig | null = null;
  /** When each instance's rotation state last changed, in monotonic ms. */
  readonly #changedAtMs = new Map<string, number>();

  constructor(options: KeyRotatorOptions) {
    this.#options = options;
    this.#file = new StateFile(options, {
      ...ROTATIONS_FORMAT,
      path: options.paths.hmacState,
      consequence: 'previous HMAC settings may no longer be accepted',
      readFailedCode: 'vrrp.hmac_read_failed',
      writeFailedCode: 'vrrp.hmac_write_failed',
      onSavedLate: () => options.send({ type: 'protections' }),
    });
    this.#states = this.#file.read() ?? this.#readFromLastGood();
  }

  /** Call this before the VRRP process gets the configuration. */
  configure(stored: StoredConfig | null): void {
    const renames = findRenamedInstances(this.#stored?.config, stored?.config);
    this.#stored = stored;
    if (renames.size > 0) this.#save(withRenamedKeys(this.#states, renames));
    for (const { name } of listLocalInstances(this.#stored))
      this.#changedAtMs.getOrInsert(name, this.#options.clock.now());
    this.#update((state, instance) => startRotation(state, getHmacSettings(instance)));
  }

  /** Signs with the new key once all directors have confirmed it, and later retires the old key. */
  advance(): void {
    const { view } = this.#options;
    // A director that goes back must not have used the new key. Its peers wait too, because it reports the old generation.
    if (view.isOnTrial || view.stored !== this.#stored) return;
    this.#update((state, instance) => {
      if (state === undefined) return startRotation(undefined, getHmacSettings(instance));
      if (!isSendingWantedKey(state))
        return this.#findOutdatedPeers(instance).length === 0 ? switchToWantedKey(state) : state;
      return state.former.length > 0 && this.#canRetireOldKeys(instance) ? finishRotation(state) : state;
    });
  }

  alarms(): Finding[] {
    const nowMs = this.#options.clock.now();
    return listLocalInstances(this.#stored).flatMap((instance) => {
      const state = this.#states[instance.name];
      const sinceMs = this.#changedAtMs.get(instance.name) ?? nowMs;
      if (state === undefined || isSendingWantedKey(state) || nowMs - sinceMs < SYNC_TIMEOUT_MS) return [];
      const missing = this.#findOutdatedPeers(instance);
      return [
        hostFinding(
          'agent.key_rotation',
          `${instance.name}: the HMAC change is stuck and advertisements are still ${describeSigning(state)}: ${missing.join(' and ')} has not reported the new configuration`,
          `run \`lvsctl apply\` on all directors`,
        ),
      ];
    });
  }

  #update(next: (state: KeyRotation | undefined, instance: InstanceConfig) => KeyRotation): void {
    const before = this.#states;
    const entries = listLocalInstances(this.#stored).map((own) => [own.name, next(before[own.name], own)] as const);
    const changed = entries.filter(([name, state]) => before[name] !== state);
    if (changed.length === 0 && entries.length === Object.keys(before).length) return;
    for (const [name, state] of changed) this.#logChange(name, before[name], state);
    this.#save(Object.fromEntries(entries));
  }

  #save(states: KeyRotations): void {
    this.#states = states;
    this.#file.write(states);
    this.#options.send({ type: 'protections' });
  }

  #logChange(instance: string, before: KeyRotation | undefined, after: KeyRotation): void {
    const { clock, journal } = this.#options;
    this.#changedAtMs.set(instance, clock.now());
    if (before === undefined) return;
    const log = (code: EventCode, message: string): void =>
      journal.log('notice', code, `${instance}: ${message}`, { instance });
    if (isSendingWantedKey(before) && !isSendingWantedKey(after))
      log(
        'vrrp.hmac_change_pending',
        `advertisements stay ${describeSigning(after)} until all directors have the new configuration`,
      );
    if (!isSendingWantedKey(before) && isSendingWantedKey(after))
      log('vrrp.hmac_changed', `advertisements are now ${describeSigning(after)}`);
    if (before.former.length > 0 && after.former.length === 0)
      log('vrrp.hmac_old_retired', 'advertisements with the old HMAC settings are no longer accepted');
  }

  #canRetireOldKeys({ name, foreignPeers }: InstanceConfig): boolean {
    const { clock, view } = this.#options;
    const delayMs = foreignPeers.length > 0 ? RETIRE_DELAY_FOREIGN_MS : RETIRE_DELAY_MS;
    const formerAt = view.vrrp.instances.find((report) => report.name === name)?.hmac?.formerAt ?? null;
    const sinceMs = this.#changedAtMs.get(name) ?? clock.now();
    return clock.now() - sinceMs >= delayMs && (formerAt === null || clock.wall() - formerAt >= delayMs);
  }

  /** Returns the instance's other directors that have not reported this configuration yet. */
  #findOutdatedPeers({ speakers }: InstanceConfig): string[] {
    const stored = this.#stored;
    const others = speakers.map(({ director }) => director).filter((director) => director !== stored?.self);
    const updated = this.#options.view.peers.all.filter((peer) => stored !== null && hasConfig(peer, stored));
    return others.filter((name) => !updated.some(({ director }) => director === name));
  }

  #readFromLastGood(): KeyRotations {
    const { fs, paths, journal } = this.#options;
    try {
      return readHmacState(fs, paths) ?? {};
    } catch (error) {
      const message = `cannot read the previous HMAC settings, using only the configured ones: ${(error as Error).message}`;
      journal.log('error', 'vrrp.hmac_read_failed', message);
      return {};
    }
  }
}

function describeSigning(state: KeyRotation): string {
  const key = getSigningKey(state);
  return key === null ? 'unsigned' : `signed with key ${key.id}`;
}
