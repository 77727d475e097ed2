/** Counts the clients of a draining realserver in its sockets. Does no I/O. */
import { formatEndpoint } from '../../../model/address.ts';
import { listExemptAddresses } from '../../../model/config/block-policy.ts';
import { acceptsPort } from '../../../model/config/listeners.ts';
import { isProbeSource } from '../../../model/config/via-vip-probes.ts';
import type { OpenSocket } from '../../host/facts/open-sockets.ts';
import type { Flow } from './drain-rule.ts';
import { dropSilent, isFor, listClientEntries } from './entry-clients.ts';
import type { ObservedEntry } from './entry-history.ts';
import type { ClientCount, EntryTables, Evidence, WaitLimits } from './evidence.ts';

interface FlowSocket {
  readonly socket: OpenSocket;
  readonly flow: Flow;
  /** The socket's peer, as `address:port`. */
  readonly client: string;
  /** Whether it has the address and port of a director's probe. With NAT, it can still be a hidden client. */
  readonly isProbe: boolean;
  /** Whether the socket counts only if a director has an entry for it. */
  readonly needsEntry: boolean;
}

/** Whether the count of these flows depends on the directors' entries. */
export function hasSocketsToMatch(evidence: Evidence, flows: readonly Flow[]): boolean {
  return listFlowSockets(evidence, flows).some(
    ({ flow, isProbe, needsEntry }) => needsEntry && (flow.isNat || !isProbe),
  );
}

function listFlowSockets({ config, sockets, rule }: Evidence, flows: readonly Flow[]): FlowSocket[] {
  const describe = (socket: OpenSocket, flow: Flow): FlowSocket | [] => {
    const { address, peer, peerPort, isStalled } = socket;
    // Source NAT hides the client's address, so that a client can look like a probe, and matches no entry.
    const isHidden = rule.settings.sourceNat.has(flow.service);
    // A program on the realserver itself is not a client.
    if (peer === address && !isHidden) return [];
    return {
      socket,
      flow,
      client: formatEndpoint(peer, peerPort),
      isProbe: !isHidden && isProbeSource(config, peer, peerPort),
      // With NAT, the port also gets health checks, direct clients and the clients of other services. A stalled
      // handshake is usually a port scan, but with TCP_DEFER_ACCEPT it can be a client that has yet to send its request.
      // A connection that a director has reset keeps its socket.
      needsEntry: !isHidden && (flow.isNat || isStalled || rule.settings.resetting.has(flow.service)),
    };
  };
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
        .flatMap((flow) => group.flatMap((socket) => describe(socket, flow)))
    );
  });
}

/** @param tables - null if lvsctl could not read all entries. Every possible client then counts. */
export function countSockets(
  evidence: Evidence,
  flows: readonly Flow[],
  tables: EntryTables | null,
  limits: WaitLimits,
): ClientCount {
  const entries = [...(tables?.values() ?? [])].flatMap(({ items }) => items);
  const byClient = Map.groupBy(entries, formatClient);
  const all = listFlowSockets(evidence, flows);
  const found = all.filter(({ socket, flow, client, isProbe, needsEntry }) => {
    if (tables === null) return flow.isNat || !isProbe;
    if (isProbe || !needsEntry) return !isProbe;
    const own = byClient.get(client)?.filter((entry) => belongsTo(flow, entry));
    return own?.some(({ state }) => !socket.isStalled || state !== 'SYN_RECV');
  });
  const unmatched = all.filter(({ flow, client, needsEntry }) => flow.isNat && needsEntry && !byClient.has(client));
  const hidden = findHiddenClients(evidence, tables, all, unmatched);
  const heard = dropSilent([...hidden.keys()], limits, false);
  const isCutShort = !evidence.sockets.isWhole && flows.length > 0;
  const busy = [...found.map(({ flow }) => flow), ...heard.flatMap((entry) => hidden.get(entry) ?? [])];
  return {
    connections: Math.max(new Set(found.map(({ socket }) => socket)).size + heard.length, isCutShort ? 1 : 0),
    clients: [...new Set([...found.map(({ client }) => client), ...heard.map(formatClient)])],
    services: (isCutShort ? flows : busy).map(({ service }) => service),
    silent: hidden.size - heard.length,
  };
}

/**
 * With NAT, the director sees both FINs. In these states, it has seen at most one. CLOSE_WAIT follows the client's FIN,
 * and FIN_WAIT that of the realserver (ip_vs_proto_tcp.c).
 */
const OPEN_STATES: ReadonlySet<string> = new Set(['ESTABLISHED', 'CLOSE_WAIT', 'FIN_WAIT']);

/**
 * Finds the clients that a source NAT outside the topology hides, such as the operator's own MASQUERADE rule. Such a
 * client has an open entry without a socket. Its socket has no entry, and comes from a director or keeps the client's
 * port. An open entry alone proves nothing, because a vanished client leaves one too.
 */
function findHiddenClients(
  evidence: Evidence,
  tables: EntryTables | null,
  all: readonly FlowSocket[],
  unmatched: readonly FlowSocket[],
): Map<ObservedEntry, Flow> {
  if (tables === null || unmatched.length === 0) return new Map();
  const directors = new Set<string>([
    ...listExemptAddresses(evidence.config),
    ...evidence.states.flatMap(({ vrrp }) => vrrp.instances.flatMap(({ vips }) => vips)),
  ]);
  const peers = new Set(all.map(({ client }) => client));
  const withoutSocket = listClientEntries(evidence, tables).filter(
    (entry) => OPEN_STATES.has(entry.state) && !peers.has(formatClient(entry)),
  );
  const pairs = [...Map.groupBy(unmatched, ({ flow }) => flow)].flatMap(([flow, sockets]) => {
    const ports = new Set(sockets.map(({ socket }) => socket.peerPort));
    const hasDirectorPeer = sockets.some(({ socket }) => directors.has(socket.peer));
    return withoutSocket
      .filter((entry) => belongsTo(flow, entry) && (hasDirectorPeer || ports.has(entry.clientPort)))
      .toSorted((a, b) => a.silentMs - b.silentMs)
      .slice(0, sockets.length)
      .map((entry) => [entry, flow] as const);
  });
  return new Map(pairs);
}

function belongsTo({ rip, listener }: Flow, entry: ObservedEntry): boolean {
  return entry.destination === rip && isFor(listener, entry);
}

function formatClient({ client, clientPort }: ObservedEntry): string {
  return formatEndpoint(client, clientPort);
}
