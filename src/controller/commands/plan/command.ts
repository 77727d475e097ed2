/** `lvsctl plan`: shows what apply would change on each host. Never changes or locks a host. */
import { Command } from 'commander';
import { closeHostConnections } from '../../cluster/hosts.ts';
import { type HostPlan, planHosts } from '../../cluster/plan/plan.ts';
import { type Outcome, toExitCode } from '../../output/exit-code.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { openCluster, readCluster } from '../context/cluster.ts';
import { findLargeRemovals } from '../context/removal-guards.ts';
import { addLimitOptions, listHosts, type SelectionOptions } from '../context/shared-options.ts';
import { collectFileChanges } from './diff.ts';
import { savePlan } from './plan-file.ts';
import { buildPlanDocument, formatPlan } from './render.ts';

interface PlanOptions extends SelectionOptions {
  readonly out?: string;
  readonly diff?: boolean;
}

const LEGEND = `
Signs:
  +  added   ~  changed   -  removed
  !  VRRP changes so that directors do not understand each other before all have changed: the BACKUP is pinned meanwhile,
     that is held as BACKUP whatever it hears; the MASTER serves on, and changes last; there is never a second MASTER
`;

const EXAMPLES = `
Examples:
  lvsctl plan topology.yaml                    exit 0: nothing to change; 2: changes
  lvsctl plan topology.yaml --diff             also what changes inside files, secrets masked
  lvsctl plan topology.yaml -o tonight.plan    to be done later: lvsctl apply tonight.plan
  lvsctl plan topology.yaml --service shop     what that one service needs, and nothing else
  lvsctl plan topology.yaml --limit 'web*,!web3'
  lvsctl plan topology.yaml -i inventory.yaml  connection settings from an Ansible inventory
  lvsctl plan topology.yaml --json | jq .      for scripts
  0 6 * * *  lvsctl plan -q -t /etc/lvs/topology.yaml >/run/drift || mail …    drift, told by cron`;

export function planCommand(): Command {
  const command = new Command('plan')
    .description(
      'Shows what apply would change on each host. Exit codes: 0 nothing, 2 changes, 4 hosts not reached, 7 not let in.',
    )
    .argument('[topology]', 'short for -t')
    .option('-o, --out <file>', 'keep the plan: `lvsctl apply FILE` does exactly this, or refuses')
    .option('--diff', 'also what changes inside files (as with -v)')
    .option('--service <name>', 'only what this service needs');
  return addLimitOptions(command)
    .addHelpText('after', LEGEND + EXAMPLES)
    .action(async (topology: string | undefined, _options, actionCommand: Command) => {
      const globals = actionCommand.optsWithGlobals<PlanOptions>();
      process.exitCode = await plan({ ...globals, topology: topology ?? globals.topology });
    });
}

async function plan(options: PlanOptions): Promise<number> {
  const output = createOutput(options);
  const cluster = await openCluster(options);
  if (options.listHosts) return listHosts(cluster, output);
  const nowSeconds = Math.floor(Date.now() / 1000);
  const snapshot = await readCluster(cluster, { service: options.service, nowSeconds });
  const { readings, shared } = snapshot;
  try {
    const plans = planHosts(readings, shared);
    const contents = await collectFileChanges(readings, plans, options);
    output.document(buildPlanDocument(cluster.config.cluster, plans, contents));
    output.text(formatPlan(plans, output.style, output.verbosity > 0, contents));
    printPlanProblems(plans, output);
    const removals = findLargeRemovals(snapshot);
    if (removals.length > 0)
      output.note(`it removes ${removals.join(', ')}: apply will want --allow-removals ${removals.length}`);
    const outcomes = plans.map(getPlanOutcome);
    const isApplicable = outcomes.every((outcome) => outcome === 'done' || outcome === 'differences');
    if (options.out !== undefined && isApplicable) {
      await savePlan(options.out, { cluster, plans, configHash: shared.configHash, nowSeconds }, options);
      output.note(`saved; lvsctl apply ${options.out} does exactly this`);
    } else if (options.out !== undefined)
      output.error(`${options.out} was not written: a plan can be kept when nothing stands in its way`);
    return toExitCode(outcomes);
  } finally {
    await closeHostConnections(readings);
  }
}

/** Prints each host's warnings, and the problems that block an apply with their hints, on stderr. */
export function printPlanProblems(plans: readonly HostPlan[], output: Output): void {
  for (const { host, failure, problems, warnings } of plans) {
    for (const warning of warnings) output.warn(`${host}: ${warning}`);
    if (failure) output.error([failure.message, ...failure.hints].join('\n  '));
    for (const problem of problems) output.error(`${host}: ${problem}`);
  }
}

/**
 * Maps a host's plan to an outcome for the exit code. A problem counts as a host failure, because it blocks the apply.
 */
export function getPlanOutcome({ failure, problems, changes }: HostPlan): Outcome {
  if (failure) return failure.kind;
  if (problems.length > 0) return 'failed';
  return changes.length > 0 ? 'differences' : 'done';
}
