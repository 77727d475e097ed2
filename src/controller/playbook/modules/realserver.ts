/**
 * The `realserver` module runs a realserver phase of `lvsctl apply`, or removes everything that this command installed.
 */
import { defineClusterModule } from '../definition/module.ts';

export const realserver = defineClusterModule({
  name: 'realserver',
  arguments: {
    /**
     * The phase to run:
     * - `prepare` adds configuration to the realservers before the directors use them.
     * - `finish` sets the routes for replies to clients and removes obsolete configuration.
     * - `remove` takes realservers out of the cluster. These realservers must be drained and have no connections.
     */
    phase: { type: 'str', choices: ['prepare', 'finish', 'remove'], default: 'prepare' },
  },
  run: ({ phase }, { check, hosts, cluster }) =>
    phase === 'remove'
      ? cluster.undo(hosts, check)
      : cluster.apply(phase === 'finish' ? 'rest' : 'realservers', hosts, check),
});
