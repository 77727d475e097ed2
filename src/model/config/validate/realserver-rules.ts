/** Validation rules for the realservers of a service: ports, address families, thresholds and health checks. */

import { formatPorts, getFamily } from '../../address.ts';
import { type CheckConfig, findOptionProblem, usesPort } from '../health-check.ts';
import { getServiceFamily } from '../listeners.ts';
import { findClosestNode, type PathStep } from '../parser/yaml-node-tree.ts';
import type { DestinationConfig, ServiceConfig } from '../virtual-service.ts';
import type { Rule, RuleContext } from './rule.ts';

/**
 * Returns the place in the topology file, as a key path, at which to report a problem with a realserver of a service.
 * This is the last entry under `realservers` that includes the realserver, by name or through a group. If there is no
 * such entry, it is the service itself.
 * @param port - selects the entry if the realserver is listed with several ports
 */
export function findRealserverEntryPath(
  { rawTopology, rawServices }: RuleContext,
  service: string,
  realserver: string,
  port: number | null = null,
): readonly PathStep[] {
  const entries = rawServices.get(service)?.realservers ?? [];
  const groups = new Map(rawTopology.groups);
  const index = entries.findLastIndex(
    (entry) =>
      (entry.name === realserver || groups.get(entry.name)?.includes(realserver)) &&
      (!port || (entry.port ?? port) === port),
  );
  return index === -1 ? ['services', service] : ['services', service, 'realservers', index];
}

/** An inventory can empty a group at any time, and `status` and `drain` must still work then. */
function usesEmptyGroups(service: string, { rawTopology, rawServices }: RuleContext): boolean {
  const empty = rawTopology.groups.flatMap(([name, members]) => (members.length === 0 ? name : []));
  return empty.length > 0 && (rawServices.get(service)?.realservers ?? []).every(({ name }) => empty.includes(name));
}

function checkDestinations(context: RuleContext): void {
  const { config, report } = context;
  for (const service of config.services) {
    const { name, realservers, sorry } = service;
    if (realservers.length === 0 && sorry === null) {
      report(['services', name], 'the service has no realservers', {
        expected: 'at least one realserver in the address family of the service',
        severity: usesEmptyGroups(name, context) ? 'warning' : 'error',
      });
    }
    if (realservers.length > 0 && realservers.every(({ weight }) => weight === 0)) {
      report(['services', name], 'all realservers have weight 0, so the service accepts no connections', {
        severity: 'warning',
      });
    }
    checkRepeatedRealservers(service, context);
    for (const destination of realservers) {
      checkDestinationPort(service, destination, context);
      checkDestinationFamily(service, destination, context);
      checkThresholds(service, destination, context);
    }
  }
}

function checkRepeatedRealservers({ name: service, mode, realservers }: ServiceConfig, context: RuleContext): void {
  const entries = context.rawServices.get(service)?.realservers ?? [];
  const destinations = Map.groupBy(realservers, ({ name }) => name);
  for (const [name, repeated] of Map.groupBy(entries, (entry) => entry.name)) {
    if (repeated.length <= (destinations.get(name)?.length ?? repeated.length)) continue;
    const message = `realserver ${name} is listed more than once; the later entry overrides the earlier one`;
    context.report(findRealserverEntryPath(context, service, name), message, {
      severity: 'warning',
      expected:
        mode === 'nat'
          ? 'one entry, or a different `port` in each entry'
          : 'one entry; only mode nat can use several ports',
    });
  }
}

/**
 * Reports a realserver port that differs from the service's port on the VIP in DR or TUN mode. These modes forward the
 * packet unchanged, so they cannot translate the port.
 */
function checkDestinationPort(
  { name, mode, mark, listen }: ServiceConfig,
  { name: realserver, port }: DestinationConfig,
  context: RuleContext,
): void {
  if (mode === 'nat' || port === null || (mark !== null && port === 0)) return;
  const mismatch = listen.find((listener) => listener.port !== port || listener.lastPort !== undefined);
  if (mismatch === undefined) return;
  context.report(
    [...findRealserverEntryPath(context, name, realserver), 'port'],
    `mode ${mode} cannot translate port ${formatPorts(mismatch)} to ${port}`,
    {
      expected: `mode: nat; alternatively, remove \`port\` from the realserver`,
    },
  );
}

