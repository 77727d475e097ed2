/**
 * `lvsctl migrate DIRECTOR`: replaces keepalived with lvs-agent on one director. With --back, it restores keepalived.
 */

import { posix } from 'node:path';
import { Command } from 'commander';
import type { VerificationReport } from '../../../model/status/verification.ts';
import type { RunOutcome } from '../../cluster/apply/apply.ts';
import { withHistory } from '../../cluster/history/record-history.ts';
import { type DirectorMigrationState, getMigrationState } from '../../cluster/migration/director-state.ts';
import { migrate as runMigration } from '../../cluster/migration/migrate.ts';
import { type MigrationPlan, planMigration } from '../../cluster/migration/plan.ts';
import { withRaisedPriority } from '../../cluster/migration/raise-priority.ts';
import {
  buildClusterSnapshot,
  type ClusterSnapshot,
  findKeepalivedDirectors,
} from '../../cluster/plan/cluster-snapshot.ts';
import { planHosts } from '../../cluster/plan/plan.ts';
import { closeHostConnections, type HostSnapshot, listConnections } from '../../cluster/read-hosts.ts';
import { verifyOutcome } from '../../cluster/verify/verify-cluster.ts';
import { checkKeepalivedCompatibility, type KeepalivedCompatibility } from '../../convert/keepalived/compatibility.ts';
import type { IncludeResolver } from '../../convert/keepalived/import/preprocessor.ts';
import { serializeConfigForHash } from '../../host/desired/agent-config.ts';
import { listMixedConfigs } from '../../host/desired/keepalived-peer-config.ts';
import { type KeepalivedFacts, keepalivedFact } from '../../host/facts/keepalived.ts';
import { isKeepalivedRunning, KEEPALIVED_UNIT } from '../../host/operations/keepalived-service.ts';
import { EXIT, getRunOutcome, toExitCode } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { requireNoNewerAgent } from '../context/downgrade-guard.ts';
import { createHistoryRequest } from '../context/history-request.ts';
import {
  type ClusterOptions,
  type LoadedCluster,
  openCluster,
  readCluster,
  sha256Hex,
} from '../context/load-cluster.ts';
import { requireConfirmation } from '../context/operator-identity-and-prompt.ts';
import { runUnderLock } from '../context/run-under-lock.ts';
import { printVerification, withMoreConnections } from '../context/verification.ts';
import { type CheckedMigration, printMigrationPlan, printMigrationResult } from './render.ts';

interface MigrateOptions extends ClusterOptions {
  readonly back?: boolean;
  readonly yes?: boolean;
  readonly check?: boolean;
  readonly partial?: boolean;
}

