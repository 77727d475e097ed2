/**
 * A datagram, and what comes back. Without `expect` any answer passes, and so does silence: much that speaks UDP answers to
 * nothing that it does not know, and only an ICMP error says that nobody is there. Silence has to last until the kernel has given
 * up a host that is gone (three questions by ARP or neighbour discovery, a second each), or none would ever be found gone.
 */
import type { CheckKind } from '../../../model/config/virtual-service.ts';
import type { ProbeSockets } from '../../kernel/probe-sockets.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probe-plan.ts';
import { describeTarget } from './attempt.ts';
import { exchangeDatagrams } from './datagram-exchange.ts';

type UdpCheck = Extract<CheckKind, { kind: 'udp' }>;

const MIN_SILENCE_MS = 4_000;
/** Bytes of an answer that stand in an error. */
const MAX_SHOWN_BYTES = 16;

export function runUdpProbe(
  spec: ProbeSpec,
  { sendHex, expectHex }: UdpCheck,
  sockets: ProbeSockets,
  signal: AbortSignal,
): Promise<ProbeResult> {
  const expected = expectHex === null ? null : Buffer.from(expectHex, 'hex');
  const timeoutMs = Math.max(spec.timing.timeoutMs, expected === null ? MIN_SILENCE_MS : 0);
  return exchangeDatagrams({ ...spec, timing: { ...spec.timing, timeoutMs } }, sockets, signal, {
    kind: 'udp',
    request: Buffer.from(sendHex, 'hex'),
    passesOnTimeout: expected === null,
    onData: (bytes, { settle }) => {
      if (expected === null || expected.equals(bytes.subarray(0, expected.length))) settle();
      else
        settle(
          `${describeTarget(spec)} answered ${formatBytes(bytes)}, expected ${formatBytes(expected)} at the beginning`,
        );
    },
  });
}

function formatBytes(bytes: Uint8Array): string {
  if (bytes.length === 0) return 'an empty datagram';
  const hex = Buffer.from(bytes.subarray(0, MAX_SHOWN_BYTES)).toString('hex');
  return `0x${hex}${bytes.length > MAX_SHOWN_BYTES ? '…' : ''}`;
}
