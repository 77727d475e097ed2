/** Diagnostic rules for what a plan finds on each host. Does no I/O. */

import { createFinding, type Finding, nameHost } from '../../../model/finding.ts';
import { listFirst } from '../../../model/repeated-lines.ts';
import { AGENT_UNIT } from '../../host/desired/agent-units.ts';
import type { OperationDiff } from '../../host/operations/host-changes.ts';
import type { Change } from '../../host/operations/host-operation-interface.ts';
import { describeDriftedSysctls } from '../../host/operations/sysctl-conflicts.ts';
import { quote } from '../../transport/shell/quote.ts';
import { renderForDisplay } from '../../transport/shell/render-command.ts';
import { type ClusterEvidence, type HostEvidence, toSubject } from './diagnostic-data.ts';

export function diagnosePlans({ hosts }: ClusterEvidence): Finding[] {
  return hosts.flatMap((host) => [...diagnosePlan(host), ...diagnoseDrift(host)]);
}

function diagnosePlan(own: HostEvidence): Finding[] {
  const { host, plan } = own;
  if (plan.failure !== null) {
    const { message: evidence, hints } = plan.failure;
    const fixes = hints.length > 0 ? hints : [`ssh ${host}`];
    return [createFinding('host.unreadable', { ...toSubject(own), evidence }, `cannot inspect ${host}`, fixes)];
  }
  return plan.findings.map((finding) => ({
    ...nameHost(toSubject(own), finding),
    evidence: 'also shown by lvsctl plan',
    hints: finding.hints.map((hint, index) => (index === 0 ? hint : toSshCommand(host, hint))),
  }));
}

/** ssh joins its arguments and passes them to a second shell, so a command with shell syntax needs another quoting. */
function toSshCommand(host: string, line: string): string {
  const [command = '', ...remark] = line.split(REMARK);
  const quoted = /^[^"$`\\!]*'[^"$`\\!]*$/.test(command) ? `"${command}"` : quote(command);
  return [`ssh ${host} ${/^[\w @%+=:,./-]*$/.test(command) ? command : quoted}`, ...remark].join(REMARK);
}

const REMARK = '   # ';

/** A difference in these affects clients at once. Others can wait for the next apply. */
const CLIENT_VISIBLE_OPERATIONS = new Set(['VIPs', 'sysctls', 'tunnels', 'return route', 'segment size']);

/** The suggested commands are those that `lvsctl apply` would run. */
function diagnoseDrift(own: HostEvidence): Finding[] {
  const { host, wanted, read } = own;
  const isRealserver = wanted.director === null;
  const driftedSysctls = read === null ? [] : describeDriftedSysctls(wanted, read.facts);
  const isAgentStopped = !read?.facts.units[AGENT_UNIT]?.active;
  return (read?.differences ?? []).map((difference) => {
    const isClientVisible = isRealserver && CLIENT_VISIBLE_OPERATIONS.has(difference.name);
    // If the agent is stopped, the last change to its units starts it.
    const agentStart = isAgentStopped && difference.changes.findLast(({ code }) => code === 'agent-unit');
    const changes = difference.changes.map((change) =>
      change === agentStart ? 'lvs-agent is not running' : describeChange(change),
    );
    const isDrift = difference.name === 'sysctls' && driftedSysctls.length > 0;
    const message = isDrift
      ? `${host}: ${driftedSysctls.join(' ')}`
      : `${host} differs from the topology: ${listFirst(changes)}`;
    const fixes = isClientVisible
      ? [...listFixCommands(host, difference), `lvsctl apply --limit ${host}   # makes the fix survive a reboot`]
      : ['lvsctl apply'];
    const evidence = `${difference.name}, also shown by lvsctl plan`;
    return createFinding(
      isDrift ? 'host.sysctl_drifted' : 'host.differs',
      { ...toSubject(own), evidence },
      message,
      fixes,
    );
  });
}

const CHANGE_LABELS = {
  '+': 'needs',
  '~': 'needs',
  '-': 'should not have',
  '!': 'needs a disruptive change of',
} as const;

function describeChange({ sign, what, why }: Change): string {
  return `${CHANGE_LABELS[sign]} ${what} (${why})`;
}

function listFixCommands(host: string, { commands }: OperationDiff): string[] {
  const plain = commands
    .filter(({ kind }) => kind === 'run')
    .map((command) => toSshCommand(host, renderForDisplay(command)));
  return plain.length <= 3 && plain.length === commands.length ? plain : [];
}
