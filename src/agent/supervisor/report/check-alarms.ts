/** The alarms that follow from the results of the health checks. Does no I/O. */

import { formatDestinationLabel, SORRY_SERVER_NAME } from '../../../model/destination-label.ts';
import { type Finding, hostFinding } from '../../../model/finding.ts';
import type { CheckState } from '../../../model/status/agent-state.ts';

/** This leaves time to renew a certificate by hand. An automatic renewal should have run earlier. */
const EXPIRY_WARNING_MS = 14 * 86_400_000;
/** Below this share of the checked realservers, the remaining ones may be overloaded. */
const MIN_HEALTHY_FRACTION = 0.5;

/** The texts about one check name no service, so services that share the check get one alarm. */
export function listCheckAlarms(checks: readonly CheckState[], nowMs: number): Finding[] {
  const alarms = listDegradedServices(checks.filter(({ realserver }) => realserver !== SORRY_SERVER_NAME));
  for (const { realserver, check, flapping, certificateUntil: until } of checks) {
    if (flapping && !flapping.undamped) {
      const text = `${realserver} is flapping: check ${check} failed ${flapping.falls} times recently, and must now pass ${flapping.rise} times in a row`;
      alarms.push(hostFinding('agent.flapping', text, [], { realserver }));
    }
    if (until !== undefined && until - nowMs <= EXPIRY_WARNING_MS) {
      const text = `the certificate of ${realserver} expires on ${new Date(until).toISOString().slice(0, 10)} (check ${check})`;
      alarms.push(hostFinding('agent.certificate_expires', text, [], { realserver }));
    }
  }
  return alarms;
}

/** The quorum has the alarm for a service without any healthy realserver. */
function listDegradedServices(checks: readonly CheckState[]): Finding[] {
  const failing = new Set(checks.filter(({ verdict }) => verdict === 'down').map(({ service }) => service));
  const affected = checks.filter(({ service }) => failing.has(service));
  return [...Map.groupBy(affected, ({ service }) => service)].flatMap(([service, own]) => {
    const all = new Set(own.map(formatDestinationLabel)).size;
    const healthy = all - new Set(own.filter(({ verdict }) => verdict === 'down').map(formatDestinationLabel)).size;
    if (healthy === 0 || healthy >= all * MIN_HEALTHY_FRACTION) return [];
    const text = `only ${healthy} of ${all} realservers of service ${service} are healthy`;
    return hostFinding('agent.few_realservers', text, [], { service });
  });
}
