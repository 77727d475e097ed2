/** One apply on its way: the hosts with their latest facts, what has been counted, and whom to tell. */

import type { Wanted } from '../../host/desired/desired-host.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import { AGENT_STEP } from '../../host/operations/agent-service.ts';
import { HOST_ROUTE } from '../../host/operations/default-route.ts';
import { decide } from '../../host/operations/host-changes.ts';
import type { Change } from '../../host/operations/operation.ts';
import { setSysctls } from '../../host/operations/sysctls.ts';
import { causeIn, remedyFor } from '../../transport/shell/error-cause.ts';
import { renderForPeople } from '../../transport/shell/render-command.ts';
import type { Step, StepResult } from '../../transport/shell/step.ts';
import type { Connect, Connection } from '../../transport/ssh/connection.ts';
import { refusalIn } from '../agent-error.ts';
import { failureOf, type HostFailure, hostFailure } from '../failure.ts';
import { logSteps } from '../host-log.ts';
import { factsOf, readSteps, type Target } from '../hosts.ts';
import { contextFor, type Shared } from '../plan/plan.ts';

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
  told: string;
}

export interface Run {
  readonly shared: Shared;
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
export function doing(run: Run, host: HostRun, what: string): void {
  if (host.told === what) return;
  host.told = what;
  run.emit({ type: 'doing', host: host.target.wanted.host, what });
}

/** Steps' output that is for us: an answer of the agent is no success just because it came. */
function refusalOf({ name, stdout }: StepResult): string | null {
  return name === AGENT_STEP && stdout.startsWith('HTTP/') ? refusalIn(stdout) : null;
}

/**
 * Brings a host to `wanted` (which may be a phase on its way) and reads it again in the same round trip. False: it failed,
 * and the host says why. A host with nothing to do is not spoken to.
 */
export async function bring(run: Run, host: HostRun, wanted: Wanted, what: string): Promise<boolean> {
  const { changes, steps } = decide(wanted, host.facts, contextFor(host.facts, run.shared));
  if (steps.length === 0) return true;
  doing(run, host, what);
  const done = await perform(run, host, steps, changes);
  if (!done) return false;
  host.changed += steps.length;
  const late = lateSettings(run, host, wanted);
  if (late.length > 0 && !(await perform(run, host, late))) return false;
  const left = leftover(run, host, wanted);
  if (left !== null) return fail(run, host, hostFailure(wanted.host, left));
  run.emit({ type: 'changed', host: wanted.host, what, changes });
  return true;
}

/**
 * Runs steps and takes in the facts that follow them.
 * @param changes written down on the host before they are made
 */
export async function perform(
  run: Run,
  host: HostRun,
  steps: readonly Step[],
  changes: readonly Change[] = [],
): Promise<boolean> {
  const { target, connection } = host;
  const name = target.wanted.host;
  const log = run.signature === undefined ? [] : logSteps(run.signature, changes);
  try {
    const script = [...log, ...steps, ...readSteps(target.wanted, contextFor(host.facts, run.shared).release)];
    const result = await connection.runScript(script, {
      ...(run.signal ? { signal: run.signal } : {}),
      onStep: (step, index) => {
        if (index < log.length || index >= log.length + steps.length || step.exitCode !== 0) return;
        host.ok += 1;
        run.emit({ type: 'step', host: name, what: host.told, step: step.name });
      },
    });
    const done = result.steps.slice(log.length, log.length + steps.length);
    if (result.failed && done.includes(result.failed)) {
      return fail(run, host, hostFailure(name, ...stepWords(steps, result.failed)));
    }
    const refused = done.map(refusalOf).find((one) => one !== null);
    if (refused) return fail(run, host, hostFailure(name, `the agent refused what it was told: ${refused}`));
    host.facts = factsOf(target, result);
    return true;
  } catch (error) {
    return fail(run, host, failureOf(name, error));
  }
}

export function fail(run: Run, host: HostRun, said: HostFailure): false {
  const { mask = String } = run;
  const failure = { ...said, message: mask(said.message), hints: said.hints.map((hint) => mask(hint)) };
  host.failure = failure;
  run.emit({ type: 'failed', host: failure.host, message: failure.message, hints: failure.hints });
  return false;
}

/** What failed and why, and what to do about it. */
function stepWords(steps: readonly Step[], failed: StepResult): [message: string, hints: string[]] {
  const step = steps.find(({ name }) => name === failed.name);
  const command = step && 'commands' in step ? step.commands[failed.failedCommand ?? 0] : undefined;
  const said = causeIn(failed.stderr) || `exit code ${failed.exitCode}`;
  const shown = command ? ` (${renderForPeople(command)})` : '';
  return [`${failed.name} failed: ${said}${shown}`, [remedyFor(said) ?? 'Mend that there and apply again.']];
}

/**
 * Settings of an interface that the agent has only just made: they were not there when the others were set. udev sets them, too, but
 * not at once, and not where it does not run.
 */
function lateSettings(run: Run, host: HostRun, wanted: Wanted): readonly Step[] {
  if (Object.keys(wanted.director?.virtualSysctls ?? {}).length === 0) return [];
  const { steps } = decide(wanted, host.facts, contextFor(host.facts, run.shared));
  return steps.filter(({ name }) => name === setSysctls.name);
}

/** What is still not as wanted although every command succeeded; the agent takes its time and is waited for elsewhere. */
function leftover(run: Run, host: HostRun, wanted: Wanted): string | null {
  const waited = { ...wanted, director: null };
  const context = contextFor(host.facts, run.shared);
  const { changes } = decide(wanted.director ? wanted : waited, host.facts, context);
  const later = wanted.director ? /^(configuration|lvs-agent|lvs-vrrp)/ : new RegExp(`^${HOST_ROUTE}`);
  const left = changes.filter(({ what }) => !later.test(what));
  return left.length === 0
    ? null
    : `the change did not hold: ${left.map(({ what, why }) => `${what} (${why})`).join(', ')}; does something else manage it?`;
}
