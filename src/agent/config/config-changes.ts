/** Builds a whole configuration from the body of `PUT /v1/config`. Does no I/O. */
import * as z from 'zod/mini';
import { HttpError } from '../runtime/http-error.ts';
import { validate } from '../runtime/json-validator.ts';
import { type StoredConfig, storedConfigSchema } from './config-schema.ts';

const changesSchema = z.object({ base: z.string(), config: z.object({ services: z.array(z.unknown()) }) });

/**
 * Validates a request. If it has the field `base`, each name in its list of services stands for that service of the
 * active configuration. These stay the same objects, so that the agent need not validate or plan them again.
 * @throws HttpError or ValidationError
 */
export function parseConfigRequest(body: unknown, active: StoredConfig | null): StoredConfig {
  if (typeof body !== 'object' || body === null || !('base' in body))
    return validate(storedConfigSchema, body, 'config');
  const { base, ...request } = validate(changesSchema, body, 'config');
  if (active?.hash !== base)
    throw new HttpError('stale_generation', 'the changes refer to a configuration that is not the active one');
  const listed = request.config.services;
  const changed = listed.filter((service) => typeof service !== 'string');
  const next = validate(storedConfigSchema, { ...request, config: { ...request.config, services: changed } }, 'config');
  const kept = new Map(active.config.services.map((service) => [service.name, service]));
  const validated = next.config.services.values();
  const services = listed.map((entry) => {
    const service = typeof entry === 'string' ? kept.get(entry) : validated.next().value;
    if (service === undefined) throw new HttpError('unknown_service', `unknown service ${JSON.stringify(entry)}`);
    return service;
  });
  return { ...next, config: { ...next.config, services } };
}
