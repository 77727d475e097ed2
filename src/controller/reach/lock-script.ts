/** POSIX sh scripts that acquire, inspect and release the cluster lock. */

/**
 * The time without received data after which an SSH connection is considered dead. A live connection is never idle for
 * this long: lvsctl sends a keepalive after 5 idle seconds, and disconnects after four unanswered keepalives.
 */
const IDLE_TIMEOUT_MS = 30_000;

/**
 * Defines the shell function `start_time PID`, which sets the variable `at` to the start time of the process. The start
 * time is field 22 of /proc/PID/stat (proc(5)). Splitting that line at spaces is safe, because the process is a shell,
 * whose name contains no spaces.
 */
const START_TIME_FUNCTION = `start_time() {
  at=
  [ -r "/proc/$1/stat" ] && read -r v <"/proc/$1/stat" || return 0
  set -- $v
  at=\${22:-}
}`;

/**
 * Defines the shell function `dead_connection_pids PID`, which tests whether the SSH connection of that shell is dead.
 * If so, it prints the PIDs of the shell's ancestors that hold the connection's socket. It reads the connection's idle
 * time from ss(8). The kernel's TCP keepalive would detect the dead connection only after two hours.
 */
const DEAD_CONNECTION_FUNCTION = `dead_connection_pids() {
  ancestors=
  p=$1
  while [ "$p" -gt 1 ] 2>/dev/null && [ -r "/proc/$p/stat" ] && read -r v <"/proc/$p/stat"; do
    ancestors="$ancestors $p"
    set -- $v
    p=\${4:-0}
  done
  ss -Htnpi 2>/dev/null | {
    gone= alive= mine=
    is_idle() {
      t=\${v##*"$1:"}
      t=\${t%% *}
      case $t in *e+*) return 0 ;; '' | *[!0-9]*) return 1 ;; esac
      [ "$t" -gt ${IDLE_TIMEOUT_MS} ]
    }
    while read -r v; do
      case $v in
        ESTAB*)
          mine=
          for p in $ancestors; do case $v in *"pid=$p,"*) mine="$mine $p" ;; esac; done ;;
      esac
      case $v in *cwnd:*) ;; *) continue ;; esac
      [ -n "$mine" ] || continue
      case $v in
        *lastrcv:*lastack:*) if is_idle lastrcv && is_idle lastack; then gone="$gone$mine"; else alive=1; fi ;;
        *) alive=1 ;;
      esac
    done
    [ -n "$alive" ] || echo "$gone"
  }
}`;

/**
 * Defines the shell functions `write_lock_file FILE TEXT SHORT_TEXT` and `read_lock_file FILE`, which sets the variable
 * `v` and fails if the file has no text. If the file system is full, the short text becomes the target of a symbolic
 * link, which needs no data block (up to 127 bytes on tmpfs).
 */
const LOCK_FILE_FUNCTIONS = `write_lock_file() {
  { printf '%s\\n' "$2" >"$1"; } 2>/dev/null || ln -s "$3" "$1.link"
}
read_lock_file() {
  v=
  [ ! -r "$1" ] || read -r v <"$1" || :
  [ -n "$v" ] || [ ! -L "$1.link" ] || v=$(readlink "$1.link") || :
  [ -n "$v" ]
}`;

/**
 * Builds a script that removes the cluster lock if it is stale. The lock is stale if the shell that holds it has exited
 * or has a dead SSH connection. In the second case, the script also kills that shell.
 *
 * Several lvsctl processes may find the stale lock at once. Each tries to create the same marker folder, and only the
 * one that succeeds removes the lock. Before that, it checks that the lock still has the same holder.
 */
