/** Makes realservers what the topology says: the realservers' part of an apply; or what they were before the first one. */
import { defineClusterModule } from '../definition/module.ts';

export const realserver = defineClusterModule({
  name: 'realserver',
  arguments: {
    /**
     * prepare: what they gain, before the directors know them. finish: return routes, and what they need no more. remove: they
     * leave the cluster, drained and empty.
     */
    phase: { type: 'str', choices: ['prepare', 'finish', 'remove'], default: 'prepare' },
  },
  run: ({ phase }, { check, hosts, cluster }) =>
    phase === 'remove'
      ? cluster.undo(hosts, check)
      : cluster.apply(phase === 'finish' ? 'rest' : 'realservers', hosts, check),
});
