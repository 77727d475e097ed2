/**
 * `lvsctl doctor`: checks each step of a request's path, from DNS to the response, and prints the problems with their
 * fixes.
 */

import { writeFile } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import { Command } from 'commander';
import { MASKED } from '../../model/config/describe/settings-to-yaml.ts';
import { type Finding, toReleased } from '../../model/finding.ts';
import { formatQuantity } from '../../model/input-limits.ts';
import { getServiceLineKey, joinServiceLines, mergeRepeats } from '../../model/repeated-lines.ts';
import { buildAnnouncementRows, buildSessionRows } from '../../model/status/announcements.ts';
import { formatSupportBundle } from '../jobs/doctor/support-bundle.ts';
import { collectEvidence } from '../judge/diagnose/collect-diagnostic-data.ts';
import { type Diagnosis, diagnose } from '../judge/diagnose/diagnose.ts';
import type { ClusterEvidence } from '../judge/diagnose/diagnostic-data.ts';
import { mergeFindings } from '../judge/verify/merge-findings.ts';
import { type ClusterOptions, openCluster, readCluster } from '../load/load-cluster.ts';
import { escapeControlChars } from '../output/escape-control-characters.ts';
import { EXIT, toExitCode } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { createOutput, type Output } from '../output/output.ts';
import { formatTable } from '../output/table.ts';
import { toDirectorView } from '../reach/read-director.ts';
import { closeHostConnections } from '../reach/read-hosts.ts';
import { maskTopology } from '../reach/records/topology-text.ts';
import { describeFileError } from '../read-text-file.ts';
import { locateController } from './context/controller-location.ts';

interface DoctorOptions extends ClusterOptions {
  readonly service?: string;
  readonly bundle?: string;
}

const EXAMPLES = `
doctor follows the path of a request: DNS, the director that has the VIP, ARP, the IPVS table, health checks,
the realserver and the response. It sends one probe through IPVS to each realserver, and asks each host how it
routes a client on another network. It then checks clocks, full disks and tables, and differences from the
topology. It lists what it could not verify, and leaves the hosts unchanged.

Examples:
  lvsctl doctor topology.yaml
  lvsctl doctor --service http --json | jq -r '.findings[].mend[]'    print only the suggested fixes
  lvsctl doctor --bundle report.json                                  write a support bundle, with secrets masked

The last line counts problems, warnings and what was not verified. It has a tick only if there are none.
Exit codes: 0 no problems found; 2 problems found; 5 invalid input.`;

export function doctorCommand(): Command {
  return new Command('doctor')
    .description('Diagnoses a cluster. Prints each problem with its evidence and a suggested fix.')
    .argument('[topology]', 'topology file (same as -t)')
    .option('--service <name>', 'diagnose only this service')
    .option('--limit <hosts>', 'diagnose only these hosts (comma-separated names)')
    .option('--bundle <file>', 'write all data that doctor collects to this file, with secrets masked')
    .addHelpText('after', EXAMPLES)
    .action(async (topology: string | undefined, _options, command: Command) => {
      const globals = command.optsWithGlobals<DoctorOptions>();
      process.exitCode = await run({ ...globals, topology: topology ?? globals.topology });
    });
}

