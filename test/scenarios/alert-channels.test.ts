/** Tests the mail and webhook channels against real servers on loopback: the data sent, and the errors reported. */
import { once } from 'node:events';
import { createServer as createHttp, type RequestListener, type Server } from 'node:http';
import { createServer as createHttps } from 'node:https';
import { connect } from 'node:net';
import { createSecureContext } from 'node:tls';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { createMailChannel } from '../../src/agent/notify/alerts/mail-channel.ts';
import { createWebhookChannel } from '../../src/agent/notify/alerts/webhook-channel.ts';
import type { AlertsConfig } from '../../src/model/config/config.ts';
import { alert as alertSchema } from '../../src/model/status/alert.ts';
import { alert } from '../agent/notify/alerts/alert-fixture.ts';
import { type Certificate, createSelfSignedCertificate, SmtpServer } from './smtp-server.ts';

const neverAborted = new AbortController().signal;
const literal = (value: string) => ({ source: 'literal', value }) as const;
let certificate: Certificate;
beforeAll(() => {
  certificate = createSelfSignedCertificate();
});
const trust = () => createSecureContext({ ca: certificate.cert });

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of cleanups.splice(0)) await close();
});

async function startSmtpServer(options: ConstructorParameters<typeof SmtpServer>[0] = {}): Promise<SmtpServer> {
  const server = await new SmtpServer(options).start();
  cleanups.push(() => server.stop());
  return server;
}

type Smtp = NonNullable<AlertsConfig['smtp']>;
const settings = (port: number, change: Partial<Smtp> = {}): Smtp => ({
  server: '127.0.0.1',
  port,
  from: 'lvs@example.com',
  to: ['ops@example.com', 'boss@example.com'],
  helo: null,
  tls: 'none',
  user: null,
  password: null,
  timeoutMs: 10_000,
  ...change,
});
const LOGIN = { user: 'lvs', password: literal('hunter2') };
const mail = (port: number, change: Partial<Smtp> = {}) => createMailChannel(settings(port, change), 'lb1', trust);

describe('mail', () => {
  it('sends several alerts in one message that names the director', async () => {
    const server = await startSmtpServer();
    expect(
      await mail(server.port).send([alert('1', { cause: 'größer → kleiner' }), alert('2')], neverAborted),
    ).toBeUndefined();
    expect(server.received).toHaveLength(1);
    const { helo, secure, login, from, to, data } = server.received[0]!;
    expect({ helo, secure, login, from, to }).toEqual({
      helo: 'lb1',
      secure: false,
      login: null,
      from: 'lvs@example.com',
      to: ['ops@example.com', 'boss@example.com'],
    });
    expect(data).toMatch(/^Subject: \[shop\] 2 alerts from lb1, latest: /m);
    expect(data).toMatch(/^Auto-Submitted: auto-generated$/m);
    expect(data).toMatch(/^Message-ID: <1\.2@example\.com>$/im);
    expect(data.replaceAll('=\n', '')).toContain(
      '2026-11-21 09:38:50 UTC  public is MASTER on lb1 (was BACKUP): gr=C3=B6=C3=9Fer',
    );
  });

  it('logs in and sends over STARTTLS', async () => {
    const server = await startSmtpServer({ tls: certificate });
    await mail(server.port, { tls: 'starttls', helo: 'lb.example.com', ...LOGIN }).send([alert('1')], neverAborted);
    expect(server.received).toMatchObject([{ helo: 'lb.example.com', secure: true, login: 'lvs:hunter2' }]);
  });

  it('sends over implicit TLS', async () => {
    const server = await startSmtpServer({ tls: certificate, implicit: true });
    await mail(server.port, { tls: 'required', ...LOGIN }).send([alert('1')], neverAborted);
    expect(server.received).toMatchObject([{ secure: true, login: 'lvs:hunter2' }]);
  });

  it('fails when the server offers no STARTTLS or has an untrusted certificate', async () => {
    const plain = await startSmtpServer();
    await expect(mail(plain.port, { tls: 'starttls', ...LOGIN }).send([alert('1')], neverAborted)).rejects.toThrow(
      /STARTTLS/i,
    );
    const server = await startSmtpServer({ tls: certificate });
    const strict = createMailChannel(settings(server.port, { tls: 'starttls', ...LOGIN }), 'lb1');
    await expect(strict.send([alert('1')], neverAborted)).rejects.toThrow(/self-signed certificate/);
    expect([...plain.received, ...server.received]).toEqual([]);
  });

  it('delivers to the accepted recipients and reports the rejected ones', async () => {
    const server = await startSmtpServer();
    server.unknownRecipients.add('boss@example.com');
    expect(await mail(server.port).send([alert('1')], neverAborted)).toBe(
      'the server rejected these recipients: boss@example.com',
    );
    expect(server.received[0]?.to).toEqual(['ops@example.com']);
  });

  it('fails when the server is busy, rejects the login or is down, and redacts the password', async () => {
    const server = await startSmtpServer();
    server.behaviour = 'busy';
    await expect(mail(server.port).send([alert('1')], neverAborted)).rejects.toThrow(/451 try again later/);
    server.behaviour = 'quote';
    const refused = await mail(server.port, LOGIN)
      .send([alert('1')], neverAborted)
      .catch((error: Error) => error.message);
    expect(refused).toMatch(/535 invalid command: AUTH PLAIN \*\*\*/);
    await server.stop();
    await expect(mail(server.port).send([alert('1')], neverAborted)).rejects.toThrow(/ECONNREFUSED/);
  });

  it('stops on timeout and on abort', async () => {
    const server = await startSmtpServer();
    server.behaviour = 'silent';
    await expect(mail(server.port, { timeoutMs: 300 }).send([alert('1')], neverAborted)).rejects.toThrow(
      'the mail server did not accept the message within 0.3 s',
    );
    const aborter = new AbortController();
    const pending = mail(server.port).send([alert('1')], aborter.signal);
    await expect.poll(() => server.connections).toBe(2);
    aborter.abort();
    await expect(pending).rejects.toThrow();
  });
});

