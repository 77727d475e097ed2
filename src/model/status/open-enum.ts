/** Schemas for enumerations in the agent's output. They accept unknown values, because a later release may add some. */
import { z } from 'zod';

/** Accepts any string. The known values appear in the JSON Schema and in the type. */
export function openEnum<const Value extends string>(
  known: readonly [Value, ...Value[]],
): z.ZodType<OpenValue<Value>, OpenValue<Value>> {
  return z.union([z.enum(known), z.string()]);
}

/** The intersection keeps TypeScript from reducing the known values to `string`. */
type OpenValue<Value> = Value | (string & Record<never, never>);
