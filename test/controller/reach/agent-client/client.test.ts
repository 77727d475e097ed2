import { createServer as createHttpServer, type RequestListener } from 'node:http';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { type Duplex, PassThrough } from 'node:stream';
import { afterEach, describe, expect, it } from 'vitest';
import { AgentFailure } from '../../../../src/controller/reach/agent-client/agent-failure.ts';
import { createAgentClient, createDialer, type Dial } from '../../../../src/controller/reach/agent-client/client.ts';
import type { AgentState } from '../../../../src/model/status/agent-state.ts';

const STATE: AgentState = {
  schema: 1,
  cluster: 'c',
  director: 'lb1',
  at: 1,
  release: 'r',
  version: 'v',
  startedAt: 0,
  config: { hash: 'h', generation: 1, error: null },
  vrrp: { alive: true, latenessMs: { last: 0, worst: 0 }, instances: [] },
  ipvs: { inSync: true, error: null, leaving: [], services: [] },
  checks: [],
  overrides: [],
  alarms: [],
};

const cleanups: (() => void)[] = [];

afterEach(() => {
  for (const end of cleanups.splice(0)) end();
});

function listen(server: Server): Promise<Dial> {
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => sockets.add(socket.on('error', () => {})));
  cleanups.push(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return new Promise((resolve) => {
    server.listen(0, '127.0.0.1', () =>
      resolve(async () => connect((server.address() as AddressInfo).port, '127.0.0.1')),
    );
  });
}

const startHttpAgent = (listener: RequestListener): Promise<Dial> => listen(createHttpServer(listener));

/** Responds to any request with this raw text, then closes the connection unless `end` is false. */
const startRawAgent = (text: string, end = true): Promise<Dial> =>
  listen(
    createServer((socket) => {
      socket.once('data', () => {
        socket.write(text);
        if (end) socket.end();
      });
    }),
  );

async function expectAgentFailure(work: Promise<unknown>): Promise<AgentFailure> {
  const error = await work.catch((reason: unknown) => reason);
  expect(error).toBeInstanceOf(AgentFailure);
  return error as AgentFailure;
}

