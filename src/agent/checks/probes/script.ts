/**
 * The script probe runs a command and evaluates its exit code like keepalived's MISC_CHECK: 0 means up, and any other
 * code means down. With `sets_weight`, only exit code 1 means down. Exit codes 2 to 255 then mean up, and set the
 * weight to the exit code minus 2.
 */
import type { CheckKind } from '../../../model/config/health-check.ts';
import { pickRunAs, type RunAs } from '../../../model/config/schema/run-as.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';

type ScriptCheck = Extract<CheckKind, { kind: 'script' }>;

/** The outcome of running a command. */
export interface ScriptOutcome {
  /** The command's exit code, or null if the command could not start, was killed or timed out. */
  readonly exitCode: number | null;
  /** The error message, or undefined for exit code 0. */
  readonly problem: string | undefined;
}

/** Runs a command as the given user, and kills the command on timeout. The promise never rejects. */
export type RunScript = (
  script: RunAs & {
    readonly run: readonly string[];
    readonly timeoutMs: number;
    readonly environment: Readonly<Record<string, string>>;
  },
  signal: AbortSignal,
) => Promise<ScriptOutcome>;

/** With `sets_weight`, this exit code means weight 0, and higher codes mean higher weights. */
const FIRST_WEIGHT_EXIT_CODE = 2;

export async function runScriptProbe(
  { address, timing }: ProbeSpec,
  check: ScriptCheck,
  runScript: RunScript,
  signal: AbortSignal,
): Promise<ProbeResult> {
  const { run, setsWeight } = check;
  const started = performance.now();
  const environment = { LVS_ADDRESS: address };
  const script = { run, ...pickRunAs(check), timeoutMs: timing.timeoutMs, environment };
  const { exitCode, problem } = await runScript(script, signal);
  const latencyMs = performance.now() - started;
  if (setsWeight && exitCode !== null && exitCode >= FIRST_WEIGHT_EXIT_CODE)
    return { ok: true, latencyMs, weight: exitCode - FIRST_WEIGHT_EXIT_CODE };
  if (problem === undefined) return { ok: true, latencyMs };
  // Programs such as psql and curl use higher codes if they get no answer.
  return { ok: false, latencyMs, error: problem, ...(exitCode === 1 && { isDenial: true }) };
}
