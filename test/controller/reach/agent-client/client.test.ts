import { createServer as createHttpServer, type RequestListener } from 'node:http';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { afterEach, describe, expect, it } from 'vitest';
import { AgentClient } from '../../../../src/controller/reach/agent-client/client.ts';
import { HostError } from '../../../../src/controller/reach/host-failure.ts';

const cleanups: (() => void)[] = [];

afterEach(() => {
  for (const end of cleanups.splice(0)) end();
});

const createAgentClient = (director, open) => new AgentClient(director, { open });

function listen(server: Server) {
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

const startHttpAgent = (listener: RequestListener) => listen(createHttpServer(listener));

/** Responds to any request with this raw text, then closes the connection unless `end` is false. */
const startRawAgent = (text: string, end = true) =>
  listen(
    createServer((socket) => {
      socket.once('data', () => {
        socket.write(text);
        if (end) socket.end();
      });
    }),
  );

async function expectAgentFailure(work: Promise<unknown>): Promise<HostError> {
  const error = await work.catch((reason: unknown) => reason);
  expect(error).toBeInstanceOf(HostError);
  return error as HostError;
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
    expect(error.message).toContain('invalid response');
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
    expect((await expectAgentFailure(request)).message).toContain('is larger than');
  });

  it('ends a pending request on timeout or abort', async () => {
    const silent = await startRawAgent('HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n', false);
    const client = createAgentClient('lb1', silent);
    expect((await expectAgentFailure(client.request('GET', '/', undefined, { timeoutMs: 100 }))).message).toBe(
      'lb1: the agent did not respond within 0.1 s',
    );
    const abort = new AbortController();
    const waiting = client.request('GET', '/', undefined, { signal: abort.signal });
    setImmediate(() => abort.abort());
    await expect(waiting).rejects.toMatchObject({ name: 'AbortError' });
  });

  it('detects a stopped or missing agent from the stderr of the stdio program', async () => {
    const carrier = (stderr: string) => async () => {
      throw Object.assign(new Error('x'), { code: 2, hints: [], facts: { reason: { kind: 'shell-ended', stderr } } });
    };
    const stopped = await expectAgentFailure(
      createAgentClient('lb1', carrier('lvs-agent stdio: connect /run/x: No such file or directory')).request(
        'GET',
        '/',
      ),
    );
    expect(stopped.message).toBe(
      'lb1: the agent is not running (lvs-agent stdio: connect /run/x: No such file or directory)',
    );
    const absent = await expectAgentFailure(
      createAgentClient('lb1', carrier('sh: 1: exec: /opt/lvs-agent/current/stdio: not found')).request('GET', '/'),
    );
    expect(absent.message).toBe('lb1: the agent is not installed');
  });

  it('uses the error of a stream that failed before the request was sent', async () => {
    const reason = { kind: 'shell-ended', stderr: 'stdio: connect: refused' };
    const dial = async () => new PassThrough().destroy(Object.assign(new Error('x'), { facts: { reason } }));
    expect((await expectAgentFailure(createAgentClient('lb1', dial).request('GET', '/'))).message).toContain(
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
    await expect(client.request('GET', '/')).rejects.toBe(lost);
  });

  it('runs the stdio program on the director to reach the control socket', async () => {
    const opened: (readonly string[])[] = [];
    const client = new AgentClient('lb1', {
      open: async (argv) => {
        opened.push(argv);
        throw new Error('no channel');
      },
    });
    await expect(client.request('GET', '/')).rejects.toThrow('no channel');
    expect(opened).toEqual([['/opt/lvs-agent/current/stdio', '/run/lvs-agent/control.sock']]);
  });
});

describe('event streams', () => {
  it('fails if the stored events do not end in time', async () => {
    const endless = await startHttpAgent((_request, response) => void response.write('{"n":1}\n'));
    await expect(createAgentClient('lb1', endless).storedEvents(100)).rejects.toThrow('did not respond within 0.1 s');
  });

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
    for await (const event of createAgentClient('lb1', dial).stream('/v1/events', new AbortController().signal))
      received.push(event);
    expect(received).toEqual([{ a: 'é' }, { b: 2 }, { c: 3 }]);
  });

  it('ends without error on abort, and fails if the stream is truncated or rejected', async () => {
    const endless = await startHttpAgent((_request, response) => void response.write('{"n":1}\n'));
    const abort = new AbortController();
    const received: unknown[] = [];
    for await (const event of createAgentClient('lb1', endless).stream('/v1/events', abort.signal)) {
      received.push(event);
      abort.abort();
    }
    expect(received).toEqual([{ n: 1 }]);
    const cut = await startHttpAgent((_request, response) => {
      response.write('{"n":1}\n', () => response.destroy());
    });
    const read = async (dial): Promise<void> => {
      for await (const _event of createAgentClient('lb1', dial).stream('/v1/events', new AbortController().signal));
    };
    expect((await expectAgentFailure(read(cut))).message).toContain('invalid response');
    const refused = await startHttpAgent((_request, response) =>
      response.writeHead(404).end('{"error":"no such thing"}'),
    );
    expect((await expectAgentFailure(read(refused))).message).toBe(
      'lb1: the agent rejected the request (HTTP 404): no such thing',
    );
  });
});
