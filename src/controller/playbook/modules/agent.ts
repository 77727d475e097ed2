/**
 * The `agent` module uploads the lvs-agent release that is bundled with lvsctl to the directors. The `director` module
 * activates that release.
 */
import { defineClusterModule } from '../definition/module.ts';

export const agent = defineClusterModule({
  name: 'agent',
  arguments: {},
  run: (_args, { check, hosts, cluster }) => cluster.apply('agents', hosts, check),
});
