/**
 * The `drain` module drains realservers on every director and waits for their connections to end, like `lvsctl drain
 * --wait`.
 */
import { TIMEOUT_ACTIONS } from '../../steps/drain/drain-plan.ts';
import { defineClusterModule } from '../definition/module.ts';

export const drain = defineClusterModule({
  name: 'drain',
  arguments: {
    wait: { type: 'bool', default: true },
    /**
     * How long to wait for the connections to end, in seconds. Defaults to the `drain.timeout` setting of the services.
     */
    timeout: { type: 'int' },
    /**
     * Whether the task fails (`stop`) or succeeds (`continue`) if connections remain after the timeout. Defaults to the
     * `drain.on_timeout` setting of the services. The result has their number in `connections`.
     */
    on_timeout: { type: 'str', choices: TIMEOUT_ACTIONS },
    services: { type: 'list' },
    reason: { type: 'str' },
    /**
     * Drain even if clients would be refused as a result. If a director is unreachable, the other directors still drain
     * the realservers, but the task fails.
     */
    force: { type: 'bool', default: false },
  },
  run: ({ wait, timeout, on_timeout, services, reason, force }, { check, hosts, cluster }) =>
    cluster.drain(hosts, {
      services: services ?? null,
      wait,
      timeoutMs: timeout === undefined ? null : timeout * 1000,
      onTimeout: on_timeout ?? null,
      reason: reason ?? 'playbook',
      force,
      check,
    }),
});
