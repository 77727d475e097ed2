/**
 * Saves the names of notified handlers in marker files on the host until the handlers have run. This is needed because
 * a run can fail or be killed after a task notifies a handler but before the handler runs. The next run would then find
 * nothing to change and notify no handler. Without the marker files, the service would keep running with its old
 * configuration.
 */
import { createHash } from 'node:crypto';
import type { Step } from '../../transport/shell/script-step-types.ts';
import { joinShellLines, type ShellText, sh } from '../../transport/shell/sh-template.ts';

const FOLDER = '/var/lib/lvsctl/notified';

function getMarkerPath(handler: string): string {
  return `${FOLDER}/${createHash('sha256').update(handler).digest('hex').slice(0, 16)}`;
}

export function recordPendingHandlers(handlers: readonly string[]): ShellText {
  const commands = handlers.map((name) => sh`printf '%s\n' ${name.replaceAll('\n', ' ')} >${getMarkerPath(name)}`);
  return joinShellLines(sh`[ -d ${FOLDER} ] || mkdir -p ${FOLDER}`, ...commands);
}

/** Lists the handlers that have a marker file on the host. This step is part of the first script on each connection. */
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
