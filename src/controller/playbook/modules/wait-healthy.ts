/** The `wait_healthy` module waits until realservers pass their health checks and directors are ready to serve. */
import { defineClusterModule } from '../definition/module.ts';

export const waitHealthy = defineClusterModule({
  name: 'wait_healthy',
  arguments: {
    timeout: { type: 'int', default: 300 },
    /**
     * Watch the hosts until the playbook ends, as `lvsctl maintain` does. If one fails again, it is drained if the quorum
     * allows, later `drain` and `failover` tasks fail, and the exit code is 3. Use it after `undrain`.
     */
    watch: { type: 'bool', default: false },
    /** With `watch`, how many seconds the hosts must serve before the task ends. Defaults to 30 the first time, then 0. */
    min_healthy: { type: 'int' },
  },
  conflict: (written) =>
    written.has('min_healthy') && !written.has('watch') ? "needs 'watch: true' for 'min_healthy'" : null,
  async run({ timeout, watch, min_healthy }, { check, hosts, cluster }) {
    const problems = check ? new Map() : await cluster.waitUntilHealthy(hosts, timeout * 1000);
    const healthy = hosts.filter((host) => !problems.has(host));
    const forMs = min_healthy === undefined ? null : min_healthy * 1000;
    const watched = check || !watch ? undefined : await cluster.watch(healthy, forMs);
    return new Map(
      hosts.map((host) => {
        const problem = problems.get(host) ?? null;
        const result =
          problem === null
            ? (watched?.get(host) ?? { changed: false })
            : { changed: false, failed: true, msg: `still unhealthy after ${timeout} s: ${problem}` };
        return [host, result] as const;
      }),
    );
  },
});
