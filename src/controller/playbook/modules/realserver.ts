/** The `realserver` module runs a realserver phase of an apply, or removes everything that apply installed. */
import { defineClusterModule } from '../definition/module.ts';

export const realserver = defineClusterModule({
  name: 'realserver',
  arguments: {
    /**
     * `prepare` adds configuration before the directors use the realservers. `finish` sets return routes and removes
     * obsolete configuration. `remove` takes realservers out of the cluster; they must be drained and have no
     * connections.
     */
    phase: { type: 'str', choices: ['prepare', 'finish', 'remove'], default: 'prepare' },
  },
  run: ({ phase }, { check, hosts, cluster }) =>
    phase === 'remove'
      ? cluster.undo(hosts, check)
      : cluster.apply(phase === 'finish' ? 'rest' : 'realservers', hosts, check),
});
