/** Counts the clients that a draining realserver still has, from its sockets and the directors' entries. Does no I/O. */
import { type Address, formatEndpoint, isInNetwork } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { waitsForPersistentClients } from '../../../model/config/drain-policy.ts';
import type { Listener } from '../../../model/config/listen-address-schema.ts';
import { acceptsPort } from '../../../model/config/listeners.ts';
import { isProbeSource } from '../../../model/config/via-vip-probes.ts';
import { type ConnectionEntry, getConnectionKey } from '../../../model/ipvs-connection.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { countConnections } from '../../../model/status/drain.ts';
import type { Listing } from '../../host/facts/limited-grep.ts';
import type { OpenSocket } from '../../host/facts/open-sockets.ts';
import type { DrainTarget } from './drain-plan.ts';
import { type DrainRule, type Flow, usesSockets } from './drain-rule.ts';
import type { ObservedEntry } from './entry-history.ts';
import { findBusyServices, getDrainProgress, isStandbyFor } from './progress.ts';

export interface Evidence {
  readonly config: Config;
  readonly target: DrainTarget;
  readonly states: readonly AgentState[];
  readonly rule: DrainRule;
  readonly sockets: Listing<OpenSocket>;
}

/** The connection entries of each director. */
export type EntryTables = ReadonlyMap<string, Listing<ObservedEntry>>;

export interface ClientCount {
  readonly connections: number;
  /** Some of the clients, as `address:port`. */
  readonly clients: readonly string[];
  /** The services that still have connections. */
  readonly services: readonly string[];
  /** The entries that do not count, because their clients have been silent for too long. */
  readonly silent: number;
}

const NO_CLIENTS: ClientCount = { connections: 0, clients: [], services: [], silent: 0 };
const MAX_NAMED_CLIENTS = 5;

/** Half of the default drain timeout, and longer than the usual keep-alive timeouts and heartbeat intervals. */
const MIN_SILENCE_MS = 300_000;

/**
 * Returns after how long a silent entry stops counting. A director cannot tell an idle client from one that has
 * vanished, and keeps the entries of both for longer than the default drain timeout.
 */
export function getSilenceLimit(waitMs: number): number {
  return Math.max(MIN_SILENCE_MS, waitMs / 2);
}

/** Whether the count depends on single entries. Reading them is slow on a busy director. */
export function needsEntries(evidence: Evidence): boolean {
  const { bySockets, byEntries } = selectFlows(evidence);
  return (
    byEntries.length > 0 ||
    listClientSockets(evidence, bySockets).some(({ socket, flow }) => isMatchedToEntries(socket, flow))
  );
}

/** A service without entries on the directors has no client, except that a DR or TUN realserver can still answer. */
function selectFlows({ config, target, states, rule }: Evidence): { bySockets: Flow[]; byEntries: Flow[] } {
  const busy = findBusyServices(config, target, states);
  return {
    bySockets: rule.flows.filter((flow) => usesSockets(flow) && (!flow.isNat || busy.has(flow.service.name))),
    byEntries: rule.flows.filter((flow) => !usesSockets(flow) && busy.has(flow.service.name)),
  };
}

export interface WaitLimits {
  /** How long an entry may be silent and still count. */
  readonly silenceMs: number;
  /** The time until the drain times out. */
  readonly leftMs: number;
}

export function countClients(evidence: Evidence, tables: EntryTables, limits: WaitLimits): ClientCount {
  const { bySockets, byEntries } = selectFlows(evidence);
  const isWhole = evidence.states.every(({ director }) => tables.get(director)?.isWhole);
  const first = countSockets(evidence, bySockets, isWhole ? tables : null);
  const second = byEntries.length === 0 ? NO_CLIENTS : countEntries(evidence, byEntries, tables, limits);
  const unread = isWhole ? NO_CLIENTS : countByCounters(evidence, byEntries);
  const unlisted = countUnlisted(evidence);
  return {
    connections: first.connections + Math.max(second.connections, unread.connections) + unlisted.connections,
    clients: [...first.clients, ...second.clients].slice(0, MAX_NAMED_CLIENTS),
    services: [...new Set([...first.services, ...second.services, ...unread.services, ...unlisted.services])],
    silent: isWhole ? second.silent : 0,
  };
}

