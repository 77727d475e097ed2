/**
 * Lists the probes that a configuration needs. Checks with the same request, target and timing share one probe, so a
 * realserver behind forty services is probed once.
 */

import { formatEndpoint } from '../../../model/address.ts';
import type { CheckTiming } from '../../../model/config/checks/shared-keys.ts';
import type { Config } from '../../../model/config/config.ts';
import { type CheckConfig, describeCheck, usesPort } from '../../../model/config/health-check.ts';
import { buildProbePath, listProbeEndpoints, type ProbePath } from '../../../model/config/via-vip-probes.ts';
import type { DestinationConfig, Mode, ServiceConfig } from '../../../model/config/virtual-service.ts';
import { getDistinguishingPort, SORRY_SERVER_NAME } from '../../../model/destination-label.ts';

/** A health check together with the address and port to probe. */
export interface ProbeSpec {
  readonly key: string;
  readonly check: CheckConfig;
  readonly address: string;
  /** The port to probe, or 0 for check kinds that have no port (ping, script, file). */
  readonly port: number;
  readonly timing: CheckTiming;
  /**
   * The realserver that IPVS must forward this probe to, and how. Set only for `via: vip` probes, which are sent to the
   * VIP like client traffic. `address` and `port` are then the service's VIP and port.
   */
  readonly path?: ProbePath;
}

export interface CheckedDestination {
  readonly service: string;
  /** The realserver's name, or {@link SORRY_SERVER_NAME}. */
  readonly realserver: string;
  /** Present only if the realserver is in the service with several ports. */
  readonly port?: number;
  readonly probes: readonly string[];
}

export interface ProbePlan {
  readonly probes: ReadonlyMap<string, ProbeSpec>;
  readonly destinations: readonly CheckedDestination[];
  /** The destinations that use each probe, by probe key. */
  readonly users: ReadonlyMap<string, readonly CheckedDestination[]>;
}

export const NO_PROBES: ProbePlan = { probes: new Map(), destinations: [], users: new Map() };

/**
 * Lists the probes that a configuration needs, and the destinations that use each probe.
 * @param self - the name of the director that runs the probes
 */
export function buildProbePlan(config: Config, self: string): ProbePlan {
  const probes = new Map<string, ProbeSpec>();
  const destinations = config.services.flatMap((service) => {
    const cached = servicePlans.get(service);
    const own = cached?.self === self ? cached : planService(service, self, probes);
    servicePlans.set(service, own);
    for (const spec of own.specs) if (!probes.has(spec.key)) probes.set(spec.key, spec);
    return own.destinations;
  });
  return { probes, destinations, users: groupByProbe(destinations) };
}

interface ServicePlan {
  readonly self: string;
  readonly specs: readonly ProbeSpec[];
  readonly destinations: readonly CheckedDestination[];
}

/** A new configuration has the same objects for its unchanged services, so these are not planned again. */
const servicePlans = new WeakMap<ServiceConfig, ServicePlan>();

/** @param known - the probes of other services. Using their objects keeps a shared check in memory only once. */
function planService(service: ServiceConfig, self: string, known: ReadonlyMap<string, ProbeSpec>): ServicePlan {
  const specs: ProbeSpec[] = [];
  const destinations = [...listRealserverTargets(service), ...listSorryTargets(service)].map((destination) => {
    const own = destination.checks
      .flatMap((check) => buildSpecs(withDefaultHelo(check, self), destination, service))
      .map((spec) => known.get(spec.key) ?? spec);
    specs.push(...own);
    const port = getDistinguishingPort(service, destination);
    return {
      service: service.name,
      realserver: destination.name,
      ...(port === undefined ? {} : { port }),
      probes: [...new Set(own.map(({ key }) => key))],
    };
  });
  return { self, specs, destinations };
}

type ProbeTarget = Pick<DestinationConfig, 'name' | 'address' | 'port' | 'checks'> & { readonly mode: Mode };

function listRealserverTargets({ realservers, mode }: ServiceConfig): ProbeTarget[] {
  return realservers.map((realserver) => ({ ...realserver, mode }));
}

function listSorryTargets({ sorry }: ServiceConfig): ProbeTarget[] {
  return sorry?.kind === 'host' ? [{ ...sorry, name: SORRY_SERVER_NAME }] : [];
}

function groupByProbe(destinations: readonly CheckedDestination[]): ReadonlyMap<string, readonly CheckedDestination[]> {
  const users = new Map<string, CheckedDestination[]>();
  for (const destination of destinations) {
    for (const key of destination.probes) {
      const known = users.get(key);
      if (known === undefined) users.set(key, [destination]);
      else known.push(destination);
    }
  }
  return users;
}

/**
 * Returns the check with a default HELO name. An SMTP check sends the director's name in HELO unless `helo` is
 * configured.
 */
function withDefaultHelo(check: CheckConfig, self: string): CheckConfig {
  return check.kind === 'smtp' && check.helo === null ? { ...check, helo: self } : check;
}

/**
 * Builds the probes for one check of a destination. If the check has no port of its own, there is one probe for each
 * port that the destination serves.
 */
function buildSpecs(check: CheckConfig, destination: ProbeTarget, service: ServiceConfig): ProbeSpec[] {
  if (check.target.via === 'vip') return buildViaVipSpecs(check, destination, service);
  // A file check runs on the director, so all realservers share one probe.
  const address = check.kind === 'file' ? '' : (check.target.address ?? destination.address);
  return listProbePorts(check, destination, service).map((port) => {
    const { timing, ...request } = check;
    return { key: JSON.stringify([address, port, request, timing]), check, address, port, timing };
  });
}

/**
 * Builds the probes for a `via: vip` check. There is one probe for each address and port on which the service listens,
 * because a realserver can have one VIP configured and lack another.
 */
function buildViaVipSpecs(
  check: CheckConfig,
  destination: ProbeTarget,
  { listen, tunnel }: ServiceConfig,
): ProbeSpec[] {
  return listProbeEndpoints(check, listen).map(({ address, port }) => {
    const { timing, ...request } = check;
    const path = buildProbePath(destination.mode, tunnel, destination, address);
    return { key: JSON.stringify([address, port, request, timing, path]), check, address, port, timing, path };
  });
}

function listProbePorts(check: CheckConfig, destination: ProbeTarget, service: ServiceConfig): number[] {
  if (!usesPort(check.kind)) return [0];
  if (check.target.port !== null) return [check.target.port];
  if (destination.port !== null && destination.port !== 0) return [destination.port];
  const ports = service.listen.map(({ port }) => port).filter((port) => port !== 0);
  return [...new Set(ports)];
}

/**
 * Describes a probe for messages: `http 10.77.1.21:80 /index.html`, `tcp 10.77.1.100:80 through IPVS to 10.77.1.21`.
 */
export function describeProbe(spec: ProbeSpec): string {
  return spec.path === undefined
    ? describeRequest(spec)
    : `${describeRequest(spec)} through IPVS to ${spec.path.address}`;
}

function describeRequest({ check, address, port }: ProbeSpec): string {
  const endpoint = port === 0 ? address : formatEndpoint(address, port);
  return describeCheck(check, endpoint);
}

/** Splits the keys of a destination's probes into those of its ordinary checks and those of its role checks. */
export function splitRoleProbes({ probes }: ProbePlan, keys: readonly string[]) {
  const isRole = (key: string): boolean => probes.get(key)?.check.role === true;
  return { ordinary: keys.filter((key) => !isRole(key)), roles: keys.filter(isRole) };
}
