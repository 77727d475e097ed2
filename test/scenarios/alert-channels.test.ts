/** Tests the mail and webhook channels against real servers on loopback: the data sent, and the errors reported. */
// @module-tag openssl

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as createHttp, type Server } from 'node:http';
import { createServer as createHttps } from 'node:https';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { createSecureContext } from 'node:tls';
import { afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import type { RefusalError } from '../../src/agent/notify/alerts/channel.ts';
import { createMailChannel } from '../../src/agent/notify/alerts/mail-channel.ts';
import { createWebhookChannel } from '../../src/agent/notify/alerts/webhook-channel.ts';
import type { AlertsConfig } from '../../src/model/config/config.ts';
import type { WebhookConfig } from '../../src/model/config/schema/alerts.ts';
import { alert as alertSchema } from '../../src/model/status/alert.ts';
import { alert } from '../agent/notify/alerts/alert-fixture.ts';
import { type Certificate, createSelfSignedCertificate, SmtpServer } from './smtp-server.ts';
import { WebhookServer } from './webhook-server.ts';

const neverAborted = new AbortController().signal;
const literal = (value: string) => ({ source: 'literal', value }) as const;
let certificate: Certificate;
beforeAll(() => {
  certificate = createSelfSignedCertificate();
});
const trust = async () => createSecureContext({ ca: certificate.cert });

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
    expect(await mail(server.port).send([alert('1', { cause: 'größer → kleiner' }), alert('2')], neverAborted)).toEqual(
      { answer: expect.stringMatching(/^250/), isComplete: true },
    );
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
    expect(await mail(server.port).send([alert('1')], neverAborted)).toEqual({
      answer: 'the server rejected these recipients: boss@example.com',
      isComplete: false,
    });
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

async function startWebhook(options: ConstructorParameters<typeof WebhookServer>[0] = {}): Promise<WebhookServer> {
  const server = await new WebhookServer(options).start();
  cleanups.push(() => server.stop());
  return server;
}

const send = (config: Partial<WebhookConfig> & { url: string }) =>
  createWebhookChannel({ headers: {}, ...config }, trust).send([alert('1')], neverAborted);
const fail = (config: Parameters<typeof send>[0]): Promise<RefusalError> =>
  send(config).then(
    () => Promise.reject(new Error('the alert was accepted')),
    (error) => error,
  );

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
    const { url, port, received } = await startWebhook();
    const headers = { authorization: literal('Bearer t0ken'), 'x-team': literal('ops') };
    const channel = createWebhookChannel({ url: `${url}/hook?key=s3cret`, headers });
    await channel.send([alert('1')], neverAborted);
    expect(received).toMatchObject([
      {
        method: 'POST',
        path: '/hook?key=s3cret',
        headers: { authorization: 'Bearer t0ken', 'x-team': 'ops', 'content-type': 'application/json' },
        text: '{"schema":1,"id":"1","cluster":"shop","director":"lb1","kind":"instance","name":"public","service":null,"from":"BACKUP","to":"MASTER","cause":"no advertisements from 10.77.1.12","at":1795253930000,"late":false,"message":"public is MASTER on lb1 (was BACKUP): no advertisements from 10.77.1.12"}\n',
      },
    ]);
    expect(alertSchema.strict().parse(received[0]?.body)).toEqual(alert('1'));
    expect(channel.target).toBe(`127.0.0.1:${port}`);
  });

  it('logs in with the credentials in the URL, also over IPv6', async () => {
    const { url, port, received } = await startWebhook({ host: '::1' });
    await send({ url: url.replace('//', '//ann:p%40ss@') });
    expect(received[0]?.headers).toMatchObject({ host: `[::1]:${port}`, authorization: `Basic ${btoa('ann:p@ss')}` });
  });

  it.each([
    [302, '', 'always', 'the webhook returned HTTP 302; redirects are not followed, so configure the final URL'],
    [500, '<html>Oops', 'always', 'the webhook returned HTTP 500 (an HTML or XML page)'],
    [401, 'no\n\u001b[2Jentry', 'always', 'the webhook returned HTTP 401 (no [2Jentry)'],
    [413, '', 'never', 'the webhook returned HTTP 413'],
    [400, 'no_text', 'never', 'the webhook returned HTTP 400 (no_text); a chat service needs alerts.webhook.format'],
    [
      200,
      '{"errcode":300001}',
      'always',
      'the webhook returned HTTP 200 ({"errcode":300001}); the body reports an error; a chat service needs alerts.webhook.format',
    ],
  ])('fails on status %i with the body %j', async (status, body, retry, message) => {
    const { url } = await startWebhook({ reply: () => ({ status, body }) });
    expect(await fail({ url })).toMatchObject({ message, retry });
  });

  it('passes on Retry-After', async () => {
    const { url } = await startWebhook({ reply: () => ({ status: 429, headers: { 'Retry-After': '30' } }) });
    expect(await fail({ url, format: 'slack' })).toMatchObject({ retry: 'always', retryAfterMs: 30_000 });
  });

  it('reads only the start of a response that has no end', async () => {
    const server = createHttp((_request, response) => response.write('x'.repeat(200_000)));
    const { answer } = await send({ url: `http://127.0.0.1:${await listen(server)}/` });
    expect(answer).toMatch(/^HTTP 200 \(x{300}…\)$/);
  });

  it('masks the secrets that a server quotes', async () => {
    const { url } = await startWebhook({
      reply: ({ path, headers: { authorization = '' }, body }) => ({
        status: 403,
        body: [path, encodeURIComponent(path), path.split('/')[2], authorization.slice(7), body.routing_key].join(' '),
      }),
    });
    const headers = { authorization: literal('Bearer t0ken-3') };
    const config = { url: `${url}/in/t0ken-1/?a=t0ken%2F2`, headers, routingKey: literal('t0ken-4') };
    const { message } = await fail({ ...config, format: 'pagerduty' });
    expect(message).toBe('the webhook returned HTTP 403 (*** *** *** *** ***)');
  });

  it('signs a request to DingTalk, and keeps its access token', async () => {
    const { url, received } = await startWebhook({ reply: () => ({ body: '{"errcode":0,"errmsg":"ok"}' }) });
    await send({ url: `${url}/robot/send?access_token=t0ken`, format: 'dingtalk', signingSecret: literal('SECabc') });
    const { access_token, timestamp, sign } = Object.fromEntries(new URL(received[0]!.path, url).searchParams);
    const digest = execFileSync('openssl', ['dgst', '-sha256', '-hmac', 'SECabc', '-binary'], {
      input: `${timestamp}\nSECabc`,
    });
    expect([access_token, sign]).toEqual(['t0ken', digest.toString('base64')]);
    expect(Math.abs(Date.now() - Number(timestamp))).toBeLessThan(60_000);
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
    const server = await startWebhook();
    const { port } = server;
    await server.stop();
    await expect.poll(() => canConnect(port)).toBe(false);
    const unreachable = createWebhookChannel({ url: `http://127.0.0.1:${port}/hook?key=s3cret`, headers: {} });
    await expect(unreachable.send([alert('1')], neverAborted)).rejects.toThrow(
      /^connect ECONNREFUSED 127\.0\.0\.1:\d+$/,
    );
    const bad = createWebhookChannel({ url: (await startWebhook()).url, headers: { 'x-key': literal('s3cret\n') } });
    const message = await bad.send([alert('1')], neverAborted).catch((error: Error) => error.message);
    expect(message).toMatch(/header/);
    expect(message).not.toContain('s3cret');
  });
});

