/** How the advertisements of each instance are protected, on disk: the supervisor writes it, the VRRP process reads it. */

import { readJson } from '../runtime/json-file.ts';
import { validate } from '../runtime/validator.ts';
import { type KeyRotations, startRotation } from '../vrrp/protocol/key-rotation.ts';
import { hmacConfigSchema, rotationStatesSchema } from './hmac-schema.ts';

export interface HmacStatePaths {
  readonly hmacState: string;
  /** The last configuration that worked: how things were before there was such a file. */
  readonly lastGood: string;
}

/** undefined: nothing is known of before. @throws the error of a file that cannot be read or used */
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
