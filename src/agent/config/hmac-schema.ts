/** The shapes of how advertisements are protected: as it is stored, and as an earlier configuration has it. */
import { HMAC_KEY_FORMAT, parseHmacKey } from '../../model/config/hmac-key.ts';
import { list, matching, nullable, object, oneOf, record, type Schema, text } from '../runtime/validator.ts';
import type { KeyRotations } from '../vrrp/protocol/key-rotation.ts';

export const hmacKeySchema = matching((value) => !('problem' in parseHmacKey(value)), `a key of ${HMAC_KEY_FORMAT}`);
const mode = oneOf('receive', 'permissive', 'enforce');

const hmacSettings = nullable(object({ mode, key: hmacKeySchema }));

export const rotationStatesSchema: Schema<KeyRotations> = record(
  object({ wanted: hmacSettings, sends: hmacSettings, former: list(hmacSettings) }),
);

/** Of an instance in a configuration. */
export const hmacSchema = nullable(object({ key: object({ value: hmacKeySchema }), mode }));

/** Only what is read of it. */
export const hmacConfigSchema = object({
  config: object({ instances: list(object({ name: text, hmac: hmacSchema })) }),
});
