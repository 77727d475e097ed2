/**
 * The UDP probe sends one datagram and checks the response. Unless the check requires a reply, the probe also passes if
 * no response arrives, because many UDP servers ignore unknown requests. Only an ICMP error then shows that nothing is
 * listening.
 */

import { acceptsSilence, type CheckKind } from '../../../model/config/health-check.ts';
import type { ProbeSockets } from '../../kernel/probe-sockets.ts';
import type { ProbeResult } from '../health/check-state.ts';
import { getProbeTimeoutMs } from '../health/probe-deadline.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { exchangeDatagrams } from './datagram-exchange.ts';
import { describeTarget } from './probe-attempt.ts';

type UdpCheck = Extract<CheckKind, { kind: 'udp' }>;

/** How many bytes of a response an error message shows. */
const MAX_SHOWN_BYTES = 16;

export function runUdpProbe(
  spec: ProbeSpec,
  check: UdpCheck,
  sockets: ProbeSockets,
  signal: AbortSignal,
): Promise<ProbeResult> {
  const passesOnTimeout = acceptsSilence(check);
  const timeoutMs = getProbeTimeoutMs(spec);
  return exchangeDatagrams({ ...spec, timing: { ...spec.timing, timeoutMs } }, sockets, signal, {
    kind: 'udp',
    request: Buffer.from(check.sendHex, 'hex'),
    passesOnTimeout,
    onData: (bytes, attempt) => {
      const mismatch = findMismatch(check, Buffer.from(bytes));
      attempt.isDenial = true;
      attempt.settle(mismatch && `${describeTarget(spec)} answered ${mismatch}`);
    },
  });
}

function findMismatch({ expectHex, minReplyLength, maxReplyLength }: UdpCheck, reply: Buffer): string | undefined {
  const hex = reply.toString('hex');
  if (expectHex !== null && !startsWith(hex, expectHex.toLowerCase()))
    return `${formatHex(hex)}, expected a response starting with ${formatHex(expectHex)}`;
  if (reply.length < (minReplyLength ?? 0)) return `with ${reply.length} bytes, expected at least ${minReplyLength}`;
  if (reply.length > (maxReplyLength ?? reply.length))
    return `with ${reply.length} bytes, expected at most ${maxReplyLength}`;
  return undefined;
}

function startsWith(hex: string, pattern: string): boolean {
  return hex.length >= pattern.length && [...pattern].every((digit, at) => digit === 'x' || digit === hex[at]);
}

function formatHex(hex: string): string {
  if (hex === '') return 'an empty datagram';
  return `0x${hex.slice(0, 2 * MAX_SHOWN_BYTES)}${hex.length > 2 * MAX_SHOWN_BYTES ? '…' : ''}`;
}
