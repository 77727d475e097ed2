/**
 * Whose figures are shown: of a service those of the director that serves it, of one director, or of all side by side. Synced
 * connections stand in the tables of both directors, so that sums over directors would count them twice. Pure.
 */
import type { DestinationState, ServiceState } from '../../../model/status/agent-state.ts';
import { ageOf, type LiveCluster, type LiveDirector } from './live-cluster.ts';
import { serviceId, trendOf } from './rate-history.ts';

/** -1: of whoever serves; n: of the n-th director; as many as there are directors: side by side. */
export type Perspective = number;

export const SERVING = -1;

export function nextPerspective(now: Perspective, directors: number): Perspective {
  if (directors < 2) return SERVING;
  return now >= directors ? SERVING : now + 1;
}

export function perspectiveText({ directors }: LiveCluster, now: Perspective): string {
  if (now === SERVING) return 'of whoever serves';
  return directors[now] === undefined ? 'side by side' : `of ${directors[now].name}`;
}

/** One kernel service on one director. */
export interface Placed {
  readonly director: LiveDirector;
  readonly service: ServiceState;
  /** Its director is not heard any more. */
  readonly isOld: boolean;
}

/** A kernel service on all directors that have it. */
export interface ServiceRow {
  readonly kind: 'service';
  readonly service: string;
  readonly shown: Placed;
  /** By the place of the director; undefined: it does not have it. */
  readonly all: readonly (Placed | undefined)[];
}

/** A destination of it. */
export interface DestinationRow {
  readonly kind: 'destination';
  /** {@link serviceId} of its service. */
  readonly service: string;
  readonly shown: Placed;
  readonly destination: DestinationState;
  /** Its place in the service shown. */
  readonly place: number;
  readonly all: readonly (Placed | undefined)[];
}

export type TableRow = ServiceRow | DestinationRow;

export function rowKey(row: TableRow): string {
  return row.kind === 'service' ? row.service : `${row.service} ${row.destination.address} ${row.destination.port}`;
}

interface Moment {
  readonly cluster: LiveCluster;
  readonly perspective: Perspective;
  readonly nowMs: number;
  readonly everyMs: number;
}

/** Each service, followed by its destinations: of ten thousand every second, so a row is one small object. */
export function tableRows({ cluster, perspective, nowMs, everyMs }: Moment): TableRow[] {
  const { directors } = cluster;
  const isOld = (one: LiveDirector): boolean => ageOf(one, nowMs, everyMs) !== null;
  const tables = directors.map((one) => placedIn(one, isOld(one)));
  const serving = servingBy(directors, isOld);
  const services = new Set(tables.flatMap((table) => [...table.keys()]));
  const rows: TableRow[] = [];
  for (const service of services) {
    const all = tables.map((table) => table.get(service));
    const wanted = directors[perspective] === undefined ? all[serving(all)] : all[perspective];
    const shown = wanted ?? (directors[perspective] === undefined ? all.find((one) => one !== undefined) : undefined);
    if (shown === undefined) continue;
    rows.push({ kind: 'service', service, shown, all });
    shown.service.destinations.forEach((destination, place) => {
      rows.push({ kind: 'destination', service, shown, destination, place, all });
    });
  }
  return rows;
}

function placedIn(director: LiveDirector, isOld: boolean): Map<string, Placed> {
  const table = new Map<string, Placed>();
  for (const service of director.state?.ipvs.services ?? [])
    table.set(serviceId(service), { director, service, isOld });
  return table;
}

/** Who is MASTER of a service's address; of a mark whoever is MASTER of most. One that is late is so until another says that it is. */
function servingBy(
  directors: readonly LiveDirector[],
  isOld: (one: LiveDirector) => boolean,
): (all: readonly (Placed | undefined)[]) => number {
  const claims = directors.flatMap((director, index) => {
    const held = director.state?.vrrp.instances.filter((one) => one.state === 'MASTER') ?? [];
    return director.silence === null ? [{ index, held, isSure: held.length > 0 && !isOld(director) }] : [];
  });
  const best = claims.toSorted((a, b) => Number(b.isSure) - Number(a.isSure) || b.held.length - a.held.length);
  const owners = new Map<string, number>();
  for (const { index, held } of best.toReversed())
    for (const vip of held.flatMap(({ vips }) => vips)) owners.set(vip.split('/')[0] ?? vip, index);
  const usual = best[0]?.index ?? 0;
  return (all) => owners.get(all.find((one) => one !== undefined)?.service.address ?? '') ?? usual;
}

/** The same destination on another director. */
export function destinationAt(placed: Placed | undefined, row: DestinationRow): DestinationState | undefined {
  const { address, port } = row.destination;
  const same = placed?.service.destinations[row.place];
  if (same?.address === address && same.port === port) return same;
  return placed?.service.destinations.find((one) => one.address === address && one.port === port);
}

export const COUNTERS = ['connections', 'inPackets', 'outPackets', 'inBytes', 'outBytes'] as const;
export type Counter = (typeof COUNTERS)[number];

/** A second; null: not known any more. */
export function rateOf(row: TableRow, counter: Counter): number | null {
  const { service, isOld } = row.shown;
  if (isOld) return null;
  if (row.kind === 'destination') return row.destination.rates?.[counter] ?? 0;
  return service.destinations.reduce((sum, { rates }) => sum + (rates?.[counter] ?? 0), 0);
}

export function trendIn(row: TableRow): Float32Array {
  return trendOf(row.shown.director.history, row.shown.service, row.kind === 'service' ? 0 : row.place + 1);
}

export function endpointText({ address, port }: { readonly address: string; readonly port: number }): string {
  return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
}
