/** `lvsctl destroy`: undoes all that apply did, and only that. */
import { Command } from 'commander';
import { destroyHosts, modulesLeft, undoing } from '../cluster/destroy/destroy.ts';
import { type Need, needsOf } from '../cluster/destroy/in-use.ts';
import type { HostFailure } from '../cluster/failure.ts';
import { closeAll, type Reading } from '../cluster/hosts.ts';
import type { HostPlan } from '../cluster/plan/plan.ts';
import { statesIn, type View } from '../cluster/plan/snapshot.ts';
import { exitCodeOf, type Outcome } from '../output/exit-code.ts';
import { Failure } from '../output/failure.ts';
import { createOutput, type Output } from '../output/output.ts';
import { canAsk, confirm } from '../output/prompt.ts';
import { type Cluster, openCluster, type ReadCluster, readCluster } from './context/cluster.ts';
import { underLock } from './context/locked-run.ts';
import { refuseNeeded } from './context/removal-guards.ts';
import { type ChoiceOptions, lockWaitOf, withLockWait } from './context/shared-options.ts';
import { planText } from './plan/render.ts';

interface DestroyOptions extends ChoiceOptions {
  readonly yes?: boolean;
  readonly check?: boolean;
  readonly partial?: boolean;
}

const EXAMPLES = `
It ends the service: first the directors, whoever serves last, then the realservers. Sysctls go back to what they were; what
lvsctl did not make stays. It can be repeated, and goes on where it was cut off.

With --limit the others go on serving: for hosts that leave the cluster, before they are taken out of the topology. A
realserver has to be drained and empty, a director may have no role.

Examples:
  lvsctl destroy topology.yaml                   shows what goes, and asks
  lvsctl destroy topology.yaml --check           only shows it
  lvsctl destroy topology.yaml --limit web3      one that leaves, after \`lvsctl drain web3 --wait\`
  lvsctl destroy topology.yaml --yes --partial   although a host is gone for good`;

export function destroyCommand(): Command {
  const command = new Command('destroy')
    .description('Undoes all that apply did on every host of the topology, and only that.')
    .argument('[topology]', 'short for -t')
    .option('--yes', 'do not ask (needed where there is no terminal)')
    .option('--check', 'only show what would go')
    .option('--limit <hosts>', 'only these, which nobody needs any more: names, groups, patterns')
    .option('--partial', 'also when hosts cannot be reached: they keep what they have');
  return withLockWait(command)
    .addHelpText('after', EXAMPLES)
    .action(async (topology: string | undefined, _options, own: Command) => {
      const globals = own.optsWithGlobals<DestroyOptions>();
      process.exitCode = await destroy({ ...globals, topology: topology ?? globals.topology });
    });
}

async function destroy(options: DestroyOptions): Promise<number> {
  const output = createOutput(options);
  const lockWaitMs = lockWaitOf(options);
  const cluster = await openCluster(options, { isWhole: true });
  const read = await readCluster(cluster);
  try {
    const look = lookAt(read, options.limit === undefined ? null : cluster.isMeant);
    const { plans, failures, only } = look;
    for (const { message, hints } of failures) output.error([message, ...hints].join('\n  '));
    const isStuck = failures.length > 0 && !options.partial;
    if (options.check || isStuck || isClean(plans)) return show(read, look, options, output);
    if (only !== null) refuseNeeded(read, leavingIn(plans));
    output.painted(planText(plans, output.messageStyle, false));
    if (!options.yes) await ask(output, cluster.config.cluster, only);
    const outcomes = failures.map(({ kind }): Outcome => kind);
    return exitCodeOf([...outcomes, ...(await perform(read, plans, { lockWaitMs, only }, output))]);
  } finally {
    await closeAll(read.readings);
  }
}

function isClean(plans: readonly HostPlan[]): boolean {
  return plans.every(({ changes }) => changes.length === 0);
}

