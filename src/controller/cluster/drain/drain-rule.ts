/**
 * Chooses how a drain finds the clients that are left. The realserver's sockets show at once that a connection has
 * ended. The directors' connection entries outlast it by minutes, but they also cover what the sockets miss. Does no I/O.
 */
import { type Address, formatListenAddress } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { waitsForPersistentClients } from '../../../model/config/drain-policy.ts';
import { listFtpPorts } from '../../../model/config/ftp-helper.ts';
import type { Listener } from '../../../model/config/listen-address-schema.ts';
import { acceptsPort } from '../../../model/config/listeners.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { AgentState, ServiceState } from '../../../model/status/agent-state.ts';
import type { Endpoint } from '../../host/facts/established-connections.ts';
import { acceptsRequestsFor, type ListeningSocket } from '../../host/facts/listening-sockets.ts';
import type { NatTable } from '../../host/facts/nat-rule.ts';
import type { SocketVisibility } from '../../host/facts/open-sockets.ts';
import { findCapture } from '../../host/operations/captured-traffic.ts';
import type { DrainTarget } from './drain-plan.ts';

/** The traffic from one listener of a service to the realserver. */
export interface Flow {
  readonly service: ServiceConfig;
  /** null if lvsctl does not know which packets the service gets. */
  readonly listener: Listener | null;
  readonly rip: Address;
  /** The address and ports at which the realserver gets the requests. */
  readonly local: Endpoint;
  readonly isNat: boolean;
  /** Why the directors' entries decide, or null if the sockets do. */
  readonly reason: string | null;
}

export interface DrainRule {
  readonly flows: readonly Flow[];
  /** The listeners through which the realserver stays in service. */
  readonly undrained: readonly Listener[];
  /** The drained services in which only the directors' topology has the realserver. Every entry of these counts. */
  readonly unlisted: readonly string[];
}

export interface RealserverFacts extends SocketVisibility {
  readonly addresses: readonly Address[];
  readonly listening: readonly ListeningSocket[];
  readonly natTables: readonly NatTable[];
}

/** Returns the rule that the directors' tables allow. {@link applyRealserverFacts} completes it. */
export function planDrainRule(config: Config, target: DrainTarget, states: readonly AgentState[]): DrainRule {
  const listed = states.flatMap((state) => listFlows(config, target.realserver, state));
  const all = [...new Map(listed.map((flow) => [toKey(flow), flow])).values()];
  const { drained = [], others = [] } = Object.groupBy(all, ({ service }) =>
    target.services.includes(service.name) ? 'drained' : 'others',
  );
  return {
    flows: drained.map((flow) => ({ ...flow, reason: flow.reason ?? findServiceReason(config, flow, others) })),
    undrained: others.flatMap(({ listener }) => listener ?? []),
    unlisted: target.isWhole ? findUnlistedServices(target, states) : [],
  };
}

function findUnlistedServices({ realserver, services }: DrainTarget, states: readonly AgentState[]): string[] {
  const listed = new Set(services);
  const names = states
    .flatMap(({ ipvs }) => ipvs.services)
    .filter(({ destinations }) => destinations.some(({ name }) => name === realserver))
    .flatMap(({ name }) => (name === null || listed.has(name) ? [] : name));
  return [...new Set(names)];
}

function toKey({ service, listener, rip, local }: Flow): string {
  return JSON.stringify([service.name, listener, rip, local]);
}

/** Uses the kernel's table, because the operator's topology can differ from the one that the director runs. */
function listFlows(config: Config, realserver: string, { director, ipvs }: AgentState): Flow[] {
  const services = new Map(selectDirectorConfig(config, director).services.map((service) => [service.name, service]));
  return ipvs.services.flatMap((entry) => {
    const service = services.get(entry.name ?? '');
    if (service === undefined) return [];
    return entry.destinations
      .filter(({ name }) => name === realserver)
      .flatMap(({ address, port, forward }) =>
        listListeners(entry).map((listener): Flow => {
          const [rip, isNat] = [address as Address, forward === 'nat'];
          const ports = isNat && port !== 0 ? { port } : { port: listener?.port ?? 0, lastPort: listener?.lastPort };
          const local = { address: isNat ? rip : (listener?.address ?? rip), ...ports };
          const reason = listener === null ? `${director} does not report which packets have its firewall mark` : null;
          return { service, listener, rip, local, isNat, reason };
        }),
      );
  });
}

