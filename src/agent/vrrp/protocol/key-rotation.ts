/**
 * How the advertisements of an instance are protected, and how that changes while directors get another configuration one after
 * another. Whoever has it already goes on sending as before and believes both, until all others have it too; then it sends as the
 * configuration says, and when the former kind has not been heard for a while, only that is believed. So a new key, or signing
 * that begins or ends, loses no advertisement, and nobody falls silent. Pure.
 */
import { type HmacKey, parseHmacKey } from '../../../model/config/hmac-key.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';

/** null: none, nothing is signed. The modes are keepalived's. */
export type HmacSettings = {
  /** receive: believes signed ones, too; permissive: sends them; enforce: believes no other. */
  readonly mode: 'receive' | 'permissive' | 'enforce';
  readonly key: string;
} | null;

export interface KeyRotation {
  /** What the configuration says. */
  readonly wanted: HmacSettings;
  /** What is sent: all who listen understand it. */
  readonly sends: HmacSettings;
  /** What others may still send. */
  readonly former: readonly HmacSettings[];
}

/** By instance. */
export type KeyRotations = Readonly<Record<string, KeyRotation>>;

/** @param before of the configuration before; undefined: there was none */
export function startRotation(before: KeyRotation | undefined, wanted: HmacSettings): KeyRotation {
  if (before === undefined) return { wanted, sends: wanted, former: [] };
  if (isSameSettings(before.wanted, wanted)) return before;
  const former = [...before.former, before.wanted].filter((candidate) => !isSameSettings(candidate, wanted));
  return { wanted, sends: before.sends, former };
}

/** Everybody understands what is wanted. */
export function switchToWantedKey(rotation: KeyRotation): KeyRotation {
  return { ...rotation, sends: rotation.wanted };
}

/** Nobody sends anything else any more. */
export function finishRotation(rotation: KeyRotation): KeyRotation {
  return { ...rotation, sends: rotation.wanted, former: [] };
}

export function isSendingWantedKey({ wanted, sends }: KeyRotation): boolean {
  return isSameSettings(wanted, sends);
}

/** What is believed, the wanted first. */
export function listAcceptedSettings({ wanted, former }: KeyRotation): readonly HmacSettings[] {
  return [wanted, ...former];
}

/** What to sign with; null: nothing is signed. */
export function getSigningKey({ sends }: KeyRotation): HmacKey | null {
  return sends === null || sends.mode === 'receive' ? null : getHmacKey(sends);
}

/** null: of a protection without a key, or with none that can be used. */
export function getHmacKey(settings: HmacSettings): HmacKey | null {
  const key = settings === null ? null : parseHmacKey(settings.key);
  return key === null || 'problem' in key ? null : key;
}

function isSameSettings(item: HmacSettings, other: HmacSettings): boolean {
  return item?.mode === other?.mode && item?.key === other?.key;
}

/** Of an instance as it is configured. */
export function getHmacSettings({ hmac }: Pick<InstanceConfig, 'hmac'>): HmacSettings {
  return hmac === null ? null : { mode: hmac.mode, key: hmac.key.value };
}

/** Whether one signed with `key` (null: unsigned) is believed for the sake of those that have not changed yet only. */
export function isFormerKey({ wanted }: KeyRotation, key: HmacKey | null): boolean {
  if (wanted === null) return key !== null;
  if (key === null) return wanted.mode === 'enforce';
  return String(getHmacKey(wanted)?.bytes) !== String(key.bytes);
}
