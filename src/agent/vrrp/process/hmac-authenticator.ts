/**
 * Signs outgoing advertisements and verifies incoming ones, for all instances. This class stores the keys, clocks and
 * per-sender state. The algorithms themselves are in key-rotation.ts, hmac-verification.ts, replay-protection.ts and
 * hmac-signing-clock.ts.
 */
import { createHmac, createSecretKey, type KeyObject } from 'node:crypto';
import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { getHmacWindowMs, type HmacKey } from '../../../model/config/hmac-key.ts';
import { type Renames, renameKeys } from '../../../model/config/renamed-instances.ts';
import type { Clock } from '../../kernel/clock.ts';
import { buildTrailer, type HmacSha256 } from '../../wire/vrrp-hmac.ts';
import { nextSequence, type SigningClock } from '../protocol/hmac-signing-clock.ts';
import { verifyHmac } from '../protocol/hmac-verification.ts';
import {
  getHmacKey,
  getHmacSettings,
  getSigningKey,
  isFormerKey,
  isSendingWantedKey,
  type KeyRotation,
  type KeyRotations,
  listAcceptedSettings,
  startRotation,
} from '../protocol/key-rotation.ts';
import type { Acceptance, Authenticate } from '../protocol/packet-validation.ts';
import {
  type ClockTolerance,
  getSetBackThresholdMs,
  restoreSenderState,
  type SenderState,
} from '../protocol/replay-protection.ts';
import type { HmacReport } from '../protocol/supervisor-messages.ts';
import type { ClockOffsetStore, ClockOffsets } from './hmac-clock-offset-store.ts';
import type { Log } from './journal-log.ts';
import { PacedTask, type TaskTiming } from './paced-task.ts';
import type { Sign } from './raw-sockets.ts';

/**
 * The clock offsets for the timestamps in signed advertisements are saved to a file every 10 s. They are saved
 * immediately when one changes by 500 ms or more.
 */
const [SAVE_INTERVAL_MS, SAVE_ON_DRIFT_MS] = [10_000, 500] as const;
const MAX_SAVING_CPU_SHARE = 0.02;

/** Node needs longer to check a key that is given as bytes than to compute the HMAC. */
const keyObjects = new WeakMap<Uint8Array, KeyObject>();

const hmac: HmacSha256 = (key, bytes) => {
  const keyObject = keyObjects.get(key) ?? createSecretKey(key);
  keyObjects.set(key, keyObject);
  return createHmac('sha256', keyObject).update(bytes).digest();
};

interface InstanceHmacState {
  rotation: KeyRotation;
  keys: readonly HmacKey[];
  signing: HmacKey | null;
  tolerance: ClockTolerance;
  /** True if lvsctl manages all peers. */
  allPeersManaged: boolean;
  clock: SigningClock | undefined;
  readonly senders: Map<Address, SenderState>;
  /**
   * When this instance last accepted an advertisement from a peer that still uses the HMAC key or mode of an earlier
   * configuration (CLOCK_MONOTONIC ms).
   */
  formerKeySeenMs: number | null;
}

export class HmacAuthenticator {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #offsetStore: ClockOffsetStore | undefined;
  readonly #instances = new Map<string, InstanceHmacState>();
  readonly #saving: PacedTask;
  #stored: KeyRotations = {};
  #savedAtMs = Number.NEGATIVE_INFINITY;
  /**
   * The clock offsets (advertisement timestamp minus local monotonic time) that were last written to the file, keyed by
   * instance and source address.
   */
  readonly #savedOffsets = new Map<string, number>();

  constructor(timing: TaskTiming & { readonly clock: Clock }, log: Log, offsetStore: ClockOffsetStore | undefined) {
    this.#clock = timing.clock;
    this.#saving = new PacedTask(timing, MAX_SAVING_CPU_SHARE, () => this.#saveOffsets());
    this.#log = log;
    this.#offsetStore = offsetStore;
  }