function checkDestinationFamily(
  service: ServiceConfig,
  { name: realserver, address }: DestinationConfig,
  context: RuleContext,
): void {
  const { name, listen, mark } = service;
  const family = getServiceFamily(service);
  // Skip a service that has both IPv4 and IPv6 VIPs, because another validation rule reports that error.
  if (getFamily(address) === family || listen.some((listener) => getFamily(listener.address) !== family)) return;
  const served = listen[0]?.address ?? `the IPv${family} packets with mark ${mark}`;
  const message = `realserver ${realserver} (${address}) is not in the same address family as ${served}`;
  context.report(findRealserverEntryPath(context, name, realserver), message, {
    expected: 'a realserver address in the address family of the service',
  });
}

function checkThresholds({ name }: ServiceConfig, destination: DestinationConfig, context: RuleContext): void {
  const { name: realserver, upperThreshold, lowerThreshold } = destination;
  if (lowerThreshold === 0 || lowerThreshold < upperThreshold) return;
  const message =
    upperThreshold === 0
      ? '`lower_threshold` requires `upper_threshold`'
      : `\`lower_threshold\` (${lowerThreshold}) must be less than \`upper_threshold\` (${upperThreshold})`;
  context.report([...findRealserverEntryPath(context, name, realserver, destination.port), 'lower_threshold'], message);
}

interface LocatedCheck {
  readonly check: CheckConfig;
  readonly steps: readonly PathStep[];
  readonly destination: DestinationConfig;
}

/**
 * Lists each health check of each realserver in the service, together with the key path at which the check is defined.
 */
export function listLocatedChecks(context: RuleContext, { name, realservers }: ServiceConfig): LocatedCheck[] {
  const serviceCheckCount = context.rawServices.get(name)?.checks.length ?? 0;
  return realservers.flatMap((destination) =>
    destination.checks.map((check, index) => ({
      check,
      destination,
      steps:
        index < serviceCheckCount
          ? ['services', name, 'checks', index]
          : [
              ...findRealserverEntryPath(context, name, destination.name, destination.port),
              'checks',
              index - serviceCheckCount,
            ],
    })),
  );
}

/**
 * Validates the health checks of all services. Each problem is reported once per check definition, even if the check
 * applies to many realservers.
 */
function checkHealthChecks(context: RuleContext): void {
  for (const service of context.config.services) {
    const reported = new Set<string>();
    for (const { check, steps, destination } of listLocatedChecks(context, service)) {
      const problem = findCheckProblem(check, destination, service);
      if (problem === undefined || reported.has(`${steps.join()} ${problem[0]}`)) continue;
      reported.add(`${steps.join()} ${problem[0]}`);
      context.report(steps, problem[0], { expected: problem[1] });
    }
  }
}

function findCheckProblem(
  check: CheckConfig,
  { address, port }: DestinationConfig,
  { listen }: ServiceConfig,
): readonly [message: string, expected: string] | undefined {
  const anyPort = port === 0 || (port === null && listen.some((listener) => listener.port === 0));
  if (usesPort(check.kind) && check.target.port === null && anyPort) {
    const reason = listen.length === 0 ? 'has no `listen`' : 'listens on several ports or on port 0 (any port)';
    return [`the ${check.kind} check needs a port, because the service ${reason}`, '`port: NUMBER` in the check'];
  }
  return findOptionProblem(check, address);
}

/** A service without `realservers` uses all of them. The author of another file rarely intends to join it. */
function warnAboutOtherFiles({ config, rawServices, root, extendedFiles, report }: RuleContext): void {
  const getFile = (...steps: string[]): string | undefined => {
    const file = findClosestNode(root, steps).keyPosition?.file;
    return extendedFiles.includes(file ?? '') ? undefined : file;
  };
  for (const { name, realservers } of config.services) {
    if ((rawServices.get(name)?.realservers ?? rawServices.get(name)?.shares) !== undefined) continue;
    const file = getFile('services', name);
    const other = realservers.find((realserver) => getFile('realservers', realserver.name) !== file);
    if (other === undefined) continue;
    const message = `the service uses the realservers of all files, including ${other.name} from another file`;
    report(['services', name], message, { severity: 'warning', expected: '`realservers` with the intended names' });
  }
}

export const REALSERVER_RULES: readonly Rule[] = [
  { requires: ['realservers'], check: warnAboutOtherFiles },
  { requires: ['realservers', 'groups'], requiresValidNames: true, check: checkDestinations },
  { requires: ['realservers', 'groups'], check: checkHealthChecks },
];
