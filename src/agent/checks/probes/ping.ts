/** The ping probe: sends an ICMP echo request (RFC 792, RFC 4443 section 4.1) and waits for the reply. */
import { randomBytes, randomInt } from 'node:crypto';
import { type Address, getFamily } from '../../../model/address.ts';
import type { ProbeSockets } from '../../kernel/probe-sockets.ts';
import { encodeEchoRequest, parseEchoReply } from '../../wire/icmp-echo.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { exchangeDatagrams } from './datagram-exchange.ts';

/**
 * The payload size of an echo request, the same as in ping(8). The payload is random, so that the reply to this probe
 * can be distinguished from the replies to concurrent pings.
 */
const PAYLOAD_BYTES = 56;

export function runPingProbe(spec: ProbeSpec, sockets: ProbeSockets, signal: AbortSignal): Promise<ProbeResult> {
  const family = getFamily(spec.address as Address);
  const sent = { id: randomInt(0x1_0000), sequence: 1, payload: randomBytes(PAYLOAD_BYTES) };
  return exchangeDatagrams(spec, sockets, signal, {
    kind: 'echo',
    request: encodeEchoRequest(family, sent),
    onData: (message, { settle }) => {
      const reply = parseEchoReply(family, message);
      if (reply?.id === sent.id && reply.sequence === sent.sequence && sent.payload.equals(reply.payload)) settle();
    },
  });
}
