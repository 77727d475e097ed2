/**
 * `lvsctl migrate DIRECTOR`: replaces keepalived with lvs-agent on one director. With --back, it restores keepalived.
 */

import { Command } from 'commander';
import type { VerificationReport } from '../../../model/finding.ts';
import { type MigrationOutcome, migrate as runMigration } from '../../jobs/migrate/migrate.ts';
import type { MigrationPlan } from '../../jobs/migrate/plan.ts';
import {
  buildClusterSnapshot,
  type ClusterSnapshot,
  findKeepalivedDirectors,
} from '../../judge/plan/cluster-snapshot.ts';
import { verifyOutcome } from '../../judge/verify/verify-cluster.ts';
import {
  type ClusterOptions,
  type LoadedCluster,
  openCluster,
  readCluster,
  sha256Hex,
} from '../../load/load-cluster.ts';
import { EXIT, getRunOutcome, toExitCode } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { closeHostConnections, type HostSnapshot, listConnections } from '../../reach/read-hosts.ts';
import { withHistory } from '../../steps/run/record-history.ts';
import { createHistoryRequest } from '../context/history-request.ts';
import { requireConfirmation } from '../context/operator-identity-and-prompt.ts';
import { runUnderLock } from '../context/run-under-lock.ts';
import { collectRepeated } from '../context/shared-options.ts';
import { printVerification, withMoreConnections } from '../context/verification.ts';
import { requireNoNewerAgent } from '../guards/downgrade-guard.ts';
import { type CheckedMigration, type CheckOptions, checkMigration } from './check.ts';
import { printMigrationPlan, printMigrationResult } from './render.ts';

interface MigrateOptions extends ClusterOptions, CheckOptions {
  readonly yes?: boolean;
  readonly check?: boolean;
}

const EXAMPLES = `
Migrate one director at a time, the BACKUP first. keepalived and lvs-agent can run as a pair for as long as you need.
The topology must match keepalived.conf; create it with \`lvsctl import\`. If they differ, migrate lists the differences
and changes nothing. It also compares the advertisements on the wire, and runs each tracked script and script check
once, even with --check. If the new agent fails, goes to FAULT or becomes a second MASTER, migrate restores keepalived.
Realservers are not changed: run \`lvsctl apply\` after all directors are migrated.

Examples:
  lvsctl migrate lb2 --check                only show the steps and their impact
  lvsctl migrate lb2                        show the steps, and ask before any change
  lvsctl migrate lb2 --accept-loss track_bfd
                                            migrate although lvs-agent has no such tracker
  lvsctl migrate lb2 --back                 restore keepalived with its original configuration
  lvsctl migrate lb1 -t shop.yaml --yes     migrate without asking, for scripts

Exit codes:
  0    success
  2    failed, clients are not served afterwards, keepalived.conf differs from the topology, or --check found work
  3    an agent is newer than this lvsctl
  4    a director is unreachable
  5    invalid input
  6    another run holds the cluster lock
  7    host key or authentication refused
  130  interrupted`;

export function migrateCommand(): Command {
  return new Command('migrate')
    .description('Replaces keepalived with lvs-agent on one director, or restores keepalived.')
    .argument('<director>', 'the director to migrate')
    .option('--back', 'undo the migration: replace lvs-agent with keepalived and its original configuration')
    .option('--check', 'only show what would be done')
    .option('--yes', 'do not ask before the change (this option is required if there is no terminal)')
    .option('--partial', 'migrate even if no other director can take over the VIPs, or if a director is unreachable')
    .option(
      '--accept-loss <names>',
      'migrate although these keepalived settings are lost; the refusal lists their names',
      collectRepeated,
    )
    .option('--allow-fault', 'migrate even if a VRRP instance is in FAULT on this director')
    .addHelpText('after', EXAMPLES)
    .action(async (director: string, _options, command: Command) => {
      process.exitCode = await migrate(director, command.optsWithGlobals<MigrateOptions>());
    });
}

