/** Makes directors what the topology says, one after another, each verified: the directors' part of an apply. */
import { defineClusterModule } from '../definition/module.ts';

export const director = defineClusterModule({
  name: 'director',
  arguments: {
    /** As `--allow-removals` of apply. */
    allow_removals: { type: 'int', default: 0 },
  },
  run: ({ allow_removals }, { check, hosts, cluster }) => cluster.apply('directors', hosts, check, allow_removals),
});
