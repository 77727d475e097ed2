/** Reads the TCP handshakes in a director's IPVS connection table (net/netfilter/ipvs/ip_vs_conn.c). */
import { buildTableSummary, hasTimedOut } from './connection-table.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

/** Entries that agree in all other fields. Addresses are in the hexadecimal notation of /proc/net/ip_vs_conn. */
export interface EntryGroup {
  readonly vip: string;
  readonly port: number;
  readonly realserver: string;
  readonly state: string;
  /** The remaining lifetime. For states other than SYN_RECV, the longest one in the group. */
  readonly expiresSeconds: number;
  readonly count: number;
}

export interface HandshakeQuery {
  /** The client addresses to leave out, in the notation of the table. */
  readonly ignored: readonly string[];
  /** Whether to read the whole table. */
  readonly isComplete: boolean;
  readonly delaySeconds?: number;
}

/**
 * The number of entries in a sample, because older kernels need quadratic time to list the whole table. The entries are
 * listed in hash order, so the first ones are a random sample.
 */
const SAMPLE_SIZE = 2_000;
const MAX_SECONDS = { sample: 3, complete: 10 } as const;

/** The source ports of the test connections of `doctor`, which must not count as served clients. */
export const TEST_CONNECTION_PORTS = { first: 0xf000, count: 0x100 } as const;

/** NONE and ASSURED are the states of persistence templates. */
const GROUP_ENTRIES = `$1 == "TCP" && $8 != "NONE" && $8 != "ASSURED" && $3 !~ /^F0/ && !index(ignored, " " $2 " ") {
  key = $4 " " $5 " " $6 " " $8 " " ($8 == "SYN_RECV" ? $9 : "-")
  count[key]++
  if ($9 + 0 >= most[key] + 0) most[key] = $9
}
NR == limit { exit }
END { for (key in count) print key, most[key], count[key] }`;

/** The result is null if the table could not be read in time. */
export const handshakeSampleFact: Fact<HandshakeQuery, readonly EntryGroup[] | null> = {
  name: 'connection sample',
  script({ ignored, isComplete, delaySeconds }) {
    const program = `-v limit=${isComplete ? 0 : SAMPLE_SIZE} -v ignored=' ${ignored.join(' ')} ' '${GROUP_ENTRIES}'`;
    const read = buildTableSummary(program, isComplete ? MAX_SECONDS.complete : MAX_SECONDS.sample);
    return delaySeconds ? `sleep ${delaySeconds}; ${read}` : read;
  },
  parse: (printed) =>
    hasTimedOut(printed)
      ? null
      : splitNonEmptyLines(printed).map((line) => {
          const [vip = '', port = '', realserver = '', state = '', , expires, count] = line.split(' ');
          return {
            vip,
            port: Number.parseInt(port, 16),
            realserver,
            state,
            expiresSeconds: Number(expires),
            count: Number(count),
          };
        }),
};
