/**
 * Builds the IPVS table rows of `lvsctl top`. By default, a row shows the counters of the director that serves the
 * service, or the total of all directors for an announced VIP. The operator can instead choose one director, or all
 * directors side by side. Does no I/O.
 */

import type { DestinationState, ServiceState } from '../../../model/status/agent-state.ts';
import { findServiceAnnouncement } from '../../../model/status/announced-traffic.ts';
import { findAnnouncement } from '../../../model/status/announcements.ts';
import { type COUNTERS, combineService } from './combined-service.ts';
import { getStaleAge, getStaleFlags, type LiveCluster, type LiveDirector } from './live-cluster-state.ts';
import { getServiceId, getTrend, HISTORY_LENGTH } from './rate-history.ts';

/**
 * Selects the director whose counters are shown:
 * - -1 selects the director that currently serves each service.
 * - The index of a director selects that director.
 * - A value equal to the number of directors shows all directors side by side.
 */
export type Perspective = number;

export const SERVING_DIRECTOR = -1;

export function nextPerspective(current: Perspective, directors: number): Perspective {
  if (directors < 2) return SERVING_DIRECTOR;
  return current >= directors ? SERVING_DIRECTOR : current + 1;
}

export function formatPerspective({ directors }: LiveCluster, current: Perspective): string {
  if (current === SERVING_DIRECTOR)
    return directors.some(({ state }) => state?.bgp) ? 'all directors' : 'serving director';
  return directors[current] === undefined ? 'side by side' : directors[current].name;
}

export function isSideBySide({ directors }: LiveCluster, current: Perspective): boolean {
  return current >= directors.length && directors.length > 1;
}

export interface DirectorService {
  readonly director: LiveDirector;
  readonly service: ServiceState;
  /** Whether the director's data is stale. */
  readonly isStale: boolean;
  /** The services of the directors, if `service` has their combined counters. */
  readonly parts?: readonly DirectorService[];
}

export interface ServiceRow {
  readonly kind: 'service';
  readonly service: string;
  readonly shown: DirectorService;
  /**
   * The service on each director, in the order of the directors. An entry is undefined if that director does not have
   * the service.
   */
  readonly all: readonly (DirectorService | undefined)[];
}

export interface DestinationRow {
  readonly kind: 'destination';
  /** The ID of the destination's service, from {@link getServiceId}. */
  readonly service: string;
  readonly shown: DirectorService;
  readonly destination: DestinationState;
  /** The position of this row's realserver in `shown.service.destinations`. */
  readonly index: number;
  readonly all: readonly (DirectorService | undefined)[];
}

export type TableRow = ServiceRow | DestinationRow;

export function getRowKey(row: TableRow): string {
  return row.kind === 'service' ? row.service : `${row.service} ${row.destination.address} ${row.destination.port}`;
}

export function findTableRow(rows: readonly TableRow[], key: string | undefined): TableRow | undefined {
  // The prefix test avoids building the key of every row.
  return rows.find((row) => key?.startsWith(row.service) && getRowKey(row) === key);
}

interface RowSource {
  readonly cluster: LiveCluster;
  readonly perspective: Perspective;
  readonly nowMs: number;
  readonly everyMs: number;
}

let last: { readonly inputs: readonly unknown[]; readonly rows: readonly TableRow[] } | null = null;

/**
 * Returns the table rows: each service followed by its realservers. A row only refers to the existing data and holds no
 * formatted text, because 10,000 rows may be rebuilt every second. The table and the panels share the result.
 */
export function buildTableRows(source: RowSource): readonly TableRow[] {
  const { cluster, perspective, nowMs, everyMs } = source;
  const inputs = [cluster.directors, perspective, getStaleFlags(cluster, nowMs, everyMs)];
  if (!last?.inputs.every((input, index) => input === inputs[index])) last = { inputs, rows: collectRows(source) };
  return last.rows;
}

function collectRows({ cluster, perspective, nowMs, everyMs }: RowSource): TableRow[] {
  const { directors } = cluster;
  const isStale = (liveDirector: LiveDirector): boolean => getStaleAge(liveDirector, nowMs, everyMs) !== null;
  const tables = directors.map((director) => indexServices(director, isStale(director)));
  const serving = createServingLookup(directors, isStale);
  const services = new Set(tables.flatMap((table) => [...table.keys()]));
  const rows: TableRow[] = [];
  for (const service of services) {
    const all = tables.map((table) => table.get(service));
    const preferredEntry =
      directors[perspective] === undefined ? (combineAnnounced(all) ?? all[serving(all)]) : all[perspective];
    const shown =
      preferredEntry ?? (directors[perspective] === undefined ? all.find((placed) => placed !== undefined) : undefined);
    if (shown === undefined) continue;
    rows.push({ kind: 'service', service, shown, all });
    shown.service.destinations.forEach((destination, index) => {
      rows.push({ kind: 'destination', service, shown, destination, index, all });
    });
  }
  return rows;
}

