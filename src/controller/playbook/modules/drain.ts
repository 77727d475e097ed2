/**
 * The `drain` module drains realservers on every director and waits for their connections to end, like `lvsctl drain
 * --wait`.
 */
import { defineClusterModule } from '../definition/module.ts';

export const drain = defineClusterModule({
  name: 'drain',
  arguments: {
    wait: { type: 'bool', default: true },
    /**
     * How long to wait for the connections to end, in seconds. Defaults to the `drain.timeout` setting of the services.
     */
    timeout: { type: 'int' },
    services: { type: 'list' },
    reason: { type: 'str' },
    /**
     * Drain even if clients would be refused as a result. If a director is unreachable, the other directors still drain
     * the realservers, but the task fails.
     */
    force: { type: 'bool', default: false },
  },
  run: ({ wait, timeout, services, reason, force }, { check, hosts, cluster }) =>
    cluster.drain(hosts, {
      services: services ?? null,
      wait,
      timeoutMs: timeout === undefined ? null : timeout * 1000,
      reason: reason ?? 'playbook',
      force,
      check,
    }),
});
