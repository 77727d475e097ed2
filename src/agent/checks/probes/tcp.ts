/** The TCP probe passes if the target accepts a connection. It can also require a TLS handshake and a reply. */

import type { Address } from '../../../model/address.ts';
import { type Bytes, formatBytes } from '../../../model/config/checks/tcp.ts';
import type { CheckKind } from '../../../model/config/health-check.ts';
import type { SecretSource } from '../../../model/config/secret-source.ts';
import type { ProbeConnection } from '../../kernel/raw-tcp-connection.ts';
import type { TcpConnector } from '../../kernel/tcp-connector.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { type Attempt, describeTarget, runAttempt } from './probe-attempt.ts';
import { formatSocketError, withRawConnection } from './tcp-connection.ts';
import { withTlsConnection } from './tls-connection.ts';

export function runTcpProbe(
  spec: ProbeSpec,
  check: TcpCheck,
  connector: TcpConnector,
  signal: AbortSignal,
): Promise<ProbeResult> {
  if (check.tls !== undefined)
    return withTlsConnection(spec, { ...check.tls, protocols: [] }, connector, signal, (tls, attempt) =>
      exchangeBytes(spec, check, tls, attempt),
    );
  if (check.expect === undefined) return connectOnly(spec, connector, signal);
  return withRawConnection(spec, connector, signal, (attempt) => exchangeBytes(spec, check, attempt.socket, attempt));
}

function connectOnly(spec: ProbeSpec, connector: TcpConnector, signal: AbortSignal): Promise<ProbeResult> {
  const { address, port, check } = spec;
  const { from, mark } = check.target;
  return runAttempt(spec, signal, (current) => {
    current.stage = 'while connecting';
    const pending = connector.connectOnly(
      { address: address as Address, port, from, mark },
      {
        onConnected: () => current.settle(),
        onError: (code, isUnsent) => {
          // A role check without a request asks whether the port is open.
          if (check.role && code === 'ECONNREFUSED') current.isDenial = true;
          current.settle(formatSocketError(spec, { code }, current.stage), isUnsent);
        },
      },
    );
    return () => pending.close();
  });
}

export type TcpCheck = Extract<CheckKind, { kind: 'tcp' }>;

/** The expected bytes must be within this many bytes from the start of the reply. */
const MAX_REPLY_BYTES = 65_536;
/** How many bytes of a reply an error message shows. */
const MAX_SHOWN_BYTES = 80;
/** A piece of a secret is masked from this length on, because a server may echo only a part of the request. */
const MIN_MASKED_BYTES = 4;

function exchangeBytes(spec: ProbeSpec, check: TcpCheck, stream: ProbeConnection, attempt: Attempt): void {
  const { send = [], expect } = check;
  if (expect === undefined) {
    attempt.settle();
    return;
  }
  const expected = toBuffer(expect);
  const secrets = send.filter((part) => typeof part === 'object' && 'source' in part).map(toBuffer);
  let reply = Buffer.alloc(0);
  attempt.stage = `connected, waiting for ${formatBytes(expect)}`;
  stream.on('data', (data: Buffer) => {
    reply = Buffer.concat([reply, data], Math.min(reply.length + data.length, MAX_REPLY_BYTES));
    if (reply.includes(expected)) return attempt.settle();
    attempt.isDenial = true;
    attempt.stage = `expected ${formatBytes(expect)}, received ${formatReply(reply, secrets)}`;
    if (reply.length === MAX_REPLY_BYTES)
      attempt.settle(`${describeTarget(spec)} sent ${MAX_REPLY_BYTES} bytes without a match (${attempt.stage})`);
  });
  stream.on('end', () => attempt.settle(`${describeTarget(spec)} closed the connection (${attempt.stage})`));
  if (send.length > 0) stream.write(Buffer.concat(send.map(toBuffer)));
}

function toBuffer(part: Bytes | SecretSource): Buffer {
  if (typeof part === 'string') return Buffer.from(part);
  return 'hex' in part ? Buffer.from(part.hex, 'hex') : Buffer.from(part.value);
}

/** Quotes the start of a reply, with escapes for all bytes that are not printable ASCII. */
function formatReply(reply: Buffer, secrets: readonly Buffer[]): string {
  const shown = Buffer.from(reply.subarray(0, MAX_SHOWN_BYTES));
  for (const secret of secrets) {
    const length = Math.min(secret.length, MIN_MASKED_BYTES);
    for (let at = 0; at < shown.length && at + length <= reply.length; at++)
      if (secret.includes(reply.subarray(at, at + length))) shown.fill('*', at, Math.min(at + length, shown.length));
  }
  const text = JSON.stringify(shown.toString('latin1').replaceAll(/\*{4,}/g, '***'));
  const escaped = text.replaceAll(/[^ -~]/g, (byte) => `\\u00${byte.charCodeAt(0).toString(16)}`);
  return `${escaped}${reply.length > MAX_SHOWN_BYTES ? '…' : ''}`;
}
