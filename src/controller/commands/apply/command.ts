/** `lvsctl apply`: shows the plan, asks for confirmation, and applies it. */

import { Command } from 'commander';
import { applyHosts } from '../../jobs/apply/apply.ts';
import { type ApplyVerification, ApplyVerifier } from '../../jobs/apply/apply-verifier.ts';
import { summarizeDirectors } from '../../jobs/apply/director-summary.ts';
import { findAbsentDirectors, isApplyBlocked, needsPartialFlag } from '../../jobs/apply/unavailable-directors.ts';
import type { ClusterSnapshot } from '../../judge/plan/cluster-snapshot.ts';
import { type HostPlan, planHosts } from '../../judge/plan/plan.ts';
import type { SavedPlan } from '../../judge/plan/saved-plan.ts';
import type { ClusterAccess } from '../../judge/verify/verify-cluster.ts';
import { type LoadedCluster, openCluster, type RefreshableSnapshot, readCluster } from '../../load/load-cluster.ts';
import { EXIT, getRunOutcome, type Outcome, toExitCode } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { formatRecap } from '../../output/play-recap.ts';
import { nameApplyRun } from '../../reach/host-change-log.ts';
import { removeStaleLocks } from '../../reach/lock.ts';
import { listHungDirectors } from '../../reach/read-director.ts';
import { closeHostConnections, listConnections } from '../../reach/read-hosts.ts';
import { type HistoryRequest, withHistory } from '../../steps/run/record-history.ts';
import type { HostRun, Run } from '../../steps/run/run.ts';
import { createHostsProgress } from '../../tui/host-progress-table.ts';
import { createHistoryRequest } from '../context/history-request.ts';
import { requireConfirmation } from '../context/operator-identity-and-prompt.ts';
import { type LockedRunOptions, runUnderLock } from '../context/run-under-lock.ts';
import {
  addLimitOptions,
  addLockWaitOption,
  addRenameOption,
  listHosts,
  parseLockWait,
  type SelectionOptions,
} from '../context/shared-options.ts';
import { printVerification, withMoreConnections } from '../context/verification.ts';
import { requireNoNewerAgent } from '../guards/downgrade-guard.ts';
import { requireRemovalsAllowed } from '../guards/removal-guards.ts';
import { getPlanOutcome, printPlanProblems } from '../plan/command.ts';
import { describePlan, type PlanDetails } from '../plan/describe-plan.ts';
import { readSavedPlan, requireCurrentPlan, requireUnchangedPlan } from '../plan/plan-file.ts';
import { buildPlanDocument, formatPlan } from '../plan/render.ts';
import { buildHostRecap, formatFinalNotes, formatPartialHint, formatRemainingHosts } from './render.ts';
import { verifyUnchangedCluster } from './verify-unchanged.ts';

export interface ApplyOptions extends SelectionOptions {
  readonly yes?: boolean;
  readonly check?: boolean;
  readonly diff?: boolean;
  readonly partial?: boolean;
  readonly allowRemovals?: string;
  readonly allowDowngrade?: boolean;
  readonly force?: boolean;
}

const EXAMPLES = `
Examples:
  lvsctl apply topology.yaml                     show the plan, and ask before any change
  lvsctl apply topology.yaml --yes               apply without asking, for scripts
  lvsctl apply tonight.plan                      apply a plan saved with \`plan -o\`; fails if it is out of date
  lvsctl apply topology.yaml --check             only show the changes, like \`lvsctl plan\`
  lvsctl apply topology.yaml --service shop      apply only the changes to one service
  lvsctl apply topology.yaml --yes --limit web1  apply to one host
  lvsctl apply topology.yaml --limit @failed     retry the hosts that failed in the last run
  lvsctl apply topology.yaml --yes --partial     apply even though a director is down

Press Ctrl-C to stop after the current host, or twice to stop immediately. Completed changes are kept, and a director
that was not verified yet returns to its previous configuration. Run apply again to continue.`;

export function applyCommand(): Command {
  const command = new Command('apply')
    .description(
      'Applies the topology to the realservers, then to one director at a time. Undoes a change that makes things worse on a director, and verifies the cluster at the end.',
    )
    .argument('[topology]', 'topology file (same as -t), or a plan saved with `plan -o`')
    .option('--service <name>', 'apply only the changes to this service');
  return addRenameOption(addApplyOptions(command))
    .addHelpText('after', EXAMPLES)
    .action(async (topology: string | undefined, _options, actionCommand: Command) => {
      const globals = actionCommand.optsWithGlobals<ApplyOptions>();
      process.exitCode = await apply({ ...globals, topology: topology ?? globals.topology });
    });
}

