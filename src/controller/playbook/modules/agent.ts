/** The `agent` module uploads this lvsctl's lvs-agent release to directors. The `director` module activates it. */
import { defineClusterModule } from '../definition/module.ts';

export const agent = defineClusterModule({
  name: 'agent',
  arguments: {},
  run: (_args, { check, hosts, cluster }) => cluster.apply('agents', hosts, check),
});
