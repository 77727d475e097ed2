/** Counts the clients that a draining realserver still has, by the rule of each of its flows. Does no I/O. */
import { type Flow, usesSockets } from './drain-rule.ts';
import { countEntries } from './entry-clients.ts';
import type { ClientCount, EntryTables, Evidence, WaitLimits } from './evidence.ts';
import { findBusyServices, getDrainProgress } from './progress.ts';
import { countSockets, hasSocketsToMatch } from './socket-clients.ts';

const NO_CLIENTS: ClientCount = { connections: 0, clients: [], services: [], silent: 0 };
const MAX_NAMED_CLIENTS = 5;

/** Whether the count depends on single entries. Reading them is slow on a busy director. */
export function needsEntries(evidence: Evidence): boolean {
  const { bySockets, byEntries } = selectFlows(evidence);
  return byEntries.length > 0 || hasSocketsToMatch(evidence, bySockets);
}

/** A service without entries on the directors has no client, except that a DR or TUN realserver can still answer. */
function selectFlows({ config, target, states, rule }: Evidence): { bySockets: Flow[]; byEntries: Flow[] } {
  const busy = findBusyServices(config, target, states);
  return {
    bySockets: rule.flows.filter((flow) => usesSockets(flow) && (!flow.isNat || busy.has(flow.service))),
    byEntries: rule.flows.filter((flow) => !usesSockets(flow) && busy.has(flow.service)),
  };
}

export function countClients(evidence: Evidence, tables: EntryTables, limits: WaitLimits): ClientCount {
  const { bySockets, byEntries } = selectFlows(evidence);
  const isWhole = evidence.states.every(({ director }) => tables.get(director)?.isWhole);
  const first = countSockets(evidence, bySockets, isWhole ? tables : null, limits);
  const second = byEntries.length === 0 ? NO_CLIENTS : countEntries(evidence, byEntries, tables, limits);
  const unread = isWhole ? NO_CLIENTS : countByCounters(evidence, byEntries);
  return {
    connections: first.connections + Math.max(second.connections, unread.connections),
    clients: [...first.clients, ...second.clients].slice(0, MAX_NAMED_CLIENTS),
    services: [...new Set([...first.services, ...second.services, ...unread.services])],
    silent: isWhole ? first.silent + second.silent : 0,
  };
}

function countByCounters({ config, target, states }: Evidence, flows: readonly Flow[]): ClientCount {
  const services = [...new Set(flows.map(({ service }) => service))];
  const { left } = getDrainProgress(config, { ...target, services }, states);
  const totals = left.map(({ active, inactive, persistent }) => active + inactive + persistent);
  return { ...NO_CLIENTS, connections: Math.max(0, ...totals), services };
}
