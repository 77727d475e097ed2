/** The state of a running apply, and the functions that run shell commands on a host and report progress. */

import { AGENT_UNIT } from '../../host/desired/agent-units.ts';
import type { DesiredHost } from '../../host/desired/desired-host.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import { AGENT_STEP } from '../../host/operations/agent-service.ts';
import { planHostChanges, type ReportedStep } from '../../host/operations/host-changes.ts';
import type { Change } from '../../host/operations/host-operation-interface.ts';
import { managedFilesOperation } from '../../host/operations/managed-files.ts';
import { findShareConflicts } from '../../host/operations/share-conflicts.ts';
import { setSysctls } from '../../host/operations/sysctls.ts';
import { buildHostContext, type ClusterContext } from '../../judge/plan/plan.ts';
import { parseAgentError } from '../../reach/agent-error.ts';
import { buildLogSteps } from '../../reach/host-change-log.ts';
import { createHostFailure, type HostFailure, toHostFailure } from '../../reach/host-failure.ts';
import type { Lock } from '../../reach/lock.ts';
import { pollUntil } from '../../reach/poll-clock.ts';
import { buildReadSteps, parseHostFacts, type Target } from '../../reach/read-hosts.ts';
import { extractErrorCause, suggestRemedy } from '../../transport/shell/error-cause.ts';
import { renderForDisplay } from '../../transport/shell/render-command.ts';
import type { Step, StepResult } from '../../transport/shell/script-step-types.ts';
import type { Connect, Connection } from '../../transport/ssh/connection.ts';
import { lockHost } from './host-lock.ts';
import type { RunEvent } from './progress-event.ts';
import { findStartedUnit, quoteJournal } from './unit-journal.ts';

const BUSY_AGENT_WAIT = { intervalMs: 500, timeoutMs: 60_000 };

export interface HostRun {
  readonly target: Target;
  readonly connection: Connection;
  facts: HostFacts;
  ok: number;
  changed: number;
  failure: HostFailure | null;
  /** The description of this host's activity that was last reported as progress. */
  activity: string;
  /** Set from the start of a trial until its end is known. `confirming`: the confirmation may have arrived. */
  trial?: 'open' | 'confirming' | undefined;
}

export function isDirector({ target }: HostRun): boolean {
  return target.wanted.director !== null;
}

export interface Run {
  readonly shared: ClusterContext;
  /**
   * The text that identifies this run in the change log on each host, such as `ops@desk: apply of shop`. If absent,
   * nothing is logged on hosts.
   */
  readonly signature?: string;
  readonly hosts: readonly HostRun[];
  /** The directors that this apply skips because they are unavailable. */
  readonly absent: readonly string[];
  readonly emit: (event: RunEvent) => void;
  /** Redacts secrets in output from hosts. */
  readonly mask?: (text: string) => string;
  /** Opens an additional connection, to verify that a host is still reachable. */
  readonly connect?: Connect;
  readonly signal?: AbortSignal;
  /** Returns true once no new work may start. */
  readonly stopping: () => boolean;
}

/** The progress lines before and after a change of a host. */
export interface HostAction {
  readonly doing: string;
  readonly done: string;
}

/** Reports a host's current activity, unless it is unchanged. */
export function reportActivity(run: Run, host: HostRun, what: string): void {
  if (host.activity === what) return;
  host.activity = what;
  run.emit({ type: 'doing', host: host.target.wanted.host, what });
}

/**
 * Returns the error from the agent's HTTP response, or null if there is none. The shell command that calls the agent
 * exits with 0 even if the agent returns an error, so the HTTP status must be checked.
 */
function findAgentError({ name, stdout }: StepResult): string | null {
  return name === AGENT_STEP && stdout.startsWith('HTTP/') ? parseAgentError(stdout) : null;
}

/**
 * Changes a host to the `wanted` state, which may be an intermediate state. Reads the host's resulting state
 * (`host.facts`) in the same round trip. Sends nothing if no change is needed. On failure, returns false and stores the
 * failure in `host.failure`.
 */
export async function convergeHost(run: Run, host: HostRun, wanted: DesiredHost, action: HostAction): Promise<boolean> {
  const { steps } = planHostChanges(wanted, host.facts, buildHostContext(host.facts, run.shared));
  if (!steps.some(({ name }) => name === managedFilesOperation.name)) return applyChanges(run, host, wanted, action);
  // Another cluster may have changed the files since they were read. Lock the host, and plan from its current state.
  let lock: Lock;
  try {
    lock = await lockHost(host.connection, run.signature ?? wanted.cluster, run.signal);
  } catch (error) {
    return failHost(run, host, toHostFailure(wanted.host, error));
  }
  try {
    if (!(await runSteps(run, host, []))) return false;
    const [conflict] = findShareConflicts(wanted, host.facts);
    if (conflict !== undefined) return failHost(run, host, createHostFailure(wanted.host, conflict.message));
    return await applyChanges(run, host, wanted, action);
  } finally {
    await lock.release();
  }
}

