/** The `wait_healthy` module waits until realservers pass their health checks and directors are ready to serve. */
import { defineClusterModule } from '../definition/module.ts';

export const waitHealthy = defineClusterModule({
  name: 'wait_healthy',
  arguments: { timeout: { type: 'int', default: 300 } },
  async run({ timeout }, { check, hosts, cluster }) {
    const problems = check ? new Map() : await cluster.waitUntilHealthy(hosts, timeout * 1000);
    return new Map(
      hosts.map((host) => {
        const problem = problems.get(host) ?? null;
        const result =
          problem === null
            ? { changed: false }
            : { changed: false, failed: true, msg: `still unhealthy after ${timeout} s: ${problem}` };
        return [host, result] as const;
      }),
    );
  },
});
