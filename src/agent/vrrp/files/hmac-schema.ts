/** Schemas of the HMAC settings for VRRP advertisements, in hmac.json and in a configuration. */
import * as z from 'zod/mini';
import { dictionary } from '../../../model/config/field-schemas.ts';
import { hmacKeySchema } from '../../../model/config/hmac-key.ts';
import type { StateFormat } from '../../runtime/state-format.ts';
import type { KeyRotations } from '../protocol/key-rotation.ts';

const hmacModeSchema = z.literal(['receive', 'permissive', 'enforce']);
const hmacSchema = z.nullable(z.object({ key: z.object({ value: hmacKeySchema }), mode: hmacModeSchema }));
const hmacSettings = z.nullable(z.object({ mode: hmacModeSchema, key: hmacKeySchema }));

/**
 * Schema of the rotation state of the HMAC keys that sign VRRP advertisements. Each instance has the configured
 * settings (`wanted`), the settings it currently signs with (`sends`), and old settings that it still accepts
 * (`former`).
 */
const rotationSchema = z.object({ wanted: hmacSettings, sends: hmacSettings, former: z.array(hmacSettings) });

export const ROTATIONS_FORMAT: StateFormat<KeyRotations> = {
  name: 'rotations',
  schema: dictionary(rotationSchema),
  entryDepth: 1,
  entryFields: Object.keys(rotationSchema.shape),
};

/** Schema of the HMAC fields of a stored configuration. Other fields are not validated. */
export const hmacConfigSchema = z.object({
  config: z.object({ instances: z.array(z.object({ name: z.string(), hmac: hmacSchema })) }),
});
