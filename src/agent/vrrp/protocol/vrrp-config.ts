/** The part of the configuration that the VRRP process needs. Its size does not depend on the services. */
import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';

export interface VrrpConfig extends Pick<Config, 'directors' | 'scripts' | 'instances' | 'syncGroups'> {
  /** The routes to these addresses decide the prefix length of a VIP. */
  readonly realservers: readonly { readonly rips: readonly Address[] }[];
  /** Only whether there is a service matters. */
  readonly services: { readonly length: number };
}

export function toVrrpConfig(config: Config, self: string): VrrpConfig {
  const { directors, scripts, instances, syncGroups } = selectDirectorConfig({ ...config, services: [] }, self);
  // Release 0.1.0 stored no realservers.
  const realservers = (config.realservers ?? []).map(({ rips }) => ({ rips }));
  return { directors, scripts, instances, syncGroups, realservers, services: { length: config.services.length } };
}
