/**
 * Adds defaults for service fields that an older release did not store or send. The defaults preserve the old
 * behaviour. Does no I/O.
 */
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import type { StoredConfig } from './config-schema.ts';

type NewerServiceFields = Pick<ServiceConfig, 'slowStartMs' | 'failOpenShare' | 'sorry' | 'notify' | 'onlyWhenMaster'>;

const SERVICE_DEFAULTS: NewerServiceFields = {
  slowStartMs: 0,
  failOpenShare: 1,
  sorry: null,
  notify: { up: null, down: null, user: 'lvs-script' },
  onlyWhenMaster: false,
};
const QUORUM_DEFAULTS: Omit<ServiceConfig['quorum'], 'weight'> = {
  hysteresis: 0,
  up: null,
  down: null,
  onStop: 'none',
};

export function upgradeConfig(stored: StoredConfig): StoredConfig {
  return { ...stored, config: { ...stored.config, services: stored.config.services.map(upgradeService) } };
}

/** A complete service stays the same object, because the agent's caches identify a service by its object. */
function upgradeService(service: ServiceConfig): ServiceConfig {
  const hasAll = (value: object, defaults: object): boolean => Object.keys(defaults).every((key) => key in value);
  if (hasAll(service, SERVICE_DEFAULTS) && hasAll(service.quorum, QUORUM_DEFAULTS)) return service;
  return { ...SERVICE_DEFAULTS, ...service, quorum: { ...QUORUM_DEFAULTS, ...service.quorum } };
}
