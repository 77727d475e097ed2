/**
 * Reads hmac.json, which contains the key rotation state of each VRRP instance. The supervisor writes the file and the
 * VRRP process reads it.
 */

import type { FileSystem } from '../../runtime/json-file.ts';
import { validate } from '../../runtime/json-validator.ts';
import { readStateFile } from '../../runtime/state-file.ts';
import { type KeyRotations, startRotation } from '../protocol/key-rotation.ts';
import { hmacConfigSchema, ROTATIONS_FORMAT } from './hmac-schema.ts';
import { readWithoutServices } from './vrrp-config-file.ts';

export interface HmacStatePaths {
  readonly hmacState: string;
  /** Path of last-good.json, which provides the previous HMAC settings if hmac.json does not exist yet. */
  readonly lastGood: string;
}

/**
 * Reads the key rotation state from hmac.json. If hmac.json does not exist, the state is derived from last-good.json.
 * Returns undefined if neither file exists. Invalid entries are left out. The files are not changed, because only the
 * supervisor may rename a damaged file (see runtime/set-aside-files.ts).
 * @throws if nothing in a file is valid
 */
export function readHmacState(fs: FileSystem, { hmacState, lastGood }: HmacStatePaths): KeyRotations | undefined {
  const { value, problem } = readStateFile(fs, hmacState, ROTATIONS_FORMAT);
  if (value !== undefined) return value;
  if (problem !== null) throw new Error(`cannot read ${hmacState}: ${problem}`);
  const lastGoodConfig = readWithoutServices(fs, lastGood);
  if (lastGoodConfig === undefined) return undefined;
  const { instances } = validate(hmacConfigSchema, lastGoodConfig, lastGood).config;
  return Object.fromEntries(
    instances.map(({ name, hmac }) => [
      name,
      startRotation(undefined, hmac === null ? null : { mode: hmac.mode, key: hmac.key.value }),
    ]),
  );
}
