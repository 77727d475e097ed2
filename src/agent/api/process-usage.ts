/** What the agent's own process takes, as Prometheus' client libraries name it. */
import { readdirSync } from 'node:fs';
import type { ProcessUsage } from '../../model/status/metrics.ts';

export function readProcessUsage(): ProcessUsage {
  const { user, system } = process.cpuUsage();
  return {
    cpuSeconds: (user + system) / 1_000_000,
    residentBytes: process.memoryUsage.rss(),
    openFiles: readdirSync('/proc/self/fd').length,
  };
}