describe('a webhook behind tinyproxy', { tags: ['tinyproxy'] }, () => {
  let proxy = '';
  let log = '';
  beforeAll(async () => {
    const placeholder = await new WebhookServer().start();
    const { port } = placeholder;
    await placeholder.stop();
    const folder = mkdtempSync(join(tmpdir(), 'proxy-'));
    const settings = `Port ${port}\nListen 127.0.0.1\nTimeout 30\nLogLevel Connect\nBasicAuth ann s3cret-pw\n`;
    writeFileSync(join(folder, 'conf'), settings);
    const child = spawn('tinyproxy', ['-d', '-c', join(folder, 'conf')], { timeout: 120_000 });
    child.stdout.on('data', (part) => {
      log += part;
    });
    proxy = `http://ann:s3cret%2Dpw@127.0.0.1:${port}`;
    return () => {
      child.kill('SIGKILL');
      rmSync(folder, { recursive: true });
    };
  });

  beforeEach(async () => {
    await vi.waitUntil(() => canConnect(Number(new URL(proxy).port)), 15_000);
  });

  it('gets a plain request from the proxy, without the credentials of the proxy', async () => {
    const { url, received } = await startWebhook();
    await send({ url: `${url}/hook?a=b`, proxy: literal(proxy) });
    expect(received).toMatchObject([{ path: '/hook?a=b', headers: { via: expect.stringContaining('tinyproxy') } }]);
    expect(received[0]?.headers).not.toHaveProperty('proxy-authorization');
  });

  it('gets an encrypted request through a tunnel, whose path the proxy does not see', async () => {
    const { url, port, received } = await startWebhook({ tls: certificate });
    await send({ url: `${url}/t0ken`, proxy: literal(proxy) });
    expect(received).toMatchObject([{ path: '/t0ken', body: { id: '1' } }]);
    expect(received[0]?.headers).not.toHaveProperty('proxy-authorization');
    await expect.poll(() => log).toContain(`CONNECT 127.0.0.1:${port}`);
    expect(log).not.toContain('t0ken');
  });

  it('must have a trusted certificate', async () => {
    const { url } = await startWebhook({ tls: certificate });
    const channel = createWebhookChannel({ url, headers: {}, proxy: literal(proxy) });
    await expect(channel.send([alert('1')], neverAborted)).rejects.toThrow(/^self-signed certificate/);
  });

  it.each([false, true])('gets nothing if the password of the proxy is wrong (TLS: %s)', async (hasTls) => {
    const { url, received } = await startWebhook(hasTls ? { tls: certificate } : {});
    const { message, retry } = await fail({ url, proxy: literal(proxy.replace('%2Dpw', '-no')) });
    expect([message, retry, received]).toEqual([
      expect.stringMatching(/proxy 127.*HTTP 40[17]|HTTP 40[17].*proxy 127/),
      'always',
      [],
    ]);
    expect(message).not.toContain('s3cret');
  });
});

describe('a proxy', () => {
  it('can itself use TLS', async () => {
    const { url, received } = await startWebhook({ tls: certificate });
    const proxy = createHttps({ ...certificate }).on('connect', (request, socket) => {
      const upstream = connect(Number(request.url.split(':')[1]), '127.0.0.1');
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      pipeline(socket, upstream, socket, () => {});
    });
    await send({ url, proxy: literal(`https://127.0.0.1:${await listen(proxy)}`) });
    expect(received).toHaveLength(1);
  });

  it('is named without its credentials if it is down, and is not bypassed', async () => {
    const [{ url, received }, down] = [await startWebhook(), await startWebhook()];
    await down.stop();
    const { message } = await fail({ url, proxy: literal(down.url.replace('//', '//ann:s3cret@')) });
    expect(message).toBe(
      `cannot connect to the proxy 127.0.0.1:${down.port}: connect ECONNREFUSED 127.0.0.1:${down.port}`,
    );
    expect(received).toEqual([]);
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
