/** Text and JSON output of `lvsctl drain` and `lvsctl undrain`. */

import { abbreviateNames } from '../../../model/repeated-lines.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import type { DirectorFailure } from '../../cluster/director-broadcast.ts';
import type { DrainResult, RealserverDrainResult } from '../../cluster/drain/drain.ts';
import { formatClients } from '../../cluster/drain/drain-messages.ts';
import type { DrainTarget } from '../../cluster/drain/drain-plan.ts';
import { formatRemaining } from '../../cluster/drain/progress.ts';
import type { RealserverUndrainResult, UndrainResult } from '../../cluster/drain/undrain.ts';
import type { Output } from '../../output/output.ts';
import { quote } from '../../transport/shell/quote.ts';

/**
 * Prints the result of `lvsctl drain`.
 * @param waitMs - the wait timeout, or null without --wait
 * @param unreachable - directors whose state is unknown
 * @param scopeArgs - options to add to each suggested command, so that it acts on the same cluster and services
 */
export function printDrainResult(
  output: Output,
  drained: RealserverDrainResult,
  waitMs: number | null,
  unreachable: readonly string[],
  scopeArgs: readonly string[] = [],
): void {
  const { realserver, outcome, seconds, left } = drained;
  const remaining = drained.connections ? formatClients(drained) : formatRemaining(left);
  const args = [realserver, ...scopeArgs].map(quote).join(' ');
  const waitCommand = `lvsctl drain ${args} --wait`;
  const undrainCommand = `lvsctl undrain ${args}`;
  switch (outcome) {
    case 'drained':
      output.text(
        `${realserver} is drained${formatDrainScope(drained, unreachable)}; remaining connections: ${remaining}`,
      );
      output.note(
        `hint: to wait until it is empty, run ${waitCommand}; to return it to service, run ${undrainCommand}`,
      );
      break;
    case 'empty':
      output.text(`${realserver} is drained and empty after ${seconds} s${formatEmptyScope(drained, unreachable)}`);
      break;
    case 'continued':
      output.text(`${realserver} is drained, with ${remaining} left after ${formatDuration(waitMs ?? 0)}`);
      break;
    case 'timeout':
      output.error(
        `${realserver} is not empty after ${formatDuration(waitMs ?? 0)} and stays drained; remaining: ${remaining}`,
      );
      output.note('hint: for connections that never end, add --on-timeout continue, or set drain.on_timeout: continue');
      output.note(`hint: to keep waiting, run ${waitCommand}; to return it to service, run ${undrainCommand}`);
      break;
    case 'interrupted':
      output.warn(`${realserver} stays drained; remaining: ${remaining}`);
      output.note(`hint: to keep waiting, run ${waitCommand}; to return it to service, run ${undrainCommand}`);
      break;
    case 'ended':
      output.error(`${realserver} is no longer drained: the drain was removed or has expired; remaining: ${remaining}`);
      break;
    case 'unknown':
      output.error(`cannot check whether ${realserver} is empty: all directors have stopped responding`);
      break;
  }
}

function formatDrainScope({ left }: RealserverDrainResult, unreachable: readonly string[]): string {
  if (unreachable.length === 0) return ' and gets no new connections';
  const reached = left.map(({ director }) => director).join(' and ');
  return ` on ${reached}, but may still get new connections from ${unreachable.join(' and ')}`;
}

function formatEmptyScope({ left }: RealserverDrainResult, unreachable: readonly string[]): string {
  if (unreachable.length === 0) return '';
  const reached = left.map(({ director }) => director).join(' and ');
  return ` on ${reached}; its connections on ${unreachable.join(' and ')} are unknown`;
}

/**
 * Prints an error and hints for each director on which a change, such as a drain, has failed.
 * @param states - states of the directors that responded
 * @param ctl - the arguments with which `lvs-agent ctl` makes the same change, or null if it cannot
 */