const EXAMPLES = `
Migrate one director at a time, the BACKUP first. keepalived and lvs-agent can run as a pair for as long as you need.
The topology must match keepalived.conf; create it with \`lvsctl import\`. If they differ, migrate lists the differences
and changes nothing. Realservers are not changed: run \`lvsctl apply\` after all directors are migrated.

Examples:
  lvsctl migrate lb2 --check                only show the steps and their impact
  lvsctl migrate lb2                        show the steps and ask for confirmation
  lvsctl migrate lb2 --back                 restore keepalived with its original configuration
  lvsctl migrate lb1 -t shop.yaml --yes     migrate without confirmation, for scripts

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
    .option('--yes', 'do not ask for confirmation (this option is required if there is no terminal)')
    .option('--partial', 'migrate even if no other director can take over the VIPs, or if a director is unreachable')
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
    const plan = await checkMigration(cluster, snapshot, director, options);
    printMigrationPlan(cluster.config.cluster, plan, output, options.check ?? false);
    if (plan.migration.done) return toExitCode(['done']);
    if (plan.problems.length > 0) return toExitCode(['failed']);
    if (options.check) return toExitCode(['differences']);
    if (!options.yes) await confirmMigration(output, plan.migration);
    const ended = await migrateUnderLock(cluster, snapshot, { ...plan, keepalived }, output);
    const verification = ended === 'done' ? await verifyMigration(all, snapshot) : null;
    if (verification !== null) printVerification(verification, output);
    printMigrationResult(cluster.config.cluster, plan, { ended, verification }, output);
    return toExitCode([getRunOutcome(ended), verification?.passed === false ? 'failed' : 'done']);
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

async function checkMigration(
  { config }: LoadedCluster,
  { hostSnapshots, shared }: ClusterSnapshot,
  director: string,
  { back = false, partial = false }: MigrateOptions,
): Promise<CheckedMigration> {
  const present = hostSnapshots.flatMap((reading) => ('facts' in reading ? [reading] : []));
  const unread = hostSnapshots.flatMap((reading) => ('failure' in reading ? [reading.target.wanted.host] : []));
  const directorStates = present.map(({ target, facts }) => getMigrationState(config, target.wanted.host, facts));
  const migration = planMigration({
    config,
    director,
    back,
    partial,
    sides: directorStates,
    unread,
    configHash: shared.configHash,
    isIntermediateConfig: (name, hash) =>
      listMixedConfigs(config, name).some((candidate) => matchesConfigHash(candidate, name, hash)),
  });
  if (migration.done) return { migration, sides: directorStates, problems: [], warnings: [], unread };
  const problems = [...migration.refusals];
  const warnings = [...migration.warnings];
  if (!back) problems.push(...checkPreconditions(hostSnapshots, shared, director));
  for (const reading of present) {
    const host = reading.target.wanted.host;
    if (!(back ? host === director && hasPeerWithAgent(directorStates, director) : isKeepalivedRunning(reading.facts)))
      continue;
    const { vrrpProblems, services, remarks } = await compareKeepalivedConfig(config, reading);
    const prefixHost = (all: readonly string[]): string[] => all.map((message) => `${host}: ${message}`);
    problems.push(...prefixHost(vrrpProblems), ...(back ? [] : prefixHost(services)));
    warnings.push(...(back ? prefixHost(services) : []), ...prefixHost(remarks));
  }
  return { migration, sides: directorStates, problems, warnings, unread };
}

/**
 * Whether any other director runs lvs-agent. If none does, all directors will run keepalived after `--back`, so
 * keepalived.conf does not have to match the topology.
 */
function hasPeerWithAgent(directorStates: readonly DirectorMigrationState[], director: string): boolean {
  return directorStates.some(
    (side) => side.director !== director && (side.speaks === 'agent' || side.speaks === 'both'),
  );
}

/**
 * Whether `hash` is the hash of this configuration. A migration may temporarily raise the director's VRRP priority, so
 * the hash of that variant is accepted too.
 */
function matchesConfigHash(config: LoadedCluster['config'], director: string, hash: string): boolean {
  return [config, withRaisedPriority(config, director)].some(
    (candidate) => sha256Hex(serializeConfigForHash(candidate)) === hash,
  );
}

/** Checks the same preconditions as `lvsctl apply`, but does not treat the running keepalived as a problem. */
function checkPreconditions(
  readings: ClusterSnapshot['hostSnapshots'],
  shared: ClusterSnapshot['shared'],
  director: string,
): string[] {
  const withoutKeepalived = readings.map((reading): HostSnapshot => {
    if ('failure' in reading) return reading;
    const units = { ...reading.facts.units };
    delete units[KEEPALIVED_UNIT];
    return { ...reading, facts: { ...reading.facts, units } };
  });
  const directorPlans = planHosts(withoutKeepalived, shared).filter(({ host }) => host === director);
  return directorPlans.flatMap(({ host, problems }) => problems.map((problem) => `${host}: ${problem}`));
}

/**
 * Compares the director's keepalived.conf with the topology. With --back, keepalived is not running yet, so the file
 * that it will read at start-up is compared.
 */
async function compareKeepalivedConfig(
  config: LoadedCluster['config'],
  reading: Extract<HostSnapshot, { facts: unknown }>,
): Promise<KeepalivedCompatibility> {
  const step = { name: keepalivedFact.name, text: keepalivedFact.script({}) };
  const { steps } = await reading.connection.runScript([step]);
  const facts = keepalivedFact.parse(steps[0]?.stdout ?? '');
  const text = facts.files[facts.config];
  if (text === undefined) {
    const speech = [`cannot read the keepalived configuration ${facts.config}: it is not in /etc/keepalived`];
    return { vrrpProblems: speech, services: [], remarks: [] };
  }
  return checkKeepalivedCompatibility(
    config,
    reading.target.wanted.host,
    { name: facts.config, text },
    createIncludeResolver(facts),
  );
}

function createIncludeResolver({ files }: KeepalivedFacts): IncludeResolver {
  return (pattern, from) => {
    const absolutePattern = posix.resolve(posix.dirname(from), pattern);
    const names = Object.keys(files).filter((name) => posix.matchesGlob(name, absolutePattern));
    if (names.length === 0 && !/[*?[{]/.test(pattern)) return 'no such file in /etc/keepalived';
    return names.sort().map((name) => ({ name, text: files[name] ?? '' }));
  };
}

async function confirmMigration(output: Output, { director, back }: MigrationPlan): Promise<void> {
  const question = back ? `Restore keepalived on ${director}?` : `Migrate ${director}?`;
  await requireConfirmation(output, 'migrate', question);
}

async function migrateUnderLock(
  cluster: LoadedCluster,
  snapshot: ClusterSnapshot,
  plan: CheckedMigration & { readonly keepalived: readonly string[] },
  output: Output,
): Promise<RunOutcome> {
  const { config } = cluster;
  const { migration, unread, keepalived } = plan;
  const why = `migration of ${migration.director}${migration.back ? ' back' : ''} in ${config.cluster}`;
  return runUnderLock({ ...snapshot, why, absent: unread }, output, async (run) => {
    const host = run.hosts.find(({ target }) => target.wanted.host === migration.director);
    if (host === undefined) return 'failed';
    const others = run.hosts.filter((hostRun) => hostRun !== host);
    const command = `migrate ${migration.director}${migration.back ? ' --back' : ''}`;
    return withHistory(run, createHistoryRequest(cluster, command, null, output), () =>
      runMigration({ config, keepalived, migration, run, host, others }),
    );
  });
}
