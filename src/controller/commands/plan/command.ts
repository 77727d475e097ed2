/** `lvsctl plan`: shows what `lvsctl apply` would change. Never changes or locks a host. */

import { Command } from 'commander';
import { type HostPlan, planHosts } from '../../judge/plan/plan.ts';
import { openCluster, readCluster } from '../../load/load-cluster.ts';
import { type Outcome, toExitCode } from '../../output/exit-code.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { closeHostConnections } from '../../reach/read-hosts.ts';
import { getSystem } from '../../system.ts';
import { addLimitOptions, addRenameOption, listHosts, type SelectionOptions } from '../context/shared-options.ts';
import { findLargeRemovals } from '../guards/removal-guards.ts';
import { describePlan } from './describe-plan.ts';
import { savePlan } from './plan-file.ts';
import { buildPlanDocument, formatPlan } from './render.ts';

interface PlanOptions extends SelectionOptions {
  readonly out?: string;
  readonly diff?: boolean;
}

const LEGEND = `
Symbols:
  +  added   ~  changed   -  removed
  !  in the cluster's part: the change cuts connections or moves traffic
  !  VRRP on a host: incompatible change; the directors cannot communicate until all are updated. The BACKUP is pinned
     (forced to stay BACKUP). The MASTER keeps serving and is updated last, so there are never two MASTERs.
`;

const EXAMPLES = `
Examples:
  lvsctl plan topology.yaml                    exit code 0 if there are no changes, 2 if there are
  lvsctl plan topology.yaml --diff             also show the changes inside files, with secrets masked
  lvsctl plan topology.yaml -o tonight.plan    save the plan for \`lvsctl apply tonight.plan\`
  lvsctl plan topology.yaml --service shop     show only the changes to one service
  lvsctl plan topology.yaml --limit 'web*,!web3'
  lvsctl plan topology.yaml -i inventory.yaml  take SSH settings from an Ansible inventory
  lvsctl plan topology.yaml --json | jq .      for scripts
  0 6 * * *  lvsctl plan -q -t /etc/lvs/topology.yaml >/run/drift || mail …    detect drift from cron

Exit codes: 0 no changes; 2 changes found; 4 hosts unreachable; 7 host key or authentication refused.`;

export function planCommand(): Command {
  const command = new Command('plan')
    .description('Shows what `lvsctl apply` would change in the cluster and on each host.')
    .argument('[topology]', 'topology file (same as -t)')
    .option(
      '-o, --out <file>',
      'save the plan to this file; `lvsctl apply FILE` then applies exactly this plan, or fails if the plan is out of date',
    )
    .option('--diff', 'also show the changed lines of each file (-v does this too)')
    .option('--service <name>', 'show only the changes to this service');
  return addRenameOption(addLimitOptions(command))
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
  const nowSeconds = Math.floor(getSystem().wall() / 1000);
  const snapshot = await readCluster(cluster, { service: options.service, nowSeconds, readsRecords: true });
  const { hostSnapshots, shared } = snapshot;
  try {
    const plans = planHosts(hostSnapshots, shared);
    const details = await describePlan(snapshot, plans, options);
    output.document(buildPlanDocument(cluster.config.cluster, plans, details));
    output.text(formatPlan(plans, output.style, output.verbosity > 0, details));
    printPlanProblems(plans, output);
    const removals = findLargeRemovals(snapshot);
    if (removals.length > 0)
      output.note(`this plan removes ${removals.join(', ')}: apply will require --allow-removals ${removals.length}`);
    const outcomes = plans.map(getPlanOutcome);
    const isApplicable = outcomes.every((outcome) => outcome === 'done' || outcome === 'differences');
    if (options.out !== undefined && isApplicable) {
      await savePlan(options.out, { cluster, plans, configHash: shared.configHash, nowSeconds }, options);
      const rename = options.renameFrom === undefined ? '' : ` --rename-from ${options.renameFrom}`;
      output.note(`plan saved; to apply it, run lvsctl apply ${options.out}${rename}`);
    } else if (options.out !== undefined)
      output.error(`${options.out} was not written: fix the errors above before saving the plan`);
    return toExitCode(outcomes);
  } finally {
    await closeHostConnections(hostSnapshots);
  }
}

export function printPlanProblems(plans: readonly HostPlan[], output: Output): void {
  for (const { host, failure, problems, warnings } of plans) {
    for (const warning of warnings) output.warn(`${host}: ${warning}`);
    if (failure) output.error([failure.message, ...failure.hints].join('\n  '));
    for (const problem of problems) output.error(`${host}: ${problem}`);
  }
}

/** A problem counts as a failure of the host, because it blocks the apply. */
export function getPlanOutcome({ failure, problems, changes }: HostPlan): Outcome {
  if (failure) return failure.kind;
  if (problems.length > 0) return 'failed';
  return changes.length > 0 ? 'differences' : 'done';
}