describe('agent requests', () => {
  it('sends the method, path and body, and returns the status and JSON', async () => {
    const dial = await startHttpAgent((request, response) => {
      const chunks: Buffer[] = [];
      request.on('data', (chunk) => chunks.push(chunk));
      request.on('end', () => {
        response.statusCode = 202;
        response.end(JSON.stringify([request.method, request.url, JSON.parse(Buffer.concat(chunks).toString())]));
      });
    });
    const answer = await createAgentClient('lb1', dial).request('PUT', '/v1/config?x=1', { name: 'é' });
    expect(answer).toEqual({ status: 202, json: ['PUT', '/v1/config?x=1', { name: 'é' }] });
  });

  it('accepts a response without a body', async () => {
    const dial = await startHttpAgent((_request, response) => response.writeHead(204).end());
    expect(await createAgentClient('lb1', dial).request('POST', '/v1/yield')).toEqual({ status: 204, json: undefined });
  });

  it('validates the state against its schema', async () => {
    const good = await startHttpAgent((_request, response) =>
      response.end(JSON.stringify({ ...STATE, added: 'later' })),
    );
    expect(await createAgentClient('lb1', good).state()).toEqual(STATE);
    const bad = await startHttpAgent((_request, response) => response.end(JSON.stringify({ ...STATE, at: 'noon' })));
    expect((await expectAgentFailure(createAgentClient('lb1', bad).state())).message).toMatch(
      /^lb1: invalid response from the agent: at: /,
    );
    const refused = await startHttpAgent((_request, response) => response.writeHead(503).end('{"error":"starting"}'));
    expect((await expectAgentFailure(createAgentClient('lb1', refused).state())).message).toBe(
      'lb1: the agent rejected the request (HTTP 503): starting',
    );
  });

  it.each([
    ['not HTTP', 'hello there\r\n\r\n'],
    ['empty', ''],
    ['truncated in the headers', 'HTTP/1.1 200 OK\r\nContent-'],
    ['truncated in the body', 'HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{"a"'],
    ['not JSON', 'HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello'],
    ['over the header size limit', `HTTP/1.1 200 OK\r\nX: ${'a'.repeat(100_000)}\r\n\r\n`],
    ['sent with two Content-Length headers', 'HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nxx'],
    ['chunked incorrectly', 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nZZ\r\n'],
  ])('fails with a one-line message if the response is %s', async (_what, text) => {
    const error = await expectAgentFailure(createAgentClient('lb1', await startRawAgent(text)).request('GET', '/'));
    expect(error.reason.kind).toBe('malformed');
    expect(error.message).toMatch(/^lb1: [^\n]{1,200}$/);
    expect(error.code).toBe(2);
  });

  it('rejects a body that exceeds the size limit', async () => {
    const dial = await startHttpAgent((_request, response) => {
      const more = (): void => {
        while (!response.destroyed && response.write(Buffer.alloc(1024 * 1024, 0x20)));
        response.once('drain', more);
      };
      more();
    });
    // On a busy machine, the default timeout can end the request before the limit does.
    const request = createAgentClient('lb1', dial).request('GET', '/', undefined, { timeoutMs: 600_000 });
    expect((await expectAgentFailure(request)).reason.kind).toBe('too-large');
  });

  it('ends a pending request on timeout or abort', async () => {
    const silent = await startRawAgent('HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n', false);
    const client = createAgentClient('lb1', silent);
    expect((await expectAgentFailure(client.request('GET', '/', undefined, { timeoutMs: 100 }))).message).toBe(
      'lb1: the agent did not respond within 0.1 s',
    );
    const abort = new AbortController();
    const waiting = expectAgentFailure(client.request('GET', '/', undefined, { signal: abort.signal }));
    setImmediate(() => abort.abort());
    expect((await waiting).code).toBe(130);
  });

  it('detects a stopped or missing agent from the stderr of the stdio program', async () => {
    const carrier =
      (stderr: string): Dial =>
      async () => {
        throw Object.assign(new Error('x'), { code: 2, hints: [], facts: { reason: { kind: 'shell-ended', stderr } } });
      };
    const stopped = await expectAgentFailure(
      createAgentClient('lb1', carrier('lvs-agent stdio: connect /run/x: No such file or directory')).state(),
    );
    expect(stopped.message).toBe(
      'lb1: the agent is not running (lvs-agent stdio: connect /run/x: No such file or directory)',
    );
    const absent = await expectAgentFailure(
      createAgentClient('lb1', carrier('sh: 1: exec: /opt/lvs-agent/current/stdio: not found')).state(),
    );
    expect(absent.message).toBe('lb1: the agent is not installed');
  });

  it('uses the error of a stream that failed before the request was sent', async () => {
    const reason = { kind: 'shell-ended', stderr: 'stdio: connect: refused' };
    const dial: Dial = async () => new PassThrough().destroy(Object.assign(new Error('x'), { facts: { reason } }));
    expect((await expectAgentFailure(createAgentClient('lb1', dial).state())).message).toContain(
      'the agent is not running',
    );
  });

  it('passes SSH connection errors through unchanged', async () => {
    const lost = Object.assign(new Error('lb1: cannot be reached'), {
      code: 4,
      hints: [],
      facts: { reason: { kind: 'refused' } },
    });
    const client = createAgentClient('lb1', async () => {
      throw lost;
    });
    await expect(client.state()).rejects.toBe(lost);
  });

  it('runs the stdio program on the director to reach the control socket', async () => {
    const opened: (readonly string[])[] = [];
    const dial = createDialer({
      open: async (argv) => {
        opened.push(argv);
        return undefined as unknown as Duplex;
      },
    });
    await dial({});
    expect(opened).toEqual([['/opt/lvs-agent/current/stdio', '/run/lvs-agent/control.sock']]);
  });
});

describe('event streams', () => {
  it('yields complete lines regardless of chunk boundaries', async () => {
    const dial = await startHttpAgent((_request, response) => {
      const bytes = Buffer.from('{"a":"é"}\n\n{"b":2}\n{"c":3}');
      const send = (at: number): void => {
        if (at === bytes.length) response.end();
        else response.write(bytes.subarray(at, at + 1), () => setImmediate(send, at + 1));
      };
      send(0);
    });
    const received: unknown[] = [];
    for await (const event of createAgentClient('lb1', dial).stream('/v1/events')) received.push(event);
    expect(received).toEqual([{ a: 'é' }, { b: 2 }, { c: 3 }]);
  });

  it('ends without error on abort, and fails if the stream is truncated or rejected', async () => {
    const endless = await startHttpAgent((_request, response) => void response.write('{"n":1}\n'));
    const abort = new AbortController();
    const received: unknown[] = [];
    for await (const event of createAgentClient('lb1', endless).stream('/v1/events', { signal: abort.signal })) {
      received.push(event);
      abort.abort();
    }
    expect(received).toEqual([{ n: 1 }]);
    const cut = await startHttpAgent((_request, response) => {
      response.write('{"n":1}\n', () => response.destroy());
    });
    const read = async (dial: Dial): Promise<void> => {
      for await (const _event of createAgentClient('lb1', dial).stream('/v1/events'));
    };
    expect((await expectAgentFailure(read(cut))).reason.kind).toBe('malformed');
    const refused = await startHttpAgent((_request, response) =>
      response.writeHead(404).end('{"error":"no such thing"}'),
    );
    expect((await expectAgentFailure(read(refused))).message).toBe(
      'lb1: the agent rejected the request (HTTP 404): no such thing',
    );
  });
});
