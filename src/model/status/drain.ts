/** Reads drains and remaining connections from an agent's state, and formats them for `lvsctl status`. */
import { formatDestinationLabel } from '../destination-label.ts';
import type { AgentState, DestinationState, OverrideState } from './agent-state.ts';
import { type DirectorView, listReadStates } from './director-view.ts';

/**
 * The numbers of a realserver's entries in the IPVS connection table. `persistent` counts persistence templates. There
 * is one template for each client that is bound to the realserver.
 */
export interface ConnectionCounts {
  readonly active: number;
  readonly inactive: number;
  readonly persistent: number;
}

/**
 * Returns a realserver's connection counts on one director, summed over all VIPs and ports of the given services. Also
 * returns the realserver's highest weight in these services.
 */
export function countConnections(
  { ipvs }: AgentState,
  realserver: string,
  services: readonly string[],
): ConnectionCounts & { readonly weight: number } {
  const found = ipvs.services
    .filter(({ name }) => name !== null && services.includes(name))
    .flatMap(({ destinations }) => destinations.filter(({ name }) => name === realserver));
  const sum = (of: (item: DestinationState) => number): number => found.reduce((total, item) => total + of(item), 0);
  return {
    active: sum(({ active }) => active),
    inactive: sum(({ inactive }) => inactive),
    persistent: sum(({ persistent }) => persistent),
    weight: Math.max(0, ...found.map(({ weight }) => weight)),
  };
}

/**
 * Returns the realservers that count towards the quorum of a service on one director, as `web1` and as `web1:80`. They
 * have a weight, get one as soon as they are needed, or are only suspect.
 */
export function findServingRealservers({ ipvs, policies }: AgentState, service: string): Set<string> {
  const { standbys, suspects, writer } = policies?.find(({ name }) => name === service) ?? {};
  const found = ipvs.services.filter(({ name }) => name === service).flatMap(({ destinations }) => destinations);
  const weighted = found.flatMap(({ name, port, weight }) =>
    name !== null && weight > 0 ? [name, formatDestinationLabel({ realserver: name, port })] : [],
  );
  return new Set([...weighted, ...((standbys ?? writer)?.waiting ?? []), ...(suspects?.realservers ?? [])]);
}

/**
 * Returns the active drain of a realserver in a service. A drain for this specific service takes precedence over a
 * drain for all services.
 */
export function findActiveDrain(
  { overrides, at }: AgentState,
  realserver: string,
  service: string,
): OverrideState | undefined {
  const active = overrides.filter(
    (override) =>
      override.realserver === realserver && override.weight === 0 && (override.until === null || override.until > at),
  );
  return (
    active.find((candidate) => candidate.service === service) ?? active.find((candidate) => candidate.service === null)
  );
}

/** Marks a weight of 0 that `lvsctl weight` has set. The directors store it like a drain. Never change this text. */
const ZERO_WEIGHT_REASON = 'lvsctl weight';

export function formatWeightReason(weight: number, reason: string | null): string | null {
  if (weight > 0) return reason;
  return reason === null ? ZERO_WEIGHT_REASON : `${ZERO_WEIGHT_REASON}: ${reason}`;
}

/** Whether `lvsctl weight` may change or reset the override. It never ends a drain. */
export function isManualWeight({ weight, reason }: Pick<OverrideState, 'weight' | 'reason'>): boolean {
  return weight > 0 || reason === ZERO_WEIGHT_REASON || (reason?.startsWith(`${ZERO_WEIGHT_REASON}: `) ?? false);
}

/**
 * Builds the rows of the drain table, starting with the header row. Each row describes one drain or manual weight,
 * and lists the directors on which it is set.
 */
export function buildDrainRows(views: readonly DirectorView[]): string[][] {
  const states = listReadStates(views);
  const known = states.flatMap(({ director, overrides }) => overrides.map((override) => ({ director, override })));
  const groups = Map.groupBy(known, ({ override }) => JSON.stringify([override.realserver, override.service]));
  const rows = [...groups.values()].map((entries) => {
    const newest = entries.reduce((best, item) => (item.override.since > best.override.since ? item : best)).override;
    const at = entries.length === states.length ? 'all directors' : entries.map(({ director }) => director).join(', ');
    return buildRow(newest, at);
  });
  return [['Realserver', 'Service', 'Weight', 'At', 'Since (UTC)', 'Until (UTC)', 'By', 'Reason'], ...rows];
}

function buildRow({ realserver, service, weight, since, until, owner, reason }: OverrideState, at: string): string[] {
  const undo = isManualWeight({ weight, reason }) ? 'until reset' : 'until undrain';
  const end = until === null ? undo : formatUtcTime(until);
  return [realserver, service ?? 'all', String(weight), at, formatUtcTime(since), end, owner, reason ?? ''];
}

export function formatUtcTime(ms: number): string {
  return new Date(ms).toISOString().slice(0, 19).replace('T', ' ');
}

export const STALE_DRAIN_MS = 86_400_000;

/**
 * Returns an alarm for a drain or manual weight that is older than a day and has no end time, since it may have been
 * forgotten.
 */
export function formatStaleDrainAlarm(
  { realserver, service, weight, since, until, owner, reason }: OverrideState,
  at: number,
): string[] {
  if (until !== null || at - since < STALE_DRAIN_MS) return [];
  const where = service === null ? '' : ` in ${service}`;
  const why = reason === null ? '' : ` (${reason})`;
  const effect = isManualWeight({ weight, reason }) ? `has had weight ${weight}` : 'has been drained';
  return [`${realserver} ${effect}${where} since ${formatUtcTime(since)} UTC by ${owner}${why}`];
}
