import { createServer, type Socket } from 'node:net';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { ProbeResult } from '../../../../src/agent/checks/health/check-state.ts';
import { createProbeFactory } from '../../../../src/agent/checks/probes/probe-factory.ts';
import { internetChecksum } from '../../../../src/agent/wire/checksum.ts';
import type { CheckConfig } from '../../../../src/model/config/health-check.ts';
import { type FakeAnswer, FakeProbeSockets } from '../../kernel/fakes/fake-probe-sockets.ts';
import { FakeTcpConnector } from '../../kernel/fakes/fake-tcp-connector.ts';
import { LoopbackServers } from './loopback-servers.ts';
import { buildCheck, buildSpec } from './probe-builders.ts';

const hex = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text.replaceAll(' ', ''), 'hex'));
const runScript = () => Promise.resolve({ exitCode: 0, problem: undefined });

function runProbe(
  check: CheckConfig,
  answer: (request: Uint8Array) => FakeAnswer,
  { address = '127.0.0.1', port = 5353, sockets = new FakeProbeSockets(answer) } = {},
): Promise<ProbeResult> {
  return createProbeFactory({ sockets, streams: new FakeTcpConnector(), runScript })(buildSpec(check, port, address))(
    new AbortController().signal,
  );
}

const FAST = { timeoutMs: 100 };
const failing = (error: RegExp) => ({ ok: false, error: expect.stringMatching(error) });

describe('udp', () => {
  const check = (expectHex: string | null) => buildCheck({ kind: 'udp', sendHex: '3031', expectHex }, FAST);

  it('sends its payload and passes a response that starts with the expected bytes', async () => {
    const seen: Uint8Array[] = [];
    const answer = (request: Uint8Array) => {
      seen.push(request);
      return [hex('323334')];
    };
    expect(await runProbe(check('3233'), answer)).toMatchObject({ ok: true });
    expect(seen.map((request) => Buffer.from(request).toString('hex'))).toEqual(['3031']);
  });

  it.each<[object, FakeAnswer, string]>([
    [{ requireReply: true }, [hex('')], 'passed'],
    [{ requireReply: true }, [], 'did not answer within 100 ms'],
    [{ maxReplyLength: 2 }, [], 'did not answer within 100 ms'],
    [{ minReplyLength: 2, maxReplyLength: 2 }, [hex('0102')], 'passed'],
    [{ minReplyLength: 2 }, [hex('01')], 'answered with 1 bytes, expected at least 2'],
    [{ maxReplyLength: 2 }, [hex('010203')], 'answered with 3 bytes, expected at most 2'],
    [{ expectHex: 'xx8x' }, [hex('0781')], 'passed'],
    [{ expectHex: 'xx8x' }, [hex('0701')], 'expected a response starting with 0xxx8x'],
    [{ expectHex: 'xxxx' }, [hex('07')], 'expected a response starting with 0xxxxx'],
  ])('applies %j to the reply %j', async (options, answer, outcome) => {
    const result = await runProbe({ ...check(null), ...options }, () => answer);
    expect(result.ok ? 'passed' : result.error).toContain(outcome);
  });

  it.each<[string, string | null, FakeAnswer]>([
    ['any response if `expect` is not set', null, [hex('00')]],
    ['an answer that is just long enough', '3233', [hex('3233')]],
  ])('passes %s', async (_title, expectHex, answer) => {
    expect(await runProbe(check(expectHex), () => answer)).toMatchObject({ ok: true });
  });

  it.each<[string, string | null, FakeAnswer, RegExp]>([
    ['a timeout if `expect` is set', '32', [], /^127\.0\.0\.1:5353 did not answer within 100 ms$/],
    [
      'an unexpected response',
      '32',
      [hex('33')],
      /^127\.0\.0\.1:5353 answered 0x33, expected a response starting with 0x32$/,
    ],
    ['an answer that is too short', '3233', [hex('32')], /answered 0x32, expected a response starting with 0x3233$/],
    ['an empty answer', '32', [hex('')], /answered an empty datagram, expected a response starting with 0x32/],
    [
      'a long unexpected response, which is shortened in the message',
      '32',
      [new Uint8Array(99)],
      /answered 0x(00){16}…, expected/,
    ],
    ['a closed port', null, 'ECONNREFUSED', /is not listening on this port \(ICMP port unreachable, ECONNREFUSED\)$/],
    ['an unreachable host', null, 'EHOSTUNREACH', /^127\.0\.0\.1:5353 is unreachable: no route, no ARP reply/],
    ['an error code without a specific message', null, 'EIO', /^127\.0\.0\.1:5353 failed: EIO$/],
  ])('fails on %s', async (_title, expectHex, answer, error) => {
    expect(await runProbe(check(expectHex), () => answer)).toMatchObject(failing(error));
  });

  it('passes without a response if none is expected, after waiting long enough to detect a dead host', async () => {
    vi.useFakeTimers();
    try {
      let result: ProbeResult | undefined;
      void runProbe(check(null), () => []).then((probeResult) => {
        result = probeResult;
      });
      await vi.advanceTimersByTimeAsync(3_500);
      expect(result).toBeUndefined();
      await vi.advanceTimersByTimeAsync(1_000);
      expect(result).toMatchObject({ ok: true });
    } finally {
      vi.useRealTimers();
    }
  });

  it('sends from the configured source address and port', async () => {
    const sockets = new FakeProbeSockets(() => [hex('32')]);
    const from = { address: '127.0.0.7', port: 99 };
    const whole = check('32');
    await runProbe({ ...whole, target: { ...whole.target, from } } as CheckConfig, () => [], { sockets });
    expect(sockets.peers).toEqual([{ kind: 'udp', address: '127.0.0.1', port: 5353, from, mark: null }]);
  });
});

