/**
 * Chooses the probes of a path verification: one for each realserver and listener of a service, sent to the VIP through
 * IPVS. A probe is the service's own check where that check tests the listener's port, and otherwise a plain TCP
 * connection. Does no I/O.
 */

import { formatEndpoint, formatPorts } from '../../../model/address.ts';
import type { CheckTiming } from '../../../model/config/checks/shared-keys.ts';
import type { Config } from '../../../model/config/config.ts';
import { acceptsSilence, type CheckConfig } from '../../../model/config/health-check.ts';
import type { Listener } from '../../../model/config/listen-address-schema.ts';
import { findListenerCheck, getTranslatedPort } from '../../../model/config/listener-checks.ts';
import { buildProbePath } from '../../../model/config/via-vip-probes.ts';
import type { DestinationConfig, ServiceConfig } from '../../../model/config/virtual-service.ts';
import { buildProbePlan, type ProbeSpec } from './probes-from-config.ts';

/** Selects what to probe. A missing list selects everything. */
export interface PathSelection {
  readonly services?: readonly string[] | undefined;
  readonly realservers?: readonly string[] | undefined;
  /** Narrows the selection to these realservers of these services. */
  readonly paths?: readonly (readonly [string, readonly string[]])[] | undefined;
}

export interface PlannedPathProbe {
  readonly service: ServiceConfig;
  readonly destination: DestinationConfig;
  /** The listener, with the port of the check if the listener accepts several ports. */
  readonly listener: Listener;
  readonly realserverPort: number;
  /** The probe to send, or the reason why there is none. */
  readonly spec: ProbeSpec | { readonly skipReason: string };
  /** True for a UDP check without `expect`. A working server may ignore its request. */
  readonly mayStaySilent: boolean;
}

/** A shorter timeout could fail a working path while the director resolves the realserver's MAC address. */
const MIN_TIMEOUT_MS = 1_000;
/** How long to wait for the answer to a UDP check without `expect`. A working server need not answer such a check. */
const SILENCE_MS = 500;
const CONNECT_TIMING: CheckTiming = {
  intervalMs: 2_000,
  timeoutMs: 2_000,
  retries: 0,
  retryDelayMs: 0,
  rise: 1,
  warmupMs: 0,
};
const THROUGH_VIP = { address: null, port: null, from: null, mark: null, via: 'vip' } as const;

/** @param self - the name of the director that sends the probes */
export function planPathProbes(config: Config, self: string, selection: PathSelection): PlannedPathProbe[] {
  const [services, realservers] = [selection.services, selection.realservers].map((names) => names && new Set(names));
  const paths = selection.paths && new Map(selection.paths);
  return config.services
    .filter(({ name }) => services?.has(name) ?? true)
    .flatMap((service) =>
      service.realservers
        .filter(({ name }) => (realservers?.has(name) ?? true) && (!paths || paths.get(service.name)?.includes(name)))
        .flatMap((destination) => service.listen.map((listener) => planProbe(service, destination, listener, self))),
    );
}

function planProbe(
  service: ServiceConfig,
  destination: DestinationConfig,
  configured: Listener,
  self: string,
): PlannedPathProbe {
  const translatedPort = getTranslatedPort(service, destination);
  const own = findListenerCheck(destination, configured, translatedPort);
  const listener = selectProbePort(configured, own, translatedPort);
  const realserverPort = translatedPort ?? listener.port;
  const mayStaySilent = own !== undefined && acceptsSilence(own);
  const planned = { service, destination, listener, realserverPort, mayStaySilent };
  if (listener.port === 0) return { ...planned, spec: { skipReason: describeUntestedPorts(configured) } };
  if (own === undefined && listener.protocol !== 'tcp')
    return { ...planned, spec: { skipReason: `no check tests ${listener.protocol} port ${listener.port}` } };

  const check: CheckConfig =
    own === undefined
      ? { kind: 'tcp', timing: CONNECT_TIMING, target: THROUGH_VIP }
      : { ...keepRequest(own, destination, realserverPort, self), target: THROUGH_VIP };
  const timeoutMs = mayStaySilent ? SILENCE_MS : Math.max(check.timing.timeoutMs, MIN_TIMEOUT_MS);
  const { address, port, protocol } = listener;
  const path = buildProbePath(service.mode, service.tunnel, destination, address);
  const key = JSON.stringify(['once', protocol, address, port, path]);
  return { ...planned, spec: { key, check, address, port, timing: { ...check.timing, timeoutMs }, path } };
}

/** Returns the listener with the one port to probe. The port is 0 if it is not known which port is open. */
function selectProbePort(
  { lastPort, ...listener }: Listener,
  own: CheckConfig | undefined,
  translatedPort: number | null,
): Listener {
  const checkedPort = own?.target.port;
  if (lastPort === undefined) return { ...listener, port: listener.port || (checkedPort ?? translatedPort ?? 0) };
  // If NAT translates the port, every port of the range leads to the same one.
  return translatedPort === null ? { ...listener, port: checkedPort ?? 0 } : listener;
}

function describeUntestedPorts(listener: Listener): string {
  return listener.lastPort === undefined
    ? 'no check of the service names a port'
    : `no check tests a port in the ${listener.protocol} range ${formatPorts(listener)}`;
}

/** Fills in the defaults of a check, so that the realserver gets the same request as from the ordinary check. */
function keepRequest(check: CheckConfig, { address }: DestinationConfig, port: number, self: string): CheckConfig {
  if (check.kind === 'smtp') return { ...check, helo: check.helo ?? self };
  if (check.kind === 'udp') return { ...check, requireReply: true };
  if ((check.kind !== 'http' && check.kind !== 'https') || check.target.via === 'vip') return check;
  const defaultPort = check.kind === 'https' ? 443 : 80;
  const endpoint = formatEndpoint(address, port);
  return { ...check, host: check.host ?? (port === defaultPort ? endpoint.replace(/:\d+$/, '') : endpoint) };
}

/**
 * Lists the realserver's ordinary network probes, which bypass IPVS. Their results show whether a failed path probe was
 * caused by the path or by the application.
 */
export function listDirectProbes(config: Config, self: string, planned: PlannedPathProbe): ProbeSpec[] {
  const services = [{ ...planned.service, realservers: [planned.destination], sorry: null }];
  return [...buildProbePlan({ ...config, services }, self).probes.values()].filter(
    ({ path, check }) => path === undefined && !check.role && check.kind !== 'script' && check.kind !== 'file',
  );
}

/** Returns a probe that connects to the realserver's own address, if no ordinary check tests the port. */
export function planDirectConnect({
  service,
  destination,
  listener,
  realserverPort,
}: PlannedPathProbe): ProbeSpec | undefined {
  if (findListenerCheck(destination, listener, getTranslatedPort(service, destination))) return undefined;
  const check: CheckConfig = { kind: 'tcp', timing: CONNECT_TIMING, target: { ...THROUGH_VIP, via: 'rip' } };
  return { key: 'direct', check, address: destination.address, port: realserverPort, timing: CONNECT_TIMING };
}
