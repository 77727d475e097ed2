/** Names a process tracker, and decides which processes count for it. */
import { formatDuration } from './duration.ts';
import type { TrackedProcessConfig } from './schema/vrrp-tracked-process.ts';

/** The kernel keeps this many bytes of a process name (TASK_COMM_LEN − 1). */
export const MAX_PROCESS_NAME_BYTES = 15;

/**
 * Returns the name of the tracker, such as `nginx` or `nginx (quorum 2)`. It contains every setting that affects the
 * state, so trackers with the same name can share their state.
 */
export function formatProcessTracker(process: TrackedProcessConfig): string {
  const { name, fullCommand, args, argsMatch, quorum, quorumMax, delayMs, forkDelayMs } = process;
  const settings = [
    fullCommand && !args?.length && (args === undefined ? 'full_command' : 'no arguments'),
    argsMatch && `args_match ${argsMatch}`,
    quorum !== 1 && `quorum ${quorum}`,
    quorumMax !== undefined && `quorum_max ${quorumMax}`,
    delayMs > 0 && `delay ${formatDuration(delayMs)}`,
    forkDelayMs !== delayMs && `fork_delay ${formatDuration(forkDelayMs)}`,
  ].filter(Boolean);
  const words = [name, ...(args ?? [])].map((word) => (/^[^\s"(]+$/.test(word) ? word : JSON.stringify(word)));
  return `${words.join(' ')}${settings.length === 0 ? '' : ` (${settings.join(', ')})`}`;
}

/** @param words - the command line of a process with `fullCommand`, and otherwise only its name */
export function matchesProcess({ name, args, argsMatch }: TrackedProcessConfig, words: readonly string[]): boolean {
  const [program, ...found] = words;
  if (program !== name) return false;
  if (args === undefined) return true;
  if (argsMatch === undefined && found.length !== args.length) return false;
  return args.every((arg, index) =>
    argsMatch === 'prefix' && index === args.length - 1 ? found[index]?.startsWith(arg) : found[index] === arg,
  );
}

export function hasProcessQuorum({ quorum, quorumMax }: TrackedProcessConfig, count: number): boolean {
  return count >= quorum && count <= (quorumMax ?? count);
}
