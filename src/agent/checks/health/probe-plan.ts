/**
 * Which probes a configuration needs. Checks that ask the same thing of the same target at the same pace are one probe, however
 * many services and listeners use its answer: a realserver behind forty services is asked once.
 */
import type { Config } from '../../../model/config/config.ts';
import { buildProbePath, listProbeEndpoints, type ProbePath } from '../../../model/config/in-path-probes.ts';
import type {
  CheckConfig,
  CheckTiming,
  DestinationConfig,
  Mode,
  ServiceConfig,
} from '../../../model/config/virtual-service.ts';

/** One thing to ask, with its target filled in. */
export interface ProbeSpec {
  readonly key: string;
  readonly check: CheckConfig;
  readonly address: string;
  /** 0 where the kind has none (ping, script, file). */
  readonly port: number;
  readonly timing: CheckTiming;
  /** Of an in-path probe, whose address and port are a listener's. */
  readonly path?: ProbePath;
}

/** What the sorry server of a service is called among its realservers; no realserver can be called so. */
export const SORRY_SERVER_NAME = 'sorry server';

/** A destination of a service and the probes that judge it. */
export interface CheckedDestination {
  readonly service: string;
  /** Its name, or {@link SORRY}. */
  readonly realserver: string;
  readonly probes: readonly string[];
}

export interface ProbePlan {
  readonly probes: ReadonlyMap<string, ProbeSpec>;
  readonly destinations: readonly CheckedDestination[];
  /** Whom each probe judges. */
  readonly users: ReadonlyMap<string, readonly CheckedDestination[]>;
}

export const NO_PROBES: ProbePlan = { probes: new Map(), destinations: [], users: new Map() };

/** @param self - the director that asks */
export function buildProbePlan(config: Config, self: string): ProbePlan {
  const probes = new Map<string, ProbeSpec>();
  const destinations = config.services.flatMap((service) =>
    [...listRealserverTargets(service), ...listSorryTargets(service)].map((destination): CheckedDestination => {
      const specs = destination.checks.flatMap((check) =>
        buildSpecs(withDefaultHelo(check, self), destination, service),
      );
      for (const spec of specs) if (!probes.has(spec.key)) probes.set(spec.key, spec);
      return {
        service: service.name,
        realserver: destination.name,
        probes: [...new Set(specs.map(({ key }) => key))],
      };
    }),
  );
  return { probes, destinations, users: groupByProbe(destinations) };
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
  for (const judged of destinations) {
    for (const key of judged.probes) {
      const known = users.get(key);
      if (known === undefined) users.set(key, [judged]);
      else known.push(judged);
    }
  }
  return users;
}

/** Who asks says its own name, unless it is given another. */
function withDefaultHelo(check: CheckConfig, self: string): CheckConfig {
  return check.kind === 'smtp' && check.helo === null ? { ...check, helo: self } : check;
}

/** A check without a port of its own asks every port that the destination serves. */
function buildSpecs(check: CheckConfig, destination: ProbeTarget, service: ServiceConfig): ProbeSpec[] {
  if (check.target.via === 'vip') return buildInPathSpecs(check, destination, service);
  // What is on the director itself is the same for all.
  const address = check.kind === 'file' ? '' : (check.target.address ?? destination.address);
  return listProbePorts(check, destination, service).map((port) => {
    const { timing, ...request } = check;
    return { key: JSON.stringify([address, port, request, timing]), check, address, port, timing };
  });
}

/** By each listener that it asks: the VIP of one may be missing on the realserver where that of another is not. */
function buildInPathSpecs(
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
  if (check.kind === 'ping' || check.kind === 'script' || check.kind === 'file') return [0];
  if (check.target.port !== null) return [check.target.port];
  if (destination.port !== null && destination.port !== 0) return [destination.port];
  const ports = service.listen.map(({ port }) => port).filter((port) => port !== 0);
  return [...new Set(ports)];
}

/** As a person would say it: `http 10.77.1.21:80 /index.html`, `tcp 10.77.1.100:80 through IPVS to 10.77.1.21`. */
export function describeProbe(spec: ProbeSpec): string {
  return spec.path === undefined
    ? describeRequest(spec)
    : `${describeRequest(spec)} through IPVS to ${spec.path.address}`;
}

function describeRequest({ check, address, port }: ProbeSpec): string {
  const endpoint = port === 0 ? address : `${address.includes(':') ? `[${address}]` : address}:${port}`;
  switch (check.kind) {
    case 'http':
    case 'https':
      return `${check.kind} ${endpoint} ${check.path}`;
    case 'dns':
      return `dns ${endpoint} ${check.type} ${check.name}`;
    case 'script':
      return `script ${check.run.join(' ')} for ${address}`;
    case 'file':
      return `file ${check.path}`;
    case 'tcp':
    case 'ping':
    case 'smtp':
    case 'udp':
      return `${check.kind} ${endpoint}`;
  }
}