export function buildSweepScript(folder: string): string {
  return `${START_TIME_FUNCTION}
${LOCK_FILE_FUNCTIONS}
${DEAD_CONNECTION_FUNCTION}
if read_lock_file ${folder}/shell; then
  pid=\${v%% *} since=\${v#* }
  start_time "$pid"
  if [ "$at" = "$since" ]; then
    gone=$(dead_connection_pids "$pid")
    [ -z "$gone" ] || { kill -9 $gone "$pid" 2>/dev/null; at=; }
  fi
  if [ "$at" != "$since" ] && mkdir "${folder}/after-$pid" && read_lock_file ${folder}/shell && [ "$v" = "$pid $since" ]; then
    mv -T ${folder} "${folder}.$$" && rm -rf "${folder}.$$"
  fi 2>/dev/null
fi`;
}

/**
 * Builds a script that removes any stale lock and acquires the lock. The script prints nothing on success. Otherwise it
 * prints `held` and the line that describes the current holder.
 * @param line - describes this run as the lock holder, in JSON; must not contain a single quote
 */
export function buildAcquireScript(folder: string, line: string): string {
  const { token, since } = JSON.parse(line) as { readonly token?: string; readonly since?: string };
  const shortLine = JSON.stringify({ token, since });
  return `${buildSweepScript(folder)}
start_time $$
own=$at
if mkdir ${folder} 2>/dev/null; then
  write_lock_file ${folder}/holder '${line}' '${shortLine}' &&
    write_lock_file ${folder}/shell "$$ $own" "$$ $own" || { rm -rf ${folder}; false; }
elif [ -d ${folder} ]; then
  echo held
  ! read_lock_file ${folder}/holder || printf '%s\\n' "$v"
else mkdir ${folder}; fi`;
}

/**
 * The possible states of the shell that holds a lock: running (`lives`), running with a dead SSH connection (`deaf`),
 * or exited (`gone`). In the last two states, the next lvsctl run takes over the lock.
 */
export const HOLDER_STATES = ['lives', 'deaf', 'gone'] as const;

/** Builds a script that prints the state and the description of the lock holder, or nothing if there is no lock. */
export function buildInspectScript(folder: string): string {
  return `${START_TIME_FUNCTION}
${LOCK_FILE_FUNCTIONS}
${DEAD_CONNECTION_FUNCTION}
if [ -d ${folder} ]; then
  is=gone
  if read_lock_file ${folder}/shell; then
    pid=\${v%% *} since=\${v#* }
    start_time "$pid"
    if [ "$at" = "$since" ]; then
      is=lives
      [ -z "$(dead_connection_pids "$pid")" ] || is=deaf
    fi
  fi
  echo "$is"
  ! read_lock_file ${folder}/holder || printf '%s\\n' "$v"
fi
:`;
}

/**
 * Builds a script that kills the shell that holds the lock, and removes the lock. The lvsctl run that owned the lock
 * can then make no more changes on this host. Its lock stays under another name, so that it does not reconnect and go on.
 */
export function buildBreakScript(folder: string): string {
  return `${START_TIME_FUNCTION}
${LOCK_FILE_FUNCTIONS}
if read_lock_file ${folder}/shell; then
  pid=\${v%% *} since=\${v#* }
  start_time "$pid"
  [ "$at" != "$since" ] || { kill -9 "$pid"; mv -T ${folder} "${folder}.ended-$pid-$since"; } 2>/dev/null || :
fi
rm -rf ${folder}`;
}

/** Builds a script that prints `ended` if the lock of the lvsctl run with this token was broken. */
export function buildEndedScript(folder: string, token: string): string {
  return `${LOCK_FILE_FUNCTIONS}
for d in ${folder}.ended-*; do
  read_lock_file "$d/holder" || :
  case $v in *'"token":"${token}"'*) echo ended ;; esac
done`;
}

/** Builds a script that removes the lock if the lock belongs to the lvsctl run with this token. */
export function buildReleaseScript(folder: string, token: string): string {
  return `${LOCK_FILE_FUNCTIONS}
read_lock_file ${folder}/holder || :
case $v in *'"token":"${token}"'*) rm -rf ${folder} ;; esac
:`;
}
