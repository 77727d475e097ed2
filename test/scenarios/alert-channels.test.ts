/** Mail and webhook against real servers on loopback: what they are sent, and what is said when they do not take it. */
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
  it('is one message however many alerts there are, and says who sends it', async () => {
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
    expect(data).toMatch(/^Subject: \[shop\] 2 alerts of lb1, the last: /m);
    expect(data).toMatch(/^Auto-Submitted: auto-generated$/m);
    expect(data).toMatch(/^Message-ID: <1\.2@example\.com>$/im);
    expect(data.replaceAll('=\n', '')).toContain(
      '2026-11-21 09:38:50 UTC  public is MASTER on lb1, was BACKUP: gr=C3=B6=C3=9Fer',
    );
  });

  it('goes by STARTTLS, with a login', async () => {
    const server = await startSmtpServer({ tls: certificate });
    await mail(server.port, { tls: 'starttls', helo: 'lb.example.com', ...LOGIN }).send([alert('1')], neverAborted);
    expect(server.received).toMatchObject([{ helo: 'lb.example.com', secure: true, login: 'lvs:hunter2' }]);
  });

  it('goes by TLS from the first byte', async () => {
    const server = await startSmtpServer({ tls: certificate, implicit: true });
    await mail(server.port, { tls: 'required', ...LOGIN }).send([alert('1')], neverAborted);
    expect(server.received).toMatchObject([{ secure: true, login: 'lvs:hunter2' }]);
  });

  it('is not sent without TLS where TLS is wanted, nor to somebody without a certificate that is believed', async () => {
    const plain = await startSmtpServer();
    await expect(mail(plain.port, { tls: 'starttls', ...LOGIN }).send([alert('1')], neverAborted)).rejects.toThrow(
      /STARTTLS/i,
    );
    const server = await startSmtpServer({ tls: certificate });
    const strict = createMailChannel(settings(server.port, { tls: 'starttls', ...LOGIN }), 'lb1');
    await expect(strict.send([alert('1')], neverAborted)).rejects.toThrow(/self-signed certificate/);
    expect([...plain.received, ...server.received]).toEqual([]);
  });

  it('that is refused for some is taken for the others, and says for whom it was refused', async () => {
    const server = await startSmtpServer();
    server.unknownRecipients.add('boss@example.com');
    expect(await mail(server.port).send([alert('1')], neverAborted)).toBe('refused for boss@example.com');
    expect(server.received[0]?.to).toEqual(['ops@example.com']);
  });

  it('fails where the server is busy, refuses the login, or is not there; never with the password in its words', async () => {
    const server = await startSmtpServer();
    server.behaviour = 'busy';
    await expect(mail(server.port).send([alert('1')], neverAborted)).rejects.toThrow(/451 try again later/);
    server.behaviour = 'quote';
    const refused = await mail(server.port, LOGIN)
      .send([alert('1')], neverAborted)
      .catch((error: Error) => error.message);
    expect(refused).toMatch(/535 cannot make anything of AUTH PLAIN \*\*\*/);
    await server.stop();
    await expect(mail(server.port).send([alert('1')], neverAborted)).rejects.toThrow(/ECONNREFUSED/);
  });

  it('ends with its time, and with the agent', async () => {
    const server = await startSmtpServer();
    server.behaviour = 'silent';
    await expect(mail(server.port, { timeoutMs: 300 }).send([alert('1')], neverAborted)).rejects.toThrow(
      'it was not taken within 0.3 s',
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
  it('is sent each alert as JSON of its schema, with the headers that were given', async () => {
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
    [302, 'it answers 302, and redirects are not followed'],
    [500, 'it answers 500'],
    [401, 'it answers 401'],
  ])('that answers %i has not taken it', async (status, message) => {
    const { port } = await startWebhook(status);
    await expect(
      createWebhookChannel({ url: `http://127.0.0.1:${port}/`, headers: {} }).send([alert('1')], neverAborted),
    ).rejects.toThrow(message);
  });

  it('that refuses what one alert says is not asked again: those after it would wait for days', async () => {
    const { port, posted } = await startWebhook(413);
    const warning = await createWebhookChannel({ url: `http://127.0.0.1:${port}/`, headers: {} }).send(
      [alert('1')],
      neverAborted,
    );
    expect(warning).toBe(`it refuses the alert (413), which is given up: ${alert('1').message}`);
    expect(posted).toHaveLength(1);
  });

  it('is verified where it speaks TLS', async () => {
    const server = createHttps({ ...certificate }, (_request, response) => response.end()) as unknown as Server;
    const url = `https://127.0.0.1:${await listen(server)}/t0ken`;
    await createWebhookChannel({ url, headers: {} }, trust).send([alert('1')], neverAborted);
    await expect(createWebhookChannel({ url, headers: {} }).send([alert('1')], neverAborted)).rejects.toThrow(
      /^self-signed certificate/,
    );
  });

  it('that never answers is left with the agent', async () => {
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

  it('that is gone, or a header that cannot be sent, is a failure without secrets', async () => {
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
