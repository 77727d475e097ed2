/** `lvsctl destroy`: removes everything that `lvsctl apply` installed, and nothing else. */

import { Command } from 'commander';
import { formatExportCommand, listUnmanagedRealservers } from '../../model/config/unmanaged-realservers.ts';
import { destroyHosts, listRemainingModules } from '../jobs/destroy/destroy.ts';
import { findEmptyRealservers } from '../jobs/destroy/empty-realservers.ts';
import type { ClusterSnapshot } from '../judge/plan/cluster-snapshot.ts';
import type { HostPlan } from '../judge/plan/plan.ts';
import { describeLeftOver } from '../judge/plan/removed-hosts-plan.ts';
import {
  type LoadedCluster,
  openCluster,
  type RefreshableSnapshot,
  readCluster,
  refuseUnmanagedSelection,
} from '../load/load-cluster.ts';
import { getRunOutcome, type Outcome, toExitCode } from '../output/exit-code.ts';
import { createOutput, type Output } from '../output/output.ts';
import type { HostFailure } from '../reach/host-failure.ts';
import { closeHostConnections, type HostSnapshot } from '../reach/read-hosts.ts';
import { planDestroy } from '../steps/clean-host/destroy-host.ts';
import type { InUseReason } from '../steps/take-out/hosts-in-use.ts';
import { requireConfirmation } from './context/operator-identity-and-prompt.ts';
import { runUnderLock } from './context/run-under-lock.ts';
import { addLockWaitOption, parseLockWait, type SelectionOptions } from './context/shared-options.ts';
import {
  type DestroySelection,
  findOutsideNames,
  forgetRemovedHosts,
  requireNoMembers,
  selectHosts,
} from './destroy-selection.ts';
import { listRemovalObstacles, requireHostsUnused } from './guards/removal-guards.ts';
import { formatPlan } from './plan/render.ts';

interface DestroyOptions extends SelectionOptions {
  readonly yes?: boolean;
  readonly check?: boolean;
  readonly partial?: boolean;
}

const EXAMPLES = `
Without --limit, this stops the service. It cleans up NAT realservers first, then the directors (MASTERs last), then
the other realservers. Sysctls are restored to their earlier values. Anything that lvsctl did not create is kept, and so
is anything that another cluster needs. If destroy is interrupted, run it again to continue.

Use --limit to clean up single hosts. The other hosts keep serving. A selected realserver must be drained and have no
connections. A selected director must not be MASTER. --limit can also name a host that has left the topology.

Examples:
  lvsctl destroy topology.yaml                   show what will be removed, and ask first
  lvsctl destroy topology.yaml --check           only show what would be removed
  lvsctl destroy topology.yaml --limit web3      clean up one host, after \`lvsctl drain web3 --wait\`
  lvsctl destroy topology.yaml --limit lb3       clean up a host that an apply has reported as left over
  lvsctl destroy topology.yaml --yes --partial   continue even though a host is permanently gone`;

export function destroyCommand(): Command {
  const command = new Command('destroy')
    .description('Removes everything that `lvsctl apply` installed on the hosts of the topology, and nothing else.')
    .argument('[topology]', 'topology file (same as -t)')
    .option('--yes', 'do not ask before the change (this option is required if there is no terminal)')
    .option('--check', 'only show what would be removed')
    .option(
      '--limit <hosts>',
      'clean up only these hosts (names, groups or patterns); the hosts must not be serving traffic',
    )
    .option('--partial', 'skip unreachable hosts and leave them unchanged');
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
  const cluster = await openCluster({ ...options, limit: undefined }, { needsSecrets: false });
  const outsideNames = await findOutsideNames(cluster, options.limit);
  const snapshot = await readCluster(cluster);
  let outside: readonly HostSnapshot[] = [];
  try {
    const selection = await selectHosts(cluster, snapshot, options.limit, outsideNames);
    outside = selection.outside;
    reportUnmanagedRealservers(cluster, selection, output);
    return await destroySelection(snapshot, selection, { ...options, lockWaitMs }, output);
  } finally {
    await closeHostConnections([...snapshot.hostSnapshots, ...outside]);
  }
}

