/** Reads a sample of the TCP entries in a director's IPVS connection table (net/netfilter/ipvs/ip_vs_conn.c). */
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

/** Addresses are in the hexadecimal notation of /proc/net/ip_vs_conn. */
export interface SampledConnection {
  readonly client: string;
  readonly vip: string;
  readonly port: number;
  readonly realserver: string;
  /** Whether the client's last SYN is more than a second old and the handshake is still not complete. */
  readonly isStalled: boolean;
}

/**
 * The maximum number of entries that are read, because older kernels need quadratic time to list the whole table. The
 * entries are listed in hash order, so the first ones are a random sample.
 */
const SAMPLE_SIZE = 2_000;
/** The lifetime of an entry in the state SYN_RECV, which every SYN restarts (ip_vs_proto_tcp.c). */
const SYN_RECV_TIMEOUT_SECONDS = 60;

export const handshakeSampleFact: Fact<null, readonly SampledConnection[]> = {
  name: 'connection sample',
  script: () => `head -n ${SAMPLE_SIZE} /proc/net/ip_vs_conn 2>/dev/null || :`,
  parse: (printed) =>
    splitNonEmptyLines(printed).flatMap((line) => {
      const [protocol, client = '', , vip = '', port = '', realserver = '', , state, expires] = line.split(/ +/);
      if (protocol !== 'TCP' || state === 'NONE' || state === 'ASSURED') return []; // those are persistence templates
      const isStalled = state === 'SYN_RECV' && Number(expires) < SYN_RECV_TIMEOUT_SECONDS - 1;
      return [{ client, vip, port: Number.parseInt(port, 16), realserver, isStalled }];
    }),
};