function listListeners({ protocol, address, port, listen }: ServiceState): (Listener | null)[] {
  return (protocol === 'fwm' ? (listen ?? [null]) : [{ protocol, address, port }]) as (Listener | null)[];
}

/** @param others - the realserver's flows that are not drained */
function findServiceReason(
  { ipvs }: Config,
  { service, listener, local }: Flow,
  others: readonly Flow[],
): string | null {
  if (listener?.protocol !== 'tcp') return `sockets do not show ${listener?.protocol.toUpperCase()} clients`;
  if (waitsForPersistentClients(service)) return 'persistent clients may return (drain.persistent: wait)';
  if (listFtpPorts(service).length > 0) return 'FTP sends its data on other ports';
  if (ipvs.sysctl['conn_reuse_mode'] === '0') return 'a reused source port may return (conn_reuse_mode: 0)';
  const sharing = others.find((other) => other.listener?.protocol === 'tcp' && sharePorts(other.local, local));
  return service.sourceNat !== undefined && sharing !== undefined
    ? `with source NAT, its clients look like those of ${sharing.service.name}`
    : null;
}

function sharePorts(left: Endpoint, right: Endpoint): boolean {
  return left.address === right.address && (acceptsPort(left, right.port) || acceptsPort(right, left.port));
}

/**
 * Leaves to the sockets only the flows that end in the network namespace of the SSH login.
 * @param facts - a text says why the realserver cannot be asked
 */
export function applyRealserverFacts(rule: DrainRule, facts: RealserverFacts | string, isDirector: boolean): DrainRule {
  const findReason = ({ local }: Flow): string | null =>
    typeof facts === 'string' ? facts : findHostReason(facts, local, isDirector);
  return { ...rule, flows: rule.flows.map((flow) => ({ ...flow, reason: flow.reason ?? findReason(flow) })) };
}

function findHostReason(facts: RealserverFacts, local: Endpoint, isDirector: boolean): string | null {
  const endpoint = formatListenAddress(local);
  if (!facts.isRoot) return 'lvsctl is not root on the host, so it cannot read the NAT rules';
  if (!facts.isLittleEndian) return 'lvsctl cannot read the sockets of a big-endian host';
  if (!facts.addresses.includes(local.address)) return `the host does not have the address ${local.address}`;
  if (facts.hasIpvsServices && !isDirector) return 'IPVS on the host may pass requests on';
  if (findCapture(facts.natTables, { ...local, protocol: 'tcp', device: undefined }) !== undefined)
    return `a NAT rule on the host passes on the requests for ${endpoint}`;
  const isListening = facts.listening.some(
    (socket) =>
      socket.protocol === 'tcp' && acceptsPort(local, socket.port) && acceptsRequestsFor(socket, local.address),
  );
  return isListening ? null : `no program on the host listens on ${endpoint}`;
}

export function usesSockets({ reason }: Flow): boolean {
  return reason === null;
}

export interface ServiceRule {
  readonly service: string;
  readonly rule: 'sockets' | 'directors';
  /** Why the sockets are not used, or null. */
  readonly reason: string | null;
}

/** A service with TCP and UDP listeners can have both rules. */
export function listServiceRules({ flows, unlisted }: DrainRule): ServiceRule[] {
  const reasons = [
    ...flows.map(({ service, reason }) => ({ service: service.name, reason })),
    ...unlisted.map((service) => ({ service, reason: 'your topology does not have the host in that service' })),
  ];
  const rules = reasons.map(
    ({ service, reason }): ServiceRule => ({
      service,
      rule: reason === null ? 'sockets' : 'directors',
      reason,
    }),
  );
  return [...new Map(rules.map((rule) => [JSON.stringify(rule), rule])).values()];
}
