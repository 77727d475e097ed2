/** Validation rules for health checks that go through the VIP (`via: vip`), and for the firewall marks of checks. */

import { getFamily } from '../../address.ts';
import type { Config } from '../config.ts';
import { acceptsSilence, CHECK_KINDS, type CheckConfig } from '../health-check.ts';
import type { PathStep } from '../parser/yaml-node-tree.ts';
import {
  type CheckedServer,
  countProbeMarks,
  formatPathKey,
  getReservedMarks,
  type InPathProbe,
  listInPathProbes,
  listProbeEndpoints,
  MAX_PATHS_PER_LISTENER,
} from '../via-vip-probes.ts';
import type { ServiceConfig } from '../virtual-service.ts';
import { formatListener } from './listen-address-rules.ts';
import { listLocatedChecks } from './realserver-rules.ts';
import type { Rule, RuleContext } from './rule.ts';

type CheckProblem = readonly [message: string, expected: string];

/**
 * Validates the health checks that go through the VIP (`via: vip`). Reports one problem per check definition, even if
 * the check applies to many realservers.
 */
function checkViaVipChecks(context: RuleContext): void {
  const { config, report } = context;
  for (const service of config.services) {
    const reported = new Set<string>();
    for (const { check, steps, destination } of [...listLocatedChecks(context, service), ...listSorryChecks(service)]) {
      const problem = findMarkProblem(check, config) ?? findViaVipProblem(check, destination, service, config);
      if (problem === undefined || reported.has(steps.join())) continue;
      reported.add(steps.join());
      report(steps, problem[0], { expected: problem[1] });
    }
  }
}

interface LocatedServerCheck {
  readonly check: CheckConfig;
  readonly steps: readonly PathStep[];
  readonly destination: CheckedServer & { readonly name?: string };
}

function listSorryChecks({ name, sorry }: ServiceConfig): LocatedServerCheck[] {
  if (sorry?.kind !== 'host') return [];
  return sorry.checks.map((check, index) => ({
    check,
    steps: ['services', name, 'sorry', 'checks', index],
    destination: sorry,
  }));
}

/**
 * Returns a problem if the firewall mark that a health check sets on its packets is reserved (`ipvs.probe_marks`) or
 * belongs to a service. IPVS would treat these packets as service traffic and could send them to a different
 * realserver.
 */
function findMarkProblem({ target: { mark } }: CheckConfig, { ipvs, services }: Config): CheckProblem | undefined {
  if (mark === null) return undefined;
  const { first, last } = getReservedMarks(ipvs);
  const expected = 'a firewall mark that is outside ipvs.probe_marks and that no service uses';
  if (mark >= first && mark <= last) return [`mark ${mark} is in the reserved range ipvs.probe_marks`, expected];
  const service = services.find((config) => config.mark === mark);
  if (service === undefined) return undefined;
  return [
    `mark ${mark} is used by service ${service.name}, so IPVS would send the probe to any realserver of that service`,
    expected,
  ];
}

function findViaVipProblem(
  check: CheckConfig,
  { name, address }: LocatedServerCheck['destination'],
  { listen, mode }: ServiceConfig,
  { directors, ipvs }: Config,
): CheckProblem | undefined {
  const { kind, target } = check;
  if (target.via !== 'vip') return undefined;
  const protocol = CHECK_KINDS[kind].protocol;
  if (protocol === null) {
    return [`a ${kind} check does not support \`via: vip\``, 'via: rip, or a tcp, http, https, smtp, dns or udp check'];
  }
  if (acceptsSilence(check)) {
    return [
      'a UDP check with `via: vip` requires `expect` or `require_reply`: otherwise the check passes even when nothing is listening',
      '`expect: REPLY`, where REPLY is the start of the expected reply, or `require_reply: true`',
    ];
  }
  const given = (['address', 'from', 'mark'] as const).filter((key) => target[key] !== null);
  if (given.length > 0) {
    const keys = given.map((key) => `\`${key === 'address' ? 'connect.address' : key}\``).join(', ');
    return [
      `${keys} cannot be used with \`via: vip\`, because the agent chooses the destination, the source and the firewall mark of the probe`,
      'via: rip',
    ];
  }
  if (listProbeEndpoints(check, listen).length === 0) {
    const requiredEndpoint = target.port === null ? protocol : `port ${target.port}/${protocol}`;
    return [
      `the check has \`via: vip\`, but the service has no listener for ${requiredEndpoint}`,
      `one of ${listen.map(formatListener).join(', ')}`,
    ];
  }
  const director = directors.find(
    (config) => config.name === name || config.dips.some((dip) => dip.address === address),
  );
  // A sorry server has no name.
  if (director !== undefined && (name === undefined || mode === 'nat')) {
    return [
      `\`via: vip\` cannot be used: director ${director.name} is the sorry server or a NAT realserver of this service`,
      'via: rip',
    ];
  }
  if (ipvs.sysctl['backup_only'] === '1') {
    return [
      '`via: vip` cannot be used with ipvs.sysctl.backup_only 1, because a BACKUP would send its probes to the MASTER',
      'via: rip',
    ];
  }
  const families = new Set(listProbeEndpoints(check, listen).map((endpoint) => getFamily(endpoint.address)));
  for (const family of families) {
    const lacking = directors.find(({ dips }) => !dips.some((dip) => getFamily(dip.address) === family));
    if (lacking === undefined) continue;
    return [
      `director ${lacking.name} has no IPv${family} \`dip\` to send \`via: vip\` probes from`,
      "an address of that family in the director's `dip`",
    ];
  }
  return undefined;
}

/**
 * Checks that there are enough firewall marks and source ports for the health checks that go through the VIP (`via:
 * vip`). Each combination of realserver and forwarding method needs its own mark. It also needs its own source ports
 * for each VIP and port that is checked.
 */
function checkProbeCapacity({ config, report }: RuleContext): void {
  const all = listInPathProbes(config.services);
  const marks = new Set(all.map(({ path }) => formatPathKey(path))).size;
  const available = countProbeMarks(config);
  if (marks > available) {
    const message = `checks with \`via: vip\` need ${marks} firewall marks, but the range has only ${available} available`;
    report(['ipvs', 'probe_marks'], message, { expected: 'a larger range of firewall marks in ipvs.probe_marks' });
  }
  for (const [listener, probes] of Map.groupBy(all, formatProbeListener)) {
    const count = new Set(probes.map(({ path }) => formatPathKey(path))).size;
    if (count <= MAX_PATHS_PER_LISTENER) continue;
    const message = `${count} realservers of ${listener} are checked with \`via: vip\``;
    report(['services'], message, {
      expected: `at most ${MAX_PATHS_PER_LISTENER} such realservers for each VIP and port`,
    });
  }
}

function formatProbeListener({ endpoint: { address, port } }: InPathProbe): string {
  return `${address} port ${port}`;
}

export const IN_PATH_RULES: readonly Rule[] = [
  { requires: ['realservers', 'groups', 'directors', 'ipvs'], check: checkViaVipChecks },
  { requires: ['realservers', 'groups', 'directors'], check: checkProbeCapacity },
];