function reportUnmanagedRealservers(
  { config, targets }: LoadedCluster,
  { isSelected, outside }: DestroySelection,
  output: Output,
): void {
  const names = listUnmanagedRealservers(config).filter((name) => isSelected?.(name) ?? true);
  if (isSelected !== null && outside.length === 0 && !targets.some(({ wanted }) => isSelected(wanted.host)))
    refuseUnmanagedSelection(names);
  for (const name of names)
    output.warn(
      `${name} is unmanaged, so destroy does not clean it up; its owner can use the script from: ${formatExportCommand(name)}`,
    );
}

async function destroySelection(
  members: RefreshableSnapshot,
  { isSelected, outside }: DestroySelection,
  options: DestroyOptions & { readonly lockWaitMs: number },
  output: Output,
): Promise<number> {
  if (isSelected !== null) requireNoMembers(members, outside);
  // An unreachable host that has already left the topology must not block the removal of the whole cluster.
  const included = isSelected === null ? outside.filter((reading) => 'facts' in reading) : outside;
  if (isSelected === null) warnOfUnreachableHosts(members, outside, output);
  const snapshot = { ...members, hostSnapshots: [...members.hostSnapshots, ...included] };
  const destroyPlan = await buildDestroyPlan(snapshot, isSelected);
  const { plans, failures, only, empty } = destroyPlan;
  for (const { message, hints } of failures) output.error([message, ...hints].join('\n  '));
  if (options.check || (failures.length > 0 && !options.partial))
    return printPlanOnly(snapshot, destroyPlan, options, output);
  const outsideNames = only === null ? [] : outside.map(({ target }) => target.wanted.host);
  const forget = async (): Promise<void> => {
    for (const name of await forgetRemovedHosts(members, outsideNames))
      output.note(`the directors no longer list ${name} as a host that needs a clean-up`);
  };
  if (isClean(plans)) {
    const code = printPlanOnly(snapshot, destroyPlan, options, output);
    await forget();
    return code;
  }
  if (only !== null) requireHostsUnused(members, listHostsWithChanges(plans), empty);
  output.styledNote(formatPlan(plans, output.messageStyle, false));
  if (!options.yes) await confirmDestroy(output, snapshot.config.cluster, only);
  const outcomes = await executeDestroy(snapshot, destroyPlan, options.lockWaitMs, output);
  if (outcomes.every((outcome) => outcome === 'done')) await forget();
  return toExitCode([...failures.map(({ kind }): Outcome => kind), ...outcomes]);
}

function warnOfUnreachableHosts({ shared }: ClusterSnapshot, outside: readonly HostSnapshot[], output: Output): void {
  for (const host of shared.removed?.hosts ?? []) {
    const reading = outside.find(({ target }) => target === host.target);
    if (reading !== undefined && 'failure' in reading)
      output.warn(describeLeftOver(host, reading.failure.message).message);
  }
}

function isClean(plans: readonly HostPlan[]): boolean {
  return plans.every(({ changes }) => changes.length === 0);
}

/** For --check, a plan with nothing to remove, and hosts that could not be read. */
function printPlanOnly(
  snapshot: RefreshableSnapshot,
  { plans, failures, needs }: DestroyPlan,
  { check = false, partial = false }: DestroyOptions,
  output: Output,
): number {
  output.document(buildDestroyDocument(snapshot, plans, 'nothing done'));
  output.text(formatPlan(plans, output.style, false));
  for (const { why } of needs) output.note(`destroy would be refused now: ${why}`);
  if (failures.length > 0 && !partial && !check)
    output.note('nothing was removed, because some hosts could not be read; use --partial to skip them');
  const outcomes = failures.map(({ kind }): Outcome => kind);
  return toExitCode(check && !isClean(plans) ? [...outcomes, 'differences'] : outcomes);
}

