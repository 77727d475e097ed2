/** A module's text → the step that is sent: as the task's user, with its environment, in a subshell of its own. */
import { PRELUDE } from '../../transport/shell/prelude.ts';
import { joinShellLines, type ShellText, sh } from '../../transport/shell/sh-template.ts';
import type { Step } from '../../transport/shell/step.ts';
import { HOST_FUNCTIONS } from './shell-functions.ts';

export interface TaskStepOptions {
  readonly name: string;
  readonly check: boolean;
  readonly diff: boolean;
  readonly environment: Readonly<Record<string, string>>;
  /** null: root, as whom the connection's shell runs. */
  readonly user: string | null;
  /** Writes down which handlers are to run: called by the step when it changes something, or before it begins. */
  readonly note?: { readonly text: ShellText; readonly isEarly: boolean } | null;
}

/** Goes first over every connection: the functions that steps call. */
export const FUNCTIONS_STEP: Step = { name: 'functions', text: HOST_FUNCTIONS };

export function buildTaskStep(
  text: ShellText,
  { name, check, diff, environment, user, note = null }: TaskStepOptions,
): Step {
  const settings = joinShellLines(
    // What a login has, and not the narrow one of the provisioner's own files.
    sh`umask 022; cd "${HOME}" 2>/dev/null || cd /; lvs_check=${check ? 1 : 0}; lvs_diff=${diff ? 1 : 0}`,
    ...Object.entries(environment).map(([key, value]) => sh`export ${{ shell: key }}=${value}`),
    note === null || user !== null ? null : sh`lvs_note() { ${note.text}; }`,
    note?.isEarly && !check && user === null ? sh`lvs_note` : null,
    text,
  );
  return { name, isolated: true, text: user === null ? settings.shell : runAsUser(settings, user).shell };
}

const HOME: ShellText = { shell: '$HOME' };

/** The text comes by stdin: in argv everybody could read it. Its own stdin is nothing, as everywhere. */
function runAsUser(text: ShellText, user: string): ShellText {
  const script = `{\n${PRELUDE}\n${HOST_FUNCTIONS}\n(\n${text.shell}\n) </dev/null\nexit\n}\n`;
  return sh`printf %s ${script} | su -s /bin/sh ${user}`;
}
