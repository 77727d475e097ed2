/**
 * Records notified handlers in marker files on the host until they have run. Without this, a run that fails or is
 * killed in between would leave a service with its old configuration, because the next run finds nothing to change and
 * notifies no handler.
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

/** Lists the recorded handlers. It is part of the first script on each connection. */
export const READ_PENDING_HANDLERS_STEP: Step = {
  name: 'notified handlers',
  text: sh`for lvs_file in ${{ shell: `${FOLDER}/*` }}; do
  [ -f "$lvs_file" ] && { IFS= read -r lvs_line <"$lvs_file"; printf '%s\n' "$lvs_line"; }
done
:`.shell,
};

export function buildClearHandlersStep(handlers: readonly string[]): Step {
  return { name: 'clear notified handlers', text: sh`rm -f -- ${handlers.map(getMarkerPath)}`.shell };
}
