/** Reads the state of BIRD and of other routing daemons. The content of BIRD's file stays on the host. */
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

export interface RoutingDaemonFacts {
  /** The path that the distribution's BIRD reads. */
  readonly path: string;
  /** `unused`: the file is missing, or configures no routing. `edited`: it has lvsctl's header, but other content. */
  readonly file: 'managed' | 'edited' | 'unused' | 'foreign';
  readonly hash: string | null;
  readonly needsReload: boolean;
  /** Whether lvsctl has recorded the earlier state of BIRD, and has not restored it yet. */
  readonly isTakenOver: boolean;
  /** null if BIRD is not installed. */
  readonly version: string | null;
  /** Whether the unit passes BIRD other arguments than the distribution's. */
  readonly hasOwnArguments: boolean;
  /** The names of the routing daemons that run, once for each process. */
  readonly running: readonly string[];
  readonly startsFrrAtBoot: boolean;
  readonly isBgpPortOpen: boolean;
  /** The UDP ports from which BIRD sends BFD packets. Absent in facts that a release before 0.26.0 stored. */
  readonly bfdPorts?: readonly number[];
}

export interface RoutingDaemonQuery {
  /** If false, the host is examined only if it has a configuration from lvsctl. */
  readonly isWanted: boolean;
  readonly header: string;
  readonly unit: string;
  /** The suffixes of lvsctl's files beside BIRD's configuration. */
  readonly suffixes: { readonly unit: string; readonly reload: string };
}

/** Single hop (RFC 5881) and multihop (RFC 5883). */
const BFD_LISTENING_PORTS = [3784, 4784];

const ROUTING_STATEMENT =
  '^[^#]*\\b(protocol[[:space:]]+(bgp|ospf|rip|babel|bfd|radv|rpki|pipe|mrt)\\b|(template|include|route)[[:space:]])';

export const routingDaemonFact: Fact<RoutingDaemonQuery, RoutingDaemonFacts | undefined> = {
  name: 'routing daemon',
  script: ({ isWanted, header, unit, suffixes }) => `f=/etc/bird/bird.conf; [ -d /etc/bird ] || f=/etc/bird.conf
v=; [ ! -r $f ] || read -r v <$f
case $v in '${header}'*) k=\${v##* } ;; *) k= ;; esac
if ${isWanted} || [ -n "$k" ] || [ -e $f${suffixes.unit} ]; then
  echo "path $f"
  if [ -n "$k" ]; then
    echo "hash $k"
    if [ "$(tail -n +2 $f | sha256sum)" = "$k  -" ]; then echo 'file managed'; else echo 'file edited'; fi
  elif grep -qsE '${ROUTING_STATEMENT}' $f; then echo 'file foreign'; fi
  [ ! -e $f${suffixes.reload} ] || echo reload
  [ ! -e $f${suffixes.unit} ] || echo taken
  ! command -v bird >/dev/null || { v=$(bird --version 2>&1); echo "version \${v##* }"; }
  ! grep -qsE '^BIRD_ARGS=["'\\'']?-' /etc/bird/envvars || echo arguments
  ! grep -qs '^ExecStart=' /etc/systemd/system/${unit} /etc/systemd/system/${unit}.d/*.conf || echo arguments
  for v in $(grep -lsxE 'bird6?|bgpd|gobgpd|exabgp|bfdd' /proc/[0-9]*/comm); do
    [ ! "\${v%comm}ns/net" -ef /proc/self/ns/net ] || { read -r k <"$v" && echo "running $k"; }
  done
  for v in /etc/systemd/system/*.wants/frr.service; do
    [ ! -L "$v" ] || ! grep -qsE '^(bgpd|bfdd)=yes' /etc/frr/daemons || echo frr
  done
  ! grep -qsE ':00B3 [0:]+ 0A' /proc/net/tcp /proc/net/tcp6 || echo listening
  ! ss -Hunap 2>/dev/null | grep -F '(("bird",' | while read -r k k k v k; do echo "udp \${v##*:}"; done
fi
:`,
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    const listValues = (word: string): string[] =>
      lines.flatMap((line) => (line.startsWith(`${word} `) ? [line.slice(word.length + 1)] : []));
    const [path] = listValues('path');
    if (path === undefined) return undefined;
    return {
      path,
      file: (['managed', 'edited', 'foreign'] as const).find((kind) => lines.includes(`file ${kind}`)) ?? 'unused',
      hash: listValues('hash')[0] ?? null,
      needsReload: lines.includes('reload'),
      isTakenOver: lines.includes('taken'),
      version: listValues('version')[0] ?? null,
      hasOwnArguments: lines.includes('arguments'),
      running: listValues('running'),
      startsFrrAtBoot: lines.includes('frr'),
      isBgpPortOpen: lines.includes('listening'),
      bfdPorts: listValues('udp')
        .map(Number)
        .filter((port) => !BFD_LISTENING_PORTS.includes(port)),
    };
  },
};
