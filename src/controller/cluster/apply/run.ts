/** One apply on its way: the hosts with their latest facts, what has been counted, and whom to tell. */

import type { DesiredHost } from '../../host/desired/desired-host.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import { AGENT_STEP } from '../../host/operations/agent-service.ts';
import { HOST_ROUTE_LABEL } from '../../host/operations/default-route.ts';
import { planHostChanges } from '../../host/operations/host-changes.ts';
import type { Change } from '../../host/operations/operation.ts';
import { setSysctls } from '../../host/operations/sysctls.ts';
import { extractErrorCause, suggestRemedy } from '../../transport/shell/error-cause.ts';
import { renderForDisplay } from '../../transport/shell/render-command.ts';
import type { Step, StepResult } from '../../transport/shell/step.ts';
import type { Connect, Connection } from '../../transport/ssh/connection.ts';
import { parseAgentError } from '../agent-error.ts';
import { createHostFailure, type HostFailure, toHostFailure } from '../failure.ts';
import { buildLogSteps } from '../host-log.ts';
import { buildReadSteps, parseHostFacts, type Target } from '../hosts.ts';
import { buildHostContext, type ClusterContext } from '../plan/plan.ts';

export type RunEvent =
  /** What all hosts of a stage are about to do. */
  | { readonly type: 'stage'; readonly name: string }
  | { readonly type: 'doing'; readonly host: string; readonly what: string }
  /** One step of what it is doing has been done. */
  | { readonly type: 'step'; readonly host: string; readonly what: string; readonly step: string }
  | { readonly type: 'changed'; readonly host: string; readonly what: string; readonly changes: readonly Change[] }
  | { readonly type: 'failed'; readonly host: string; readonly message: string; readonly hints: readonly string[] };

/** A host of the run; what is told of it changes as it goes. */
export interface HostRun {
  readonly target: Target;
  readonly connection: Connection;
  facts: HostFacts;
  ok: number;
  changed: number;
  failure: HostFailure | null;
  /** What was last said to be done there. */
  activity: string;
}

export interface Run {
  readonly shared: ClusterContext;
  /** Who and what for, as every host writes it down with each change; absent: nothing is written down. */
  readonly signature?: string;
  readonly hosts: readonly HostRun[];
  /** Directors that are not part of it, because they are not there. */
  readonly absent: readonly string[];
  readonly emit: (event: RunEvent) => void;
  /** Hides secrets in what hosts have said. */
  readonly mask?: (text: string) => string;
  /** For a connection beside the one that a host has: it shows that there is still a way. */
  readonly connect?: Connect;
  /** Everything is given up at once. */
  readonly signal?: AbortSignal;
  /** Nothing new is begun. */
  readonly stopping: () => boolean;
}

/** Tells what a host is doing, once for as long as it is the same. */
export function reportActivity(run: Run, host: HostRun, what: string): void {
  if (host.activity === what) return;
  host.activity = what;
  run.emit({ type: 'doing', host: host.target.wanted.host, what });
}

/** Steps' output that is for us: an answer of the agent is no success just because it came. */
function findAgentError({ name, stdout }: StepResult): string | null {
  return name === AGENT_STEP && stdout.startsWith('HTTP/') ? parseAgentError(stdout) : null;
}

/**
 * Brings a host to `wanted` (which may be a phase on its way) and reads it again in the same round trip. False: it failed,
 * and the host says why. A host with nothing to do is not spoken to.
 */
export async function convergeHost(run: Run, host: HostRun, wanted: DesiredHost, what: string): Promise<boolean> {
  const { changes, steps } = planHostChanges(wanted, host.facts, buildHostContext(host.facts, run.shared));
  if (steps.length === 0) return true;
  reportActivity(run, host, what);
  const done = await runSteps(run, host, steps, changes);
  if (!done) return false;
  host.changed += steps.length;
  const late = buildLateSysctlSteps(run, host, wanted);
  if (late.length > 0 && !(await runSteps(run, host, late))) return false;
  const left = findUnappliedChanges(run, host, wanted);
  if (left !== null) return failHost(run, host, createHostFailure(wanted.host, left));
  run.emit({ type: 'changed', host: wanted.host, what, changes });
  return true;
}

