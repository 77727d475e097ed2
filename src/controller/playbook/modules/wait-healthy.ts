/** Waits until the directors find the hosts well: realservers by their checks, directors as able to serve. */
import { clusterModule } from '../definition/module.ts';

export const waitHealthy = clusterModule({
  name: 'wait_healthy',
  arguments: { timeout: { type: 'int', default: 300 } },
  async run({ timeout }, { check, hosts, cluster }) {
    const found = check ? new Map() : await cluster.untilHealthy(hosts, timeout * 1000);
    return new Map(
      hosts.map((host) => {
        const why = found.get(host) ?? null;
        const result =
          why === null
            ? { changed: false }
            : { changed: false, failed: true, msg: `not well after ${timeout} s: ${why}` };
        return [host, result] as const;
      }),
    );
  },
});
