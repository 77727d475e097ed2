/**
 * The steps of a script and their results. One persistent `sh` runs the steps in order and stops after the first
 * failure. The script is one compound command, so none of it runs if the transfer is cut off.
 */
import type { Command } from './command.ts';

/**
 * One step of a script, which is either a list of commands or shell text. A list of commands performs one change, and
 * stops at the first command that fails. Shell text is used, for example, to read information about the host.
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
  /**
   * The index of the command that failed. Null if no command failed, or if the step is shell text instead of a list of
   * commands.
   */
  readonly failedCommand: number | null;
  /** The standard output of the step, decoded as UTF-8. Invalid bytes are replaced. */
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
