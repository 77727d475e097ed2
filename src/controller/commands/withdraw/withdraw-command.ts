/** `lvsctl withdraw`: makes the routers send the traffic of one director to the others. */

import { Command } from 'commander';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { findReadState } from '../../../model/status/director-view.ts';
import { surveyCluster } from '../../judge/diagnose/examine-directors.ts';
import { readDirectors, verifyOutcome } from '../../judge/verify/verify-cluster.ts';
import type { ClusterOptions } from '../../load/load-cluster.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput } from '../../output/output.ts';
import { toHostFailure } from '../../reach/host-failure.ts';
import { SYSTEM_POLL_CLOCK } from '../../reach/poll-clock.ts';
import { DEFAULT_WITHDRAWAL_TIMEOUT_MS, withdrawDirector } from '../../steps/take-out/withdraw-director.ts';
import { findTemporaryWithdrawalObjections } from '../../steps/take-out/withdrawal-objections.ts';
import { getOperatorId } from '../context/operator-identity-and-prompt.ts';
import { parseDurationOption, parseTimedChange } from '../context/timed-change-options.ts';
import { createYesOption } from '../context/yes-option.ts';
import { type AnnouncerSession, withAnnouncer } from './announcer-session.ts';
import { type AnnouncerResult, printAnnouncerResult } from './render.ts';

interface WithdrawOptions extends ClusterOptions {
  readonly reason?: string;
  readonly timeout?: string;
  readonly force?: boolean;
}

const EXAMPLES = `
The director removes its routes, but keeps its BGP sessions and forwards the packets that still arrive. The command
ends when they have stopped. The withdrawal survives a reboot, and lasts until lvsctl announce.

Examples:
  lvsctl withdraw lb2 --reason 'new network card'

Exit codes:
  0    success; the director can be shut down
  2    the director failed, or clients are not served afterwards
  3    refused because of min_directors or a broken director; or the traffic did not move
  4    the director is unreachable
  5    invalid input
  6    another run holds the cluster lock
  7    host key or authentication refused
  130  interrupted`;

export function withdrawCommand(): Command {
  return new Command('withdraw')
    .description('Withdraws the BGP routes of a director, so that the other directors get its traffic.')
    .argument('<director>', 'the director to withdraw')
    .option('--reason <text>', 'the reason, which lvsctl status shows')
    .option('--timeout <duration>', 'how long to wait until the packets stop (default: 2m)')
    .option('--force', 'withdraw even if the other directors are too few or cannot serve the traffic')
    .addOption(createYesOption())
    .addHelpText('after', EXAMPLES)
    .action(async (director: string, _options, command: Command) => {
      const options = command.optsWithGlobals<WithdrawOptions>();
      const output = createOutput(options);
      const settings = {
        reason: parseTimedChange(options).reason,
        timeoutMs: parseDurationOption('timeout', options.timeout) ?? DEFAULT_WITHDRAWAL_TIMEOUT_MS,
        isForced: options.force ?? false,
      };
      const result = await withAnnouncer({ verb: 'withdraw', director, options, output }, (session) =>
        withdraw(session, settings),
      );
      process.exitCode = printAnnouncerResult(result, output);
    });
}

interface Settings {
  readonly reason: string | null;
  readonly timeoutMs: number;
  readonly isForced: boolean;
}

async function withdraw(session: AnnouncerSession, { reason, ...settings }: Settings): Promise<AnnouncerResult> {
  const { access, answering, state, doing, stopping } = session;
  const { director } = state;
  if (!settings.isForced) await requireSuccessors(session);
  const problem = await withdrawDirector({
    ...session,
    ...settings,
    readViews: () => readDirectors(access),
    request: { owner: getOperatorId(), reason },
    time: SYSTEM_POLL_CLOCK,
  }).catch((error: unknown) => {
    const { kind, message, hints } = toHostFailure(director, error);
    return { outcome: 'failed', kind, why: message, hints } as const;
  });
  doing('verifying the cluster');
  const undo =
    problem?.outcome === 'undone'
      ? []
      : [
          `${director} ${problem?.outcome === 'failed' ? 'may stay' : 'stays'} withdrawn until lvsctl announce ${director}`,
        ];
  return {
    cluster: access.config.cluster,
    director,
    summary: `${director} is withdrawn, and gets no packets for its announced VIPs; to undo: lvsctl announce ${director}`,
    problem: problem && {
      kind: 'kind' in problem ? problem.kind : problem.outcome === 'interrupted' ? 'interrupted' : 'policy',
      message: problem.why,
      hints: [...problem.hints, ...undo],
    },
    warnings: listWarnings(state),
    verification: stopping()
      ? null
      : await verifyOutcome(access, {}, { required: answering.filter((name) => name !== director) }),
  };
}

async function requireSuccessors({ access, state, doing, stopping }: AnnouncerSession): Promise<void> {
  const { director } = state;
  doing('verifying the other directors');
  const { findings, views } = await surveyCluster(access, { isAwaited: () => false });
  if (stopping()) throw new Failure(EXIT.interrupted, 'interrupted: nothing was changed');
  const own = findReadState(views, director) ?? state;
  const objections = findTemporaryWithdrawalObjections(access.config, own, views, findings);
  if (objections.length > 0)
    throw new Failure(EXIT.policy, `cannot withdraw ${director}: ${objections.join('; ')}`, [
      'lvsctl status shows the other directors; to withdraw anyway, add --force',
    ]);
}

function listWarnings({ director, vrrp, sync }: AgentState): string[] {
  const roles = vrrp.instances.flatMap(({ name, state }) => (state === 'MASTER' ? [name] : []));
  return [
    ...(roles.length > 0 ? [`${director} is still MASTER of ${roles.join(', ')}; see lvsctl failover`] : []),
    ...(sync?.sends ? [] : [`${director} does not sync its connections, so some of them may have been reset`]),
  ];
}
