/**
 * Handlers that were notified are written down on the host until they have run: a run that fails or is killed in between would
 * otherwise leave a service with its old configuration for ever, since the next run finds nothing to change.
 */
import { createHash } from 'node:crypto';
import { joinShellLines, type ShellText, sh } from '../../transport/shell/sh-template.ts';
import type { Step } from '../../transport/shell/step.ts';

const FOLDER = '/var/lib/lvsctl/notified';

function getMarkerPath(handler: string): string {
  return `${FOLDER}/${createHash('sha256').update(handler).digest('hex').slice(0, 16)}`;
}

export function recordPendingHandlers(handlers: readonly string[]): ShellText {
  const commands = handlers.map((name) => sh`printf '%s\n' ${name.replaceAll('\n', ' ')} >${getMarkerPath(name)}`);
  return joinShellLines(sh`[ -d ${FOLDER} ] || mkdir -p ${FOLDER}`, ...commands);
}

/** Reads what is written down; part of the first script over a connection. */
export const READ_PENDING_HANDLERS_STEP: Step = {
  name: 'notified handlers',
  text: sh`for lvs_file in ${{ shell: `${FOLDER}/*` }}; do
  [ -f "$lvs_file" ] && { IFS= read -r lvs_line <"$lvs_file"; printf '%s\n' "$lvs_line"; }
done
:`.shell,
};

export function buildClearHandlersStep(handlers: readonly string[]): Step {
  return { name: 'handlers have run', text: sh`rm -f -- ${handlers.map(getMarkerPath)}`.shell };
}
