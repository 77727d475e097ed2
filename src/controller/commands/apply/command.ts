/** `lvsctl apply`: shows the plan, asks, and makes it so; the second half of `plan`. */
import { Command } from 'commander';
import { applyHosts, type Ended } from '../../cluster/apply/apply.ts';
import { absentDirectors, isStuck, wantsPartial } from '../../cluster/apply/partial.ts';
import type { HostRun, Run } from '../../cluster/apply/run.ts';
import { closeAll } from '../../cluster/hosts.ts';
import { sweepLocks } from '../../cluster/lock.ts';
import { type HostPlan, planHosts } from '../../cluster/plan/plan.ts';
import type { SavedPlan } from '../../cluster/plan/saved-plan.ts';
import type { View } from '../../cluster/plan/snapshot.ts';
import { exitCodeOf, type Outcome } from '../../output/exit-code.ts';
import { Failure } from '../../output/failure.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { canAsk, confirm } from '../../output/prompt.ts';
import { recapText } from '../../output/recap.ts';
import { hostsProgress } from '../../tui/hosts-progress.ts';
import { openCluster, type ReadCluster, readCluster } from '../context/cluster.ts';
import { type Locked, underLock } from '../context/locked-run.ts';
import { refuseRemovals } from '../context/removal-guards.ts';
import { type ChoiceOptions, listHosts, lockWaitOf, withLimit, withLockWait } from '../context/shared-options.ts';
import { outcomeOfPlan, tellObstacles } from '../plan/command.ts';
import { type Contents, contentChanges } from '../plan/diff.ts';
import { readSavedPlan, requireFresh, requireSame } from '../plan/plan-file.ts';
import { planDocument, planText } from '../plan/render.ts';
import { recapOf } from './recap.ts';
import { endNotes, leftNotes, partialHint } from './render.ts';

interface ApplyOptions extends ChoiceOptions {
  readonly yes?: boolean;
  readonly check?: boolean;
  readonly diff?: boolean;
  readonly partial?: boolean;
  readonly allowRemovals?: string;
}

const EXAMPLES = `
Examples:
  lvsctl apply topology.yaml                    shows the plan and asks
  lvsctl apply topology.yaml --yes              for scripts
  lvsctl apply tonight.plan                     exactly what \`plan -o tonight.plan\` showed, or nothing
  lvsctl apply topology.yaml --check            as plan
  lvsctl apply topology.yaml --service shop     that service's change; whatever else has changed waits
  lvsctl apply topology.yaml --yes --limit web1 one host only
  lvsctl apply topology.yaml --limit @failed    the hosts that failed last time
  lvsctl apply topology.yaml --yes --partial    although a director is down

^C stops when the current host is done, ^C twice at once; what was done stands, and the next apply goes on from there.`;

export function applyCommand(): Command {
  const command = new Command('apply')
    .description('Makes the hosts what the topology says; realservers, then directors one at a time, each verified.')
    .argument('[topology]', 'short for -t; or a plan that was kept by `plan -o`')
    .option('--yes', 'do not ask (needed where there is no terminal)')
    .option('--check', 'only show what would change')
    .option('--diff', 'show also what changes inside files (as with -v)')
    .option('--service <name>', "only this service's change")
    .option('--partial', 'also without directors that cannot be reached; they come back held as BACKUP')
    .option('--allow-removals <count>', 'so many services may go, or lose their last realserver');
  return withLockWait(withLimit(command))
    .addHelpText('after', EXAMPLES)
    .action(async (topology: string | undefined, _options, own: Command) => {
      const globals = own.optsWithGlobals<ApplyOptions>();
      process.exitCode = await apply({ ...globals, topology: topology ?? globals.topology });
    });
}

