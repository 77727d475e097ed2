/**
 * Chooses how a drain finds the clients that are left. The realserver's sockets show at once that a connection has
 * ended. The directors' connection entries outlast it by minutes, but they also cover what the sockets miss. Does no I/O.
 */
import { type Address, formatListenAddress } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { type MergedDrainSettings, mergeDrainSettings } from '../../../model/config/drain-settings.ts';
import type { Listener } from '../../../model/config/listen-address-schema.ts';
import { acceptsPort } from '../../../model/config/listeners.ts';
import { findCapture } from '../../../model/firewall/captured-traffic.ts';
import type { NatTable } from '../../../model/firewall/nat-rule.ts';
import type { AgentState, ServiceState } from '../../../model/status/agent-state.ts';
import type { Endpoint } from '../../host/facts/established-connections.ts';
import { acceptsRequestsFor, type ListeningSocket } from '../../host/facts/listening-sockets.ts';
import type { SocketVisibility } from '../../host/facts/open-sockets.ts';
import type { DrainTarget } from './drain-plan.ts';

/** The traffic from one listener of a service to the realserver. */
export interface Flow {
  readonly service: string;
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
  readonly settings: MergedDrainSettings;
}

export interface RealserverFacts extends SocketVisibility {
  readonly addresses: readonly Address[];
  readonly listening: readonly ListeningSocket[];
  readonly natTables: readonly NatTable[];
}

/** A drain of all services also covers those that have the realserver only in the directors' topology. */
export function addRunningServices(target: DrainTarget, states: readonly AgentState[]): DrainTarget {
  if (!target.isWhole) return target;
  const running = states
    .flatMap(({ ipvs }) => ipvs.services)
    .filter(({ destinations }) => destinations.some(({ name }) => name === target.realserver))
    .flatMap(({ name }) => name ?? []);
  return { ...target, services: [...new Set([...target.services, ...running])] };
}

/** Returns the rule that the directors' tables allow. {@link applyRealserverFacts} completes it. */
export function planDrainRule(config: Config, target: DrainTarget, states: readonly AgentState[]): DrainRule {
  const settings = mergeDrainSettings(config, states);
  const listed = states.flatMap((state) => listFlows(target.realserver, state));
  const all = [...Map.groupBy(listed, toKey).values()].flatMap(
    (same) => same.find((flow) => !usesSockets(flow)) ?? same.slice(0, 1),
  );
  const { drained = [], others = [] } = Object.groupBy(all, ({ service }) =>
    target.services.includes(service) ? 'drained' : 'others',
  );
  return {
    flows: drained.map((flow) => ({ ...flow, reason: flow.reason ?? findServiceReason(settings, flow, others) })),
    undrained: others.flatMap(({ listener }) => listener ?? []),
    settings,
  };
}

function toKey({ service, listener, rip, local }: Flow): string {
  return JSON.stringify([service, listener, rip, local]);
}

/** Uses the kernel's table, because the operator's topology can differ from the one that the director runs. */
function listFlows(realserver: string, state: AgentState): Flow[] {
  return state.ipvs.services.flatMap((entry) => {
    const service = entry.name;
    if (service === null) return [];
    return entry.destinations
      .filter(({ name }) => name === realserver)
      .flatMap(({ address, port, forward }) =>
        listListeners(entry).map((listener): Flow => {
          const [rip, isNat] = [address as Address, forward === 'nat'];
          const ports = isNat && port !== 0 ? { port } : { port: listener?.port ?? 0, lastPort: listener?.lastPort };
          const local = { address: isNat ? rip : (listener?.address ?? rip), ...ports };
          return { service, listener, rip, local, isNat, reason: findDirectorReason(state, entry, isNat) };
        }),
      );
  });
}

function findDirectorReason(
  { director, drainSettings, version }: AgentState,
  { protocol, listen, persistenceMs }: ServiceState,
  isNat: boolean,
): string | null {
  if (drainSettings === undefined && (isNat || persistenceMs > 0 || protocol === 'fwm'))
    return `lvs-agent ${version} on ${director} does not report the service's settings (lvsctl apply upgrades it)`;
  return protocol === 'fwm' && listen === undefined
    ? 'lvsctl does not know which packets have the firewall mark'
    : null;
}

function listListeners({ protocol, address, port, listen }: ServiceState): (Listener | null)[] {
  return (protocol === 'fwm' ? (listen ?? [null]) : [{ protocol, address, port }]) as (Listener | null)[];
}

/** @param others - the realserver's flows that are not drained */
function findServiceReason(
  { persistent, ftp, reusesEntries, sourceNat, resetting }: MergedDrainSettings,
  { service, listener, local }: Flow,
  others: readonly Flow[],
): string | null {
  if (listener?.protocol !== 'tcp') return `sockets do not show ${listener?.protocol.toUpperCase()} clients`;
  if (persistent.has(service)) return 'persistent clients may return (drain.persistent: wait)';
  if (ftp.has(service)) return 'FTP sends its data on other ports';
  if (reusesEntries) return 'a reused source port may return (conn_reuse_mode: 0)';
  if (sourceNat.has(service) && resetting.has(service)) return 'a connection that was reset keeps its socket';
  const sharing = others.find((other) => other.listener?.protocol === 'tcp' && sharePorts(other.local, local));
  return sourceNat.has(service) && sharing !== undefined
    ? `with source NAT, its clients look like those of ${sharing.service}`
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
export function listServiceRules({ flows }: DrainRule): ServiceRule[] {
  const rules = flows.map(
    ({ service, reason }): ServiceRule => ({
      service,
      rule: reason === null ? 'sockets' : 'directors',
      reason,
    }),
  );
  return [...new Map(rules.map((rule) => [JSON.stringify(rule), rule])).values()];
}
