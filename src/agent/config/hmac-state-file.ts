/**
 * Reads hmac.json, which contains the key rotation state of each VRRP instance. The supervisor writes the file and the
 * VRRP process reads it.
 */

import { readJson } from '../runtime/json-file.ts';
import { validate } from '../runtime/json-validator.ts';
import { type KeyRotations, startRotation } from '../vrrp/protocol/key-rotation.ts';
import { hmacConfigSchema, rotationStatesSchema } from './hmac-schema.ts';

export interface HmacStatePaths {
  readonly hmacState: string;
  /** Path of last-good.json, which provides the previous HMAC settings if hmac.json does not exist yet. */
  readonly lastGood: string;
}

/**
 * Reads the key rotation state from hmac.json. If hmac.json does not exist, the state is derived from last-good.json.
 * Returns undefined if neither file exists.
 * @throws if a file is unreadable or invalid
 */
export function readHmacState({ hmacState, lastGood }: HmacStatePaths): KeyRotations | undefined {
  const stored = readJson(hmacState);
  if (stored !== undefined) return validate(rotationStatesSchema, stored, hmacState);
  const lastGoodConfig = readJson(lastGood);
  if (lastGoodConfig === undefined) return undefined;
  const { instances } = validate(hmacConfigSchema, lastGoodConfig, lastGood).config;
  return Object.fromEntries(
    instances.map(({ name, hmac }) => [
      name,
      startRotation(undefined, hmac === null ? null : { mode: hmac.mode, key: hmac.key.value }),
    ]),
  );
}
