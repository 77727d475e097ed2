/** Runs the scripts that VRRP instances track, each at its interval, and keeps their states. */

import { pickRunAs } from '../../model/config/schema/run-as.ts';
import type { TrackScriptConfig } from '../../model/config/vrrp-instance.ts';
import { type ScriptTrackerState, updateScriptTracker } from '../checks/health/script-tracker.ts';
import type { Clock } from '../kernel/clock.ts';
import type { Journal } from '../runtime/journal.ts';
import type { RunScript } from '../runtime/script-runner.ts';
import type { TrackerState } from '../vrrp/protocol/tracked-state.ts';

export interface TrackedScriptsOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  readonly run: RunScript;
  readonly onChange: () => void;
  /** Whether a script asks for a role, so that its failure is no fault. */
  readonly isRole?: (name: string) => boolean;
}

interface WatchedScript {
  readonly script: TrackScriptConfig;
  readonly aborter: AbortController;
  status: ScriptTrackerState;
  /** Why the last run has failed. */
  problem: string | null;
  /** A hint is logged only once, because the script would repeat it at every interval. */
  hasLoggedHint: boolean;
  cancelTimer: () => void;
}

export class TrackedScripts {
  readonly #options: TrackedScriptsOptions;
  readonly #watched = new Map<string, WatchedScript>();

  constructor(options: TrackedScriptsOptions) {
    this.#options = options;
  }

  /** Unchanged scripts keep running. */
  configure(scripts: readonly TrackScriptConfig[]): void {
    const before = new Map(this.#watched);
    const texts = new Map(scripts.map((script) => [script.name, JSON.stringify(script)]));
    for (const [name, { script, cancelTimer, aborter }] of before) {
      if (texts.get(name) === JSON.stringify(script)) continue;
      this.#watched.delete(name);
      cancelTimer();
      aborter.abort();
    }
    for (const script of scripts) {
      if (this.#watched.has(script.name)) continue;
      const watched = {
        script,
        aborter: new AbortController(),
        status: getInitialStatus(script, before.get(script.name)),
        problem: null,
        hasLoggedHint: false,
        cancelTimer: () => {},
      };
      this.#watched.set(script.name, watched);
      void this.#run(watched);
    }
  }

  /** Until enough results confirm a state, it is `unknown`, and the VRRP process keeps the previous or initial one. */
  states(): Record<string, TrackerState> {
    return Object.fromEntries(
      [...this.#watched].map(([name, { status }]) => [name, status.isSettled ? status.state : 'unknown']),
    );
  }

  getProblem(name: string): string | null {
    return this.#watched.get(name)?.problem ?? null;
  }

  async #run(watched: WatchedScript): Promise<void> {
    const { clock, run } = this.#options;
    const { script, aborter } = watched;
    const startedMs = clock.now();
    const problem = await run(script, aborter.signal, (hint) => this.#logHint(watched, hint));
    if (aborter.signal.aborted) return;
    const before = watched.status;
    watched.problem = problem ?? null;
    watched.status = updateScriptTracker(before, script, problem === undefined);
    const { state, isSettled } = watched.status;
    if (state !== before.state || isSettled !== before.isSettled) this.#reportChange(script.name, state, problem);
    watched.cancelTimer = clock.setTimer(startedMs + script.intervalMs, () => void this.#run(watched));
  }

  #logHint(watched: WatchedScript, hint: string): void {
    if (watched.hasLoggedHint) return;
    watched.hasLoggedHint = true;
    const { name } = watched.script;
    this.#options.journal.log('warning', 'tracker.script_restricted', `script ${name} succeeded (${hint})`, {
      script: name,
    });
  }

  #reportChange(name: string, state: TrackerState, problem: string | undefined): void {
    const { journal, onChange, isRole } = this.#options;
    const cause = problem === undefined ? '' : `: ${problem}`;
    const [message, fields] = [`script ${name} is ${state}${cause}`, { script: name }];
    if (state === 'down') journal.log(isRole?.(name) ? 'notice' : 'warning', 'tracker.script_down', message, fields);
    else journal.log('notice', 'tracker.script_up', message, fields);
    onChange();
  }
}

/** A script with the same command and rights keeps its state. A result must confirm it, because the timeout may be new. */
function getInitialStatus(script: TrackScriptConfig, before: WatchedScript | undefined): ScriptTrackerState {
  if (before === undefined) return { state: script.start, contraryResults: 0, isSettled: false };
  const identify = (config: TrackScriptConfig): string => JSON.stringify([config.run, pickRunAs(config)]);
  const isSame = identify(before.script) === identify(script);
  return { state: isSame ? before.status.state : 'unknown', contraryResults: 0, isSettled: false };
}
