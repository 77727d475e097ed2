/** Recognizes the signs that the agent's sandbox got in the way of a command. */
import type { RunAs } from './schema/run-as.ts';

/** Errors that only `unconfined` can fix: a write to a protected folder, and sudo or su. */
const SANDBOX_ERROR = /read-only file system|no new privileges|effective uid is not 0|^(sudo|su|runuser): /im;
/** Errors that a different user may fix. The last three come from systemctl. */
const PERMISSION_ERROR =
  /permission denied|operation not permitted|access denied|authentication required|failed to connect to bus/i;

/**
 * Returns advice on the keys that would give a sandboxed command the rights that it lacked, or undefined if nothing
 * points to the sandbox.
 * @param hasLeftProcesses - whether processes that the command started were still running when it exited
 */
export function findSandboxHint(
  { user, unconfined }: RunAs,
  output: string,
  hasLeftProcesses: boolean,
): string | undefined {
  if (unconfined) return undefined;
  if (SANDBOX_ERROR.test(output) || PERMISSION_ERROR.test(output)) {
    const keys = user === 'root' ? '`unconfined: true`' : '`user: root`, `unconfined: true` or both';
    return `the command runs as ${user} in the agent's sandbox; to give it more rights, set ${keys}`;
  }
  return hasLeftProcesses
    ? "the command left background processes, which do not survive in the agent's sandbox; to keep them running, set `unconfined: true`"
    : undefined;
}
