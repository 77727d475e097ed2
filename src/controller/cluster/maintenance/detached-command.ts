/**
 * A command that outlives the connection it was started over: it runs by itself on the host, and what it says and how it ended
 * stay on the host's disk. So a reboot in its middle, a cut line and a dead lvsctl are told apart, and whoever comes next
 * finds what was done. Scripts for POSIX sh, run with the folder and further arguments.
 */

/** Only root may read what commands say. */
export const WORK_FOLDER = '/var/lib/lvsctl/maintenance';

/** Field 22 of /proc/PID/stat is the start time (proc(5)): a process id alone may be another's by now. Z: it has ended. */
const ALIVE_FUNCTION = `alive() {
  [ -r "$d/process" ] && read -r pid born <"$d/process" && [ -r "/proc/$pid/stat" ] && read -r v <"/proc/$pid/stat" || return 1
  set -- $v
  [ "\${22:-}" = "$born" ] && [ "$3" != Z ]
}`;

/** Whether COMMAND has ended well within a day: in a run that did not come to its end, for that would have forgotten it. */
const WAS_DONE_FUNCTION = `same() { [ -r "$d/command" ] && [ "$(cat "$d/command")" = "$1" ]; }
was_done() {
  [ -r "$d/status" ] && read -r status at <"$d/status" && [ "$status" = 0 ] && [ $(($2 - at)) -lt 86400 ] && same "$1"
}`;

/** finished COMMAND NOW: prints `done` if it need not be done again. */
export const IS_FINISHED_SCRIPT = `d=$1
shift
${WAS_DONE_FUNCTION}
if was_done "$1" "$2"; then echo done; fi`;

/** done COMMAND NOW: as if it had been begun by `start`, and had ended well. */
export const MARK_DONE_SCRIPT = `d=$1
shift
umask 077
rm -rf "$d" && mkdir -p "$d" && printf '%s' "$1" >"$d/command" && printf '0 %s\\n' "$2" >"$d/status"`;

/**
 * start COMMAND NOW: begins it, unless it runs already (whoever began it) or need not be done again. Prints `begun`, `runs`,
 * `done`, or `busy` and the other command that runs.
 */
export const START_SCRIPT = `d=$1
shift
${ALIVE_FUNCTION}
${WAS_DONE_FUNCTION}
if alive; then
  if same "$1"; then echo runs; else echo busy; cat "$d/command"; fi
  exit 0
fi
if was_done "$1" "$2"; then
  echo done
  exit 0
fi
umask 077
rm -rf "$d" && mkdir -p "$d" && printf '%s' "$1" >"$d/command" || exit 1
(
  umask 022
  DEBIAN_FRONTEND=noninteractive /bin/sh -c "$1"
  printf '%s %s\\n' "$?" "$(date +%s)" >"$d/status.new"
  sync "$d/status.new"
  mv "$d/status.new" "$d/status"
) </dev/null >"$d/output" 2>&1 &
v=
[ ! -r "/proc/$!/stat" ] || read -r v <"/proc/$!/stat"
set -- $! $v
printf '%s %s\\n' "$1" "\${23:-0}" >"$d/process"
echo begun`;

/**
 * look SEEN: boot id, exit status or -, whether it runs, whether the host is on its way down, and how many bytes of what it has
 * said are seen with this look; then those since the byte SEEN.
 */
export const POLL_SCRIPT = `d=$1
shift
${ALIVE_FUNCTION}
read -r boot </proc/sys/kernel/random/boot_id
status=-
going=up
runs=ended
if alive; then runs=runs; fi
[ ! -r "$d/status" ] || read -r status at <"$d/status"
if [ "$runs" = ended ]; then
  if [ -e /run/systemd/shutdown/scheduled ] || [ "$(systemctl is-system-running 2>/dev/null)" = stopping ]; then going=down; fi
fi
size=$1
[ ! -r "$d/output" ] || size=$(wc -c <"$d/output")
[ $((size - $1)) -le 65536 ] || size=$(($1 + 65536))
echo "$boot $status $runs $going $((size))"
[ "$size" -le "$1" ] || tail -c "+$(($1 + 1))" "$d/output" | head -c "$((size - $1))"`;

/** forget: the run has come to its end. What still runs is somebody's. */
export const CLEAN_UP_SCRIPT = `d=$1
shift
${ALIVE_FUNCTION}
alive || rm -rf "$d"`;

export interface CommandStatus {
  readonly bootId: string;
  /** null: it has not ended, or nobody could write down how. */
  readonly status: number | null;
  readonly isRunning: boolean;
  /** It shuts down, or is about to. */
  readonly isGoingDown: boolean;
  readonly output: string;
  /** Where the next look goes on. */
  readonly position: number;
}

/** What LOOK printed. */
export function parseCommandStatus(printed: string): CommandStatus | null {
  const [, bootId = '', status = '', runs, going, position, output = ''] =
    /^(\S+) (-|\d+) (runs|ended) (up|down) (\d+)\n([\s\S]*)$/.exec(printed) ?? [];
  if (bootId === '') return null;
  return {
    bootId,
    status: status === '-' ? null : Number(status),
    isRunning: runs === 'runs',
    isGoingDown: going === 'down',
    output,
    position: Number(position),
  };
}

export type CommandState =
  | { readonly kind: 'running' }
  | { readonly kind: 'rebooting' }
  | { readonly kind: 'ended'; readonly status: number; readonly hasRebooted: boolean }
  /** Killed, or the host lost its power in the middle. */
  | { readonly kind: 'broken-off'; readonly hasRebooted: boolean };

/** @param bootId - of when the command began */
export function classifyCommandStatus(
  { bootId: now, status, isRunning, isGoingDown }: CommandStatus,
  bootId: string,
): CommandState {
  const hasRebooted = now !== bootId;
  if (isGoingDown) return { kind: 'rebooting' };
  if (isRunning) return { kind: 'running' };
  return status === null ? { kind: 'broken-off', hasRebooted } : { kind: 'ended', status, hasRebooted };
}
