/**
 * `lvsctl drain`: sets a realserver's weight to 0 on every director until `lvsctl undrain` is run. Optionally waits
 * until the realserver has no client left.
 */

import { Command, Option } from 'commander';
import { formatInventoryArguments } from '../../load/inventory-options.ts';
import type { ClusterOptions } from '../../load/load-cluster.ts';
import { finishCommand } from '../../output/command-result.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { createProgress, isLive } from '../../output/progress.ts';
import { throttleProgress } from '../../output/progress-throttle.ts';
import { type DrainResult, drain } from '../../steps/drain/drain.ts';
import {
  buildDrainBodies,
  findDrainObjections,
  findDrainWarnings,
  findWriterWarnings,
  getDrainTimeout,
  TIMEOUT_ACTIONS,
  type TimeoutAction,
} from '../../steps/drain/drain-plan.ts';
import { type DirectorSession, withDirectors } from '../context/director-session.ts';
import { handleInterrupts } from '../context/interrupt-handler.ts';
import { getOperatorId } from '../context/operator-identity-and-prompt.ts';
import { collectRepeated } from '../context/shared-options.ts';
import { parseDurationOption } from '../context/timed-change-options.ts';
import { createYesOption } from '../context/yes-option.ts';
import { buildDrainDocument, listDirectorProblems, reportDrainResult } from './render.ts';

interface DrainCommandOptions extends ClusterOptions {
  readonly service?: string[];
  readonly wait?: boolean;
  readonly timeout?: string;
  readonly onTimeout?: TimeoutAction;
  readonly reason?: string;
  readonly for?: string;
  readonly force?: boolean;
}

const EXAMPLES = `
RS is a realserver, a group, or a pattern such as 'web*'. Every director sets its weight to 0 immediately.
The drain survives agent restarts, reboots and failovers. A director that is down receives the drain from its
peers when it returns.

Existing connections continue. No new connection reaches the realserver, even if a client reuses a source port.
Persistent clients move to another realserver at their next connection, unless the service sets
\`drain.persistent: wait\`.

With --wait, lvsctl logs in to the realserver and waits until the application has no client left. If it cannot log
in, or if the sockets do not show all clients (UDP, containers), it waits for the directors' connection entries,
which takes minutes. After a timeout or Ctrl-C the realserver stays drained; run drain --wait again to keep waiting.

Without --force, drain is refused if a service would lose its quorum, or if its scheduler would reject clients
(dh, or sh and mh without fallback). drain takes no lock, so it works while an apply is running or after one crashed.

Examples:
  lvsctl drain web1 --wait --reason 'new kernel'   wait until the last connection has ended
  lvsctl drain web1 --service http                 drain in one service only
  lvsctl drain web1 web2 --for 2h                  undrain automatically after two hours
  lvsctl drain 'rack2-*' --wait --timeout 30m      wait at most 30 minutes
  lvsctl drain web1 --on-timeout continue          succeed even if connections remain after the timeout
  lvsctl undrain web1                              return web1 to service

Exit codes:
  0    drained (with --wait: also empty, or timed out with --on-timeout continue)
  2    a director failed to apply the drain
  3    refused, not empty before the timeout, or the drain ended while waiting
  4    a director is unreachable; the others have applied the drain
  5    unknown name or invalid option
  7    host key or authentication refused
  130  interrupted while waiting`;

export function drainCommand(): Command {
  return new Command('drain')
    .description(
      'Stops new connections to realservers by setting their weight to 0 on every director, until you undrain them.',
    )
    .argument('<rs...>', 'the realservers to drain: names, groups, or patterns')
    .option(
      '--service <name>',
      'drain the realservers only in this service (repeat the option for several services)',
      collectRepeated,
    )
    .option('--wait', 'wait until the drained realservers have no connections')
    .option(
      '--timeout <duration>',
      'how long to wait for connections to end; implies --wait (default: the longest drain.timeout of the affected services)',
    )
    .addOption(
      new Option(
        '--on-timeout <action>',
        'whether to fail or succeed if connections remain after the timeout; implies --wait (default: drain.on_timeout of the services)',
      ).choices(TIMEOUT_ACTIONS),
    )
    .option('--reason <text>', 'the reason for the drain, which `lvsctl status` shows')
    .option('--for <duration>', 'return the realservers to service automatically after this time')
    .option('--force', 'drain even if a service would lose its quorum or reject clients')
    .addOption(createYesOption())
    .addHelpText('after', EXAMPLES)
    .action(async (names: string[], _options, command: Command) => {
      process.exitCode = await run(names, command.optsWithGlobals<DrainCommandOptions>());
    });
}

