/** Sends the data of a TCP check on a connected stream and waits for the expected reply. Used for both TCP and TLS. */
import { formatBytes } from '../../../model/config/check-kinds.ts';
import type { Bytes, CheckKind } from '../../../model/config/health-check.ts';
import type { SecretSource } from '../../../model/config/secret-source.ts';
import type { ProbeConnection } from '../../kernel/raw-tcp-connection.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { type Attempt, describeTarget } from './probe-attempt.ts';

export type TcpCheck = Extract<CheckKind, { kind: 'tcp' }>;

/** The expected bytes must be within this many bytes from the start of the reply. */
const MAX_REPLY_BYTES = 65_536;
/** How many bytes of a reply an error message shows. */
const MAX_SHOWN_BYTES = 80;
/** A piece of a secret is masked from this length on, because a server may echo only a part of the request. */
const MIN_MASKED_BYTES = 4;

export function exchangeBytes(spec: ProbeSpec, check: TcpCheck, stream: ProbeConnection, attempt: Attempt): void {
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