export function printDirectorFailures(
  output: Output,
  failures: readonly DirectorFailure[],
  states: readonly AgentState[],
  verb = 'drain',
  ctl: string | null = `${verb} REALSERVER`,
): void {
  const failed = new Set(failures.map(({ host }) => host));
  const updated = states.filter(({ director }) => !failed.has(director));
  for (const { host, message, hints, knows, isUnsupported } of failures) {
    output.error(knows ? message : `${host} has NOT confirmed the ${verb}: ${message}`);
    for (const hint of hints) output.note(`hint: ${hint}`);
    if (!knows && !isUnsupported) output.note(`hint: ${formatRecoveryHint(host, updated, verb, ctl)}`);
  }
}

/**
 * Formats the hint for a director that missed a change. If the agents exchange their state with each other,
 * that director gets the change automatically. This exchange needs a shared key. Without the key, the operator must
 * repeat the command.
 */
function formatRecoveryHint(host: string, updated: readonly AgentState[], verb: string, ctl: string | null): string {
  const syncingPeer = updated.find(({ exchange }) => exchange?.key != null);
  if (syncingPeer === undefined)
    return `run this command again when ${host} is available${ctl === null ? '' : `, or run on ${host}: lvs-agent ctl ${ctl}`}`;
  return `if ${host} is down, it will get the ${verb} from ${syncingPeer.director} before it can become MASTER; otherwise fix the error and run this command again`;
}

/** Returns words such as ` on lb1 only` if a change has not reached every director, and otherwise null. */
export function formatPartialScope(
  confirmed: readonly AgentState[],
  failures: readonly DirectorFailure[],
): string | null {
  return failures.length === 0 ? null : ` on ${confirmed.map(({ director }) => director).join(' and ')} only`;
}

function formatDuration(ms: number): string {
  if (ms < 1_000) return `${ms} ms`;
  const seconds = Math.round(ms / 1_000);
  if (seconds < 120) return `${seconds} s`;
  return seconds % 60 === 0 ? `${seconds / 60} min` : `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
}

export function buildDrainDocument(cluster: string, states: readonly AgentState[], result: DrainResult): object {
  return {
    schema: 1,
    cluster,
    realservers: result.realservers,
    directors: buildDirectorResults(states, result.failures),
    warnings: result.warnings,
  };
}

export function buildUndrainDocument(
  cluster: string,
  states: readonly AgentState[],
  result: UndrainResult,
  idle: readonly DrainTarget[],
): object {
  const undrained = result.realservers.map((realserver) => ({ ...realserver, wasDrained: true }));
  const others = idle.map(({ realserver }) => ({ realserver, wasDrained: false }));
  return {
    schema: 1,
    cluster,
    realservers: [...undrained, ...others],
    directors: buildDirectorResults(states, result.failures),
    warnings: result.warnings,
  };
}

export function buildDirectorResults(states: readonly AgentState[], failures: readonly DirectorFailure[]): object[] {
  const failed = failures.map(({ host, kind, message, knows }) => ({ director: host, outcome: kind, message, knows }));
  const succeeded = states.filter(({ director }) => !failures.some(({ host }) => host === director));
  return [...succeeded.map(({ director }) => ({ director, outcome: 'done', message: null, knows: true })), ...failed];
}

export function printUndrainResult(output: Output, { realserver, weights }: RealserverUndrainResult): void {
  const all = Object.entries(weights);
  const restored = all.filter(([, weight]) => weight > 0).map(([service, weight]) => `weight ${weight} in ${service}`);
  const zeroWeightServices = all.filter(([, weight]) => weight === 0).map(([service]) => service);
  output.text(`${realserver} is no longer drained${restored.length === 0 ? '' : `: ${abbreviateNames(restored)}`}`);
  if (zeroWeightServices.length > 0)
    output.warn(
      `${realserver} still has weight 0 in ${abbreviateNames(zeroWeightServices, ' and ')}: see its health checks in lvsctl status`,
    );
}
