/**
 * The `failover` module moves a director's MASTER roles to another director, like `lvsctl failover`. It can also move
 * them back to the preferred directors. The old MASTER keeps serving until the new MASTER has taken over.
 */
import { defineClusterModule } from '../definition/module.ts';
import type { ModuleResult } from '../definition/module-result.ts';

export const failover = defineClusterModule({
  name: 'failover',
  arguments: {
    instance: { type: 'str' },
    to: { type: 'str' },
    /** Move the MASTER roles back to the directors that the topology prefers, regardless of the task's hosts. */
    back: { type: 'bool', default: false },
    /** The equivalent of `lvsctl failover --force`. */
    force: { type: 'bool', default: false },
    /** Seconds to wait until all connections are synchronized to the new MASTER. */
    timeout: { type: 'int', default: 120 },
  },
  conflict: (written) => (written.has('to') && written.has('back') ? "accepts 'to' or 'back', but not both" : null),
  async run({ instance, to, back, force, timeout }, { check, hosts, cluster }) {
    const results = new Map<string, ModuleResult>();
    const options = { instance: instance ?? null, to: to ?? null, back, force, waitMs: timeout * 1000, check };
    // Handle the hosts one at a time, because a failover may move MASTER roles to a host that comes later in the list.
    for (const host of hosts) results.set(host, await cluster.failover(host, options));
    return results;
  },
});
