/** Schemas of the HMAC settings for VRRP advertisements, in hmac.json and in a configuration. */
import { HMAC_KEY_FORMAT, parseHmacKey } from '../../model/config/hmac-key.ts';
import { list, matching, nullable, object, oneOf, record, type Schema, text } from '../runtime/validator.ts';
import type { KeyRotations } from '../vrrp/protocol/key-rotation.ts';

export const hmacKeySchema = matching((value) => !('problem' in parseHmacKey(value)), HMAC_KEY_FORMAT);
const mode = oneOf('receive', 'permissive', 'enforce');

const hmacSettings = nullable(object({ mode, key: hmacKeySchema }));

/** For each instance: the configured settings, the settings in use for sending, and the old ones that are still accepted. */
export const rotationStatesSchema: Schema<KeyRotations> = record(
  object({ wanted: hmacSettings, sends: hmacSettings, former: list(hmacSettings) }),
);

/** The `hmac` field of an instance in a configuration. */
export const hmacSchema = nullable(object({ key: object({ value: hmacKeySchema }), mode }));

/** The HMAC fields of a stored configuration. Other fields are not validated. */
export const hmacConfigSchema = object({
  config: object({ instances: list(object({ name: text, hmac: hmacSchema })) }),
});