/** Adds the options that `apply` and `rollback` share. */
export function addApplyOptions(command: Command): Command {
  command
    .option('--yes', 'do not ask before the change (this option is required if there is no terminal)')
    .option('--check', 'only show what would change; change nothing')
    .option('--diff', 'also show the changed lines of each file (-v does this too)')
    .option(
      '--partial',
      'skip unreachable directors; a skipped director that comes back stays BACKUP until you run `lvsctl apply` again',
    )
    .option('--force', 'continue even if the change makes things worse on a director, instead of undoing it')
    .option('--allow-downgrade', 'replace agents that are newer than this lvsctl, or whose state it cannot read')
    .option('--allow-removals <count>', 'how many services this run may remove or leave without a realserver');
  return addLockWaitOption(addLimitOptions(command));
}

async function apply(cliOptions: ApplyOptions): Promise<number> {
  const output = createOutput(cliOptions);
  const saved = await readSavedPlan(cliOptions.topology);
  const options = saved === null ? cliOptions : mergeSavedPlanOptions(saved, cliOptions);
  return applyCluster(await openCluster(options), options, output, { saved, restores: null });
}

interface ApplyOrigin {
  readonly saved: SavedPlan | null;
  /** The name of the history entry that a rollback restores. */
  readonly restores: string | null;
  /** Whether the run continues an unfinished rollback. Its end must be recorded, even if nothing is left to change. */
  readonly isContinued?: boolean;
}

/** Plans, asks for confirmation and applies. Returns the exit code. */
export async function applyCluster(
  cluster: LoadedCluster,
  options: ApplyOptions,
  output: Output,
  { saved, restores, isContinued = false }: ApplyOrigin,
): Promise<number> {
  const lockWaitMs = parseLockWait(options);
  if (options.listHosts) return listHosts(cluster, output);
  const snapshot = await readCluster(cluster, {
    service: options.service,
    nowSeconds: saved?.nowSeconds,
    readsRecords: true,
  });
  try {
    const plans = planHosts(snapshot.hostSnapshots, snapshot.shared);
    if (saved !== null) requireCurrentPlan(saved, plans, snapshot.shared.configHash);
    const details = await describePlan(snapshot, plans, options);
    const isDone = plans.every(({ changes }) => changes.length === 0);
    // Remove a stale cluster lock that a crashed lvsctl process may have left. Normally that happens when the lock is
    // acquired, but an apply without changes does not acquire the lock.
    if (isDone && !options.check) await removeStaleLocks(snapshot.hostSnapshots);
    if (options.check || isApplyBlocked(plans, options.partial === true))
      return printPlanOnly(plans, details, null, output, options);
    if (isDone && !isContinued)
      return printPlanOnly(plans, details, await verifyUnchangedCluster(cluster, snapshot), output, options);
    output.styledNote(formatPlan(plans, output.messageStyle, output.verbosity > 0, details));
    const recheck = (view: ClusterSnapshot) => requireSafeChange(view, options);
    recheck(snapshot);
    if (saved === null && !options.yes && !isDone) await requireConfirmation(output, 'apply', 'Apply these changes?');
    // If the operator has reviewed the plan, the plan must still be the same after the lock has been acquired.
    const approvedPlans = saved !== null || !options.yes ? plans : null;
    const { connect, excludedDirectors } = cluster;
    const command = nameApplyRun(restores);
    return await withMoreConnections(
      listConnections(snapshot.hostSnapshots),
      excludedDirectors,
      connect,
      (connections) =>
        applyPlans(
          { ...snapshot, connect, excludedDirectors, recheck, lockWaitMs, connections, force: options.force ?? false },
          plans,
          approvedPlans,
          { ...createHistoryRequest(cluster, command, options, output), restores },
          output,
        ),
    );
  } finally {
    await closeHostConnections(snapshot.hostSnapshots);
  }
}

function requireSafeChange(view: ClusterSnapshot, { allowDowngrade, allowRemovals }: ApplyOptions): void {
  if (!allowDowngrade) requireNoNewerAgent(view, 'add --allow-downgrade');
  requireRemovalsAllowed(view, allowRemovals);
}

/** The command line may override the saved inventory, because connection settings can change. */
function mergeSavedPlanOptions(
  { topology, inventory, limit, service }: SavedPlan,
  cliOptions: ApplyOptions,
): ApplyOptions {
  const conflictingOption = cliOptions.limit ?? cliOptions.service;
  if (conflictingOption !== undefined)
    throw new Failure(
      EXIT.badInput,
      '--limit and --service cannot be used with a saved plan: the plan already selects hosts and services',
    );
  return {
    ...cliOptions,
    topology,
    inventory: cliOptions.inventory ?? (inventory === null ? undefined : [inventory].flat()),
    limit: limit ?? undefined,
    service: service ?? undefined,
  };
}

