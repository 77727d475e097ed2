/** Hands every role of a director over to another one, make before break, as `lvsctl failover`; or gives roles back. */
import { defineClusterModule, type ModuleResult } from '../definition/module.ts';

export const failover = defineClusterModule({
  name: 'failover',
  arguments: {
    instance: { type: 'str' },
    to: { type: 'str' },
    /** The roles go to the directors that the topology prefers, whoever the hosts are. */
    back: { type: 'bool', default: false },
    /** Seconds until the successor knows every connection. */
    timeout: { type: 'int', default: 120 },
  },
  conflict: (written) => (written.has('to') && written.has('back') ? 'takes to or back, not both' : null),
  async run({ instance, to, back, timeout }, { check, hosts, cluster }) {
    const results = new Map<string, ModuleResult>();
    const options = { instance: instance ?? null, to: to ?? null, back, waitMs: timeout * 1000, check };
    // One after another: what one gives away the next may get.
    for (const host of hosts) results.set(host, await cluster.failover(host, options));
    return results;
  },
});
