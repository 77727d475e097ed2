/**
 * Expires closed TCP connections from the IPVS connection table, where they otherwise stay for two minutes. A BACKUP
 * gets these entries through connection sync. If the BACKUP misses the start of a new connection from the same port, it
 * wrongly matches the new packets to the old entry. The kernel has no command to delete an entry, so this module sends
 * sync messages with a short timeout to the local sync daemon. It expires other connections likewise.
 */

import { setTimeout as pause } from 'node:timers/promises';
import type { Address } from '../../model/address.ts';
import {
  CLOSED_TCP_STATES,
  type ConnectionLine,
  parseConnectionLine,
  toConnectionEntry,
  toKernelAddress,
} from '../../model/ipvs-connection.ts';
import type { BlockRules } from '../wire/block.ts';
import { encodeExpiryMessages, encodeSyncMessages, type SyncedConnection, toStandIn } from '../wire/ipvs-sync.ts';
import { createClientFilter, isDropped } from './blocked-connections.ts';
import { CONNECTION_TABLE, readConnectionTable } from './connection-table.ts';
import { type SyncEndpoint, sendToLocalDaemon, sendToPeers } from './local-sync-daemon.ts';
import { provokeResets } from './provoke-resets.ts';

export interface ClosedConnections {
  /**
   * Expires the entries of closed connections to these VIPs. If there are such entries, the call takes about a second.
   * @throws Error
   */
  expire(vips: readonly Address[], endpoint: SyncEndpoint): Promise<void>;
  /**
   * Makes the entries of the TCP connections that these rules drop expire in a second.
   * @throws Error
   */
  expireBlocked(rules: readonly BlockRules[], endpoint: SyncEndpoint): Promise<void>;
  /**
   * Makes the selected entries expire in a second. Persistence templates stay.
   * @throws Error
   */
  expireSelected(select: EntryFilter, endpoint: SyncEndpoint): Promise<void>;
  /**
   * Lists the open TCP connections among the selected entries, as far as they can be found quickly.
   * @returns a function that resets their clients. Call it when the entries are gone.
   * @throws Error
   */
  prepareReset(select: EntryFilter): Promise<() => void>;
  /**
   * Deletes these entries at once on all directors, even if they have traffic, and resets the clients of open ones.
   * @throws Error
   */
  end(entries: readonly ConnectionLine[], endpoint: SyncEndpoint): Promise<void>;
}

export type EntryFilter = (entry: ConnectionLine) => boolean;

/**
 * How long to wait for the connection entries to expire. The sync messages set a timeout of one second, and the extra
 * time allows for late kernel timers.
 */
const EXPIRY_WAIT_MS = 1_100;
/** The sync daemon is a kernel thread, and deletes an entry at the next timer tick. */
const DELETION_WAIT_MS = 100;

/**
 * The time limit for reading the connection table, because the caller cannot wait long. Of a very large table, only the
 * first part is read.
 */
const MAX_READ_MS = 500;
/** The same limit if nothing waits for the result. */
const MAX_BACKGROUND_READ_MS = 30_000;
/** The clients that these limits leave out learn of a reset at their next packet. One that awaits a reply sends none. */
const RESET_LIMITS = { maxMs: 250, minLines: 10_000, maxItems: 10_000 };

export const systemClosedConnections: ClosedConnections = {
  async expire(vips, endpoint) {
    const listeners = new Set(vips.map(toKernelAddress));
    const parse: LineParser = (line) => parseClosedConnection(line, listeners);
    const { found: closed } = await readConnectionTable(CONNECTION_TABLE, parse, { maxMs: MAX_READ_MS });
    if (closed.length === 0) return;
    await sendToLocalDaemon(encodeExpiryMessages(endpoint.id, closed), endpoint);
    await pause(EXPIRY_WAIT_MS);
  },
  async expireBlocked(rules, endpoint) {
    const limits = { maxMs: MAX_BACKGROUND_READ_MS };
    const { found, isWhole } = await readConnectionTable(CONNECTION_TABLE, createBlockedParser(rules), limits);
    if (found.length > 0) await sendToLocalDaemon(encodeExpiryMessages(endpoint.id, found), endpoint);
    if (!isWhole)
      throw new Error(
        `only a part of the table could be read in ${MAX_BACKGROUND_READ_MS / 1000} s, which is the limit; the clients are blocked, and their other entries expire by themselves`,
      );
  },
  async expireSelected(select, endpoint) {
    const limits = { maxMs: MAX_BACKGROUND_READ_MS };
    const { found } = await readConnectionTable(CONNECTION_TABLE, createParser(select), limits);
    if (found.length > 0) await sendToLocalDaemon(encodeExpiryMessages(endpoint.id, found), endpoint);
  },
  async prepareReset(select) {
    const parse = createParser((entry) => entry.protocol === 'tcp' && entry.state === 'ESTABLISHED' && select(entry));
    const { found } = await readConnectionTable(CONNECTION_TABLE, parse, RESET_LIMITS);
    return () => void provokeResets(found);
  },
  async end(entries, endpoint) {
    if (entries.length === 0) return;
    const standIns = entries.map((entry) => toStandIn(entry, 'ignore'));
    const messages = encodeSyncMessages(endpoint.id, standIns);
    await Promise.all([sendToLocalDaemon(messages, endpoint), sendToPeers(messages, endpoint)]);
    await pause(DELETION_WAIT_MS);
    void provokeResets(
      entries.filter(({ protocol, state }) => protocol === 'tcp' && state === 'ESTABLISHED').map(toConnectionEntry),
    );
  },
};

function createParser(select: EntryFilter): LineParser {
  return (line) => {
    const entry = parseConnectionLine(line);
    return entry !== undefined && entry.clientPort !== 0 && select(entry) ? toConnection(entry) : undefined;
  };
}

/** Parses one line of /proc/net/ip_vs_conn, and returns undefined if the line is not wanted. */
type LineParser = (line: string) => SyncedConnection | undefined;

/**
 * Parses one line of /proc/net/ip_vs_conn.
 * @param listeners - the VIPs to look for, formatted as in that file
 * @returns undefined unless the line is a closed TCP connection to one of these VIPs
 */
export function parseClosedConnection(line: string, listeners: ReadonlySet<string>): SyncedConnection | undefined {
  const entry = parseConnectionLine(line);
  const isClosed = entry?.protocol === 'tcp' && listeners.has(entry.virtual) && CLOSED_TCP_STATES.includes(entry.state);
  return isClosed ? toConnection(entry) : undefined;
}

/** Returns a parser for the TCP connections that the rules drop. Persistence templates, with client port 0, stay. */
export function createBlockedParser(rules: readonly BlockRules[]): LineParser {
  const isBlockedClient = createClientFilter(rules);
  return (line) => {
    const entry = parseConnectionLine(line);
    if (entry?.protocol !== 'tcp' || entry.clientPort === 0 || !isBlockedClient(entry.client)) return undefined;
    const connection = toConnection(entry);
    return connection !== undefined && isDropped(rules, connection) ? connection : undefined;
  };
}

/** Returns undefined for a tunnel between address families, which a sync message cannot describe. */
function toConnection(entry: ConnectionLine): SyncedConnection | undefined {
  return entry.destination.length === entry.virtual.length ? toConnectionEntry(entry) : undefined;
}
