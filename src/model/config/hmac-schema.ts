/**
 * Schemas of the HMAC settings. They are in a separate module so that the VRRP process does not have to load all
 * configuration schemas.
 */
import * as z from 'zod/mini';
import { matching, unchecked } from './field-schemas.ts';
import { HMAC_KEY_FORMAT, parseHmacKey } from './hmac-key.ts';
import type { SecretSource } from './secret-source.ts';

export const hmacKeySchema = matching((value) => !('problem' in parseHmacKey(value)), HMAC_KEY_FORMAT);
export const hmacModeSchema = z.literal(['receive', 'permissive', 'enforce']);

/** The `hmac` field of a VRRP instance. */
export const hmacSchema = z.nullable(
  z.object({
    key: z.object({ source: unchecked<SecretSource['source']>(), value: hmacKeySchema }),
    mode: hmacModeSchema,
  }),
);
