/** Reads a realserver's GUE ports and the lvsctl GRE device, if the module or device exists. */
import { type Address, parseAddress } from '../../../model/address.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

export interface TunnelFacts {
  readonly guePorts: readonly number[];
  /** The settings of lvsctl's GRE device. null if the device does not exist or is a different kind of tunnel. */
  readonly gre: { readonly local: Address; readonly checksum: boolean; readonly isUp: boolean } | null;
}

export const tunnelsFact: Fact<{ readonly greDevice: string }, TunnelFacts> = {
  name: 'tunnels',
  script: ({ greDevice }) => `[ ! -d /sys/module/fou ] || ip fou show 2>/dev/null
[ ! -e '/sys/class/net/${greDevice}' ] || ip -o -d link show dev '${greDevice}' 2>/dev/null
:`,
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    return {
      guePorts: lines.flatMap(parseGuePort),
      gre: lines.map(parseGreDevice).find((device) => device !== null) ?? null,
    };
  },
};

/** Parses a line such as `port 6080 gue`. Lines for IPv6 ports, which continue with `-6` or an address, are ignored. */
function parseGuePort(line: string): number[] {
  const [, port] = /^port (\d+) gue\s*$/.exec(line) ?? [];
  return port === undefined ? [] : [Number(port)];
}

/**
 * Parses `7: lvs-gre@NONE: <NOARP,UP,LOWER_UP> mtu … gre remote any local 10.0.0.21 ttl inherit nopmtudisc icsum …`.
 */
function parseGreDevice(line: string): TunnelFacts['gre'] {
  const [, flags = '', text = '', options = ''] =
    /^\d+: \S+ <([^>]*)>.* gre remote any local (\S+) (.*)$/.exec(line) ?? [];
  const local = parseAddress(text);
  if (local === undefined) return null;
  const words = options.split(/\s+/);
  return { local, checksum: words.includes('icsum') || words.includes('csum'), isUp: flags.split(',').includes('UP') };
}