async function applyChanges(run: Run, host: HostRun, wanted: DesiredHost, action: HostAction): Promise<boolean> {
  const { changes, steps } = planHostChanges(wanted, host.facts, buildHostContext(host.facts, run.shared));
  if (steps.length === 0) return true;
  reportActivity(run, host, action.doing);
  if (!(await runSteps(run, host, steps, changes))) return false;
  host.changed += steps.length;
  if (!(await waitForTemporarySysctls(run, host, wanted))) return false;
  // The agent creates the virtual MAC interfaces, so they did not exist yet when the other sysctls were set. udev would
  // set their sysctls too, but only after a delay, and some hosts do not run udev.
  const hasVirtualMacs = Object.keys(wanted.director?.virtualSysctls ?? {}).length > 0;
  const late = hasVirtualMacs ? buildSysctlSteps(run, host, wanted) : [];
  if (late.length > 0 && !(await runSteps(run, host, late))) return false;
  const left = findUnappliedChanges(run, host, wanted);
  if (left !== null) return failHost(run, host, createHostFailure(wanted.host, left));
  run.emit({ type: 'changed', host: wanted.host, what: action.done, changes });
  return true;
}

/**
 * Runs the given shell commands on a host, and then reads the host's current state (`host.facts`) again.
 * @param changes - written to the change log on the host before the commands run
 */
export async function runSteps(
  run: Run,
  host: HostRun,
  steps: readonly ReportedStep[],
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
        const done = findAgentError(step) === null ? steps[index - log.length]?.done : undefined;
        run.emit({ type: 'step', host: name, what: host.activity, step: step.name, ...(done && { done }) });
      },
    });
    const done = result.steps.slice(log.length, log.length + steps.length);
    if (result.failed && done.includes(result.failed)) {
      return failHost(run, host, await describeStepFailure(host, steps, result.failed));
    }
    const refused = done.map(findAgentError).find((candidate) => candidate !== null);
    if (refused) return failHost(run, host, createHostFailure(name, `the agent request failed: ${refused}`));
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

async function describeStepFailure(host: HostRun, steps: readonly Step[], failed: StepResult): Promise<HostFailure> {
  const step = steps.find(({ name }) => name === failed.name);
  const command = step && 'commands' in step ? step.commands[failed.failedCommand ?? 0] : undefined;
  const name = host.target.wanted.host;
  const unit = findStartedUnit(command);
  // systemctl itself only refers to the journal, unless it could not reach systemd or was refused.
  if (unit !== null && /^Job for /m.test(failed.stderr))
    return createHostFailure(name, `${unit} failed to start`, await quoteJournal(host.connection, [unit]));
  const cause = extractErrorCause(failed.stderr) || `exit code ${failed.exitCode}`;
  const shown = command ? ` (${renderForDisplay(command)})` : '';
  return createHostFailure(name, `${failed.name} failed: ${cause}${shown}`, [
    suggestRemedy(cause) ?? 'Fix this on the host, then apply again.',
  ]);
}

/**
 * Only the agent can tell which sysctls it has changed temporarily, and it can be busy just after its start. If a
 * sysctl differs, this reads the host again until the agent answers.
 */
async function waitForTemporarySysctls(run: Run, host: HostRun, wanted: DesiredHost): Promise<boolean> {
  const isUnclear = (): boolean =>
    wanted.director !== null && !host.facts.agent?.state && buildSysctlSteps(run, host, wanted).length > 0;
  const isRead = await pollUntil({
    ...BUSY_AGENT_WAIT,
    signal: run.signal,
    read: (isFirst) => isFirst || runSteps(run, host, []),
    isDone: (succeeded) => !succeeded || !isUnclear(),
    onWait: () => reportActivity(run, host, `waiting: ${host.facts.agent?.silence}`),
  });
  if (!isRead || !isUnclear()) return isRead;
  const message = `cannot verify the sysctls, because the agent is not responding: ${host.facts.agent?.silence}`;
  const hints = await quoteJournal(host.connection, [AGENT_UNIT]);
  return failHost(run, host, createHostFailure(wanted.host, message, hints));
}

function buildSysctlSteps(run: Run, host: HostRun, wanted: DesiredHost): readonly Step[] {
  const { steps } = planHostChanges(wanted, host.facts, buildHostContext(host.facts, run.shared));
  return steps.filter(({ name }) => name === setSysctls.name);
}

/**
 * Describes the settings of a host that are still wrong although every command succeeded, or returns null if there are
 * none. The agent's state and the default route are ignored, because they change later and are checked elsewhere.
 */
function findUnappliedChanges(run: Run, host: HostRun, wanted: DesiredHost): string | null {
  const withoutAgent = { ...wanted, director: null };
  const context = buildHostContext(host.facts, run.shared);
  const { changes } = planHostChanges(wanted.director ? wanted : withoutAgent, host.facts, context);
  const deferredCodes = wanted.director ? ['agent-config', 'agent-unit'] : ['default-route'];
  const left = changes.filter(({ code }) => code === undefined || !deferredCodes.includes(code));
  return left.length === 0
    ? null
    : `still not applied although all commands succeeded: ${left.map(({ what, why }) => `${what} (${why})`).join(', ')}; check whether another program manages these settings`;
}

export type RunOutcome = 'done' | 'failed' | 'stopped';