async function run(options: DoctorOptions): Promise<number> {
  const output = createOutput(options);
  const cluster = await openCluster(options);
  const { config } = cluster;
  if (options.service !== undefined && !config.services.some(({ name }) => name === options.service))
    throw new Failure(EXIT.badInput, `the topology has no service ${options.service}`, [
      `known services: ${config.services.map(({ name }) => name).join(', ')}`,
    ]);
  const snapshot = await readCluster(cluster);
  try {
    const routes = snapshot.hostSnapshots.flatMap((host) => ('facts' in host ? [host.connection.host] : []));
    const interfaces = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses);
    const location = locateController(config, routes, interfaces);
    const evidence = await collectEvidence(config, snapshot, options.service ?? null, location);
    const findings = diagnose(evidence, options.service ?? null);
    if (options.bundle !== undefined) {
      const text = maskTopology(cluster.topologyText, config).replaceAll(MASKED, '***');
      const bundle = formatSupportBundle(evidence, findings, text, process.env['LVSCTL_VERSION'] ?? 'development');
      await writeFile(options.bundle, bundle, { mode: 0o600 }).catch((error: NodeJS.ErrnoException) => {
        throw new Failure(EXIT.badInput, `cannot write ${options.bundle}: ${describeFileError(error)}`, [], {
          cause: error,
        });
      });
      output.note(`wrote the collected data to ${options.bundle}, with secrets masked`);
    }
    output.document({
      schema: 1,
      cluster: config.cluster,
      findings: findings.map(toReleased),
      verification: evidence.verification.map(toReleased),
    });
    printAnnouncements(evidence, output);
    printFindings(findings, evidence.verification, config.cluster, output);
    return toExitCode([findings.some(({ severity }) => severity === 'problem') ? 'differences' : 'done']);
  } finally {
    await closeHostConnections(snapshot.hostSnapshots);
  }
}

/** A share is no finding unless it is 0, but the operator may know what to expect. */
function printAnnouncements({ hosts }: ClusterEvidence, output: Output): void {
  const views = hosts.flatMap(({ host, wanted, read }) =>
    wanted.director === null ? [] : [toDirectorView(host, read?.facts.agent)],
  );
  for (const rows of [buildAnnouncementRows(views), buildSessionRows(views)])
    if (rows.length > 1) output.text(`${formatTable(rows)}\n`);
}

function printFindings(
  findings: readonly Diagnosis[],
  verification: readonly Finding[],
  cluster: string,
  output: Output,
): void {
  const { style } = output;
  const grouped = mergeRepeats(
    findings,
    ({ severity, what }) => (output.verbosity > 0 ? undefined : getServiceLineKey(`${severity} ${what}`)),
    (first, all) => ({ ...first, what: `${joinServiceLines(all.map(({ what }) => what))}; -v shows all` }),
  );
  for (const { severity, step, what, seen: evidence, mend: fixes } of grouped) {
    const sign = severity === 'problem' ? style.bad('✗') : style.attention('·');
    const lines = [
      `${sign} ${step}: ${escapeControlChars(what)}`,
      `    ${style.dim('evidence:')} ${escapeControlChars(evidence)}`,
    ];
    output.text([...lines, ...fixes.map((line) => `    ${style.good('fix:')} ${escapeControlChars(line)}`)].join('\n'));
  }
  const unverified = new Map(
    mergeFindings(verification)
      .filter(({ severity }) => severity === 'not-verified')
      .map(({ message, hints }) => [message, hints]),
  );
  for (const [message, hints] of unverified) {
    const lines = hints.map((line) => `    ${style.good('fix:')} ${escapeControlChars(line)}`);
    output.text([`${style.attention('?')} not verified: ${escapeControlChars(message)}`, ...lines].join('\n'));
  }
  output.text(formatSummary(findings, unverified.size, cluster, style));
}

/** The tick means that everything was verified and nothing needs attention. */
function formatSummary(
  findings: readonly Diagnosis[],
  unverified: number,
  cluster: string,
  style: Output['style'],
): string {
  const problems = findings.filter(({ severity }) => severity === 'problem').length;
  const warnings = findings.length - problems;
  const verdict = `${problems === 0 ? 'no problems' : formatQuantity(problems, 'problem')} found in ${cluster}`;
  const doubts = [
    ...(warnings > 0 ? [formatQuantity(warnings, 'warning')] : []),
    ...(unverified > 0 ? [`${unverified} not verified`] : []),
  ];
  if (doubts.length === 0) return problems === 0 ? `${style.good('✓')} ${verdict}` : verdict;
  return `${verdict}${problems === 0 ? ', but' : ';'} ${doubts.join(' and ')}`;
}