/** Nothing is done: it was not asked for, there is nothing to do, or hosts could not be read. */
function show(
  read: ReadCluster,
  { plans, failures, needs }: Look,
  { check = false, partial = false }: DestroyOptions,
  output: Output,
): number {
  output.document(documentOf(read, plans, 'nothing done'));
  output.text(planText(plans, output.style, false));
  for (const { why } of needs) output.note(`as things are it is refused: ${why}`);
  if (failures.length > 0 && !partial && !check) output.note('so nothing is undone; --partial goes on without them');
  const outcomes = failures.map(({ kind }): Outcome => kind);
  return exitCodeOf(check && !isClean(plans) ? [...outcomes, 'differences'] : outcomes);
}

interface Look {
  readonly plans: readonly HostPlan[];
  readonly failures: readonly HostFailure[];
  /** Why others still need them. */
  readonly needs: readonly Need[];
  /** The hosts that are meant; null: all, and the service ends. */
  readonly only: readonly string[] | null;
}

/** @param isMeant - null: all */
function lookAt(read: ReadCluster, isMeant: Cluster['isMeant'] | null): Look {
  const { config, readings } = read;
  const meant = readings.filter(({ target }) => isMeant?.(target.wanted.host) ?? true);
  const plans = meant.map((reading) => planOf(reading, read));
  // Only the directors know whether the others are needed.
  const asked = readings.filter((one) => meant.includes(one) || one.target.wanted.director !== null);
  const failures = asked.flatMap((reading) => ('failure' in reading ? [reading.failure] : []));
  if (isMeant === null) return { plans, failures, needs: [], only: null };
  const leaving = leavingIn(plans);
  return { plans, failures, needs: needsOf(config, statesIn(readings), leaving), only: plans.map(({ host }) => host) };
}

function planOf(reading: Reading, { shared }: ReadCluster): HostPlan {
  const { host, director } = reading.target.wanted;
  return {
    host,
    role: director === null ? 'realserver' : 'director',
    steps: [],
    files: [],
    reasons: {},
    problems: [],
    warnings: [],
    unmanaged: false,
    changes: 'facts' in reading ? undoing(reading, shared) : [],
    failure: 'failure' in reading ? reading.failure : null,
  };
}

function leavingIn(plans: readonly HostPlan[]): string[] {
  return plans.filter(({ changes }) => changes.length > 0).map(({ host }) => host);
}

async function ask(output: Output, cluster: string, only: readonly string[] | null): Promise<void> {
  if (!canAsk(output)) throw new Failure(5, 'nobody can be asked here', ['say --yes to destroy without being asked']);
  const what = only === null ? `End the service of ${cluster} and undo all this?` : 'Undo all this?';
  if (!(await confirm(what))) throw new Failure(130, 'nothing was changed');
}

async function perform(
  read: ReadCluster,
  plans: readonly HostPlan[],
  { lockWaitMs, only }: { readonly lockWaitMs: number; readonly only: readonly string[] | null },
  output: Output,
): Promise<Outcome[]> {
  const why = `destruction of ${only?.join(', ') ?? read.config.cluster}`;
  const recheck = (now: View): void => {
    if (only !== null) refuseNeeded(now, leavingIn(plans));
  };
  const { ended, hosts } = await underLock({ ...read, why, absent: [], lockWaitMs, recheck }, output, async (run) => ({
    ended: await destroyHosts(run, read.config, only),
    hosts: run.hosts.filter(({ target }) => plans.some(({ host }) => host === target.wanted.host)),
  }));
  output.document(documentOf(read, plans, ended));
  const loaded = [...new Set(hosts.flatMap(modulesLeft))];
  if (loaded.length > 0) output.note(`modules stay loaded until the next boot: ${loaded.join(', ')}`);
  if (ended === 'done') output.text(`nothing of lvsctl is left on ${hosts.length} hosts`);
  else output.note(`${ended}: what was undone stays so, and the next destroy goes on from there`);
  return [...hosts.flatMap(({ failure }): Outcome[] => (failure === null ? [] : [failure.kind])), outcomeOf(ended)];
}

function outcomeOf(ended: 'done' | 'failed' | 'stopped'): Outcome {
  return ended === 'stopped' ? 'interrupted' : ended;
}

function documentOf({ config }: ReadCluster, plans: readonly HostPlan[], ended: string) {
  return {
    schema: 1,
    cluster: config.cluster,
    ended,
    hosts: plans.map(({ host, role, changes, failure }) => ({
      host,
      role,
      changes,
      unreadable: failure?.message ?? null,
    })),
  };
}
