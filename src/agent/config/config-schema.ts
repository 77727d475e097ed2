/**
 * Schema of the document that lvsctl sends and the agent stores: a configuration with its generation number and hash.
 */
import * as z from 'zod/mini';
import { configSchema } from '../../model/config/config.ts';
import { type Infer, integer, matching, nameSchema } from '../../model/config/field-schemas.ts';

export const storedConfigSchema = z
  .object({
    generation: integer(0, Number.MAX_SAFE_INTEGER),
    hash: matching((value) => /^[\w:-]{1,128}$/.test(value), 'a hash'),
    /** This director's name in `config.directors`. */
    self: nameSchema,
    config: configSchema,
  })
  .check(
    z.refine(({ self, config }) => config.directors.some(({ name }) => name === self), {
      error: 'the name of a director in this configuration',
      path: ['self'],
    }),
  );

/** The body of `PUT /v1/config` and the content of config.json. */
export type StoredConfig = Infer<typeof storedConfigSchema>;