  /**
   * Updates the HMAC settings of each instance from the configuration. An instance that was removed keeps its state
   * until {@link retainOnly} is called, so that its final advertisement is still signed.
   */
  configure(config: Pick<Config, 'instances'>, self: string): void {
    const hasNew = config.instances.some(({ name }) => !this.#instances.has(name));
    const saved = hasNew ? this.#offsetStore?.read(this.#clock.now()) : undefined;
    for (const instance of config.instances) {
      if (!instance.speakers.some(({ director }) => director === self)) continue;
      const { name, advertIntervalMs: intervalMs, foreignPeers } = instance;
      const before = this.#stored[name] ?? this.#instances.get(name)?.rotation;
      const state = this.#instances.get(name) ?? this.#createState(name, saved);
      const windowMs = getHmacWindowMs(intervalMs);
      state.allPeersManaged = foreignPeers.length === 0;
      state.tolerance = { windowMs, intervalMs, setBackMs: getSetBackThresholdMs(state.allPeersManaged, windowMs) };
      this.#instances.set(name, state);
      this.#applyRotation(name, state, startRotation(before, getHmacSettings(instance)));
    }
  }

  /**
   * Sets which HMAC keys each running instance signs with and accepts. The supervisor stores this state during a key
   * change. The state is also remembered for later configurations.
   */
  setKeyRotations(rotations: KeyRotations): void {
    this.#stored = rotations;
    for (const [name, state] of this.#instances) {
      const stored = rotations[name];
      if (stored !== undefined) this.#applyRotation(name, state, startRotation(stored, state.rotation.wanted));
    }
  }

  /** Keeps the keys, the signing clock and the replay protection of renamed instances. */
  rename(renames: Renames): void {
    renameKeys(this.#instances, renames);
  }

  /** Removes the state of every instance that is not in `instances`. */
  retainOnly(instances: ReadonlySet<string>): void {
    for (const name of this.#instances.keys()) if (!instances.has(name)) this.#instances.delete(name);
  }

  readonly authenticate: Authenticate = (instance, signed) => {
    const state = this.#instances.get(instance);
    if (state === undefined || state.keys.length === 0) return undefined;
    const { keys, rotation, tolerance, senders } = state;
    const acceptsUnsigned = listAcceptedSettings(rotation).some(
      (candidate) => candidate === null || candidate.mode !== 'enforce',
    );
    const policy = { keys, unsigned: acceptsUnsigned ? 'accept' : 'reject', tolerance, senders } as const;
    return verifyHmac(signed, policy, this.#readClocks(), hmac);
  };

  /** Updates the sender's replay protection state after a packet has been validated. */
  recordPacket(source: Address, accepted: Exclude<Acceptance, { verdict: 'foreign' }>): void {
    const state = this.#instances.get(accepted.instance);
    if (state === undefined || state.keys.length === 0) return;
    const sender = accepted.verdict === 'accepted' ? accepted.signed?.sender : accepted.sender;
    if (sender !== undefined) state.senders.set(source, sender);
    if (accepted.verdict === 'dropped' || accepted.signed === undefined) return;
    if (isFormerKey(state.rotation, accepted.signed.key)) state.formerKeySeenMs = this.#clock.now();
    if (sender !== undefined) this.#saveOffsetIfDue(`${accepted.instance} ${source}`, sender.offsetMs);
  }

  readonly sign: Sign = (instance, source) => {
    const state = this.#instances.get(instance);
    const key = state?.signing;
    if (state === undefined || key === undefined || key === null) return undefined;
    return (message) => {
      const next = nextSequence(state.clock, this.#readClocks(), state.tolerance.windowMs, state.allPeersManaged);
      state.clock = next.clock;
      this.#saveOffsetIfDue(instance, next.clock.offsetMs);
      return buildTrailer(message, { source, keyId: key.id, key: key.bytes, sequence: next.sequence }, hmac);
    };
  };

  /**
   * Returns the HMAC status of an instance, or null if the instance does not use HMAC.
   * @param offsetMs - wall-clock time minus monotonic time
   */
  report(instance: string, offsetMs: number): HmacReport | null {
    const state = this.#instances.get(instance);
    if (state === undefined || state.keys.length === 0) return null;
    const { rotation, signing, formerKeySeenMs } = state;
    return {
      mode: rotation.wanted?.mode ?? 'off',
      keyId: getHmacKey(rotation.wanted)?.id ?? null,
      signsWith: signing?.id ?? null,
      agreed: isSendingWantedKey(rotation),
      settled: rotation.former.length === 0,
      formerAt: formerKeySeenMs === null ? null : Math.round(formerKeySeenMs + offsetMs),
    };
  }

  /**
   * Updates the saved clock offsets one last time, so that a restarted VRRP process can continue the timestamps of
   * signed advertisements.
   */
  stop(): void {
    this.#saving.cancel();
    if (this.#savedAtMs !== Number.NEGATIVE_INFINITY) this.#saveOffsets();
  }

  #applyRotation(name: string, state: InstanceHmacState, rotation: KeyRotation): void {
    const signing = getSigningKey(rotation);
    if (state.signing?.id !== signing?.id && (state.signing !== null || signing !== null))
      this.#log(
        'notice',
        `${name} ${signing === null ? 'now sends unsigned advertisements' : `signs with key ${signing.id}`}`,
        {
          instance: name,
        },
      );
    state.rotation = rotation;
    state.signing = signing;
    state.keys = listAcceptedSettings(rotation).flatMap((settings) => getHmacKey(settings) ?? []);
  }

  /**
   * Creates the state for signing and verifying an instance's advertisements. After a restart, their timestamps
   * continue from the clock offsets that the previous VRRP process saved.
   */
  #createState(name: string, saved: ClockOffsets | undefined): InstanceHmacState {
    const own = saved?.signing[name];
    const senders = Object.entries(saved?.senders[name] ?? {}).map(
      ([source, offsetMs]) => [source as Address, restoreSenderState(offsetMs, saved?.atMs ?? 0)] as const,
    );
    return {
      rotation: { wanted: null, sends: null, former: [] },
      keys: [],
      signing: null,
      tolerance: { windowMs: 0, intervalMs: 0, setBackMs: 0 },
      allPeersManaged: true,
      clock: own === undefined || saved === undefined ? undefined : { offsetMs: own, atMs: saved.atMs, last: null },
      senders: new Map(senders),
      formerKeySeenMs: null,
    };
  }

  #readClocks(): { readonly nowMs: number; readonly wallMs: number } {
    return { nowMs: this.#clock.now(), wallMs: this.#clock.wall() };
  }

  #saveOffsetIfDue(key: string, offsetMs: number): void {
    if (this.#offsetStore === undefined) return;
    const nowMs = this.#clock.now();
    const driftMs = Math.abs(offsetMs - (this.#savedOffsets.get(key) ?? Number.POSITIVE_INFINITY));
    if (nowMs - this.#savedAtMs < SAVE_INTERVAL_MS && driftMs < SAVE_ON_DRIFT_MS) return;
    this.#savedOffsets.set(key, offsetMs);
    this.#savedAtMs = nowMs;
    this.#saving.request();
  }

  #saveOffsets(): void {
    this.#savedAtMs = this.#clock.now();
    const signing: Record<string, number> = {};
    const senders: Record<string, Record<string, number>> = {};
    for (const [name, state] of this.#instances) {
      if (state.clock !== undefined) signing[name] = state.clock.offsetMs;
      const known = [...state.senders].filter(([, { lastSequence }]) => lastSequence !== null);
      senders[name] = Object.fromEntries(known.map(([source, { offsetMs }]) => [source, offsetMs]));
    }
    this.#offsetStore?.write({ atMs: this.#savedAtMs, signing, senders });
  }
}
