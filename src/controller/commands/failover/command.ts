/**
 * `lvsctl failover`: moves the MASTER role to another director, or returns it to the preferred director. The old MASTER
 * serves traffic until the new MASTER has taken over.
 */

import { Command } from 'commander';
import type { Config } from '../../../model/config/config.ts';
import { parseDuration } from '../../../model/config/duration.ts';
import type { ClusterAccess } from '../../judge/verify/verify-cluster.ts';
import { type ClusterOptions, openCluster } from '../../load/load-cluster.ts';
import { finishCommand } from '../../output/command-result.ts';
import { EXIT, toExitCode } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { createProgress, isLive } from '../../output/progress.ts';
import { throttleProgress } from '../../output/progress-throttle.ts';
import { canPrompt, confirm } from '../../output/prompt.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { type DirectorPool, withDirectorPool } from '../../reach/director-pool.ts';
import { type HostFailure, toHostFailure } from '../../reach/host-failure.ts';
import { formatConnectionCount } from '../../steps/drain/drain-messages.ts';
import type { FailoverMove } from '../../steps/failover/failover-move.ts';
import {
  type FailoverPlan,
  FailoverRefusedError,
  type FailoverRequest,
  planFailover,
  selectGroups,
  UnfitTargetError,
  validateFailoverRequest,
} from '../../steps/failover/failover-plan.ts';
import type { HandOverResult } from '../../steps/failover/hand-over-result.ts';
import { findTakenRoles, listPreemptionWarnings } from '../../steps/failover/taken-roles.ts';
import { handOverWithTest } from '../../steps/failover/tested-hand-over.ts';
import { requireFitTargets, verifyFailover } from '../../steps/failover/verify-failover.ts';
import { createClusterAccess } from '../context/cluster-access.ts';
import { handleInterrupts } from '../context/interrupt-handler.ts';
import { lockDirectors } from '../context/lock-failure.ts';
import { createLockHolder } from '../context/operator-identity-and-prompt.ts';
import { listVerificationProblems, printVerification } from '../context/verification.ts';
import { buildFailoverDocument, listHandOverProblems, printHandOverResult } from './render.ts';

interface FailoverOptions extends ClusterOptions {
  readonly to?: string;
  readonly back?: boolean;
  readonly wait: boolean;
  readonly timeout: string;
  readonly allowLoss?: string;
  readonly yes?: boolean;
  readonly force?: boolean;
}

const EXAMPLES = `
The instances of a sync group move together. More than 8 instances or sync groups move in batches of up to 64.

In DR and TUN mode no connection is lost. The old MASTER keeps serving until the new one advertises. The new MASTER
then relays packets to the old one for connections that have not been synced yet.
In NAT mode, connections that are not synced to the new MASTER are lost. lvsctl counts them before it starts.

lvsctl waits for the notify commands of the new MASTER. If one fails there but not on the old MASTER, the VIPs return.

Examples:
  lvsctl failover                           move the only VRRP instance to the next director
  lvsctl failover public --to lb2           move one instance to lb2
  lvsctl failover --to lb2                  move all instances to lb2, for example before work on the others
  lvsctl failover --back                    move each instance to its preferred director
  lvsctl failover --to lb2 --allow-loss 5   NAT: continue if at most five connections would be lost

Exit codes:
  0    success; the old MASTER can be shut down
  2    the new director did not take over, a director failed, or clients are not served afterwards
  3    refused because the new director cannot serve or connections would be lost; or some are not synced yet;
       or a notify command failed, and the VIPs have returned
  4    a director is unreachable
  5    invalid input
  6    another run holds the cluster lock
  7    host key or authentication refused
  130  interrupted`;

export function failoverCommand(): Command {
  return new Command('failover')
    .description(
      'Makes another director the MASTER, which moves the VIPs there. In DR and TUN mode no connection is lost.',
    )
    .argument(
      '[instance]',
      'the VRRP instance to fail over (default: the only instance; with --to or --back, all instances)',
    )
    .option('--to <director>', 'the director that becomes MASTER (default: the BACKUP with the highest priority)')
    .option('--back', 'move the VIPs back to the director that the topology prefers')
    .option(
      '--no-wait',
      'do not wait until all connections are synced to the new MASTER; the agents finish the sync on their own',
    )
    .option('--timeout <duration>', 'how long to wait until all connections are synced to the new MASTER', '2m')
    .option('--allow-loss <connections>', 'in NAT mode, fail over if at most this many connections would be lost')
    .option('--yes', 'in NAT mode, fail over no matter how many connections would be lost')
    .option(
      '--force',
      'fail over even if the new director would serve the clients worse than the current MASTER, and do not test its notify commands',
    )
    .addHelpText('after', EXAMPLES)
    .action(async (instance: string | undefined, _options, command: Command) => {
      process.exitCode = await failover(instance ?? null, command.optsWithGlobals<FailoverOptions>());
    });
}

interface CompletedHandOver {
  readonly move: FailoverMove;
  readonly result: HandOverResult;
}

async function failover(instance: string | null, options: FailoverOptions): Promise<number> {
  const output = createOutput(options);
  const limits = parseFailoverLimits(options);
  const { config, targets, connect } = await openCluster(options, { needsSecrets: false });
  const request = { instance, to: options.to ?? null, back: options.back ?? false, force: options.force ?? false };
  await translatePlanErrors(() => validateFailoverRequest(config, request));
  return withDirectorPool({ targets, connect }, async (pool) => {
    for (const failure of pool.unconnected) throw createUnreachableFailure(failure);
    const interrupt = handleInterrupts(() =>
      output.note('stopping after the current hand-over; the agents will finish syncing its connections on their own'),
    );
    try {
      await lockDirectors(pool, createLockHolder(`failover of ${config.cluster}`), {
        signal: interrupt.first,
        onWait: (host, why) => output.note(`${host}: ${why}`),
      });
      const withAccess = createClusterAccess({ config, targets, connect }, async () => pool.connections, undefined);
      const context = { output, stopping: interrupt.stopping, force: request.force, ...limits };
      return await withAccess(null, (access) => moveRoles(access, pool, request, context));
    } finally {
      interrupt.end();
    }
  });
}

