/** Schemas of overrides.json, removals.json and names.json. */
import * as z from 'zod/mini';
import { dictionary, timeSchema, weightSchema } from '../../model/config/field-schemas.ts';
import type { Override } from '../../model/table/weight-override.ts';
import type { Naming } from './name-history.ts';
import type { OverrideSet, Tombstone } from './weight-override-set.ts';

export const overridesSchema: z.ZodMiniType<readonly Override[]> = z.array(
  z.object({
    realserver: z.string(),
    service: z.nullable(z.string()),
    weight: weightSchema,
    owner: z.string(),
    reason: z.nullable(z.string()),
    since: timeSchema,
    until: z.nullable(timeSchema),
  }),
);

export const removalsSchema: z.ZodMiniType<readonly Tombstone[]> = z.array(
  z.object({ realserver: z.string(), service: z.nullable(z.string()), since: timeSchema }),
);

export interface StoredNames {
  /** The names of recent configurations. overrides.json and removals.json use the first entry. */
  readonly history: readonly Naming[];
  /**
   * A copy of the overrides with their new names. It is kept during a rename, until both overrides.json and
   * removals.json have been written. After a crash between the writes, it would otherwise be unknown which names each
   * file uses.
   */
  readonly pending?: OverrideSet | undefined;
  /**
   * The overrides that the last configuration change removed, because their names now belong to other realservers or
   * services. They are restored if a configuration with one of these hashes returns.
   */
  readonly displaced?: { readonly hashes: readonly string[]; readonly overrides: readonly Override[] } | undefined;
}

const endpointsByName = dictionary(z.array(z.string()));

export const namesSchema: z.ZodMiniType<StoredNames> = z.object({
  history: z.array(z.object({ hashes: z.array(z.string()), realservers: endpointsByName, services: endpointsByName })),
  pending: z.optional(z.object({ overrides: overridesSchema, removals: removalsSchema })),
  displaced: z.optional(z.object({ hashes: z.array(z.string()), overrides: overridesSchema })),
});
