/** What command, shell, script and raw have in common: when they run, and what they tell. */
import { lines, type ShellText, sh } from '../../transport/shell/sh-template.ts';
import type { StepResult } from '../../transport/shell/step.ts';
import type { ModuleResult } from '../definition/module.ts';
import { hostPath } from './write-file.ts';

/** No program says this by itself: only the steps here, as their whole output. */
const SKIPPED = '\u0001lvsctl-skipped ';
const CHECKED = '\u0001lvsctl-checked';

/** Ends the step where `creates` is there already, or `removes` is not. Patterns are the shell's. */
export function guard({ creates, removes }: { creates?: string | undefined; removes?: string | undefined }): ShellText {
  const there = (pattern: string) => sh`lvs_there() { [ -e "$1" ] || [ -L "$1" ]; }; lvs_there ${globbed(pattern)}`;
  const end = (why: string) => sh`{ printf %s ${SKIPPED + why}; exit 0; }`;
  return lines(
    creates === undefined ? null : sh`{ ${there(creates)}; } && ${end(`${creates} is there`)}`,
    removes === undefined ? null : sh`{ ${there(removes)}; } || ${end(`${removes} is not there`)}`,
  );
}

/** Where the task runs: what `creates` and `removes` name is looked for from there. */
export function inFolder({ chdir }: { chdir?: string | undefined }): ShellText | null {
  return chdir === undefined ? null : sh`cd -- ${hostPath(chdir)} || exit`;
}

/** Runs a text by a shell that reads it from its environment: in argv everybody on the host could read it. */
export function shellRun(text: string, shell: string): ShellText {
  return sh`lvs_text=${text} ${shell} -c 'lvs_run=$lvs_text; unset lvs_text; eval "$lvs_run"'`;
}

/** In check mode the step ends here. */
export const WOULD_RUN: ShellText = sh`printf %s ${CHECKED}; exit 0`;

export function commandResult({ exitCode, stdout, stderr }: StepResult): ModuleResult {
  if (stdout.startsWith(SKIPPED)) {
    return { changed: false, rc: 0, stdout: '', stderr: '', msg: `not run: ${stdout.slice(SKIPPED.length)}` };
  }
  if (stdout === CHECKED) return { changed: true, rc: 0, stdout: '', stderr: '', msg: 'would run' };
  const ended = { changed: true, rc: exitCode, stdout: stdout.replace(/\n+$/, ''), stderr: stderr.replace(/\n+$/, '') };
  return exitCode === 0 ? ended : { ...ended, failed: true, msg: `it ended with ${exitCode}` };
}

/** Quoted, but for the characters of a pattern. */
function globbed(pattern: string): ShellText {
  const parts = pattern.split(/([*?]+|\[[^\]/]+\])/);
  return { shell: parts.map((part, index) => (index % 2 === 1 ? part : part && sh`${part}`.shell)).join('') };
}
