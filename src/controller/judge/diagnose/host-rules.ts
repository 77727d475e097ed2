/** Diagnostic rules for individual hosts: reachability, drift from the topology, capacity, firewall and MTU. Does no I/O. */

import { AGENT_UNIT } from '../../host/desired/agent-units.ts';
import { LARGE_ANSWERS_HANG } from '../../host/operations/firewall/messages.ts';
import type { OperationDiff } from '../../host/operations/host-changes.ts';
import type { Change } from '../../host/operations/host-operation-interface.ts';
import { describeDriftedSysctls } from '../../host/operations/sysctl-conflicts.ts';
import { quote } from '../../transport/shell/quote.ts';
import { renderForDisplay } from '../../transport/shell/render-command.ts';
import { diagnoseCapacity } from './capacity-rules.ts';
import type { ClusterEvidence, HostEvidence } from './diagnostic-data.ts';
import type { Finding } from './finding.ts';

export function diagnoseHosts({ config, hosts }: ClusterEvidence): Finding[] {
  return [
    ...hosts.flatMap((host) => [
      ...diagnosePlanProblems(host),
      ...diagnoseDrift(host),
      ...diagnoseCapacity(host, config),
      ...diagnoseDisks(host),
    ]),
    ...diagnoseMtu(hosts),
  ];
}

/**
 * Converts the problems and warnings of a host's plan to `lvsctl doctor` findings. Each message has the form `problem;
 * fix` or `Problem. Fix`, and is split into these two parts. Any further lines of a message are shell commands that fix
 * the problem.
 */
function diagnosePlanProblems({ host, wanted, plan }: HostEvidence): Finding[] {
  const step = wanted.director === null ? 'realserver' : 'host';
  if (plan.failure !== null) {
    const { message, hints } = plan.failure;
    const mend = hints.length > 0 ? hints : [`ssh ${host}`];
    return [{ step, severity: 'problem', host, service: null, what: `cannot inspect ${host}`, seen: message, mend }];
  }
  const toFinding =
    (severity: Finding['severity']) =>
    (text: string): Finding => {
      const [sentence = '', ...commands] = text.split('\n').map((line) => line.trim());
      const [, what = sentence, fix = ''] = /^(.*?)(?:; |\. (?=[A-Z]|lvsctl ))(.*)$/.exec(sentence) ?? [];
      const mend = [fix, ...commands.map((command) => toSshCommand(host, command))].filter(Boolean);
      return {
        step,
        severity: what.endsWith(LARGE_ANSWERS_HANG) ? 'problem' : severity,
        host,
        service: null,
        what: `${host}: ${what}`,
        seen: 'also shown by lvsctl plan',
        mend,
      };
    };
  return [...plan.problems.map(toFinding('problem')), ...plan.warnings.map(toFinding('remark'))];
}

/** ssh joins its arguments and passes them to a second shell, so a command with shell syntax needs another quoting. */
function toSshCommand(host: string, line: string): string {
  const [command = '', ...remark] = line.split(REMARK);
  const quoted = /^[^"$`\\!]*'[^"$`\\!]*$/.test(command) ? `"${command}"` : quote(command);
  return [`ssh ${host} ${/^[\w @%+=:,./-]*$/.test(command) ? command : quoted}`, ...remark].join(REMARK);
}

const REMARK = '   # ';

/**
 * The kinds of host settings that affect clients immediately if they differ from the topology. Differences in other
 * settings can wait for the next apply.
 */
const CLIENT_VISIBLE_OPERATIONS = new Set(['VIPs', 'sysctls', 'tunnels', 'return route', 'segment size']);

/**
 * Reports the settings of a host that differ from the topology. The suggested commands are those that `lvsctl apply`
 * would run.
 */
function diagnoseDrift({ host, wanted, read }: HostEvidence): Finding[] {
  const isRealserver = wanted.director === null;
  const driftedSysctls = read === null ? [] : describeDriftedSysctls(wanted, read.facts);
  const isAgentStopped = !read?.facts.units[AGENT_UNIT]?.active;
  return (read?.differences ?? []).map((difference) => {
    const isClientVisible = isRealserver && CLIENT_VISIBLE_OPERATIONS.has(difference.name);
    // If the agent is stopped, the last change to its units starts it.
    const agentStart = isAgentStopped && difference.changes.findLast(({ code }) => code === 'agent-unit');
    const first = difference.changes
      .slice(0, 3)
      .map((change) => (change === agentStart ? 'lvs-agent is not running' : describeChange(change)));
    const more = difference.changes.length > 3 ? ` and ${difference.changes.length - 3} more` : '';
    const isDrift = difference.name === 'sysctls' && driftedSysctls.length > 0;
    return {
      step: isRealserver ? 'realserver' : 'host',
      severity: 'problem',
      host,
      service: null,
      what: isDrift
        ? `${host}: ${driftedSysctls.join(' ')}`
        : `${host} differs from the topology: ${first.join(', ')}${more}`,
      seen: `${difference.name}, also shown by lvsctl plan`,
      mend: isClientVisible
        ? [...listFixCommands(host, difference), `lvsctl apply --limit ${host}   # makes the fix survive a reboot`]
        : ['lvsctl apply'],
    };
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

/** A file system counts as full if less than 1% and less than this amount is free. */
const MIN_FREE = { KiB: 20_480, inodes: 100 } as const;

function diagnoseDisks({ host, read }: HostEvidence): Finding[] {
  return (read?.vitals.disks ?? [])
    .filter(({ unit, total, free }) => free < Math.min(MIN_FREE[unit], total / 100))
    .map(({ folder, mountPoint, unit, total, free }) => ({
      step: 'host',
      severity: 'problem',
      host,
      service: null,
      what: `the disk of ${host} is full (${mountPoint}), so the agent cannot store drains or a new configuration`,
      seen: `${free} of ${total} ${unit} are free for ${folder}`,
      mend: [
        `ssh ${host} du -x -h -d 2 ${unit === 'inodes' ? '--inodes ' : ''}${quote(mountPoint)}   # then free some space`,
      ],
    }));
}

/** Checks that all hosts on a network have the same MTU. */
function diagnoseMtu(hosts: readonly HostEvidence[]): Finding[] {
  const found = hosts.flatMap(({ host, read }) =>
    (read?.facts.network.addresses ?? [])
      .filter(({ prefixLength, device }) => prefixLength < 32 && device !== 'lo')
      .map(({ address, prefixLength, device }) => {
        const network = `${address
          .split('.')
          .slice(0, Math.floor(prefixLength / 8))
          .join('.')}/${prefixLength}`;
        return { host, network, device, mtu: read?.vitals.interfaces[device]?.mtu ?? 0 };
      }),
  );
  return [...Map.groupBy(found, ({ network }) => network).values()].flatMap((all): Finding[] => {
    const largestMtu = Math.max(...all.map(({ mtu }) => mtu));
    const small = all.find(({ mtu }) => mtu > 0 && mtu < largestMtu);
    if (small === undefined) return [];
    return [
      {
        step: 'host',
        severity: 'problem',
        host: small.host,
        service: null,
        what: `${small.host} has a smaller MTU than other hosts on ${small.network}`,
        seen: `the MTU of ${small.device} is ${small.mtu}, but other hosts use ${largestMtu}`,
        // A larger MTU than the switch supports would make SSH hang, so the fix is never a command.
        mend: [`set the MTU that the switch supports in the network configuration of every host on ${small.network}`],
      },
    ];
  });
}