/** The health and the weights are those of a director that announces, because only they affect clients. */
function combineAnnounced(all: readonly (DirectorService | undefined)[]): DirectorService | undefined {
  const getState = ({ director: { state }, service }: DirectorService) => {
    const name = state && findServiceAnnouncement(state, service);
    return name ? findAnnouncement(state, name)?.state : undefined;
  };
  const parts = all.filter((own) => own !== undefined).filter((own) => !own.isStale && getState(own) !== undefined);
  const base = parts.find((own) => getState(own) === 'announced') ?? parts[0];
  if (base === undefined) return undefined;
  const others = parts.filter((own) => own !== base).map(({ service }) => service);
  const isSynced = parts.some(({ director }) => director.state?.sync?.hears);
  return { ...base, service: combineService(base.service, others, isSynced), parts };
}

function indexServices(director: LiveDirector, isStale: boolean): Map<string, DirectorService> {
  const table = new Map<string, DirectorService>();
  for (const service of director.state?.ipvs.services ?? [])
    table.set(getServiceId(service), { director, service, isStale });
  return table;
}

/**
 * Returns a lookup function that finds the director that currently serves a service. Normally this is the MASTER of the
 * service's VIP. A firewall mark service has no VIP in the IPVS table, so the director with the most MASTER instances
 * is used. A MASTER whose status report is overdue still counts until another director reports that it is MASTER.
 */
function createServingLookup(
  directors: readonly LiveDirector[],
  isStale: (liveDirector: LiveDirector) => boolean,
): (all: readonly (DirectorService | undefined)[]) => number {
  const claims = directors.flatMap((director, index) => {
    const held = director.state?.vrrp.instances.filter((instance) => instance.state === 'MASTER') ?? [];
    return director.silence === null ? [{ index, held, isSure: held.length > 0 && !isStale(director) }] : [];
  });
  const best = claims.toSorted((a, b) => Number(b.isSure) - Number(a.isSure) || b.held.length - a.held.length);
  const owners = new Map<string, number>();
  for (const { index, held } of best.toReversed())
    for (const vip of held.flatMap(({ vips }) => vips)) owners.set(vip.split('/')[0] ?? vip, index);
  const fallback = best[0]?.index ?? 0;
  return (all) => owners.get(all.find((placed) => placed !== undefined)?.service.address ?? '') ?? fallback;
}

/**
 * Finds the row's realserver in another director's IPVS table, by address and port.
 * @param entry - the row's service as that other director reports it
 */
export function findDestination(entry: DirectorService | undefined, row: DestinationRow): DestinationState | undefined {
  const { address, port } = row.destination;
  const same = entry?.service.destinations[row.index];
  if (same?.address === address && same.port === port) return same;
  return entry?.service.destinations.find(
    (destination) => destination.address === address && destination.port === port,
  );
}

export type Counter = (typeof COUNTERS)[number];

/** Returns the per-second rate of one traffic counter for a row, or null if the director's data is stale. */
export function getRate(row: TableRow, counter: Counter): number | null {
  const { service, isStale } = row.shown;
  if (isStale) return null;
  if (row.kind === 'destination') return row.destination.rates?.[counter] ?? 0;
  return service.destinations.reduce((sum, { rates }) => sum + (rates?.[counter] ?? 0), 0);
}

export function getRowTrend(row: TableRow): Float32Array {
  const { director, service, parts } = row.shown;
  if (parts === undefined) return getTrend(director.history, service, row.kind === 'service' ? 0 : row.index + 1);
  const sum = new Float32Array(HISTORY_LENGTH);
  for (const part of parts) {
    const found = row.kind === 'service' ? null : findDestination(part, row);
    if (found === undefined) continue;
    const position = found === null ? 0 : part.service.destinations.indexOf(found) + 1;
    for (const [at, rate] of getTrend(part.director.history, part.service, position).entries())
      sum[at] = (sum[at] ?? 0) + rate;
  }
  return sum;
}
