/**
 * Reports what is known about the services whose packets another program marks. A probe carries a mark of its own, so
 * it does not test that program's rules.
 */
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { ALL_RULES, firewallFact } from '../../host/facts/firewall.ts';
import type { PathContext, PathProblem } from './path-finding.ts';

export async function judgeExternalMarks({ director, services, hosts }: PathContext): Promise<PathProblem[]> {
  const external = services.filter(({ externalMark }) => externalMark !== undefined);
  if (external.length === 0) return [];
  const marks = new Set((await hosts.read(director, firewallFact, ALL_RULES)).markRules.map(({ mark }) => mark));
  return external.flatMap((service) => [
    describeMarkRule(director, service, service.mark !== null && marks.has(service.mark)),
    ...(service.listen.length === 0 ? [describeMissingListeners(service)] : []),
  ]);
}

function describeMarkRule(director: string, { name, mark }: ServiceConfig, hasRule: boolean): PathProblem {
  const subject = { code: 'path.mark_not_verified', service: name } as const;
  if (hasRule) {
    const message = `a firewall rule on ${director} sets mark ${mark}, but lvsctl does not verify that it selects the requests of service ${name}`;
    return { ...subject, severity: 'not-verified', message };
  }
  // This is no failure, because tc, eBPF or a restored connection mark can set the mark too.
  return {
    ...subject,
    severity: 'warning',
    message: `no firewall rule on ${director} sets mark ${mark}. Unless something else sets it, service ${name} gets no requests there`,
    hints: [
      `add the rule to the firewall configuration of ${director}, or remove \`external\` from services.${name}.fwmark`,
    ],
  };
}

function describeMissingListeners({ name }: ServiceConfig): PathProblem {
  return {
    code: 'path.probe_skipped',
    severity: 'not-verified',
    service: name,
    message: `the paths to the realservers of service ${name} were not verified, because the service has no \`listen\``,
  };
}
