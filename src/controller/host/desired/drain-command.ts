/**
 * The command `lvs-drain`, with which a realserver drains itself. It opens a socket on which the directors learn of the
 * drain and say what they have decided (see model/config/self-drain-protocol.ts). The host holds no key, and sends nothing by itself.
 */
import { formatEndpoint, getFamily } from '../../../model/address.ts';
import { SELF_DRAIN_PORT, SELF_DRAIN_PROTOCOL } from '../../../model/config/self-drain-protocol.ts';
import { DRAIN_FOLDER, DRAIN_SOCKET, SHUTDOWN_MARK } from './drain-units.ts';
import { renderTranslatesFunction } from './reply-marks.ts';
import type { DrainSettings, ServedPorts } from './restart-settings.ts';

/** A director that has not asked for this long is away. A question can take 3 s, and the next one starts after 1 s. */
const AWAY_S = 6;
/**
 * A director can take a release back when it learns of another host's drain. That takes it up to two questions, so a
 * release must be this old, in hundredths of a second.
 */
const SETTLED_CS = 250;
const OPEN_STATES = ['established', 'close-wait', 'fin-wait-1', 'closing', 'last-ack'];

/** With NAT for all ports, the sockets of clients look like any other socket of the host. */
function isHidden({ address, rip, first, last }: ServedPorts): boolean {
  return address === rip && first === 1 && last === 65_535;
}

function formatSocketFilter({ address, first, last }: ServedPorts): string {
  if (first === last) return `src ${formatEndpoint(address, first)}`;
  const host = getFamily(address) === 6 ? `[${address}]` : address;
  return `( src ${host} and sport >= :${first} and sport <= :${last} )`;
}

function renderClientCount(ports: readonly ServedPorts[]): string {
  const filter = [...new Set(ports.filter((own) => !isHidden(own)).map(formatSocketFilter))].join(' or ');
  const states = OPEN_STATES.map((state) => `state ${state}`).join(' ');
  return `count_clients() { # the directors count the connections that have no socket here, such as those of a container
  clients=${filter === '' ? '0' : `$(ss -Htn ${states} '( ${filter} )' | wc -l)`}
  [ "$clients" -gt 0 ] || ${ports.some(isHidden) ? '' : '! translates || '}clients=$connections
}
`;
}