/** Builds a response to a query, with the same ID and question and the given flags and records. */
function dnsAnswer(request: Uint8Array, flags: string, ...records: string[]): Uint8Array {
  const id = Buffer.from(request.subarray(0, 2)).toString('hex');
  const question = Buffer.from(request.subarray(12)).toString('hex');
  return hex(
    `${id} ${flags} 0001 ${records.length.toString(16).padStart(4, '0')} 0000 0000 ${question} ${records.join('')}`,
  );
}

const A = (bytes: string): string => `c00c 0001 0001 00000e10 0004 ${bytes}`;
const CNAME = 'c00c 0005 0001 00000e10 0002 c010';
/** The name has one label that contains a dot and a backslash, followed by `example`. */
const PTR = 'c00c 000c 0001 00000e10 0008 05 612e625c63 c010';
const MX = 'c00c 000f 0001 00000e10 0009 000a 04 4d61696c c010';
const TXT = 'c00c 0010 0001 00000e10 0004 01 61 01 62';

describe('dns', () => {
  const check = (type = 'A', wanted: string | null = null) =>
    buildCheck({ kind: 'dns', name: 'WWW.example.', type, expect: wanted }, FAST);

  it.each<[string, string, string | null, (request: Uint8Array) => Uint8Array[]]>([
    ['an answer', 'A', null, (request) => [dnsAnswer(request, '8180', A('c0000201'))]],
    ['an empty answer without an error', 'A', null, (request) => [dnsAnswer(request, '8180')]],
    ['a truncated answer', 'A', null, (request) => [dnsAnswer(request, '8380')]],
    ['the address', 'A', '192.0.2.1', (request) => [dnsAnswer(request, '8180', A('c0000207'), A('c0000201'))]],
    ['the address after a CNAME', 'A', '192.0.2.1', (request) => [dnsAnswer(request, '8180', CNAME, A('c0000201'))]],
    ['the address in a truncated answer', 'A', '192.0.2.1', (request) => [dnsAnswer(request, '8380', A('c0000201'))]],
    ['a name in different letter case', 'CNAME', 'Example.', (request) => [dnsAnswer(request, '8180', CNAME)]],
    ['a name with zone file escapes', 'PTR', 'a\\.b\\\\c.example', (query) => [dnsAnswer(query, '8180', PTR)]],
    ['a field of an MX', 'MX', 'mail.example', (request) => [dnsAnswer(request, '8180', MX)]],
    ['all fields of an MX', 'MX', '10  MAIL.example.', (request) => [dnsAnswer(request, '8180', MX)]],
    ['an answer after a junk datagram', 'A', null, (request) => [hex('00'), dnsAnswer(request, '8180')]],
    [
      'an answer after a corrupt datagram with another ID',
      'A',
      null,
      (request) => [Uint8Array.from([~request[0]! & 0xff, 1, 2]), dnsAnswer(request, '8180')],
    ],
    ['a TXT record with several strings', 'TXT', 'ab', (request) => [dnsAnswer(request, '8180', TXT)]],
    [
      'an answer after the response to another query',
      'A',
      null,
      (request) => [dnsAnswer(Uint8Array.from(request).fill(~request[0]!, 0, 1), '8182'), dnsAnswer(request, '8180')],
    ],
  ])('passes %s', async (_title, type, wanted, answer) => {
    expect(await runProbe(check(type, wanted), answer)).toMatchObject({ ok: true });
  });

  it.each<[string, string, string | null, (request: Uint8Array) => FakeAnswer, RegExp]>([
    ['NXDOMAIN', 'A', null, (request) => [dnsAnswer(request, '8183')], /^127\.0\.0\.1:5353 answered NXDOMAIN$/],
    ['SERVFAIL', 'A', null, (request) => [dnsAnswer(request, '8182')], /answered SERVFAIL$/],
    ['REFUSED', 'A', null, (request) => [dnsAnswer(request, '8185')], /answered REFUSED$/],
    ['FORMERR without the question', 'A', null, (request) => [formerr(request)], /answered FORMERR$/],
    [
      'an unknown response code',
      'A',
      null,
      (request) => [dnsAnswer(request, '8189')],
      /answered with response code 9$/,
    ],
    [
      'another address',
      'A',
      '192.0.2.1',
      (request) => [dnsAnswer(request, '8180', A('c0000207'))],
      /answered A 192\.0\.2\.7, expected 192\.0\.2\.1$/,
    ],
    [
      'many other addresses',
      'A',
      '192.0.2.1',
      (request) => [dnsAnswer(request, '8180', ...['02', '03', '04', '05'].map((last) => A(`c00002${last}`)))],
      /answered A 192\.0\.2\.2, 192\.0\.2\.3, 192\.0\.2\.4, …, expected/,
    ],
    [
      'no address',
      'A',
      '192.0.2.1',
      (request) => [dnsAnswer(request, '8180', CNAME)],
      /without a record of type A, expected/,
    ],
    ['a timeout', 'A', null, () => [], /did not answer within 100 ms$/],
    ['a malformed response', 'A', null, (request) => [request.subarray(0, 5)], /sent a malformed response: /],
    [
      'an echo of the query',
      'A',
      null,
      (request) => [request],
      /within 100 ms \(received DNS responses, but none matched the query\)$/,
    ],
    ['another id', 'A', null, otherId, /within 100 ms \(received DNS responses, but none matched the query\)$/],
    ['another name', 'A', null, otherName, /within 100 ms \(received DNS responses, but none matched the query\)$/],
    ['a closed port', 'A', null, () => 'ECONNREFUSED', /is not listening on this port/],
  ])('fails on %s', async (_title, type, wanted, answer, error) => {
    expect(await runProbe(check(type, wanted), answer)).toMatchObject(failing(error));
  });

  function formerr(request: Uint8Array): Uint8Array {
    return hex(`${Buffer.from(request.subarray(0, 2)).toString('hex')} 8181 0000 0000 0000 0000`);
  }

  function otherId(request: Uint8Array): Uint8Array[] {
    const other = dnsAnswer(request, '8180');
    other[0] = ~other[0]!;
    return [other];
  }

  function otherName(request: Uint8Array): Uint8Array[] {
    const other = dnsAnswer(request, '8180');
    other[13] = 'x'.charCodeAt(0);
    return [other];
  }

  it('uses a random ID for each query', async () => {
    const ids = new Set<number>();
    const answer = (request: Uint8Array) => {
      ids.add(request[0]! * 256 + request[1]!);
      return [dnsAnswer(request, '8180')];
    };
    for (let count = 0; count < 20; count++) await runProbe(check(), answer);
    expect(ids.size).toBeGreaterThan(15);
  });

  describe('retries over TCP after a truncated response', () => {
    const servers = new LoopbackServers();
    afterEach(() => servers.close());
    const truncated = (request: Uint8Array) => [dnsAnswer(request, '8380')];
    const overTcp = async (behave: (socket: Socket, question: Uint8Array) => void) => {
      const server = createServer((socket) => {
        servers.track(socket);
        socket.once('data', (data) => behave(socket, data.subarray(2)));
      });
      return runProbe(check('A', '192.0.2.1'), truncated, { port: await servers.listen(server) });
    };
    const framed = (message: Uint8Array): Buffer => {
      const length = Buffer.alloc(2);
      length.writeUInt16BE(message.length);
      return Buffer.concat([length, message]);
    };

    it('and passes if the expected record arrives, even in fragments', async () => {
      const result = await overTcp((socket, question) => {
        const whole = framed(dnsAnswer(question, '8180', A('c0000201')));
        socket.setNoDelay(true).write(whole.subarray(0, 1));
        setTimeout(() => socket.write(whole.subarray(1)), 10);
      });
      expect(result).toMatchObject({ ok: true });
    });

    it.each<[string, (socket: Socket, question: Uint8Array) => void, RegExp]>([
      [
        'the response is for another query',
        (socket, request) =>
          socket.write(
            framed(
              dnsAnswer(
                request.map((byte) => ~byte),
                '8180',
              ),
            ),
          ),
        /answered a different query/,
      ],
      [
        'the expected record is missing',
        (socket, request) => socket.write(framed(dnsAnswer(request, '8180'))),
        /without a record of type A/,
      ],
      [
        'the server does not respond over TCP',
        () => {},
        /within \d+ ms \(retrying over TCP after a truncated UDP response\)$/,
      ],
      ['the server closes the TCP connection', (socket) => socket.end(), /closed the connection \(retrying over TCP/],
    ])('and fails when %s', async (_title, behave, error) => {
      expect(await overTcp(behave)).toMatchObject(failing(error));
    });

    it('and fails when the TCP port is closed', async () => {
      const port = await servers.serve(() => {});
      await servers.close();
      expect(await runProbe(check('A', '192.0.2.1'), truncated, { port })).toMatchObject(
        failing(/refused the connection/),
      );
    });
  });
});

describe('ping', () => {
  const check = buildCheck({ kind: 'ping' }, FAST);

  /** Builds the IPv4 echo reply that a host would send. */
  function reply(request: Uint8Array): Uint8Array {
    const bytes = Uint8Array.from(request);
    bytes.set([0, 0, 0, 0]);
    const sum = internetChecksum(bytes);
    bytes.set([sum >> 8, sum & 0xff], 2);
    return bytes;
  }

  it('passes on a matching reply, and uses no port', async () => {
    const sockets = new FakeProbeSockets((request) => [reply(request)]);
    expect(await runProbe(check, () => [], { sockets, port: 0 })).toMatchObject({ ok: true });
    expect(sockets.peers).toEqual([{ kind: 'echo', address: '127.0.0.1', port: 0, from: null, mark: null }]);
  });

  it('passes a reply over IPv6', async () => {
    const answer = (request: Uint8Array) => [Uint8Array.from(request).fill(129, 0, 1)];
    expect(await runProbe(check, answer, { address: '::1', port: 0 })).toMatchObject({ ok: true });
  });

  it.each<[string, (request: Uint8Array) => FakeAnswer, RegExp]>([
    ['a timeout', () => [], /^127\.0\.0\.1 did not answer within 100 ms$/],
    [
      'replies to other pings',
      (request) => [reply(Uint8Array.from(request).fill(1, 20, 40))],
      /did not answer within 100 ms$/,
    ],
    [
      'a damaged reply',
      (request) => [reply(request).map((byte, index) => (index === 30 ? ~byte : byte))],
      /did not answer within 100 ms$/,
    ],
    ['an unreachable host', () => 'EHOSTUNREACH', /^127\.0\.0\.1 is unreachable: /],
  ])('fails on %s', async (_title, answer, error) => {
    expect(await runProbe(check, answer, { port: 0 })).toMatchObject(failing(error));
  });
});
