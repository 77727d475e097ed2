/**
 * The `director` module runs the director phase of `lvsctl apply`: it configures and verifies directors one at a time.
 */
import { defineClusterModule } from '../definition/module.ts';

export const director = defineClusterModule({
  name: 'director',
  arguments: {
    /** The equivalent of `lvsctl apply --allow-removals`. */
    allow_removals: { type: 'int', default: 0 },
  },
  run: ({ allow_removals }, { check, hosts, cluster }) => cluster.apply('directors', hosts, check, allow_removals),
});