/**
 * With NAT, the realserver's port also gets health checks, direct clients and the clients of other services. A stalled
 * handshake is usually a port scan, but with TCP_DEFER_ACCEPT it can be a client that has yet to send its request. The
 * entries tell them apart, unless source NAT hides the client's address.
 */
function isMatchedToEntries({ isStalled }: OpenSocket, { isNat, service }: Flow): boolean {
  return (isNat || isStalled) && service.sourceNat === undefined;
}

function listClientSockets({ config, sockets, rule }: Evidence, flows: readonly Flow[]) {
  // A probe, or a program on the realserver itself, is not a client. With source NAT, a client can look like a probe.
  const isClient = ({ address, peer, peerPort }: OpenSocket, { service }: Flow): boolean =>
    service.sourceNat !== undefined || (peer !== address && !isProbeSource(config, peer, peerPort));
  const isServedElsewhere = ({ address, port }: OpenSocket): boolean =>
    rule.undrained.some((other) => other.protocol === 'tcp' && other.address === address && other.port === port);
  const byEndpoint = Map.groupBy(sockets.items, ({ address, port }) => formatEndpoint(address, port));
  return [...byEndpoint.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    return (
      flows
        .filter(({ local }) => local.address === first.address && acceptsPort(local, first.port))
        // The kernel prefers a service with the exact port to one with port 0.
        .filter(({ local }) => local.port !== 0 || !isServedElsewhere(first))
        .flatMap((flow) => group.filter((socket) => isClient(socket, flow)).map((socket) => ({ socket, flow })))
    );
  });
}

function countSockets(evidence: Evidence, flows: readonly Flow[], tables: EntryTables | null): ClientCount {
  const entries = [...(tables?.values() ?? [])].flatMap(({ items }) => items);
  const byClient = Map.groupBy(entries, ({ client, clientPort }) => formatEndpoint(client, clientPort));
  const found = listClientSockets(evidence, flows)
    .map((item) => ({ ...item, client: formatEndpoint(item.socket.peer, item.socket.peerPort) }))
    .filter(({ socket, flow, client }) => {
      if (tables === null || !isMatchedToEntries(socket, flow)) return true;
      const own = byClient
        .get(client)
        ?.filter((entry) => entry.destination === flow.rip && isFor(flow.listener, entry));
      return own?.some(({ state }) => !socket.isStalled || state !== 'SYN_RECV');
    });
  const isCutShort = !evidence.sockets.isWhole && flows.length > 0;
  return {
    connections: Math.max(new Set(found.map(({ socket }) => socket)).size, isCutShort ? 1 : 0),
    clients: [...new Set(found.map(({ client }) => client))],
    services: (isCutShort ? flows : found.map(({ flow }) => flow)).map(({ service }) => service.name),
    silent: 0,
  };
}

function isFor(listener: Listener | null, { protocol, virtual, virtualPort }: ConnectionEntry): boolean {
  return listener?.protocol === protocol && listener.address === virtual && acceptsPort(listener, virtualPort);
}

function countByCounters({ config, target, states }: Evidence, flows: readonly Flow[]): ClientCount {
  const services = [...new Set(flows.map(({ service }) => service.name))];
  const { left } = getDrainProgress(config, { ...target, services }, states);
  const totals = left.map(({ active, inactive, persistent }) => active + inactive + persistent);
  return { ...NO_CLIENTS, connections: Math.max(0, ...totals), services };
}

function countUnlisted({ target, states, rule }: Evidence): ClientCount {
  const totals = states
    .map((state) => countConnections(state, target.realserver, rule.unlisted))
    .map(({ active, inactive }) => active + inactive);
  const connections = Math.max(0, ...totals);
  return { ...NO_CLIENTS, connections, services: connections > 0 ? rule.unlisted : [] };
}

