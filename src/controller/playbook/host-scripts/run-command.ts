/** What command, shell, script and raw have in common: when they run, and what they tell. */
import { joinShellLines, type ShellText, sh } from '../../transport/shell/sh-template.ts';
import type { StepResult } from '../../transport/shell/step.ts';
import type { ModuleResult } from '../definition/module.ts';
import { quoteHostPath } from './write-file.ts';

/** No program says this by itself: only the steps here, as their whole output. */
const SKIPPED_MARKER = '\u0001lvsctl-skipped ';
const CHECK_MODE_MARKER = '\u0001lvsctl-checked';

/** Ends the step where `creates` is there already, or `removes` is not. Patterns are the shell's. */
export function skipIfDone({
  creates,
  removes,
}: {
  creates?: string | undefined;
  removes?: string | undefined;
}): ShellText {
  const exists = (pattern: string) => sh`lvs_there() { [ -e "$1" ] || [ -L "$1" ]; }; lvs_there ${quoteGlob(pattern)}`;
  const skip = (reason: string) => sh`{ printf %s ${SKIPPED_MARKER + reason}; exit 0; }`;
  return joinShellLines(
    creates === undefined ? null : sh`{ ${exists(creates)}; } && ${skip(`${creates} is there`)}`,
    removes === undefined ? null : sh`{ ${exists(removes)}; } || ${skip(`${removes} is not there`)}`,
  );
}

/** Where the task runs: what `creates` and `removes` name is looked for from there. */
export function changeDirectory({ chdir }: { chdir?: string | undefined }): ShellText | null {
  return chdir === undefined ? null : sh`cd -- ${quoteHostPath(chdir)} || exit`;
}

/** Runs a text by a shell that reads it from its environment: in argv everybody on the host could read it. */
export function runInShell(text: string, shell: string): ShellText {
  return sh`lvs_text=${text} ${shell} -c 'lvs_run=$lvs_text; unset lvs_text; eval "$lvs_run"'`;
}

/** In check mode the step ends here. */
export const EXIT_IN_CHECK_MODE: ShellText = sh`printf %s ${CHECK_MODE_MARKER}; exit 0`;

export function toCommandResult({ exitCode, stdout, stderr }: StepResult): ModuleResult {
  if (stdout.startsWith(SKIPPED_MARKER)) {
    return { changed: false, rc: 0, stdout: '', stderr: '', msg: `not run: ${stdout.slice(SKIPPED_MARKER.length)}` };
  }
  if (stdout === CHECK_MODE_MARKER) return { changed: true, rc: 0, stdout: '', stderr: '', msg: 'would run' };
  const result = {
    changed: true,
    rc: exitCode,
    stdout: stdout.replace(/\n+$/, ''),
    stderr: stderr.replace(/\n+$/, ''),
  };
  return exitCode === 0 ? result : { ...result, failed: true, msg: `it ended with ${exitCode}` };
}

/** Quoted, but for the characters of a pattern. */
function quoteGlob(pattern: string): ShellText {
  const parts = pattern.split(/([*?]+|\[[^\]/]+\])/);
  return { shell: parts.map((part, index) => (index % 2 === 1 ? part : part && sh`${part}`.shell)).join('') };
}
