/** Lists the VRRP instances that this director takes part in. */
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import type { StoredConfig } from '../config/config-schema.ts';

export function listLocalInstances(stored: StoredConfig | null): InstanceConfig[] {
  return stored?.config.instances.filter(({ speakers }) => speakers.some((own) => own.director === stored.self)) ?? [];
}
