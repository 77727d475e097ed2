/** Reads the IPv4 routes of a realserver that has tunnels, with their MTU and advertised MSS. */
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

export interface RouteFact {
  /** The route as arguments for `ip route`, without `advmss` and display-only flags. */
  readonly words: readonly string[];
  readonly device: string;
  /** The MTU of the device, in bytes. */
  readonly mtu: number;
  /** The advertised TCP MSS in bytes, or null for the kernel's default. */
  readonly advmss: number | null;
}

export interface RoutesQuery {
  readonly tunnelled: boolean;
  /** If one of these exists, the routes are read even without a tunnel, because they may still have an MSS limit. */
  readonly tunnelDevices: readonly string[];
}

/** Reports no routes with busybox, whose `ip` lacks `advmss`. */
export const routesFact: Fact<RoutesQuery, readonly RouteFact[]> = {
  name: 'routes',
  script({ tunnelled, tunnelDevices }) {
    const deviceTests = tunnelDevices.map((name) => `[ -e '/sys/class/net/${name}' ]`);
    return `if ${[tunnelled, ...deviceTests].join(' || ')}; then
  alone=
  for f in /usr/sbin/ip /usr/bin/ip /sbin/ip /bin/ip; do [ ! "$f" -ef /bin/busybox ] || alone=1; done
  for f in /sys/class/net/*/mtu; do
    d=\${f%/mtu}
    ! read -r v 2>/dev/null <"$f" || echo "mtu \${d##*/} $v"
  done
  [ -n "$alone" ] || ip -4 route show 2>/dev/null
fi
:`;
  },
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    const mtus = new Map(lines.flatMap(parseMtuLine));
    return lines.flatMap((line) => parseRouteLine(line, mtus));
  },
};

function parseMtuLine(line: string): [string, number][] {
  const [, device = '', mtu] = /^mtu (\S+) (\d+)$/.exec(line) ?? [];
  return mtu === undefined ? [] : [[device, Number(mtu)]];
}

/** Flags that `ip route` prints but does not accept as input. */
const DISPLAY_ONLY_FLAGS = new Set([
  'linkdown',
  'dead',
  'pervasive',
  'offload',
  'trap',
  'offload_failed',
  'unresolved',
]);

/** Skips multipath routes, and routes whose MTU the administrator has set. */
function parseRouteLine(line: string, mtus: ReadonlyMap<string, number>): RouteFact[] {
  if (!/^(default|[\d./]+) /.test(line) || / (mtu|nexthop) /.test(line)) return [];
  const device = / dev (\S+)/.exec(line)?.[1] ?? '';
  const mtu = mtus.get(device);
  if (mtu === undefined) return [];
  const advmss = / advmss (\d+)/.exec(line)?.[1];
  const words = line.replace(/ advmss \d+/, '').split(/\s+/).filter((word) => word !== '' && !DISPLAY_ONLY_FLAGS.has(word)); // biome-ignore format: one line
  return [{ words, device, mtu, advmss: advmss === undefined ? null : Number(advmss) }];
}
