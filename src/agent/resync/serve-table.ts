/** The peer's side of a resync: lists the connection table for the receiver, as often as it asks. */
import { parseConnectionLine } from '../../model/ipvs-connection.ts';
import { RESYNC_LIMIT_MS } from '../../model/status/resync.ts';
import type { ServiceEntry } from '../../model/table/ipvs.ts';
import type { ListTablePages } from '../kernel/connection-table.ts';
import type { Channel } from './channel.ts';
import { BATCH_LINES, type Batch, nextSchema, type Offer } from './messages.ts';
import type { Selection } from './offered-entries.ts';

/** On a slow kernel, a batch ends after this time, so that its first lines are still true when they are loaded. */
const BATCH_MS = 200;

export interface TableSource {
  readonly listPages: ListTablePages;
  readonly select: (hasStarted: boolean) => Selection;
  /** The IPVS table at the last reconciliation. */
  readonly table: () => readonly ServiceEntry[];
  readonly readTimeouts: () => Promise<Offer['timeouts']>;
  readonly now: () => number;
}

/** @throws Error when the channel closes, which is also the normal end */
export async function serveTable(channel: Channel, hasStarted: boolean, source: TableSource): Promise<void> {
  const { tcpMs, udpMs } = await source.readTimeouts();
  const selection = source.select(hasStarted);
  const size = countEntries(source.table());
  channel.send({ type: 'offer', entries: selection.entries, size, timeouts: { tcpMs, udpMs } } satisfies Offer);
  // The receiver may first have to list its own table.
  await channel.receive(nextSchema, RESYNC_LIMIT_MS);
  for (;;)
    for await (const batch of listBatches(selection, source)) {
      channel.send(batch);
      await channel.receive(nextSchema);
    }
}

async function* listBatches({ needsOrigin, includes }: Selection, source: TableSource): AsyncGenerator<Batch> {
  const { listPages, table, now } = source;
  const before = table();
  let [lines, listed, sinceMs]: [string[], number, number] = [[], 0, now()];
  for await (const page of listPages({ withOrigin: needsOrigin })) {
    for (const line of page) {
      const entry = parseConnectionLine(line);
      if (entry !== undefined) listed++;
      if (entry !== undefined && includes(entry)) lines.push(line);
    }
    if (lines.length < BATCH_LINES && now() - sinceMs < BATCH_MS) continue;
    yield { type: 'batch', lines, listed };
    [lines, sinceMs] = [[], now()];
  }
  const after = table();
  const open = countOpen(after);
  const isUnchanged =
    after !== before && open === countOpen(before) && countScheduled(after) === countScheduled(before);
  yield { type: 'batch', lines, listed, end: { open: isUnchanged ? open : null } };
}

/** The kernel counts UDP flows as inactive, so the result is too high for a firewall mark service with closed entries. */
function countOpen(table: readonly ServiceEntry[]): number {
  let sum = 0;
  for (const { service, destinations } of table) {
    const mayBeUdp = service.id.kind === 'mark' || service.id.protocol === 'udp';
    for (const { active, inactive, persistent } of destinations) sum += active + persistent + (mayBeUdp ? inactive : 0);
  }
  return sum;
}

export function countEntries(table: readonly ServiceEntry[]): number {
  const destinations = table.flatMap((service) => service.destinations);
  return destinations.reduce((sum, { active, inactive, persistent }) => sum + active + inactive + persistent, 0);
}

function countScheduled(table: readonly ServiceEntry[]): number {
  return table.reduce((sum, { stats }) => sum + stats.connections, 0);
}
