/**
 * Summarises the kernel's IPVS connection table by client (/proc/net/ip_vs_conn, ip_vs_conn.c). Only a limited number
 * of entries is read.
 */
import { formatEndpoint } from '../../model/address.ts';
import { parseKernelAddress } from '../../model/ipvs-connection.ts';
import type { ConnectionGroup, ConnectionReport } from '../../model/status/connection-report.ts';
import { readConnectionTable } from '../kernel/connection-table.ts';

/**
 * The maximum number of connection entries to read. Reading more would keep the supervisor busy long enough to delay
 * probes.
 */
const MAX_ENTRIES = 100_000;
const MAX_GROUPS = 200;
/** The entries are listed in hash order, so those that are read in this time are a random sample. */
const MAX_READ_MS = 2_000;

/**
 * Reads the kernel's connection table from `path` and summarises it by client. The report is empty if the file is
 * missing, which means that IPVS is not loaded.
 * @throws Error if the file cannot be read
 */
export async function reportConnections(
  path: string,
  atMs: number,
  maxEntries = MAX_ENTRIES,
): Promise<ConnectionReport> {
  const groups = new Map<string, { count: number; states: Record<string, number> }>();
  const states: Record<string, number> = {};
  const { found, isWhole } = await readConnectionTable(path, parseLine, { maxMs: MAX_READ_MS, maxItems: maxEntries });
  for (const { key, state } of found) {
    const group = groups.get(key) ?? { count: 0, states: {} };
    groups.set(key, group);
    group.count += 1;
    group.states[state] = (group.states[state] ?? 0) + 1;
    states[state] = (states[state] ?? 0) + 1;
  }
  const busiest = [...groups].toSorted(([, a], [, b]) => b.count - a.count).slice(0, MAX_GROUPS);
  return {
    schema: 1,
    at: atMs,
    read: found.length,
    isWhole,
    states,
    groups: busiest.map(([key, group]) => toConnectionGroup(key, group)),
  };
}

function parseLine(line: string): { readonly key: string; readonly state: string } | undefined {
  const [protocol = '', client, , listener, port, realserver, realPort, state = ''] = line.split(/ +/, 8);
  const key = [protocol, client, listener, port, realserver, realPort].join(' ');
  return protocol === 'Pro' || state === '' ? undefined : { key, state };
}

function toConnectionGroup(
  key: string,
  { count, states }: { count: number; states: Record<string, number> },
): ConnectionGroup {
  const [protocol = '', client = '', listener = '', port = '', realserver = '', realPort = ''] = key.split(' ');
  return {
    protocol: protocol.toLowerCase(),
    client: parseKernelAddress(client),
    listener: formatKernelEndpoint(listener, port),
    realserver: formatKernelEndpoint(realserver, realPort),
    connections: count,
    states,
  };
}

function formatKernelEndpoint(kernelAddress: string, port: string): string {
  return formatEndpoint(parseKernelAddress(kernelAddress), Number.parseInt(port, 16));
}
