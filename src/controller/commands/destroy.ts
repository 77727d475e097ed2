/** `lvsctl destroy`: removes everything that apply installed, and nothing else. */
import { Command } from 'commander';
import { destroyHosts, listRemainingModules, planDestroy as undoing } from '../cluster/destroy/destroy.ts';
import { findInUseReasons, type InUseReason } from '../cluster/destroy/in-use.ts';
import type { HostFailure } from '../cluster/failure.ts';
import { closeHostConnections, type HostSnapshot } from '../cluster/hosts.ts';
import type { HostPlan } from '../cluster/plan/plan.ts';
import { type ClusterSnapshot, collectAgentStates } from '../cluster/plan/snapshot.ts';
import { type Outcome, toExitCode } from '../output/exit-code.ts';
import { Failure } from '../output/failure.ts';
import { createOutput, type Output } from '../output/output.ts';
import { canPrompt, confirm } from '../output/prompt.ts';
import { type ClusterContext, openCluster, type RefreshableSnapshot, readCluster } from './context/cluster.ts';
import { runUnderLock } from './context/locked-run.ts';
import { requireHostsUnused } from './context/removal-guards.ts';
import { addLockWaitOption, parseLockWait, type SelectionOptions } from './context/shared-options.ts';
import { formatPlan } from './plan/render.ts';

interface DestroyOptions extends SelectionOptions {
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
  return addLockWaitOption(command)
    .addHelpText('after', EXAMPLES)
    .action(async (topology: string | undefined, _options, actionCommand: Command) => {
      const globals = actionCommand.optsWithGlobals<DestroyOptions>();
      process.exitCode = await destroy({ ...globals, topology: topology ?? globals.topology });
    });
}

async function destroy(options: DestroyOptions): Promise<number> {
  const output = createOutput(options);
  const lockWaitMs = parseLockWait(options);
  const cluster = await openCluster(options, { isWhole: true });
  const snapshot = await readCluster(cluster);
  try {
    const destroyPlan = planDestroy(snapshot, options.limit === undefined ? null : cluster.isSelected);
    const { plans, failures, only } = destroyPlan;
    for (const { message, hints } of failures) output.error([message, ...hints].join('\n  '));
    const isBlocked = failures.length > 0 && !options.partial;
    if (options.check || isBlocked || isClean(plans)) return printPlanOnly(snapshot, destroyPlan, options, output);
    if (only !== null) requireHostsUnused(snapshot, listHostsWithChanges(plans));
    output.styledNote(formatPlan(plans, output.messageStyle, false));
    if (!options.yes) await confirmDestroy(output, cluster.config.cluster, only);
    const outcomes = failures.map(({ kind }): Outcome => kind);
    return toExitCode([...outcomes, ...(await executeDestroy(snapshot, plans, { lockWaitMs, only }, output))]);
  } finally {
    await closeHostConnections(snapshot.readings);
  }
}

function isClean(plans: readonly HostPlan[]): boolean {
  return plans.every(({ changes }) => changes.length === 0);
}

/**
 * Prints the plan without executing it: with --check, when there is nothing to remove, or when hosts could not be read.
 */
function printPlanOnly(
  snapshot: RefreshableSnapshot,
  { plans, failures, needs }: DestroyPlan,
  { check = false, partial = false }: DestroyOptions,
  output: Output,
): number {
  output.document(buildDestroyDocument(snapshot, plans, 'nothing done'));
  output.text(formatPlan(plans, output.style, false));
  for (const { why } of needs) output.note(`as things are it is refused: ${why}`);
  if (failures.length > 0 && !partial && !check) output.note('so nothing is undone; --partial goes on without them');
  const outcomes = failures.map(({ kind }): Outcome => kind);
  return toExitCode(check && !isClean(plans) ? [...outcomes, 'differences'] : outcomes);
}

interface DestroyPlan {
  readonly plans: readonly HostPlan[];
  readonly failures: readonly HostFailure[];
  /** Reasons why the selected hosts are still in use. */
  readonly needs: readonly InUseReason[];
  /** The hosts selected by --limit. null means all hosts, which ends the service. */
  readonly only: readonly string[] | null;
}

/** @param isSelected - null selects all hosts */
function planDestroy(snapshot: RefreshableSnapshot, isSelected: ClusterContext['isSelected'] | null): DestroyPlan {
  const { config, readings } = snapshot;
  const selected = readings.filter(({ target }) => isSelected?.(target.wanted.host) ?? true);
  const plans = selected.map((reading) => planHostDestroy(reading, snapshot));
  // All directors must be readable, because only they know whether the selected hosts are still in use.
  const required = readings.filter((reading) => selected.includes(reading) || reading.target.wanted.director !== null);
  const failures = required.flatMap((reading) => ('failure' in reading ? [reading.failure] : []));
  if (isSelected === null) return { plans, failures, needs: [], only: null };
  const leaving = listHostsWithChanges(plans);
  return {
    plans,
    failures,
    needs: findInUseReasons(config, collectAgentStates(readings), leaving),
    only: plans.map(({ host }) => host),
  };
}

function planHostDestroy(reading: HostSnapshot, { shared }: RefreshableSnapshot): HostPlan {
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

function listHostsWithChanges(plans: readonly HostPlan[]): string[] {
  return plans.filter(({ changes }) => changes.length > 0).map(({ host }) => host);
}

async function confirmDestroy(output: Output, cluster: string, only: readonly string[] | null): Promise<void> {
  if (!canPrompt(output))
    throw new Failure(5, 'nobody can be asked here', ['say --yes to destroy without being asked']);
  const what = only === null ? `End the service of ${cluster} and undo all this?` : 'Undo all this?';
  if (!(await confirm(what))) throw new Failure(130, 'nothing was changed');
}

async function executeDestroy(
  snapshot: RefreshableSnapshot,
  plans: readonly HostPlan[],
  { lockWaitMs, only }: { readonly lockWaitMs: number; readonly only: readonly string[] | null },
  output: Output,
): Promise<Outcome[]> {
  const why = `destruction of ${only?.join(', ') ?? snapshot.config.cluster}`;
  const recheck = (now: ClusterSnapshot): void => {
    if (only !== null) requireHostsUnused(now, listHostsWithChanges(plans));
  };
  const { ended, hosts } = await runUnderLock(
    { ...snapshot, why, absent: [], lockWaitMs, recheck },
    output,
    async (run) => ({
      ended: await destroyHosts(run, snapshot.config, only),
      hosts: run.hosts.filter(({ target }) => plans.some(({ host }) => host === target.wanted.host)),
    }),
  );
  output.document(buildDestroyDocument(snapshot, plans, ended));
  const loaded = [...new Set(hosts.flatMap(listRemainingModules))];
  if (loaded.length > 0) output.note(`modules stay loaded until the next boot: ${loaded.join(', ')}`);
  if (ended === 'done') output.text(`nothing of lvsctl is left on ${hosts.length} hosts`);
  else output.note(`${ended}: what was undone stays so, and the next destroy goes on from there`);
  return [...hosts.flatMap(({ failure }): Outcome[] => (failure === null ? [] : [failure.kind])), getRunOutcome(ended)];
}

function getRunOutcome(ended: 'done' | 'failed' | 'stopped'): Outcome {
  return ended === 'stopped' ? 'interrupted' : ended;
}

function buildDestroyDocument({ config }: RefreshableSnapshot, plans: readonly HostPlan[], ended: string) {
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
