/** Sends directors the release of lvs-agent that this lvsctl has; `director` makes them use it. */
import { defineClusterModule } from '../definition/module.ts';

export const agent = defineClusterModule({
  name: 'agent',
  arguments: {},
  run: (_args, { check, hosts, cluster }) => cluster.apply('agents', hosts, check),
});
