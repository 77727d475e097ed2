/** What the rules of the path verification have in common. */

import { type Address, getHostPrefix, isInNetwork } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { indexServices } from '../../../model/config/find-service.ts';
import type { DestinationConfig, ServiceConfig } from '../../../model/config/virtual-service.ts';
import { formatDestinationLabel, getDestinationLabel } from '../../../model/destination-label.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import type { FindingCode } from '../../../model/finding-table.ts';
import { listFirst } from '../../../model/repeated-lines.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { findActiveDrain } from '../../../model/status/drain.ts';
import { findSelfDrain } from '../../../model/status/self-drains.ts';
import type { RealserverVip } from '../../host/desired/desired-host.ts';
import type { HostAddress } from '../../host/facts/network.ts';
import type { HostReader } from './path-host-reader.ts';
import { listServiceChecks } from './service-lookup.ts';

const REALSERVER_VIP_DEVICES: readonly string[] = ['lo', 'tunl0', 'lvs-gre'] satisfies RealserverVip['device'][];

/** One director under test, with the configuration that it runs. */
export interface PathContext {
  readonly director: string;
  readonly config: Config;
  readonly state: AgentState;
  /** The services to test, each with only the realservers to test. */
  readonly services: readonly ServiceConfig[];
  /** The services whose clients are watched, if `services` is only a sample of them. */
  readonly watchedServices?: readonly ServiceConfig[];
  /** Whether the caller has named the realservers. They must then work even if they are drained. */
  readonly areNamed: boolean;
  /** Whether handshakes that failed before the verification began can be a failure. */
  readonly countsPastTraffic?: boolean | undefined;
  readonly hosts: HostReader;
}

/** A finding before it is assigned to a director. */
export interface PathProblem extends Partial<Pick<Finding, 'severity' | 'unread'>> {
  readonly code: FindingCode;
  readonly service?: string;
  readonly realserver?: string;
  readonly message: string;
  readonly hints?: readonly string[];
  /** Set on a warning that would be a failure if the service had clients on other networks. */
  readonly failsOffSegmentClients?: boolean;
}

export function toFinding(director: string | null, problem: PathProblem): Finding {
  const { code, severity, service = null, realserver = null, message, hints, unread } = problem;
  return createFinding(
    code,
    { director, service, realserver, ...(severity && { severity }), ...(unread && { unread }) },
    message,
    hints,
  );
}

/** Rates a fault of a realserver. No client notices the fault while the realserver is drained, is down or lacks the role. */
export function rateFault(
  { config, state, areNamed }: PathContext,
  service: string,
  destination: DestinationConfig,
): 'failure' | 'warning' {
  const { name, weight } = destination;
  const overrides = state.overrides.filter((override) => override.realserver === name);
  const override = overrides.find((own) => own.service === service) ?? overrides.find((own) => own.service === null);
  const isDrained =
    findActiveDrain(state, name, service) !== undefined ||
    findSelfDrain(state, name, service)?.isNeeded === false ||
    (override?.weight ?? weight) === 0;
  const { realservers = [] } = indexServices(config.services).get(service) ?? {};
  const label = getDestinationLabel({ realservers }, destination);
  const isDown = listServiceChecks(state, service).some(
    (check) => formatDestinationLabel(check) === label && ['down', 'no-role', 'away'].includes(check.verdict),
  );
  return areNamed || (!isDrained && !isDown) ? 'failure' : 'warning';
}

/** Finds the host's own address in the network of `address`. */
export function findAddressOnLink(addresses: readonly HostAddress[], address: Address): HostAddress | undefined {
  const hostPrefix = getHostPrefix(address);
  return addresses.find(
    (own) =>
      own.device !== 'lo' && own.prefixLength < hostPrefix && isInNetwork(address, own.address, own.prefixLength),
  );
}

export function formatNames(names: readonly string[]): string {
  return listFirst([...new Set(names)]);
}

export function describeError(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Finds a VIP that the host holds as a director. A realserver has it on `lo` or on a tunnel device. */
export function findHeldVip(addresses: readonly HostAddress[], vip: Address): HostAddress | undefined {
  return addresses.find(({ address, device }) => address === vip && !REALSERVER_VIP_DEVICES.includes(device));
}

const MAX_NAMES_SHOWN = 4;

/** Returns `a and b`, or `a, b, c, d and 60 more`. */
export function formatInstanceNames(names: readonly string[]): string {
  return listFirst(names, MAX_NAMES_SHOWN, names.length <= MAX_NAMES_SHOWN ? ' and ' : ', ');
}