async function apply(asked: ApplyOptions): Promise<number> {
  const output = createOutput(asked);
  const saved = await readSavedPlan(asked.topology);
  const options = saved === null ? asked : asSaved(saved, asked);
  const lockWaitMs = lockWaitOf(options);
  const cluster = await openCluster(options);
  if (options.listHosts) return listHosts(cluster, output);
  const read = await readCluster(cluster, { service: options.service, nowSeconds: saved?.nowSeconds });
  try {
    const plans = planHosts(read.readings, read.shared);
    if (saved !== null) requireFresh(saved, plans, read.shared.configHash);
    const contents = await contentChanges(read.readings, plans, options);
    const isDone = plans.every(({ changes }) => changes.length === 0);
    // A run that died after its last change has left its lock, and this one takes none.
    if (isDone && !options.check) await sweepLocks(read.readings);
    if (options.check || isDone || isStuck(plans, options.partial === true))
      return show(cluster.config.cluster, plans, contents, output, options);
    output.painted(planText(plans, output.messageStyle, output.verbosity > 0, contents));
    const recheck = (view: View) => refuseRemovals(view, options.allowRemovals);
    recheck(read);
    if (saved === null && !options.yes) await ask(output);
    // What a person has agreed to is what is done.
    const agreed = saved !== null || !options.yes ? plans : null;
    const { connect, leftOut } = cluster;
    return await perform({ ...read, connect, leftOut, recheck, lockWaitMs }, plans, agreed, output);
  } finally {
    await closeAll(read.readings);
  }
}

/** What the plan was made with; how to get to the hosts may have changed since. */
function asSaved({ topology, inventory, limit, service }: SavedPlan, asked: ApplyOptions): ApplyOptions {
  const unfit = asked.limit ?? asked.service;
  if (unfit !== undefined) throw new Failure(5, 'a saved plan says itself which hosts and services are meant');
  return {
    ...asked,
    topology,
    inventory: asked.inventory ?? inventory ?? undefined,
    limit: limit ?? undefined,
    service: service ?? undefined,
  };
}

async function perform(
  read: ReadCluster & Pick<Locked, 'connect' | 'leftOut' | 'recheck' | 'lockWaitMs'>,
  plans: readonly HostPlan[],
  agreed: readonly HostPlan[] | null,
  output: Output,
): Promise<number> {
  const away = absentDirectors(plans);
  const absent = away.map(({ host }) => host);
  const { cluster } = read.config;
  const why = `apply of ${cluster}`;
  const { run, ended } = await underLock({ ...read, why, absent, live: hostsProgress }, output, async (begun) => {
    if (agreed !== null) requireSame(agreed, plansOf(begun));
    return { run: begun, ended: await applyHosts(begun) };
  });
  const { hosts, shared } = run;
  output.document({ schema: 1, cluster, ended, hosts: recaps(plans, hosts) });
  output.text(recapText(recaps(plans, hosts), output.style));
  for (const note of endNotes({ ended, hosts, away, generation: shared.generation })) output.note(note);
  if (ended !== 'done') for (const note of leftNotes(plansOf(run))) output.note(note);
  tellObstacles(plans, output);
  const outcomes = plans.map(outcomeOfPlan).filter((one) => one !== 'differences');
  return exitCodeOf([...outcomes, ...hosts.map(outcomeOfHost), outcomeOfRun(ended)]);
}

/** What is left to do by the latest facts. */
function plansOf({ hosts, shared }: Run): HostPlan[] {
  return planHosts(
    hosts.map(({ target, connection, facts }) => ({ target, connection, facts })),
    shared,
  );
}

/** Nothing is done: it was not asked for, there is nothing to do, or something stands in the way. */
function show(
  cluster: string,
  plans: readonly HostPlan[],
  contents: Contents,
  output: Output,
  { check = false, partial = false }: ApplyOptions,
): number {
  output.document({ ...planDocument(cluster, plans, contents), ended: 'nothing done' });
  output.text(planText(plans, output.style, output.verbosity > 0, contents));
  if (!check) output.text(recapText(recaps(plans, []), output.style));
  tellObstacles(plans, output);
  if (!partial && wantsPartial(plans)) output.note(partialHint(plans));
  const outcomes = plans.map(outcomeOfPlan);
  return exitCodeOf(check ? outcomes : outcomes.filter((one) => one !== 'differences'));
}

async function ask(output: Output): Promise<void> {
  if (!canAsk(output)) throw new Failure(5, 'nobody can be asked here', ['say --yes to apply without being asked']);
  if (!(await confirm('Apply this?'))) throw new Failure(130, 'nothing was changed');
}

function recaps(plans: readonly HostPlan[], hosts: readonly HostRun[]) {
  return plans.map((plan) =>
    recapOf(
      plan,
      hosts.find(({ target }) => target.wanted.host === plan.host),
    ),
  );
}

function outcomeOfHost({ failure }: HostRun): Outcome {
  return failure === null ? 'done' : failure.kind === 'unreachable' ? 'failed' : failure.kind;
}

function outcomeOfRun(ended: Ended): Outcome {
  return ended === 'stopped' ? 'interrupted' : ended;
}
