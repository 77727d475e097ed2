/**
 * The DNS probe sends one query over UDP. A truncated response (TC, RFC 1035 section 4.2.1) passes if it already
 * satisfies the check. Otherwise the probe retries over TCP within the remaining timeout, as resolvers do.
 */
import { randomInt } from 'node:crypto';
import type { ProbeSockets } from '../../kernel/probe-sockets.ts';
import type { TcpConnector } from '../../kernel/tcp-connector.ts';
import { MalformedError } from '../../wire/byte-cursor.ts';
import { type DnsAnswer, decodeAnswer, encodeQuery } from '../../wire/dns.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { exchangeDatagrams } from './datagram-exchange.ts';
import { type DnsCheck, findAnswerProblem, isAnswerTo } from './dns-answer.ts';
import { type Attempt, describeTarget } from './probe-attempt.ts';
import { type RawAttempt, withRawConnection } from './tcp-connection.ts';

export async function runDnsProbe(
  spec: ProbeSpec,
  check: DnsCheck,
  { sockets, streams }: { readonly sockets: ProbeSockets; readonly streams: TcpConnector },
  signal: AbortSignal,
): Promise<ProbeResult> {
  const query = buildQuery(check);
  let isTruncated = false;
  const result = await exchangeDatagrams(spec, sockets, signal, {
    kind: 'udp',
    request: query.bytes,
    onData: (bytes, current) => {
      evaluateResponse(spec, query, bytes, current, (answer) => {
        isTruncated = answer.isTruncated;
      });
    },
  });
  if (result.ok || !isTruncated) return result;
  const timeoutMs = Math.max(1, spec.timing.timeoutMs - result.latencyMs);
  const retrySpec = { ...spec, timing: { ...spec.timing, timeoutMs: Math.ceil(timeoutMs) } };
  const retry = await withRawConnection(retrySpec, streams, signal, (attempt) =>
    queryOverTcp(retrySpec, buildQuery(check), attempt),
  );
  return { ...retry, latencyMs: result.latencyMs + retry.latencyMs };
}

interface Query {
  readonly check: DnsCheck;
  readonly id: number;
  readonly bytes: Uint8Array;
}

function buildQuery(check: DnsCheck): Query {
  const id = randomInt(0x1_0000);
  return { check, id, bytes: encodeQuery(id, { name: check.name, type: check.type }) };
}

/**
 * Evaluates a DNS response against the check. Responses to other queries, such as a late response to an earlier probe,
 * are ignored.
 */
function evaluateResponse(
  spec: ProbeSpec,
  { check, id }: Query,
  bytes: Uint8Array,
  current: Attempt,
  onMismatch: (answer: DnsAnswer) => void = () => {},
): void {
  if (bytes.length < 2 || Buffer.from(bytes).readUInt16BE() !== id) {
    current.stage = 'received DNS responses, but none matched the query';
    return;
  }
  try {
    const answer = decodeAnswer(bytes);
    if (!isAnswerTo(answer, id, check)) {
      current.stage = 'received DNS responses, but none matched the query';
      return;
    }
    const problem = findAnswerProblem(answer, check);
    if (problem !== undefined) onMismatch(answer);
    current.settle(problem === undefined ? undefined : `${describeTarget(spec)} ${problem}`);
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    current.settle(`${describeTarget(spec)} sent a malformed response: ${error.message}`);
  }
}

/**
 * Sends the DNS query over TCP and reads the response. Over TCP, each message has a two-byte length prefix (RFC 1035
 * section 4.2.2).
 */
function queryOverTcp(spec: ProbeSpec, query: Query, attempt: RawAttempt): void {
  const { socket } = attempt;
  const [header, parts] = [Buffer.alloc(2), [] as Buffer[]];
  header.writeUInt16BE(query.bytes.length);
  attempt.stage = 'retrying over TCP after a truncated UDP response';
  socket.on('data', (data: Buffer) => {
    parts.push(data);
    const all = Buffer.concat(parts);
    if (all.length < 2 || all.length < 2 + all.readUInt16BE()) return;
    evaluateResponse(spec, query, all.subarray(2, 2 + all.readUInt16BE()), attempt);
    attempt.settle(`${describeTarget(spec)} answered a different query (${attempt.stage})`); // No effect if the response has settled it.
  });
  socket.on('end', () => attempt.settle(`${describeTarget(spec)} closed the connection (${attempt.stage})`));
  socket.write(Buffer.concat([header, query.bytes]));
}