/** The time that a drain needs to see an empty table. A persistence template outlasts its connections. */
const EXPIRY_MARGIN_MS = { plain: 5_000, persistent: 120_000 };

/**
 * Leaves out the silent entries, unless they all expire before the timeout. Waiting for that is safer for idle clients,
 * and leaves the empty table that `destroy --limit` needs.
 */
function dropSilent(entries: readonly ObservedEntry[], { silenceMs, leftMs }: WaitLimits, isPersistent: boolean) {
  const marginMs = EXPIRY_MARGIN_MS[isPersistent ? 'persistent' : 'plain'];
  const isHeard = ({ silentMs }: ObservedEntry): boolean => silentMs < silenceMs;
  const canWait = entries.every((entry) => isHeard(entry) || entry.expiresInSeconds * 1000 + marginMs <= leftMs);
  return canWait ? entries : entries.filter(isHeard);
}

function countEntries(
  evidence: Evidence,
  flows: readonly Flow[],
  tables: EntryTables,
  limits: WaitLimits,
): ClientCount {
  const { templates = [], connections = [] } = Object.groupBy(listEntries(evidence, flows, tables), ({ clientPort }) =>
    clientPort === 0 ? 'templates' : 'connections',
  );
  const waiting = flows.filter(({ service }) => waitsForPersistentClients(service));
  const heard = dropSilent(connections, limits, waiting.length > 0);
  const bound = templates.filter((template) =>
    waiting.some((flow) => heard.length > 0 || !hasOutlivedClient(template, flow, connections)),
  );
  const findOwners = (entry: ObservedEntry): readonly Flow[] => {
    const own = flows.filter(({ listener }) => isFor(listener, entry));
    return own.length > 0 ? own : flows;
  };
  const live = [...heard, ...bound];
  return {
    connections: live.length,
    clients: live.map(({ client, clientPort }) => (clientPort === 0 ? client : formatEndpoint(client, clientPort))),
    services: [...new Set(live.flatMap(findOwners))].map(({ service }) => service.name),
    silent: connections.length - heard.length,
  };
}

/**
 * Lists each connection once, with its shortest silence. An entry that matches no listener counts too, because it can
 * be an FTP data connection, or have the firewall mark of another program.
 */
function listEntries({ config, states, rule }: Evidence, flows: readonly Flow[], tables: EntryTables): ObservedEntry[] {
  const rips = new Set(flows.map(({ rip }) => rip));
  const others = [...rule.undrained, ...rule.flows.filter(usesSockets).map(({ listener }) => listener)];
  const isOwn = (entry: ObservedEntry): boolean =>
    flows.some(({ listener }) => isFor(listener, entry)) || !others.some((listener) => isFor(listener, entry));
  const entries = states.flatMap((state) => {
    const byVip = Map.groupBy(tables.get(state.director)?.items ?? [], ({ virtual }): Address => virtual);
    return [...byVip].flatMap(([vip, own]) => (isStandbyFor(vip, state, states) ? [] : own));
  });
  const own = entries
    .filter((entry) => rips.has(entry.destination) && !isProbeSource(config, entry.client, entry.clientPort))
    .filter(isOwn)
    .toSorted((a, b) => b.silentMs - a.silentMs);
  return [...new Map(own.map((entry) => [getConnectionKey(entry), entry])).values()];
}

/** The kernel renews an expired template for this long while it has connections (ip_vs_conn.c, ip_vs_conn_expire). */
const TEMPLATE_RENEWAL_SECONDS = 60;

/** Whether only silent connections keep a persistence template in the table. */
function hasOutlivedClient(template: ObservedEntry, { service }: Flow, silent: readonly ObservedEntry[]): boolean {
  const { timeoutMs = 0, netmask = 0 } = service.persistence ?? {};
  const own = silent.filter(({ client }) => isInNetwork(client, template.client, netmask));
  const isRenewed = template.expiresInSeconds <= TEMPLATE_RENEWAL_SECONDS;
  return isRenewed && own.length > 0 && own.every(({ silentMs }) => silentMs >= timeoutMs);
}
