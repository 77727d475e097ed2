/** Reads the agent's resource usage for the standard `process_*` metrics of Prometheus. */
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
