/**
 * HMAC key rotation. Directors receive a new configuration one at a time, so a change of key or mode has three phases:
 * 1. A director that has the new settings still sends with the old settings, and accepts both.
 * 2. When all directors have the new settings, the director sends with the new settings.
 * 3. When no peer has used the old settings for a while, the director accepts only the new settings.
 *
 * No advertisement is dropped when the key changes or when signing is turned on or off. Does no I/O.
 */
import { type HmacKey, parseHmacKey } from '../../../model/config/hmac-key.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';

/** The HMAC settings of an instance, or null if HMAC is off. The modes are the same as in keepalived. */
export type HmacSettings = {
  /**
   * - `receive`: sends unsigned advertisements, and accepts signed and unsigned ones.
   * - `permissive`: sends signed advertisements, and accepts signed and unsigned ones.
   * - `enforce`: sends signed advertisements, and accepts only signed ones.
   */
  readonly mode: 'receive' | 'permissive' | 'enforce';
  readonly key: string;
} | null;

export interface KeyRotation {
  readonly wanted: HmacSettings;
  /** The HMAC settings that this director sends with. All peers accept these settings. */
  readonly sends: HmacSettings;
  /** Earlier HMAC settings that are still accepted, because peers may still send with them. */
  readonly former: readonly HmacSettings[];
}

/** The key rotation state of each instance, keyed by instance name. */
export type KeyRotations = Readonly<Record<string, KeyRotation>>;

/**
 * Returns the key rotation state for a new configuration (phase 1 of a key change).
 * @param before - the rotation state under the previous configuration, or undefined if there was none
 */
export function startRotation(before: KeyRotation | undefined, wanted: HmacSettings): KeyRotation {
  if (before === undefined) return { wanted, sends: wanted, former: [] };
  if (isSameSettings(before.wanted, wanted)) return before;
  const former = [...before.former, before.wanted].filter((candidate) => !isSameSettings(candidate, wanted));
  return { wanted, sends: before.sends, former };
}

/**
 * Starts sending with the configured HMAC settings. This is phase 2 of a key change, when all peers accept those
 * settings.
 */
export function switchToWantedKey(rotation: KeyRotation): KeyRotation {
  return { ...rotation, sends: rotation.wanted };
}

/**
 * Stops accepting the earlier HMAC settings. This is phase 3 of a key change, when no peer uses those settings any
 * more.
 */
export function finishRotation(rotation: KeyRotation): KeyRotation {
  return { ...rotation, sends: rotation.wanted, former: [] };
}

export function isSendingWantedKey({ wanted, sends }: KeyRotation): boolean {
  return isSameSettings(wanted, sends);
}

/** Returns all accepted settings, the configured ones first. */
export function listAcceptedSettings({ wanted, former }: KeyRotation): readonly HmacSettings[] {
  return [wanted, ...former];
}

/** Returns the key that signs outgoing advertisements, or null if advertisements are sent unsigned. */
export function getSigningKey({ sends }: KeyRotation): HmacKey | null {
  return sends === null || sends.mode === 'receive' ? null : getHmacKey(sends);
}

/** Returns the parsed HMAC key, or null if HMAC is off or the key is invalid. */
export function getHmacKey(settings: HmacSettings): HmacKey | null {
  const key = settings === null ? null : parseHmacKey(settings.key);
  return key === null || 'problem' in key ? null : key;
}

function isSameSettings(settings: HmacSettings, other: HmacSettings): boolean {
  return settings?.mode === other?.mode && settings?.key === other?.key;
}

export function getHmacSettings({ hmac }: Pick<InstanceConfig, 'hmac'>): HmacSettings {
  return hmac === null ? null : { mode: hmac.mode, key: hmac.key.value };
}

/**
 * Whether a packet is valid only under the HMAC settings of an earlier configuration, which are still accepted during a
 * key change.
 * @param key - the key that signed the packet, or null if the packet is unsigned
 */
export function isFormerKey({ wanted }: KeyRotation, key: HmacKey | null): boolean {
  if (wanted === null) return key !== null;
  if (key === null) return wanted.mode === 'enforce';
  return String(getHmacKey(wanted)?.bytes) !== String(key.bytes);
}
