/**
 * Summarises the kernel's IPVS connection table by client (/proc/net/ip_vs_conn, ip_vs_conn.c). Only a limited number
 * of entries is read.
 */

import { formatEndpoint } from '../../model/address.ts';
import {
  type ConnectionLine,
  isTemplate,
  parseConnectionLine,
  toConnectionEntry,
} from '../../model/ipvs-connection.ts';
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
  const { found, isWhole } = await readConnectionTable(path, parseConnection, {
    maxMs: MAX_READ_MS,
    maxItems: maxEntries,
  });
  const byClient = Map.groupBy(found, (entry) =>
    [entry.protocol, entry.client, entry.virtual, entry.virtualPort, entry.destination, entry.destinationPort].join(),
  );
  const groups = [...byClient.values()]
    .toSorted((a, b) => b.length - a.length)
    .slice(0, MAX_GROUPS)
    .flatMap(toGroup);
  return { schema: 1, at: atMs, read: found.length, isWhole, states: countStates(found), groups };
}

/** Leaves out persistence templates, which are not connections. */
function parseConnection(line: string): ConnectionLine | undefined {
  const entry = parseConnectionLine(line);
  return entry === undefined || isTemplate(entry) ? undefined : entry;
}

function countStates(entries: readonly ConnectionLine[]): Record<string, number> {
  const states: Record<string, number> = {};
  for (const { state } of entries) states[state] = (states[state] ?? 0) + 1;
  return states;
}

function toGroup(entries: readonly ConnectionLine[]): ConnectionGroup | [] {
  if (entries[0] === undefined) return [];
  const { protocol, client, virtual, virtualPort, destination, destinationPort } = toConnectionEntry(entries[0]);
  const [listener, realserver] = [formatEndpoint(virtual, virtualPort), formatEndpoint(destination, destinationPort)];
  return { protocol, client, listener, realserver, connections: entries.length, states: countStates(entries) };
}
