/** Schemas of overrides.json, removals.json and table.json. */
import type { Override } from '../ipvs/table/override.ts';
import type { Tombstone } from '../ipvs/table/override-set.ts';
import type { TableOwnership } from '../ipvs/table/ownership.ts';
import { decimal, flag, integer, list, nullable, object, record, type Schema, text } from '../runtime/validator.ts';

const time = decimal(0, Number.MAX_SAFE_INTEGER);

export const ownershipSchema: Schema<TableOwnership> = record(
  object({ drain: object({ timeoutMs: time, waitForPersistent: flag }), leaving: record(time) }),
);

/** IPVS weights range from 0 to 2³¹ − 1. */
export const weight = integer(0, 2_147_483_647);

export const overridesSchema: Schema<readonly Override[]> = list(
  object({
    realserver: text,
    service: nullable(text),
    weight,
    owner: text,
    reason: nullable(text),
    since: time,
    until: nullable(time),
  }),
);

export const removalsSchema: Schema<readonly Tombstone[]> = list(
  object({ realserver: text, service: nullable(text), since: time }),
);
