/** Finds the failovers, failures, drains and applies of the last hour in the events. Does no I/O. */
import { HISTORY_MS } from '../../../model/status/director-load.ts';
import type { ClusterEvent } from './cluster-events.ts';
import { getClusterTime, type LiveCluster } from './live-cluster-state.ts';

/** The letter of each kind in a graph. If a column has several kinds, the first one here wins. */
export const INCIDENT_MARKS = { failover: 'F', failure: 'X', drain: 'D', apply: 'A' } as const;
type IncidentKind = keyof typeof INCIDENT_MARKS;

export interface Incident {
  readonly kinds: ReadonlySet<IncidentKind>;
  /** The time of the last event. */
  readonly at: number;
  readonly events: readonly ClusterEvent[];
}

const KINDS_BY_CODE: Readonly<Record<string, IncidentKind>> = {
  'bgp.withdrawn': 'failover',
  'agent.drops_started': 'failure',
  'agent.peer_lost': 'failure',
  'bgp.session_down': 'failure',
  'check.quorum_lost': 'failure',
  'check.realserver_down': 'failure',
  'tracker.process_down': 'failure',
  'tracker.script_down': 'failure',
  'vrrp.process_down': 'failure',
  'check.self_drain_started': 'drain',
  'override.set': 'drain',
  'config.activated': 'apply',
  'config.trial_undone': 'apply',
};

/** The events within this time of the first one are one incident. A peer counts as lost ten seconds after a crash. */
const INCIDENT_MS = 12_000;

function classify({ code = '', kind, fields: { from, to } }: ClusterEvent): IncidentKind | undefined {
  if (kind !== 'vrrp' || from === undefined)
    return Object.hasOwn(KINDS_BY_CODE, code) ? KINDS_BY_CODE[code] : undefined;
  if (from === 'MASTER' || to === 'MASTER') return 'failover';
  return to === 'FAULT' ? 'failure' : undefined;
}

const cache = new WeakMap<LiveCluster['events'], readonly Incident[]>();

/** Returns them oldest first. */
export function listIncidents(cluster: LiveCluster): Incident[] {
  const since = getClusterTime(cluster) - HISTORY_MS;
  return cache.getOrInsertComputed(cluster.events, groupIncidents).filter(({ at }) => at >= since);
}

function groupIncidents(events: readonly ClusterEvent[]): Incident[] {
  const incidents: { kinds: Set<IncidentKind>; at: number; events: ClusterEvent[] }[] = [];
  for (const event of events) {
    const [kind, last] = [classify(event), incidents.at(-1)];
    if (kind === undefined) continue;
    if (last === undefined || event.at - (last.events[0]?.at ?? 0) > INCIDENT_MS)
      incidents.push({ kinds: new Set([kind]), at: event.at, events: [event] });
    else Object.assign(last, { kinds: last.kinds.add(kind), at: event.at, events: [...last.events, event] });
  }
  return incidents;
}

export function getMark(incidents: readonly Incident[]): string | undefined {
  const kinds = Object.keys(INCIDENT_MARKS) as IncidentKind[];
  const found = kinds.find((kind) => incidents.some((incident) => incident.kinds.has(kind)));
  return found && INCIDENT_MARKS[found];
}
