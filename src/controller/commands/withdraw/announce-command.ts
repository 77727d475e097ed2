/** `lvsctl announce`: returns a withdrawn director to service. */

import { Command } from 'commander';
import { hasCapability } from '../../../model/status/capabilities.ts';
import { findOwnFailures, summarizeFailures } from '../../jobs/maintain/maintenance-verifier.ts';
import { surveyCluster } from '../../judge/diagnose/examine-directors.ts';
import { verifyOutcome } from '../../judge/verify/verify-cluster.ts';
import type { ClusterOptions } from '../../load/load-cluster.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput } from '../../output/output.ts';
import { toHostFailure } from '../../reach/host-failure.ts';
import { SYSTEM_POLL_CLOCK } from '../../reach/poll-clock.ts';
import { awaitAnnouncement } from '../../steps/take-out/await-announcement.ts';
import { parseDurationOption } from '../context/timed-change-options.ts';
import { createYesOption } from '../context/yes-option.ts';
import { type AnnouncerSession, withAnnouncer } from './announcer-session.ts';
import { type AnnouncerResult, printAnnouncerResult } from './render.ts';

interface AnnounceOptions extends ClusterOptions {
  readonly timeout?: string;
  readonly force?: boolean;
}

const EXAMPLES = `
lvsctl first tests the paths through the director. It then removes the withdrawal, no matter who made it. The director
announces when it has the check results, the drains and the connections of the others.

Examples:
  lvsctl announce lb2

Exit codes:
  0    success; the director exports all its VIPs
  2    the director failed or does not announce, or clients are not served afterwards
  3    refused because the director could not serve the clients
  4    the director is unreachable
  5    invalid input
  6    another run holds the cluster lock
  7    host key or authentication refused
  130  interrupted`;

export function announceCommand(): Command {
  return new Command('announce')
    .description('Ends the withdrawal of a director, and waits until it announces its VIPs again.')
    .argument('<director>', 'the withdrawn director')
    .option('--timeout <duration>', 'the time limit for each wait (default: 15m for the resync, 1m for the routes)')
    .option('--force', 'announce even if the director could not serve the clients')
    .addOption(createYesOption())
    .addHelpText('after', EXAMPLES)
    .action(async (director: string, _options, command: Command) => {
      const options = command.optsWithGlobals<AnnounceOptions>();
      const output = createOutput(options);
      const timeoutMs = parseDurationOption('timeout', options.timeout);
      const result = await withAnnouncer({ verb: 'announce', director, options, output }, async (session) => {
        if (!options.force && session.state.bgp?.withdrawal !== undefined) await requireWorkingDirector(session);
        return announce(session, timeoutMs);
      });
      process.exitCode = printAnnouncerResult(result, output);
    });
}

async function requireWorkingDirector({ access, state, doing, stopping }: AnnouncerSession): Promise<void> {
  const { director } = state;
  doing('verifying the director');
  const { findings } = await surveyCluster(access, { isAwaited: (finding) => finding.director === director });
  if (stopping()) throw new Failure(EXIT.interrupted, 'interrupted: nothing was changed');
  // A fault of the whole cluster, such as a VIP that no director announces, is no reason to stay out.
  const problem = summarizeFailures(findOwnFailures(findings, director).filter((own) => own.director === director));
  if (problem !== null)
    throw new Failure(EXIT.policy, `${director} stays withdrawn, because it could not serve: ${problem.why}`, [
      ...problem.hints,
      'to announce anyway, add --force',
    ]);
}

async function announce(session: AnnouncerSession, timeoutMs: number | null): Promise<AnnouncerResult> {
  const { access, agent, state, doing, stopping } = session;
  const { director } = state;
  if (hasCapability(state, 'withdrawal')) await agent.post('/v1/announce', {});
  const problem = await awaitAnnouncement({ ...session, timeoutMs, time: SYSTEM_POLL_CLOCK }).catch(
    (error: unknown) => ({
      why: toHostFailure(director, error).message,
    }),
  );
  doing('verifying the cluster');
  const names = state.bgp?.announcements.map(({ name }) => name).join(', ');
  return {
    cluster: access.config.cluster,
    director,
    summary: `${director} announces ${names}${state.bgp?.withdrawal ? ' again' : '; it was not withdrawn'}`,
    problem: problem && {
      kind: stopping() ? 'interrupted' : 'failed',
      message: problem.why,
      hints: [`the withdrawal is removed, so ${director} announces by itself when the cause is gone`],
    },
    warnings: [],
    verification: stopping() || problem !== null ? null : await verifyOutcome(access, {}, { required: [director] }),
  };
}