function createUnreachableFailure({ kind, message, hints }: HostFailure): Failure {
  return new Failure(toExitCode([kind]), `failover requires all directors to be reachable: ${message}`, [
    ...hints,
    'or log in to the MASTER and run: lvs-agent ctl failover INSTANCE',
  ]);
}

interface FailoverLimits {
  readonly waitMs: number;
  /** How many connections may be lost in the failover. If null, lvsctl asks the operator. */
  readonly allowLoss: number | null;
}

function parseFailoverLimits({ wait, timeout, allowLoss, yes, to, back }: FailoverOptions): FailoverLimits {
  if (to !== undefined && back)
    throw new Failure(EXIT.badInput, '--to and --back cannot be used together', ['use only one of them']);
  const waitMs = parseDuration(timeout);
  if (waitMs === undefined)
    throw new Failure(EXIT.badInput, `--timeout ${timeout}: expected a duration such as 30s or 2m`);
  const count = allowLoss === undefined ? null : Number(allowLoss);
  if (allowLoss !== undefined && !/^\d{1,9}$/.test(allowLoss))
    throw new Failure(EXIT.badInput, `--allow-loss ${allowLoss}: expected a number of connections`);
  return { waitMs: wait ? waitMs : 0, allowLoss: count ?? (yes ? Number.POSITIVE_INFINITY : null) };
}

/** Plans the moves, carries them out and verifies the cluster. Returns the exit code. */
async function moveRoles(
  access: ClusterAccess,
  pool: DirectorPool,
  request: FailoverRequest,
  context: HandOverContext,
): Promise<number> {
  const { config } = access;
  const { output, stopping } = context;
  const views = await pool.poll();
  const plan = await translatePlanErrors(async () => {
    const planned = planFailover(config, views, request);
    for (const text of request.force ? [] : await requireFitTargets(access, views, planned.moves)) output.warn(text);
    return planned;
  });
  const done = await handOverAll(config, pool.agents(), plan, context);
  for (const note of plan.notes) output.text(note);
  const moved = done.flatMap(({ move, result }) => (result.outcome === 'done' ? [move] : []));
  const verification = stopping() ? null : await verifyFailover(access, views, moved);
  if (verification !== null) printVerification(verification, output);
  const problems = [
    ...listVerificationProblems(verification),
    ...done.flatMap(({ move, result }) => listHandOverProblems(move, result)),
  ];
  if (verification === null)
    problems.push({ kind: 'interrupted', message: 'interrupted before the verification', hints: [] });
  for (const warning of listPreemptionWarnings(config, views, moved)) output.warn(warning);
  const selected = selectGroups(config, request).flatMap((group) => group.map(({ name }) => name));
  for (const message of problems.length > 0 ? [] : findTakenRoles(selected, moved, views, await pool.poll()))
    problems.push({ kind: 'failed', message, hints: ['lvsctl status says why'] });
  return finishCommand(output, problems, buildFailoverDocument(config.cluster, plan, done, verification));
}

async function translatePlanErrors<Result>(work: () => Result | Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof UnfitTargetError)
      throw new Failure(EXIT.policy, error.message, [...error.hints, 'to fail over anyway, add --force'], {
        cause: error,
      });
    if (!(error instanceof FailoverRefusedError)) throw error;
    throw new Failure(error.isUsage ? EXIT.badInput : EXIT.failed, error.message, error.hints, { cause: error });
  }
}

interface HandOverContext extends FailoverLimits {
  readonly force: boolean;
  readonly output: Output;
  readonly stopping: () => boolean;
}

/** Runs the moves in order, and stops at the first one that does not succeed. */
async function handOverAll(
  config: Config,
  agents: ReadonlyMap<string, DirectorAgent>,
  { moves }: FailoverPlan,
  { output, stopping, waitMs, allowLoss, force }: HandOverContext,
): Promise<CompletedHandOver[]> {
  const done: CompletedHandOver[] = [];
  for (const move of moves) {
    if (stopping()) break;
    const progress = createProgress(output);
    const mayLose = async (count: number, isEstimate: boolean): Promise<boolean> => {
      if (allowLoss !== null) return count <= allowLoss;
      progress.end();
      return (
        canPrompt(output) &&
        (await confirm(
          `${move.to} does not know ${formatConnectionCount(count, isEstimate)}, which would be lost. Continue?`,
        ))
      );
    };
    const result = await handOverWithTest({
      config,
      force,
      move,
      directors: agents,
      waitMs,
      mayLose,
      stopping,
      warn: output.warn,
      doing: isLive(output) ? progress.doing : throttleProgress(progress.doing),
    })
      .catch((error: unknown) => describeBrokenHandOver(move, error))
      .finally(() => progress.end());
    done.push({ move, result });
    printHandOverResult(output, move, result);
    if (listHandOverProblems(move, result).length > 0) break;
  }
  return done;
}

function describeBrokenHandOver({ from, to }: FailoverMove, error: unknown): HandOverResult {
  const { message } = toHostFailure(from, error);
  return { outcome: 'failed', message: `${message}; lvsctl status shows whether ${from} or ${to} is MASTER now` };
}
