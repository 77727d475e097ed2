/** Validation rules for the sorry server and the quorum of a service. */

import { getFamily } from '../../address.ts';
import { usesPort } from '../health-check.ts';
import { getServiceFamily } from '../listeners.ts';
import type { ServiceConfig } from '../virtual-service.ts';
import type { Rule, RuleContext } from './rule.ts';

function checkSorryServers(context: RuleContext): void {
  for (const service of context.config.services) {
    const { name, sorry, listen, mark } = service;
    if (sorry?.kind !== 'host') continue;
    const report = (key: string, message: string, expected: string): void =>
      context.report(['services', name, 'sorry', key], message, { expected });
    if (getServiceFamily(service) !== getFamily(sorry.address)) {
      report(
        'address',
        `the sorry server ${sorry.address} is not in the same address family as ${listen[0]?.address ?? 'the service'}`,
        'a sorry server in the address family of the service',
      );
    }
    const portMismatch = listen.find(({ port }) => port !== sorry.port);
    if (sorry.mode !== 'nat' && sorry.port !== null && (mark !== null || portMismatch !== undefined)) {
      report(
        'port',
        `mode ${sorry.mode} cannot translate the port to ${sorry.port}`,
        'mode: nat; alternatively, remove `port` from the sorry server',
      );
    }
    checkSorryCheckPorts(service, sorry, context);
  }
}

type SorryHost = Extract<ServiceConfig['sorry'], { kind: 'host' }>;

/**
 * Reports health checks of the sorry server that have no port to connect to. The port can come from the check, from the
 * sorry server or from the service's `listen` entries. At least one of these must specify a non-zero port.
 */
function checkSorryCheckPorts(
  { name, listen }: ServiceConfig,
  { port, checks }: SorryHost,
  { report }: RuleContext,
): void {
  const hasRange = listen.some(({ lastPort }) => lastPort !== undefined);
  if ((port !== null && port !== 0) || (!hasRange && listen.some((listener) => listener.port !== 0))) return;
  const ports = hasRange ? 'a port range' : 'port 0 (any port)';
  const reason = listen.length === 0 ? 'has no `listen`' : `listens on ${ports}`;
  for (const [index, { kind, target }] of checks.entries()) {
    if (target.port !== null || !usesPort(kind)) continue;
    const message = `the ${kind} check needs a port, because the service ${reason}`;
    report(['services', name, 'sorry', 'checks', index], message, { expected: '`port: NUMBER` in the check' });
  }
}

function warnAboutUnreachableQuorum({ config, report }: RuleContext): void {
  for (const { name, realservers, quorum } of config.services) {
    const weight = realservers.reduce((sum, realserver) => sum + realserver.weight, 0);
    const needed = quorum.weight + quorum.hysteresis;
    // Skip a service whose realservers all have weight 0, because another rule reports that case.
    if (weight === 0 || weight >= needed) continue;
    const regained = quorum.hysteresis === 0 ? `${needed}` : `${quorum.weight} + ${quorum.hysteresis}`;
    const message = `a lost quorum can never be regained: regaining the quorum needs a total weight of ${regained}, but all realservers together have only ${weight}`;
    report(['services', name, 'quorum'], message, { severity: 'warning' });
  }
}

export const SORRY_AND_QUORUM_RULES: readonly Rule[] = [
  { requires: ['realservers', 'groups'], requiresValidNames: true, check: checkSorryServers },
  { requires: ['realservers', 'groups'], requiresValidNames: true, check: warnAboutUnreachableQuorum },
];
