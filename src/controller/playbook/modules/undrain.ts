/** The `undrain` module restores the weight of realservers on every director, like `lvsctl undrain`. */
import { defineClusterModule } from '../definition/module.ts';

export const undrain = defineClusterModule({
  name: 'undrain',
  arguments: {
    services: { type: 'list' },
    /** Remove only the drains that were created with this reason text. */
    reason: { type: 'str' },
  },
  run: ({ services, reason }, { check, hosts, cluster }) =>
    cluster.undrain(hosts, { services: services ?? null, reason: reason ?? null, check }),
});