async function migrate(director: string, options: MigrateOptions): Promise<number> {
  const output = createOutput(options);
  const all = await openCluster({ ...options, limit: undefined });
  const cluster = {
    ...all,
    targets: all.targets.filter(({ wanted }) => wanted.director !== null),
  };
  const names = cluster.targets.map(({ wanted }) => wanted.host);
  if (!names.includes(director))
    throw new Failure(EXIT.badInput, `the topology has no director ${director}`, [
      `known directors: ${names.join(', ')}`,
    ]);
  const before = await readCluster(cluster);
  const keepalived = findKeepalivedDirectors(cluster.config, before.hostSnapshots);
  // Build the desired state of the cluster after the migration. The migrated director then runs lvs-agent, or
  // keepalived if --back was given.
  const after = keepalived.filter((name) => name !== director);
  const { shared } = before;
  const nowSeconds = Math.floor(Date.now() / 1000);
  const snapshot = buildClusterSnapshot(
    cluster.config,
    options.back ? [...after, director] : after,
    before.hostSnapshots,
    {
      digest: sha256Hex,
      releases: shared.releases,
      nowSeconds,
    },
  );
  try {
    const failed = snapshot.hostSnapshots.find(({ target }) => target.wanted.host === director);
    if (failed !== undefined && 'failure' in failed) return reportUnreadableDirector(failed, output);
    requireNoNewerAgent(snapshot, 'run lvsctl apply --partial --allow-downgrade first');
    const plan = await checkMigration(cluster.config, snapshot, director, options);
    printMigrationPlan(cluster.config.cluster, plan, output, options.check ?? false);
    if (plan.migration.done) return toExitCode(['done']);
    if (plan.problems.length > 0) return toExitCode(['failed']);
    if (options.check) return toExitCode(['differences']);
    if (!options.yes) await confirmMigration(output, plan.migration);
    const ended = await migrateUnderLock(
      cluster,
      snapshot,
      { ...plan, keepalived, allowsFault: options.allowFault ?? false },
      output,
    );
    const verification = ended === 'done' ? await verifyMigration(all, snapshot) : null;
    if (verification !== null) printVerification(verification, output);
    printMigrationResult(cluster.config.cluster, plan, { ended, verification }, output);
    return toExitCode([
      ended === 'restored' ? 'failed' : getRunOutcome(ended),
      verification?.passed === false ? 'failed' : 'done',
    ]);
  } finally {
    await closeHostConnections(snapshot.hostSnapshots);
  }
}

function verifyMigration(
  { config, targets, connect }: LoadedCluster,
  { hostSnapshots }: ClusterSnapshot,
): Promise<VerificationReport> {
  const open = listConnections(hostSnapshots);
  const realservers = targets.flatMap(({ wanted, connection }) => (wanted.director === null ? [connection] : []));
  return withMoreConnections(open, realservers, connect, (connections) => verifyOutcome({ config, connections }));
}

function reportUnreadableDirector({ failure }: Extract<HostSnapshot, { failure: unknown }>, output: Output): number {
  output.error([failure.message, ...failure.hints].join('\n  '));
  return toExitCode([failure.kind]);
}

async function confirmMigration(output: Output, { director, back }: MigrationPlan): Promise<void> {
  const question = back ? `Restore keepalived on ${director}?` : `Migrate ${director}?`;
  await requireConfirmation(output, 'migrate', question);
}

async function migrateUnderLock(
  cluster: LoadedCluster,
  snapshot: ClusterSnapshot,
  plan: CheckedMigration & { readonly keepalived: readonly string[]; readonly allowsFault: boolean },
  output: Output,
): Promise<MigrationOutcome> {
  const { config } = cluster;
  const { migration, unread, keepalived, allowsFault } = plan;
  const why = `migration of ${migration.director}${migration.back ? ' back' : ''} in ${config.cluster}`;
  return runUnderLock({ ...snapshot, why, absent: unread }, output, async (run) => {
    const host = run.hosts.find(({ target }) => target.wanted.host === migration.director);
    if (host === undefined) return 'failed';
    const others = run.hosts.filter((hostRun) => hostRun !== host);
    const command = `migrate ${migration.director}${migration.back ? ' --back' : ''}`;
    let outcome: MigrationOutcome = 'failed';
    await withHistory(run, createHistoryRequest(cluster, command, null, output), async () => {
      outcome = await runMigration({ config, keepalived, migration, run, host, others, allowsFault });
      return outcome === 'restored' ? 'failed' : outcome;
    });
    return outcome;
  });
}
