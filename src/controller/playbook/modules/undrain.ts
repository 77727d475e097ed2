/** Gives realservers their weight back at every director, as `lvsctl undrain`. */
import { defineClusterModule } from '../definition/module.ts';

export const undrain = defineClusterModule({
  name: 'undrain',
  arguments: {
    services: { type: 'list' },
    /** Only what was drained for this reason. */
    reason: { type: 'str' },
  },
  run: ({ services, reason }, { check, hosts, cluster }) =>
    cluster.undrain(hosts, { services: services ?? null, reason: reason ?? null, check }),
});
