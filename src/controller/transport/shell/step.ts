/**
 * The steps of a script and their results. One persistent `sh` runs the steps in order and stops after the first
 * failure. The script is one compound command, so none of it runs if the transfer is cut off.
 */
import type { Command } from './command.ts';

/**
 * A step is either a list of commands or shell text. The commands perform one change and run until one of them fails.
 * Shell text is used, for example, to read a fact about the host.
 *
 * Shell text is POSIX sh with stdin from /dev/null, and the step fails if its last command fails. The text may use
 * `exit`, `cd` or `set` only if the step is `isolated`. An isolated step runs in a subshell, which costs a fork.
 */
export type Step =
  | { readonly name: string; readonly commands: readonly Command[] }
  | { readonly name: string; readonly text: string; readonly isolated?: true };

export interface StepResult {
  readonly name: string;
  readonly exitCode: number;
  /** Index of the command that failed, or null if none failed or this is a text step. */
  readonly failedCommand: number | null;
  /** Decoded as UTF-8, with invalid bytes replaced. */
  readonly stdout: string;
  readonly stderr: string;
  /** Whether output beyond the per-step limit was dropped. */
  readonly truncated: boolean;
}

export interface ScriptResult {
  /** Results of the steps that ran, in order. */
  readonly steps: readonly StepResult[];
  /** The step that failed, which is always the last one that ran, or null if all succeeded. */
  readonly failed: StepResult | null;
}
