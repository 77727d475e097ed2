/** Builds the shell script that follows a host's log until its input ends. Does no I/O. */
import type { Config } from '../../../model/config/config.ts';
import type { Inspection } from '../../tui/state/ui-state.ts';

/** The script's first line of output says what it shows. */
const FOLLOW = `exec 2>&1
jobs= files=
follow() {
  echo "$1"
  shift
  if ! command -v journalctl >/dev/null; then
    echo 'this host has no journalctl, so this is its syslog file'
    for f in /var/log/messages /var/log/syslog; do [ ! -f $f ] || files="$files $f"; done
  fi
  for f in $files; do
    tail -v -n 10 "$f"
    tail -n 0 -F "$f" </dev/null &
    jobs="$jobs $!"
  done
  if command -v journalctl >/dev/null; then
    journalctl -f -n 200 -q --utc --no-hostname --no-pager "$@" </dev/null &
    jobs="$jobs $!"
  fi
  read -r v
  kill $jobs 2>/dev/null
  exit 0
}`;

const AGENT = `${FOLLOW}\nfollow 'lvs-agent and lvs-vrrp' -u lvs-agent -u lvs-vrrp`;

/**
 * A program such as nginx writes its errors to the file that is its stderr, and not to the journal. A crashed program
 * has no socket, but systemd and the kernel have logged its end. The process 1 listens for a program that it starts on
 * demand.
 */
const buildProgramScript = (ports: string, filter: string): string => `${FOLLOW}
units=
for p in $(ss -Hlntup '${filter}' 2>/dev/null | grep -o 'pid=[0-9]*' | cut -d= -f2 | sort -u); do
  [ "$p" != 1 ] || continue
  units="$units $(grep -o '[^/]*\\.service' /proc/$p/cgroup | tail -n 1)"
  f=$(readlink /proc/$p/fd/2)
  case $f in *[!A-Za-z0-9/._-]*) ;; /*) [ ! "$f" -ef /proc/$p/fd/2 ] || [ ! -f "$f" ] || files="$files $f" ;; esac
  found=1
done
set -f
units=$(printf '%s\\n' $units | sort -u) files=$(printf '%s\\n' $files | sort -u)
if [ -n "$units" ]; then
  for u in $units; do set -- "$@" "--unit=$u"; done
  follow "$(echo $units $files), which listens on ${ports}" "$@"
fi
failed=$(systemctl list-units --failed --type=service --plain --no-legend 2>/dev/null | cut -d' ' -f1)
for u in $failed; do set -- "$@" "_SYSTEMD_UNIT=$u" +; done
v='nothing listens on ${ports}'
[ -z "$found" ] || v='the program on ${ports} is no systemd service'
follow "$v; showing $(echo \${failed:+$failed (failed),} $files) systemd and kernel errors" "$@" \\
  _PID=1 + _TRANSPORT=kernel PRIORITY=0 PRIORITY=1 PRIORITY=2 PRIORITY=3`;

/** A realserver that is in many services has many ports. */
const MAX_PORTS = 20;

export function buildLogScript({ services }: Config, { host, isRealserver, service }: Inspection): string {
  if (!isRealserver) return AGENT;
  const all = services
    .filter(({ name }) => service === null || name === service)
    .flatMap(({ listen, realservers }) =>
      realservers
        .filter(({ name }) => name === host)
        .flatMap((own) =>
          own.port ? [[own.port, own.port]] : listen.map(({ port, lastPort }) => [port, lastPort ?? port]),
        ),
    )
    .filter(([first]) => first !== 0);
  const ranges = [...new Map(all.map((range) => [[...new Set(range)].join('-'), range]))].slice(0, MAX_PORTS);
  if (ranges.length === 0) return buildProgramScript('any port', 'sport > :0');
  const filter = ranges.map(([, [first, last]]) => `( sport >= :${first} and sport <= :${last} )`);
  return buildProgramScript(`port ${ranges.map(([name]) => name).join(', ')}`, filter.join(' or '));
}

/** Each login of lvsctl, including the one for this log, makes systemd log about a session. */
export function isLoginNoise(line: string): boolean {
  return /systemd\[1\]: .*(?:\bsession-c?\d+\.scope|\buser(?:-runtime-dir)?@\d+\.service|\buser-\d+\.slice|run-user-\d+\.mount)/.test(
    line,
  );
}
