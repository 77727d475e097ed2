/** Takes realservers out at every director and waits until they are empty, as `lvsctl drain --wait`. */
import { defineClusterModule } from '../definition/module.ts';

export const drain = defineClusterModule({
  name: 'drain',
  arguments: {
    wait: { type: 'bool', default: true },
    /** Seconds; absent: the services' own drain.timeout. */
    timeout: { type: 'int' },
    services: { type: 'list' },
    reason: { type: 'str' },
    /** Also where clients would be refused; and with a director away at the others, though the task fails. */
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