interface DestroyPlan {
  readonly plans: readonly HostPlan[];
  readonly failures: readonly HostFailure[];
  /** Reasons why the selected hosts are still in use. */
  readonly needs: readonly InUseReason[];
  /** The selected realservers that have no client left. */
  readonly empty: ReadonlySet<string>;
  /** The hosts selected by --limit. null means all hosts, in which case the cluster stops serving traffic. */
  readonly only: readonly string[] | null;
}

/**
 * Computes what `lvsctl destroy` must remove from each selected host.
 * @param isSelected - tests whether a host is selected; if null, all hosts are selected
 */
async function buildDestroyPlan(
  snapshot: RefreshableSnapshot,
  isSelected: DestroySelection['isSelected'],
): Promise<DestroyPlan> {
  const { hostSnapshots } = snapshot;
  const selected = hostSnapshots.filter(({ target }) => isSelected?.(target.wanted.host) ?? true);
  const plans = selected.map((reading) => planHostDestroy(reading, snapshot));
  // All directors must be readable, because only they know whether the selected hosts are still in use.
  const required = hostSnapshots.filter(
    (reading) => selected.includes(reading) || reading.target.wanted.director !== null,
  );
  const failures = required.flatMap((reading) => ('failure' in reading ? [reading.failure] : []));
  if (isSelected === null) return { plans, failures, needs: [], empty: new Set(), only: null };
  const leaving = listHostsWithChanges(plans);
  const empty = await findEmptyRealservers(snapshot, leaving);
  return {
    plans,
    failures,
    needs: listRemovalObstacles(snapshot, leaving, empty),
    empty,
    only: plans.map(({ host }) => host),
  };
}

function planHostDestroy(reading: HostSnapshot, { shared }: RefreshableSnapshot): HostPlan {
  const { host, director, wasDirector } = reading.target.wanted;
  const hasAgent = wasDirector && ('failure' in reading || reading.facts.directorOf !== null);
  return {
    host,
    role: director === null && !hasAgent ? 'realserver' : 'director',
    steps: [],
    files: [],
    reasons: {},
    findings: [],
    problems: [],
    warnings: [],
    unmanaged: false,
    changes: 'facts' in reading ? planDestroy(reading, shared) : [],
    failure: 'failure' in reading ? reading.failure : null,
  };
}

function listHostsWithChanges(plans: readonly HostPlan[]): string[] {
  return plans.filter(({ changes }) => changes.length > 0).map(({ host }) => host);
}

async function confirmDestroy(output: Output, cluster: string, only: readonly string[] | null): Promise<void> {
  const question =
    only === null
      ? `Stop all services of ${cluster} and remove everything listed above?`
      : 'Remove everything listed above?';
  await requireConfirmation(output, 'destroy', question);
}

async function executeDestroy(
  snapshot: RefreshableSnapshot,
  { plans, only, empty }: DestroyPlan,
  lockWaitMs: number,
  output: Output,
): Promise<Outcome[]> {
  const why = `destroy of ${only?.join(', ') ?? snapshot.config.cluster}`;
  const recheck = (now: ClusterSnapshot): void => {
    if (only !== null) requireHostsUnused(now, listHostsWithChanges(plans), empty);
  };
  const { ended, hosts } = await runUnderLock(
    { ...snapshot, why, absent: [], lockWaitMs, recheck, removesAgents: true },
    output,
    async (run) => ({
      ended: await destroyHosts(run, snapshot.config, only),
      hosts: run.hosts.filter(({ target }) => plans.some(({ host }) => host === target.wanted.host)),
    }),
  );
  output.document(buildDestroyDocument(snapshot, plans, ended));
  const loaded = [...new Set(hosts.flatMap(listRemainingModules))];
  if (loaded.length > 0) output.note(`these kernel modules stay loaded until the next reboot: ${loaded.join(', ')}`);
  if (ended === 'done') output.text(`removed everything that lvsctl installed on ${hosts.length} hosts`);
  else output.note(`destroy ${ended}: completed removals are kept; run lvsctl destroy again to continue`);
  return [...hosts.flatMap(({ failure }): Outcome[] => (failure === null ? [] : [failure.kind])), getRunOutcome(ended)];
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
