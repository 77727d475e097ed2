/** Reads the IPVS table of a director that has no agent, as ipvsadm rules. */
import { type Address, addressFromBytes, formatEndpoint, getFamily, parseAddress } from '../../../model/address.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

export interface IpvsRules {
  /** The table in the format of `ipvsadm -Sn`. */
  readonly text: string;
  /**
   * False if ipvsadm is not installed. The rules then come from /proc/net/ip_vs, and lack the persistence timeout and
   * netmask, scheduler flags, thresholds and tunnel settings.
   */
  readonly isComplete: boolean;
}

const PROC_HEADER = 'IP Virtual Server';

/** ipvsadm runs only if IPVS is loaded, because it would load the module. */
export const ipvsRulesFact: Fact<null, IpvsRules> = {
  name: 'ipvs',
  script: () => `if [ ! -r /proc/net/ip_vs ]; then :
elif command -v ipvsadm >/dev/null && ipvsadm -Sn 2>/dev/null; then :
else cat /proc/net/ip_vs; fi
:`,
  parse: (printed) =>
    printed.startsWith(PROC_HEADER)
      ? { text: convertProcListing(printed), isComplete: false }
      : { text: printed, isComplete: true },
};

const SERVICE_OPTIONS: Readonly<Record<string, string>> = { TCP: '-t', UDP: '-u', SCTP: '--sctp-service' };
const MODE_OPTIONS: Readonly<Record<string, string>> = { Route: '-g', Local: '-g', Masq: '-m', Tunnel: '-i' };

/** Converts /proc/net/ip_vs (net/netfilter/ipvs/ip_vs_ctl.c, ip_vs_info_seq_show), which has hexadecimal numbers. */
function convertProcListing(printed: string): string {
  const blocks = printed.split(/^(?=(?:TCP|UDP|SCTP|FWM) )/m).slice(1);
  return blocks
    .flatMap((block) => {
      const [head = [], ...rows] = splitNonEmptyLines(block).map((line) => line.trim().split(/\s+/));
      const [kind = '', name = '', scheduler, ...flags] = head;
      // The listing does not give the address family of a mark, so the realservers decide.
      const isV6 = rows.some(([, endpoint = '']) => getFamily(parseEndpoint(endpoint).address) === 6);
      const service =
        kind === 'FWM'
          ? `-f ${Number.parseInt(name, 16)}${isV6 ? ' -6' : ''}`
          : `${SERVICE_OPTIONS[kind]} ${convertEndpoint(name)}`;
      const options = `${flags.includes('ops') ? ' -o' : ''}${flags.includes('persistent') ? ' -p' : ''}`;
      return [
        `-A ${service} -s ${scheduler}${options}\n`,
        ...rows.map(
          ([, endpoint = '', mode = '', weight]) =>
            `-a ${service} -r ${convertEndpoint(endpoint)} ${MODE_OPTIONS[mode]} -w ${weight}\n`,
        ),
      ];
    })
    .join('');
}

function convertEndpoint(text: string): string {
  const { address, port } = parseEndpoint(text);
  return formatEndpoint(address, port);
}

function parseEndpoint(text: string): { readonly address: Address; readonly port: number } {
  const [, host = '', port = ''] = /^\[?(.*?)\]?:(\w+)$/.exec(text) ?? [];
  const bytes = Uint8Array.from({ length: 4 }, (_, index) => Number.parseInt(host.slice(2 * index, 2 * index + 2), 16));
  return {
    address: (host.includes(':') && parseAddress(host)) || addressFromBytes(bytes),
    port: Number.parseInt(port, 16),
  };
}
