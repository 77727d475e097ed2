/** Finds the health checks that test the application behind a listener, as opposed to the host or another port. */

import { acceptsSilence, CHECK_KINDS, type CheckConfig } from './health-check.ts';
import type { Listener } from './listen-address-schema.ts';
import { acceptsPort, hasSeveralPorts } from './listeners.ts';
import type { DestinationConfig, ServiceConfig } from './virtual-service.ts';

/** Returns the realserver's port if IPVS translates the listener's port to it, otherwise null. */
export function getTranslatedPort({ mode }: ServiceConfig, { port }: DestinationConfig): number | null {
  return (mode === 'nat' && port) || null;
}

/**
 * Finds a check that tests the port to which the listener's traffic goes. A check with its own destination, source or
 * mark is not used, because it might pass only with those settings. Nor is a role check, which a working replica fails.
 */
export function findListenerCheck(
  { checks, port: destinationPort }: DestinationConfig,
  listener: Listener,
  translatedPort: number | null,
): CheckConfig | undefined {
  const usable = checks.filter(({ kind, target, role }) => {
    const isPlain = !role && target.address === null && target.from === null && target.mark === null;
    const testedPort = target.via === 'vip' ? target.port : (target.port ?? (destinationPort || null));
    const wanted = target.via === 'vip' || translatedPort === null ? listener : { port: translatedPort };
    const testsPort = testedPort === null ? !hasSeveralPorts(wanted) : acceptsPort(wanted, testedPort);
    return CHECK_KINDS[kind].protocol === listener.protocol && isPlain && testsPort;
  });
  const examinesAnswer = (check: CheckConfig): boolean =>
    check.kind === 'tcp' ? (check.expect ?? check.tls) !== undefined : !acceptsSilence(check);
  return usable.find(examinesAnswer) ?? usable[0];
}

/** Whether passing checks prove that the application runs on every port of the service. */
export function checksEveryListener(service: ServiceConfig): boolean {
  return service.realservers.every((destination) =>
    service.listen.every(
      (listener) => findListenerCheck(destination, listener, getTranslatedPort(service, destination)) !== undefined,
    ),
  );
}
