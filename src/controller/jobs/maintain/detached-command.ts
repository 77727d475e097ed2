/**
 * POSIX sh scripts that run a command detached from the SSH connection. The command's output and exit status are stored
 * in a work folder on the host's disk. With these files, lvsctl can tell whether the host rebooted, the connection was
 * lost or lvsctl itself was killed. The next lvsctl run can also see whether the command has completed. The first
 * argument of each script is the work folder.
 */

/** Has the command's output and exit status. Only root can read it, because the output may be sensitive. */
export const WORK_FOLDER = '/var/lib/lvsctl/maintenance';

/**
 * Defines a shell function that tests whether the maintenance command is still running. Because process IDs are reused,
 * the function also compares the process start time (field 22 of /proc/PID/stat, proc(5)). A process in state Z counts
 * as exited.
 */
const ALIVE_FUNCTION = `alive() {
  [ -r "$d/process" ] && read -r pid started <"$d/process" && [ -r "/proc/$pid/stat" ] && read -r v <"/proc/$pid/stat" || return 1
  set -- $v
  [ "\${22:-}" = "$started" ] && [ "$3" != Z ]
}`;

/**
 * Defines a shell function that tests whether the given maintenance command succeeded on this host within the last day.
 * An interrupted `lvsctl maintain` leaves this result on the host, so that the next run can skip the command. A
 * complete run deletes the result.
 */
const WAS_DONE_FUNCTION = `same() { [ -r "$d/command" ] && [ "$(cat "$d/command")" = "$1" ]; }
was_done() {
  [ -r "$d/status" ] && read -r status at <"$d/status" && [ "$status" = 0 ] && [ $(($2 - at)) -lt 86400 ] && same "$1"
}`;

/**
 * A script that prints `done` and the time of the success if the command need not run again. Its arguments are the work folder, the
 * command, and the current time in epoch seconds.
 */
export const IS_FINISHED_SCRIPT = `d=$1
shift
${WAS_DONE_FUNCTION}
if was_done "$1" "$2"; then echo "done $at"; fi`;

/** Prints `begun` if the command was started within a day. Arguments: the work folder and the command. */
export const IS_BEGUN_SCRIPT = `d=$1
shift
${WAS_DONE_FUNCTION}
if same "$1" && [ -n "$(find "$d/command" -mmin -1440)" ]; then echo begun; fi`;

/**
 * A script that saves the output of another command beside the work folder, before START_SCRIPT deletes it. Its
 * arguments are the work folder and the next command.
 */
export const KEEP_OUTPUT_SCRIPT = `d=$1
shift
${WAS_DONE_FUNCTION}
same "$1" || [ ! -e "$d/output" ] || ln -f "$d/output" "$d.failed"`;

/**
 * A script that marks the command as successful without running it. The script writes the files that START_SCRIPT
 * leaves after a success. Its arguments are the work folder, the command, and the current time in epoch seconds.
 */
export const MARK_DONE_SCRIPT = `d=$1
shift
umask 077
rm -rf "$d" && mkdir -p "$d" && printf '%s' "$1" >"$d/command" && printf '0 %s\\n' "$2" >"$d/status"`;

/**
 * Defines a shell function that prints when systemd-logind will shut the host down, or nothing. `shutdown -r +1` sets
 * this time, but so does unattended-upgrades for the next night.
 */
const SCHEDULE_FUNCTION = `schedule() { grep -s '^USEC=' /run/systemd/shutdown/scheduled || :; }`;

/**
 * A script that starts the command, unless the command is already running or done. Its arguments are the work folder,
 * the command, and the current time in epoch seconds. The script prints `begun` (started now), `runs` (already running)
 * or `done`. If a different command is running, the script prints `busy` and that command.
 */
export const START_SCRIPT = `d=$1
shift
${ALIVE_FUNCTION}
${WAS_DONE_FUNCTION}
${SCHEDULE_FUNCTION}
if alive; then
  if same "$1"; then echo runs; else echo busy; cat "$d/command"; fi
  exit 0
fi
if was_done "$1" "$2"; then
  echo done
  exit 0
fi
umask 077
rm -rf "$d" && mkdir -p "$d" && printf '%s' "$1" >"$d/command" && schedule >"$d/schedule" || exit 1
(
  umask 022
  DEBIAN_FRONTEND=noninteractive /bin/sh -c "$1"
  printf '%s %s\\n' "$?" "$(date +%s)" >"$d/status.new"
  sync -d "$d/status.new"
  mv "$d/status.new" "$d/status"
) </dev/null >"$d/output" 2>&1 &
v=
[ ! -r "/proc/$!/stat" ] || read -r v <"/proc/$!/stat"
set -- $! $v
printf '%s %s\\n' "$1" "\${23:-0}" >"$d/process"
echo begun`;

/**
 * A script that reports the status and the new output of the command. Its arguments are the work folder and a byte
 * offset in the output.
 *
 * The first printed line contains the boot ID, the exit status or `-`, whether the command is running, whether the host
 * is shutting down, and the new offset. The command's output from the given offset follows.
 */
export const POLL_SCRIPT = `d=$1
shift
${ALIVE_FUNCTION}
${SCHEDULE_FUNCTION}
read -r boot </proc/sys/kernel/random/boot_id
status=-
going=up
runs=ended
if alive; then runs=runs; fi
[ ! -r "$d/status" ] || read -r status at <"$d/status"
if [ "$runs" = ended ]; then
  v=$(schedule)
  [ -z "$v" ] || [ "$v" = "$(cat "$d/schedule" 2>/dev/null)" ] || going=down
  [ "$(systemctl is-system-running 2>/dev/null)" != stopping ] || going=down
fi
size=$1
[ ! -r "$d/output" ] || size=$(wc -c <"$d/output")
[ $((size - $1)) -le 65536 ] || size=$(($1 + 65536))
echo "$boot $status $runs $going $((size))"
[ "$size" -le "$1" ] || tail -c "+$(($1 + 1))" "$d/output" | head -c "$((size - $1))"`;

/** A script that deletes the work folder after a complete maintenance run, unless a command is still running. */
export const CLEAN_UP_SCRIPT = `d=$1
shift
${ALIVE_FUNCTION}
alive || rm -rf "$d"`;

export interface CommandStatus {
  readonly bootId: string;
  /** The exit status. null if the command is still running, or if it was killed before the status was saved. */
  readonly status: number | null;
  readonly isRunning: boolean;
  /** Whether the host is shutting down, or the command has scheduled a shutdown. */
  readonly isGoingDown: boolean;
  readonly output: string;
  /** The byte offset in the command's output at which the next poll continues. */
  readonly position: number;
}

export function parseCommandStatus(text: string): CommandStatus | null {
  const [, bootId = '', status = '', runs, going, position, output = ''] =
    /^(\S+) (-|\d+) (runs|ended) (up|down) (\d+)\n([\s\S]*)$/.exec(text) ?? [];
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
  /** The command was killed, or the host lost power while it ran. */
  | { readonly kind: 'broken-off'; readonly hasRebooted: boolean };

/**
 * Interprets the polled status of the maintenance command, taking into account whether the host has rebooted.
 * @param bootId - the host's boot ID when the command started
 */
export function classifyCommandStatus(
  { bootId: now, status, isRunning, isGoingDown }: CommandStatus,
  bootId: string,
): CommandState {
  const hasRebooted = now !== bootId;
  if (isGoingDown) return { kind: 'rebooting' };
  if (isRunning) return { kind: 'running' };
  return status === null ? { kind: 'broken-off', hasRebooted } : { kind: 'ended', status, hasRebooted };
}