/**
 * Runs steps and takes in the facts that follow them.
 * @param changes written down on the host before they are made
 */
export async function runSteps(
  run: Run,
  host: HostRun,
  steps: readonly Step[],
  changes: readonly Change[] = [],
): Promise<boolean> {
  const { target, connection } = host;
  const name = target.wanted.host;
  const log = run.signature === undefined ? [] : buildLogSteps(run.signature, changes);
  try {
    const script = [
      ...log,
      ...steps,
      ...buildReadSteps(target.wanted, buildHostContext(host.facts, run.shared).release),
    ];
    const result = await connection.runScript(script, {
      ...(run.signal ? { signal: run.signal } : {}),
      onStep: (step, index) => {
        if (index < log.length || index >= log.length + steps.length || step.exitCode !== 0) return;
        host.ok += 1;
        run.emit({ type: 'step', host: name, what: host.activity, step: step.name });
      },
    });
    const done = result.steps.slice(log.length, log.length + steps.length);
    if (result.failed && done.includes(result.failed)) {
      return failHost(run, host, createHostFailure(name, ...describeStepFailure(steps, result.failed)));
    }
    const refused = done.map(findAgentError).find((candidate) => candidate !== null);
    if (refused) return failHost(run, host, createHostFailure(name, `the agent refused what it was told: ${refused}`));
    host.facts = parseHostFacts(target, result);
    return true;
  } catch (error) {
    return failHost(run, host, toHostFailure(name, error));
  }
}

export function failHost(run: Run, host: HostRun, unmasked: HostFailure): false {
  const { mask = String } = run;
  const failure = { ...unmasked, message: mask(unmasked.message), hints: unmasked.hints.map((hint) => mask(hint)) };
  host.failure = failure;
  run.emit({ type: 'failed', host: failure.host, message: failure.message, hints: failure.hints });
  return false;
}

/** What failed and why, and what to do about it. */
function describeStepFailure(steps: readonly Step[], failed: StepResult): [message: string, hints: string[]] {
  const step = steps.find(({ name }) => name === failed.name);
  const command = step && 'commands' in step ? step.commands[failed.failedCommand ?? 0] : undefined;
  const cause = extractErrorCause(failed.stderr) || `exit code ${failed.exitCode}`;
  const shown = command ? ` (${renderForDisplay(command)})` : '';
  return [`${failed.name} failed: ${cause}${shown}`, [suggestRemedy(cause) ?? 'Mend that there and apply again.']];
}

/**
 * Settings of an interface that the agent has only just made: they were not there when the others were set. udev sets them, too, but
 * not at once, and not where it does not run.
 */
function buildLateSysctlSteps(run: Run, host: HostRun, wanted: DesiredHost): readonly Step[] {
  if (Object.keys(wanted.director?.virtualSysctls ?? {}).length === 0) return [];
  const { steps } = planHostChanges(wanted, host.facts, buildHostContext(host.facts, run.shared));
  return steps.filter(({ name }) => name === setSysctls.name);
}

/** What is still not as wanted although every command succeeded; the agent takes its time and is waited for elsewhere. */
function findUnappliedChanges(run: Run, host: HostRun, wanted: DesiredHost): string | null {
  const withoutAgent = { ...wanted, director: null };
  const context = buildHostContext(host.facts, run.shared);
  const { changes } = planHostChanges(wanted.director ? wanted : withoutAgent, host.facts, context);
  const deferred = wanted.director ? /^(configuration|lvs-agent|lvs-vrrp)/ : new RegExp(`^${HOST_ROUTE_LABEL}`);
  const left = changes.filter(({ what }) => !deferred.test(what));
  return left.length === 0
    ? null
    : `the change did not hold: ${left.map(({ what, why }) => `${what} (${why})`).join(', ')}; does something else manage it?`;
}
