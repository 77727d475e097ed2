/**
 * The UDP probe sends one datagram and checks the response. Without `expect`, any response passes. The probe also
 * passes if no response arrives, because many UDP servers ignore unknown requests. Only an ICMP error shows that
 * nothing is listening.
 *
 * Without `expect`, the probe waits at least as long as the kernel needs to declare a host unreachable (three ARP or
 * neighbour discovery requests, one second apart). With a shorter wait, a dead host would never be detected.
 */
import type { CheckKind } from '../../../model/config/health-check.ts';
import type { ProbeSockets } from '../../kernel/probe-sockets.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { exchangeDatagrams } from './datagram-exchange.ts';
import { describeTarget } from './probe-attempt.ts';

type UdpCheck = Extract<CheckKind, { kind: 'udp' }>;

const MIN_SILENCE_MS = 4_000;
/** How many bytes of a response an error message shows. */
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
          `${describeTarget(spec)} answered ${formatBytes(bytes)}, expected a response starting with ${formatBytes(expected)}`,
        );
    },
  });
}

function formatBytes(bytes: Uint8Array): string {
  if (bytes.length === 0) return 'an empty datagram';
  const hex = Buffer.from(bytes.subarray(0, MAX_SHOWN_BYTES)).toString('hex');
  return `0x${hex}${bytes.length > MAX_SHOWN_BYTES ? '…' : ''}`;
}
