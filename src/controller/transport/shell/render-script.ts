/**
 * Renders steps as one shell script. Each step is a function that runs with empty stdin. Before and after each step,
 * the script prints a marker line (a frame) on both stdout and stderr. Frames contain a random nonce that is new for
 * each script, so command output cannot forge them. The script is one compound command, so `sh` runs nothing until the
 * last line has arrived.
 */

import { quote } from './quote.ts';
import { getChangedFolder, renderForShell } from './render-command.ts';
import type { Step } from './script-step-types.ts';

/**
 * Matches a valid nonce, which is 16 random bytes in hexadecimal. The caller generates the nonce, so that the functions
 * in this file are deterministic.
 */
const NONCE = /^[0-9a-f]{32}$/;

/**
 * Renders the steps as one shell script. Invalid steps are detected here, before anything is sent to the host.
 * @throws InvalidCommandError or UnquotableError
 */
export function renderScript(steps: readonly Step[], nonce: string): string {
  if (!NONCE.test(nonce)) throw new RangeError('the nonce must be 32 hexadecimal digits');
  const parts = steps.map((step, index) => renderStep(step, index));
  return `{\nlvs_nonce=${nonce}\nlvs_result=0\n${parts.join('')}${renderFolderSync(steps)}lvs_mark Z - - -\n}\n`;
}

/**
 * Renders the command that syncs all changed folders, once at the end of the script. A rename survives a power failure
 * only after its folder is synced. The files themselves were already synced before they were renamed. A global `sync`
 * is avoided because it hangs if an NFS server is down.
 */
function renderFolderSync(steps: readonly Step[]): string {
  const commands = steps.flatMap((step) => ('commands' in step ? step.commands : []));
  const folders = new Set(commands.flatMap((command) => getChangedFolder(command) ?? []));
  return folders.size === 0 ? '' : `lvs_sync_folders ${[...folders].map(quote).join(' ')} 2>/dev/null\n`;
}

function renderStep(step: Step, index: number): string {
  return `if [ "$lvs_result" = 0 ]; then
lvs_step() {
${renderStepBody(step)}}
lvs_at=-
lvs_mark B ${index} - -
lvs_step </dev/null
lvs_result=$?
lvs_mark E ${index} "$lvs_result" "$lvs_at"
fi
`;
}

function renderStepBody(step: Step): string {
  if ('text' in step) {
    if (step.text.includes('\0')) throw new RangeError(`the text of step ${step.name} contains a NUL byte`);
    return step.isolated ? `(\n${step.text}\n)\n` : `${step.text}\n`;
  }
  if (step.commands.length === 0) return ':\n';
  return step.commands.map((command, index) => `lvs_at=${index}\n${renderForShell(command)}`).join('');
}
