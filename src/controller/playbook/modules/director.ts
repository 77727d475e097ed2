/**
 * The `director` module runs the director phase of `lvsctl apply`: it configures and verifies directors one at a time.
 */
import { defineClusterModule } from '../definition/module.ts';

export const director = defineClusterModule({
  name: 'director',
  arguments: {
    /** The equivalent of `lvsctl apply --allow-removals`. */
    allow_removals: { type: 'int', default: 0 },
    /** The equivalent of `lvsctl apply --allow-downgrade`. */
    allow_downgrade: { type: 'bool', default: false },
    /** The equivalent of `lvsctl apply --force`. */
    force: { type: 'bool', default: false },
  },
  run: ({ allow_removals, allow_downgrade, force }, { check, hosts, cluster }) =>
    cluster.apply('directors', hosts, check, { removals: allow_removals, allowsDowngrade: allow_downgrade, force }),
});
