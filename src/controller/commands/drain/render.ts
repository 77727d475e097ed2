/** Text and JSON output of `lvsctl drain` and `lvsctl undrain`. */

import { abbreviateNames } from '../../../model/repeated-lines.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import type { CommandProblem } from '../../output/command-result.ts';
import type { Output } from '../../output/output.ts';
import type { DirectorFailure } from '../../reach/director-broadcast.ts';
import type { DrainResult, RealserverDrainResult } from '../../steps/drain/drain.ts';
import { formatClients } from '../../steps/drain/drain-messages.ts';
import type { DrainTarget } from '../../steps/drain/drain-plan.ts';
import { formatRemaining } from '../../steps/drain/progress.ts';
import type { RealserverUndrainResult, UndrainResult } from '../../steps/drain/undrain.ts';
import { quote } from '../../transport/shell/quote.ts';

/**
 * Prints what `lvsctl drain` has achieved for a realserver.
 * @param waitMs - the wait timeout, or null without --wait
 * @param unconfirmed - directors whose state is unknown
 * @param scopeArgs - options to add to each suggested command, so that it acts on the same cluster and services
 * @returns what it has not achieved
 */
export function reportDrainResult(
  output: Output,
  drained: RealserverDrainResult,
  waitMs: number | null,
  unconfirmed: readonly string[],
  scopeArgs: readonly string[] = [],
): CommandProblem[] {
  const { realserver, outcome, seconds, left } = drained;
  const remaining = drained.connections ? formatClients(drained) : formatRemaining(left);
  const args = [realserver, ...scopeArgs].map(quote).join(' ');
  const commands = `run lvsctl drain ${args} --wait; to return it to service, run lvsctl undrain ${args}`;
  const waitHint = `to keep waiting, ${commands}`;
  const interrupted: CommandProblem = {
    kind: 'interrupted',
    message: `${realserver} stays drained; remaining: ${remaining}`,
    hints: [waitHint],
  };
  switch (outcome) {
    case 'drained':
      output.text(`${realserver} is drained and gets no new connections; remaining connections: ${remaining}`);
      output.note(`hint: to wait until it is empty, ${commands}`);
      return [];
    case 'empty':
      output.text(`${realserver} is drained and empty after ${seconds} s`);
      return [];
    case 'continued':
      output.text(`${realserver} is drained, with ${remaining} left after ${formatDuration(waitMs ?? 0)}`);
      return [];
    case 'timeout': {
      const message = `${realserver} is not empty after ${formatDuration(waitMs ?? 0)} and stays drained; remaining: ${remaining}`;
      const hint = 'for connections that never end, add --on-timeout continue, or set drain.on_timeout: continue';
      return [{ kind: 'policy', message, hints: [hint, waitHint] }];
    }
    case 'interrupted':
      return [interrupted];
    case 'ended': {
      const message = `${realserver} is no longer drained: the drain was removed or has expired; remaining: ${remaining}`;
      return [{ kind: 'policy', message, hints: [] }];
    }
    case 'unknown': {
      // Only a second Ctrl-C ends connections without a failure of their directors.
      if (unconfirmed.length === 0) return [interrupted];
      // Each of the unconfirmed directors has its own problem.
      const reached = left.map(({ director }) => director).filter((name) => !unconfirmed.includes(name));
      if (reached.length === 0) output.warn(`no director can tell whether ${realserver} is drained`);
      else
        output.text(
          `${realserver} is drained on ${reached.join(' and ')}, but may still get new connections from ${unconfirmed.join(' and ')}; remaining connections: ${remaining}`,
        );
      return [];
    }
  }
}

/**
 * Returns a problem for each director on which a change, such as a drain, has failed.
 * @param states - states of the directors that responded
 * @param ctl - the arguments with which `lvs-agent ctl` makes the same change, or null if it cannot
 */
export function listDirectorProblems(
  failures: readonly DirectorFailure[],
  states: readonly AgentState[],
  verb = 'drain',
  ctl: string | null = `${verb} REALSERVER`,
): CommandProblem[] {
  const failed = new Set(failures.map(({ host }) => host));
  const updated = states.filter(({ director }) => !failed.has(director));
  return failures.map(({ host, kind, message, hints, knows, isUnsupported }) => ({
    kind,
    message: knows ? message : `${host} has NOT acknowledged the ${verb}: ${message}`,
    hints: knows || isUnsupported ? hints : [...hints, formatRecoveryHint(host, updated, verb, ctl)],
  }));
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

export function printUndrainResult(output: Output, { realserver, weights, waits = {} }: RealserverUndrainResult): void {
  const all = Object.entries(weights);
  const restored = all.filter(([, weight]) => weight > 0).map(([service, weight]) => `weight ${weight} in ${service}`);
  const zeroWeightServices = all.flatMap(([service, weight]) =>
    weight === 0 && !Object.hasOwn(waits, service) ? service : [],
  );
  output.text(`${realserver} is no longer drained${restored.length === 0 ? '' : `: ${abbreviateNames(restored)}`}`);
  for (const [why, own] of Map.groupBy(Object.keys(waits), (service) => waits[service]))
    output.text(`${realserver} gets no traffic in ${abbreviateNames(own, ' and ')}, because ${why}`);
  if (zeroWeightServices.length > 0)
    output.warn(
      `${realserver} still has weight 0 in ${abbreviateNames(zeroWeightServices, ' and ')}: see its health checks in lvsctl status`,
    );
}