export function renderDrainCommand({ ports, directors, timeoutS }: DrainSettings): string {
  return `#!/bin/sh
# Takes this realserver out of service before a deploy or a shutdown. Run \`lvs-drain --help\` for the commands.
set -u
PATH=/usr/sbin:/usr/bin:/sbin:/bin
DIRECTORS='${directors.join(' ')}'
LIMIT=${timeoutS}
FOLDER=${DRAIN_FOLDER}

usage() {
  cat <<END
Usage: lvs-drain start [--force]   stop new connections, and wait up to $LIMIT s for the open ones
       lvs-drain end               return to service as soon as the health checks pass
       lvs-drain status            print serving, draining or drained

\\\`start\\\` exits with code 3 and keeps serving if a service cannot do without this host, or if no director answers.
With --force, it drains the host anyway. A reboot ends the drain.
END
}
say() { echo "lvs-drain: $*" >&2; }
clock() { # sets \`now\` to the time since the boot, in hundredths of a second
  read -r now _ </proc/uptime
  now=\${now%.*}\${now#*.}
}
save() { echo "$2" >"$FOLDER/$1.$$" && mv -f "$FOLDER/$1.$$" "$FOLDER/$1"; } # FILE TEXT
read_state() { read -r phase reason deadline 2>/dev/null <"$FOLDER/state" || phase=; }
is_stopping() { [ "$(systemctl is-system-running 2>/dev/null)" = stopping ]; }
${renderTranslatesFunction(ports[0] ? getFamily(ports[0].address) : 4)}${renderClientCount(ports)}
answer() { # handles one question of a director, on standard input and output
  peer=\${REMOTE_ADDR#::ffff:}
  case " $DIRECTORS " in *" $peer "*) ;; *) save stranger "$peer"; return ;; esac
  read -r protocol decision count _ || return 0
  case "$protocol $decision $count" in
    '${SELF_DRAIN_PROTOCOL} '*' '*[!0-9]* | *' ') return 0 ;;
    '${SELF_DRAIN_PROTOCOL} undecided '* | '${SELF_DRAIN_PROTOCOL} needed '* | '${SELF_DRAIN_PROTOCOL} released '*) ;;
    *) return 0 ;;
  esac
  clock
  read -r before _ since _ 2>/dev/null <"$FOLDER/director-$peer" && [ "$before" = "$decision" ] || since=$now
  save "director-$peer" "$decision $count $since $now"
  read_state
  [ -z "$phase" ] || echo "${SELF_DRAIN_PROTOCOL} $phase $reason $deadline"
}

read_decisions() { # sets \`waits_for\` to directors, quorum, release or nothing, and \`connections\`
  waits_for=directors connections=0
  for director in $DIRECTORS; do
    read -r decision count since seen 2>/dev/null <"$FOLDER/director-$director" || continue
    [ $((now - seen)) -lt ${AWAY_S * 100} ] || continue
    [ "$waits_for" != directors ] || waits_for=nothing
    [ "$count" -le "$connections" ] || connections=$count
    if [ "$decision" = needed ]; then
      waits_for=quorum
    elif [ "$decision" != released ] || [ $((seen - since)) -lt ${SETTLED_CS} ]; then
      [ "$waits_for" = quorum ] || waits_for=release
    fi
  done
}
wait_until_free() { # ends with \`waits_for\` as nothing, or as what has not happened in time
  clock
  began=$now told=
  while :; do
    clock
    read_decisions
    [ "$waits_for" != nothing ] || { count_clients; [ "$clients" -eq 0 ] || waits_for=clients; }
    [ "$waits_for" != nothing ] && [ $((now - began)) -lt $((LIMIT * 100)) ] || return 0
    [ "$waits_for" != directors ] || [ $((now - began)) -lt ${AWAY_S * 100} ] || return 0
    [ "$waits_for" = "$told" ] || case $waits_for in
      quorum) say 'waiting for other realservers, because a service cannot do without this host' ;;
      clients) say "waiting for the open connections: $clients" ;;
    esac
    told=$waits_for
    sleep 0.5
  done
}
explain() { # prints why the directors have not released this host
  if [ "$waits_for" != directors ]; then
    echo "a service still needs this host after $LIMIT s; lvsctl status shows which of its other realservers do not serve"
  elif read -r stranger 2>/dev/null <"$FOLDER/stranger"; then
    echo "no director has asked this host, but $stranger has; if that is a director, add the address to its dip in the topology"
  else
    echo 'no director has asked this host for ${AWAY_S} s; check that their agents run, and can reach TCP port ${SELF_DRAIN_PORT} here'
  fi
}

drain() { # REASON FORCE
  read_state
  if [ "$phase" = left ] && systemctl is-active -q ${DRAIN_SOCKET}; then
    save state "left $1 $deadline"
    say 'this host is already drained'
    return
  fi
  deadline=$(($(date +%s) + LIMIT))
  mkdir -p "$FOLDER" && save state "waiting $1 $deadline" && timeout 10 systemctl start ${DRAIN_SOCKET} || {
    say 'cannot drain, because ${DRAIN_SOCKET} does not start; see systemctl status ${DRAIN_SOCKET}'
    rm -f "$FOLDER/state"
    return 1
  }
  wait_until_free
  case $waits_for in
    nothing) result='this host is drained' ;;
    clients) result="this host is drained, but still has open connections after $LIMIT s: $clients" ;;
    *)
      result="continuing, although clients can fail: $(explain)"
      [ -n "$2" ] || { say "cannot drain, so this host keeps serving: $(explain)"; end; return 3; }
      ;;
  esac
  save state "left $1 $deadline" 2>/dev/null || { say 'cannot drain, because lvs-drain end has run meanwhile'; return 1; }
  say "$result"
}
end() { is_stopping || { timeout 10 systemctl stop ${DRAIN_SOCKET} && rm -rf "$FOLDER"; }; }
need_root() { [ "$(id -u)" = 0 ] || { say "only root can $1 a drain; use sudo"; exit 1; }; }

case "$*" in
  start | 'start --force')
    need_root start
    trap 'end; say "interrupted, so this host keeps serving"; exit 130' HUP INT TERM
    drain command "\${2:-}"
    ;;
  end) need_root end && end ;;
  status)
    read_state
    case $phase in left) echo drained ;; waiting) echo draining ;; *) echo serving ;; esac
    ;;
  -h | --help) usage ;;
  # systemd runs these three. A soft reboot keeps /run.
  answer) answer ;;
  boot) [ ! -e ${SHUTDOWN_MARK} ] || end ;;
  shutdown) ! is_stopping || { mkdir -p "$FOLDER" && : >${SHUTDOWN_MARK} && drain shutdown --force; } ;;
  *)
    usage >&2
    exit 5
    ;;
esac
`;
}