interface WebhookRequest {
  readonly method: string;
  readonly headers: NodeJS.Dict<string | string[]>;
  readonly body: unknown;
}

async function startWebhook(status = 204): Promise<{ port: number; posted: WebhookRequest[]; server: Server }> {
  const posted: WebhookRequest[] = [];
  const handleRequest: RequestListener = (request, response) => {
    let text = '';
    request.setEncoding('utf8').on('data', (part: string) => {
      text += part;
    });
    request.on('end', () => {
      posted.push({ method: request.method ?? '', headers: request.headers, body: JSON.parse(text) });
      response.writeHead(status, { Location: '/elsewhere' }).end('x'.repeat(100));
    });
  };
  const server = createHttp(handleRequest);
  return { port: await listen(server), posted, server };
}

async function listen(server: Server): Promise<number> {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  cleanups.push(() => {
    server.closeAllConnections();
    server.close();
  });
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}

describe('a webhook', () => {
  it('receives each alert as JSON that matches the schema, with the configured headers', async () => {
    const { port, posted } = await startWebhook();
    const headers = { authorization: literal('Bearer t0ken'), 'x-team': literal('ops') };
    const channel = createWebhookChannel({ url: `http://127.0.0.1:${port}/hook?key=s3cret`, headers });
    await channel.send([alert('1')], neverAborted);
    expect(posted).toMatchObject([
      {
        method: 'POST',
        headers: { authorization: 'Bearer t0ken', 'x-team': 'ops', 'content-type': 'application/json' },
        body: { schema: 1, id: '1', cluster: 'shop', director: 'lb1', from: 'BACKUP', to: 'MASTER' },
      },
    ]);
    expect(alertSchema.strict().parse(posted[0]?.body)).toEqual(alert('1'));
    expect(channel.target).toBe(`127.0.0.1:${port}`);
  });

  it.each([
    [302, 'the webhook returned HTTP 302; redirects are not followed'],
    [500, 'the webhook returned HTTP 500'],
    [401, 'the webhook returned HTTP 401'],
  ])('fails on status %i', async (status, message) => {
    const { port } = await startWebhook(status);
    await expect(
      createWebhookChannel({ url: `http://127.0.0.1:${port}/`, headers: {} }).send([alert('1')], neverAborted),
    ).rejects.toThrow(message);
  });

  it('drops an alert that is rejected for its content, so that it does not block later alerts', async () => {
    const { port, posted } = await startWebhook(413);
    const warning = await createWebhookChannel({ url: `http://127.0.0.1:${port}/`, headers: {} }).send(
      [alert('1')],
      neverAborted,
    );
    expect(warning).toBe(
      `the webhook rejected this alert with HTTP 413, so it will not be retried: ${alert('1').message}`,
    );
    expect(posted).toHaveLength(1);
  });

  it('verifies the TLS certificate', async () => {
    const server = createHttps({ ...certificate }, (_request, response) => response.end()) as unknown as Server;
    const url = `https://127.0.0.1:${await listen(server)}/t0ken`;
    await createWebhookChannel({ url, headers: {} }, trust).send([alert('1')], neverAborted);
    await expect(createWebhookChannel({ url, headers: {} }).send([alert('1')], neverAborted)).rejects.toThrow(
      /^self-signed certificate/,
    );
  });

  it('aborts a request that gets no response', async () => {
    let hasRequest = false;
    const server = createHttp(() => {
      hasRequest = true;
    });
    const aborter = new AbortController();
    const url = `http://127.0.0.1:${await listen(server)}/`;
    const pending = createWebhookChannel({ url, headers: {} }).send([alert('1')], aborter.signal);
    await expect.poll(() => hasRequest).toBe(true);
    aborter.abort();
    await expect(pending).rejects.toThrow();
  });

  it('reports a refused connection or an invalid header without revealing secrets', async () => {
    const { port, server } = await startWebhook();
    server.close();
    await expect.poll(() => canConnect(port)).toBe(false);
    const unreachable = createWebhookChannel({ url: `http://127.0.0.1:${port}/hook?key=s3cret`, headers: {} });
    await expect(unreachable.send([alert('1')], neverAborted)).rejects.toThrow(
      /^connect ECONNREFUSED 127\.0\.0\.1:\d+$/,
    );
    const bad = createWebhookChannel({ url: 'http://127.0.0.1:9/', headers: { 'x-key': literal('s3cret\n') } });
    const message = await bad.send([alert('1')], neverAborted).catch((error: Error) => error.message);
    expect(message).toMatch(/header/);
    expect(message).not.toContain('s3cret');
  });
});

function canConnect(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    socket.on('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.on('error', () => resolve(false));
  });
}
