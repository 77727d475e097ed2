/** The `undrain` module restores the weight of realservers on every director, like `lvsctl undrain`. */
import { defineClusterModule } from '../definition/module.ts';

export const undrain = defineClusterModule({
  name: 'undrain',
  arguments: {
    services: { type: 'list' },
    /** Remove only the drains that were created with this reason text, and restore the overrides that they replaced. */
    reason: { type: 'str' },
    /** Undrain even if a request for the VIP does not reach the realserver, or its answer cannot return. */
    force: { type: 'bool', default: false },
  },
  run: ({ services, reason, force }, { check, hosts, cluster }) =>
    cluster.undrain(hosts, { services: services ?? null, reason: reason ?? null, force, check }),
});
