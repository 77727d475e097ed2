/**
 * `lvsctl doctor`: checks each step of a request's path, from DNS to the response, and prints the problems with their
 * fixes.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { Command } from 'commander';
import { withConnectDeadline } from '../cluster/connect-deadline.ts';
import { collectEvidence } from '../cluster/doctor/collect-evidence.ts';
import { diagnose } from '../cluster/doctor/diagnose.ts';
import type { Finding } from '../cluster/doctor/finding.ts';
import { formatSupportBundle } from '../cluster/doctor/support-bundle.ts';
import { closeHostConnections } from '../cluster/hosts.ts';
import { escapeControlChars } from '../output/escape-control.ts';
import { toExitCode } from '../output/exit-code.ts';
import { Failure } from '../output/failure.ts';
import { createOutput, type Output } from '../output/output.ts';
import { type ClusterOptions, openCluster, readCluster } from './context/cluster.ts';
import { describeFileError, getTopologyPath } from './context/topology.ts';

interface DoctorOptions extends ClusterOptions {
  readonly service?: string;
  readonly bundle?: string;
}

const EXAMPLES = `
The way of a request: DNS, the owner of the VIP, ARP, the director's IPVS table, checks, the realserver (VIP on lo, arp_ignore,
who listens, rp_filter, firewall, MTU), the answer. Then what no request shows: clocks, full tables, differences to the topology.
Nothing is changed.

Examples:
  lvsctl doctor topology.yaml
  lvsctl doctor --service http --json | jq -r '.findings[].mend[]'
  lvsctl doctor --bundle report.json        for somebody who shall help; secrets are masked

Exit codes: 0 nothing is wrong, 2 something is, 5 bad input.`;

export function doctorCommand(): Command {
  return new Command('doctor')
    .description('Says what is wrong with a cluster, how that was seen, and the command that mends it.')
    .argument('[topology]', 'short for -t')
    .option('--service <name>', 'only the way of this service')
    .option('--limit <hosts>', 'look at these hosts only, separated by commas')
    .option('--bundle <file>', 'writes all that was seen into a file')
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
    throw new Failure(5, `the topology has no service ${options.service}`, [
      `it has ${config.services.map(({ name }) => name).join(', ')}`,
    ]);
  const snapshot = await readCluster({ ...cluster, connect: withConnectDeadline(cluster.connect) });
  try {
    const evidence = await collectEvidence(config, snapshot);
    const findings = diagnose(evidence, options.service ?? null);
    if (options.bundle !== undefined) {
      const text = await readFile(getTopologyPath(options), 'utf8');
      const bundle = formatSupportBundle(evidence, findings, text, process.env['LVSCTL_VERSION'] ?? 'development');
      await writeFile(options.bundle, bundle, { mode: 0o600 }).catch((error: NodeJS.ErrnoException) => {
        throw new Failure(5, `${options.bundle} cannot be written: ${describeFileError(error)}`, [], { cause: error });
      });
      output.note(`${options.bundle}: all that was seen, without secrets`);
    }
    output.document({ schema: 1, cluster: config.cluster, findings });
    printFindings(findings, config.cluster, output);
    return toExitCode([findings.some(({ severity }) => severity === 'problem') ? 'differences' : 'done']);
  } finally {
    await closeHostConnections(snapshot.readings);
  }
}

function printFindings(findings: readonly Finding[], cluster: string, output: Output): void {
  const { style } = output;
  for (const { severity, step, what, seen, mend } of findings) {
    const sign = severity === 'problem' ? style.bad('✗') : style.attention('·');
    const lines = [
      `${sign} ${step}: ${escapeControlChars(what)}`,
      `    ${style.dim('seen:')} ${escapeControlChars(seen)}`,
    ];
    output.text([...lines, ...mend.map((line) => `    ${style.good('mend:')} ${escapeControlChars(line)}`)].join('\n'));
  }
  const problems = findings.filter(({ severity }) => severity === 'problem').length;
  const count = `${problems} thing${problems === 1 ? ' is' : 's are'} wrong with ${cluster}`;
  output.text(problems === 0 ? `${style.good('✓')} nothing is wrong with ${cluster}` : count);
}