interface DrainDurations {
  readonly forMs: number | null;
  /** How long to wait for connections to end. If null, the `drain.timeout` of the services is used. */
  readonly timeoutMs: number | null;
}

const MAX_REASON_LENGTH = 200;

function parseDrainOptions({ timeout, for: period, reason }: DrainCommandOptions): DrainDurations {
  if (reason !== undefined && reason.length > MAX_REASON_LENGTH)
    throw new Failure(EXIT.badInput, `--reason: expected at most ${MAX_REASON_LENGTH} characters`);
  return { forMs: parseDurationOption('for', period), timeoutMs: parseDurationOption('timeout', timeout) };
}

async function run(names: readonly string[], options: DrainCommandOptions): Promise<number> {
  const output = createOutput(options);
  const durations = parseDrainOptions(options);
  const abortController = new AbortController();
  const request = { verb: 'drain', names, services: options.service ?? null } as const;
  const work = async (session: DirectorSession): Promise<number> => {
    const { config, subjects, states } = session;
    enforceObjections(findDrainObjections(config, states, subjects), options.force ?? false, output);
    const isWaiting = options.wait === true || durations.timeoutMs !== null || options.onTimeout !== undefined;
    const cautions = [...findDrainWarnings(config, subjects), ...findWriterWarnings(states, subjects)];
    for (const caution of cautions) output.warn(caution);
    const waitMs = isWaiting ? (durations.timeoutMs ?? getDrainTimeout(config, subjects)) : null;
    const { realservers, failures, warnings } = await executeDrain(
      session,
      { ...durations, reason: options.reason ?? null, waitMs, onTimeout: options.onTimeout ?? null },
      output,
      abortController,
    );
    const unconfirmed = failures.map(({ host }) => host);
    const problems = realservers.flatMap((own) =>
      reportDrainResult(output, own, waitMs, unconfirmed, buildScopeArgs(options)),
    );
    for (const warning of warnings) output.warn(warning);
    const document = buildDrainDocument(config.cluster, states, { realservers, failures, warnings });
    return finishCommand(output, [...problems, ...listDirectorProblems(failures, states)], document);
  };
  return await withDirectors(options, request, work, abortController.signal);
}

function buildScopeArgs(options: DrainCommandOptions): string[] {
  const { service = [], topology } = options;
  return [
    ...service.flatMap((name) => ['--service', name]),
    ...(topology === undefined ? [] : ['-t', topology]),
    ...formatInventoryArguments(options),
  ];
}

function enforceObjections(objections: readonly string[], isForced: boolean, output: Output): void {
  if (objections.length === 0) return;
  if (!isForced)
    throw new Failure(EXIT.policy, `nothing was drained: ${objections.join('; ')}`, ['use --force to drain anyway']);
  for (const objection of objections) output.warn(objection);
}

interface DrainSettings {
  readonly reason: string | null;
  readonly forMs: number | null;
  readonly waitMs: number | null;
  readonly onTimeout: TimeoutAction | null;
}

async function executeDrain(
  { config, subjects, states, agents, absent, openRealserver }: DirectorSession,
  { reason, forMs, waitMs, onTimeout }: DrainSettings,
  output: Output,
  abortController: AbortController,
): Promise<DrainResult> {
  const orders = buildDrainBodies(states, subjects, { reason, forMs });
  const timedDrains = forMs === null ? orders.filter(({ until }) => until !== null) : [];
  for (const { realservers, until } of timedDrains)
    output.warn(
      `the existing drain of ${realservers.join(' and ')} still expires at ${new Date(until ?? 0).toISOString()}`,
    );
  // The result names these directors too, but it can be minutes away.
  if (waitMs !== null) for (const { message } of absent) output.warn(message);
  const progress = createProgress(output);
  const interrupt = handleInterrupts(() => progress.line('stopping; drained realservers stay drained'));
  interrupt.signal.addEventListener('abort', () => abortController.abort());
  try {
    const result = await drain({
      targets: subjects,
      waitMs,
      onTimeout,
      openRealserver,
      note: progress.line,
      directors: agents,
      absent,
      owner: getOperatorId(),
      config,
      requests: orders,
      doing: isLive(output) ? progress.doing : throttleProgress(progress.doing),
      stopping: interrupt.stopping,
    });
    // Aborting the command closes all SSH connections, which looks like a failure of each director. Ignore that failure
    // for directors that had already acknowledged the drain.
    const failures = result.failures.filter(({ knows }) => !knows || !abortController.signal.aborted);
    return { ...result, failures };
  } finally {
    progress.end();
    interrupt.end();
  }
}