interface ApplyRequest
  extends RefreshableSnapshot,
    Pick<LockedRunOptions, 'connect' | 'excludedDirectors' | 'recheck' | 'lockWaitMs'>,
    Pick<ClusterAccess, 'connections'> {
  readonly force: boolean;
}

async function applyPlans(
  snapshot: ApplyRequest,
  plans: readonly HostPlan[],
  approvedPlans: readonly HostPlan[] | null,
  history: HistoryRequest,
  output: Output,
): Promise<number> {
  const skippedDirectors = findAbsentDirectors(plans);
  const absent = skippedDirectors.map(({ host }) => host);
  const { cluster } = snapshot.config;
  const why = `${nameApplyRun(history.restores)} of ${cluster}`;
  const recheck = (now: ClusterSnapshot): void => {
    snapshot.recheck?.(now);
    const present = now.hostSnapshots.filter((own) => 'facts' in own && !absent.includes(own.target.wanted.host));
    if (approvedPlans !== null) requireUnchangedPlan(approvedPlans, planHosts(present, now.shared));
  };
  const { run, ended, verification, directors } = await runUnderLock(
    { ...snapshot, recheck, why, absent, live: createHostsProgress },
    output,
    async (lockedRun) => {
      const { config, connections, force } = snapshot;
      const hung = listHungDirectors(snapshot.hostSnapshots);
      const verifier = new ApplyVerifier({ config, connections, hung, signal: lockedRun.signal }, force);
      const outcome = await withHistory(lockedRun, history, () => applyHosts(lockedRun, verifier));
      const summaries = outcome === 'done' ? [] : await summarizeDirectors(lockedRun, verifier.access);
      return { run: lockedRun, ended: outcome, verification: verifier.result, directors: summaries };
    },
  );
  const { hosts, shared } = run;
  output.document({ schema: 1, cluster, ended, hosts: buildRecaps(plans, hosts), verification });
  output.text(formatRecap(buildRecaps(plans, hosts), output.style));
  if (verification !== null) printVerification(verification, output);
  for (const note of formatFinalNotes({
    ended,
    isRollback: history.restores !== null,
    hosts,
    skipped: skippedDirectors,
    generation: shared.generation,
    verification,
  }))
    output.note(note);
  // Use the current warnings, because those of the original plan may describe a fault that this run has repaired.
  const current = new Map(planRemainingChanges(run).map(({ host, warnings }) => [host, warnings]));
  printPlanProblems(
    plans.map((plan) => ({ ...plan, warnings: current.get(plan.host) ?? plan.warnings })),
    output,
  );
  if (ended !== 'done')
    for (const note of formatRemainingHosts(planRemainingChanges(run), directors)) output.note(note);
  const outcomes = plans.map(getPlanOutcome).filter((outcome) => outcome !== 'differences');
  return toExitCode([...outcomes, ...hosts.map(getHostOutcome), getRunOutcome(ended)]);
}

/** Computes the plan again from the latest state of the hosts, to find the changes that remain. */
function planRemainingChanges({ hosts, shared }: Run): HostPlan[] {
  return planHosts(
    hosts.map(({ target, connection, facts }) => ({ target, connection, facts })),
    shared,
  );
}

/** For `--check`, a plan without changes, and a blocked apply. */
function printPlanOnly(
  plans: readonly HostPlan[],
  details: PlanDetails,
  verification: ApplyVerification | null,
  output: Output,
  { check = false, partial = false }: ApplyOptions,
): number {
  output.document({
    ...buildPlanDocument(details.cluster.cluster, plans, details),
    ended: 'nothing done',
    verification,
  });
  output.text(formatPlan(plans, output.style, output.verbosity > 0, details));
  if (!check) output.text(formatRecap(buildRecaps(plans, []), output.style));
  printPlanProblems(plans, output);
  if (!partial && needsPartialFlag(plans)) output.note(formatPartialHint(plans));
  if (verification !== null) printVerification(verification, output);
  const outcomes: Outcome[] = [...plans.map(getPlanOutcome), verification?.passed === false ? 'failed' : 'done'];
  return toExitCode(check ? outcomes : outcomes.filter((outcome) => outcome !== 'differences'));
}

function buildRecaps(plans: readonly HostPlan[], hosts: readonly HostRun[]) {
  return plans.map((plan) =>
    buildHostRecap(
      plan,
      hosts.find(({ target }) => target.wanted.host === plan.host),
    ),
  );
}

function getHostOutcome({ failure }: HostRun): Outcome {
  return failure === null ? 'done' : failure.kind === 'unreachable' ? 'failed' : failure.kind;
}
