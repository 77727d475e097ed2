/** Tests HTTP checks against a real nginx, including failures of nginx itself and of its upstream. */
// @module-tag namespaces
// @module-tag nginx

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { CheckConfig } from '../../src/model/config/health-check.ts';
import { buildCheck } from '../agent/checks/probes/probe-builders.ts';
import { CheckTargetServer, runCheck } from './check-target-server.ts';

const PAGE = 'ok: all is well\n';
const md5 = (text: string) => createHash('md5').update(text).digest('hex');
const sha256 = (text: string) => createHash('sha256').update(text).digest('hex');

/** Without root, nginx runs in a user namespace, in which root is the only user. */
const config = (port: number, upstream: number): string => `master_process off;
user root;
pid nginx.pid;
error_log stderr crit;
events {}
http {
  access_log off;
  client_body_temp_path body;
  proxy_temp_path proxy;
  fastcgi_temp_path fastcgi;
  uwsgi_temp_path uwsgi;
  scgi_temp_path scgi;
  default_type text/plain;
  # Forward partial responses immediately.
  proxy_buffering off;
  server {
    listen 127.0.0.1:${port};
    location = / { return 200 "${PAGE.replace('\n', '\\n')}"; }
    location = "/grüße 1" { if ($request_uri !~ "^[!-~]+$") { return 400; } return 200; }
    location = /moved { return 301 /; }
    location = /busy { return 503; }
    location = /slammed { return 444; }
    # A closed port simulates a dead application.
    location = /dead { proxy_pass http://127.0.0.1:9/; }
    location /upstream/ { proxy_pass http://127.0.0.1:${upstream}/; proxy_read_timeout 1s; }
  }
}
`;

/** The upstream application. The request line selects how it misbehaves. */
function respond(line: string, socket: Socket): void {
  const head = (length: number) => `HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: ${length}\r\n\r\n`;
  if (line.includes('/short')) socket.end(`${head(100)}only a part`);
  if (line.includes('/torn')) socket.write(`${head(100)}only a part`, () => socket.resetAndDestroy());
  if (line.includes('/whole')) socket.end(`${head(PAGE.length)}${PAGE}`);
  if (line.includes('/nothing')) socket.end();
  if (line.includes('/late')) setTimeout(() => socket.end(`${head(PAGE.length)}${PAGE}`), 700);
  // A request for /silent never gets a response.
}

let upstream: Server;
let server: CheckTargetServer;
const open = new Set<Socket>();

const http = (path: string, more: Partial<Extract<CheckConfig, { kind: 'http' }>> = {}, timeoutMs = 5_000) =>
  buildCheck({ kind: 'http', path, ...more }, { timeoutMs });

beforeAll(async () => {
  upstream = createServer((socket) => {
    open.add(socket.on('error', () => {}).on('close', () => open.delete(socket)));
    socket.once('data', (data) => respond(String(data).split('\r\n')[0] ?? '', socket));
  }).listen(0, '127.0.0.1');
  await once(upstream, 'listening');
  const address = upstream.address();
  const upstreamPort = typeof address === 'object' ? (address?.port ?? 0) : 0;
  server = await CheckTargetServer.start(
    { command: "nginx -p . -c conf -e stderr -g 'daemon off;'", config: (port) => config(port, upstreamPort) },
    async (port) => (await runCheck(http('/'), port)) === 'passed',
  );
});
afterAll(async () => {
  await server?.stop();
  for (const socket of open) socket.destroy();
  upstream?.close();
});

describe('an HTTP check passes', () => {
  it.each<[string, CheckConfig]>([
    ['a page', http('/')],
    ['an MD5 digest in upper case', http('/', { md5: md5(PAGE).toUpperCase() })],
    ['a SHA-256 digest', http('/', { sha256: sha256(PAGE) })],
    ['a pattern', http('/', { body: '^ok: ' })],
    ['a path with a space and non-ASCII letters', http('/grüße 1')],
    ['a path that is already encoded', http('/gr%C3%BC%C3%9Fe%201')],
    ['HEAD', http('/', { method: 'HEAD' })],
    ['an expected redirect', http('/moved', { status: [[301, 301]] })],
    ['a response from the upstream', http('/upstream/whole', { sha256: sha256(PAGE) })],
    ['a slow response within the timeout', http('/upstream/late')],
  ])('%s', async (_what, check) => {
    expect(await runCheck(check, server.port)).toBe('passed');
  });
});

describe('an HTTP check fails', () => {
  it.each<[string, CheckConfig, RegExp]>([
    ['502: the upstream port is closed', http('/dead'), /^answered 502 Bad Gateway, expected 200–299$/],
    [
      '502: the upstream closes the connection',
      http('/upstream/nothing'),
      /^answered 502 Bad Gateway, expected 200–299$/,
    ],
    [
      '504: the upstream does not respond',
      http('/upstream/silent'),
      /^answered 504 Gateway Time-out, expected 200–299$/,
    ],
    ['503', http('/busy'), /^answered 503 Service Temporarily Unavailable, expected 200–299$/],
    ['an unexpected redirect', http('/moved'), /^answered 301 Moved Permanently, expected 200–299$/],
    ['no such page', http('/none'), /^answered 404 Not Found, expected 200–299$/],
    [
      'a truncated body, if the body is checked',
      http('/upstream/short', { body: '.' }),
      /^closed the connection in the middle of the response \(after 11 of 100 bytes of the body\)$/,
    ],
    [
      'a reset in the middle of a page that is checked',
      http('/upstream/torn', { body: '.' }),
      /^closed the connection in the middle of the response \(after \d+ of 100 bytes of the body\)$/,
    ],
    [
      'a connection that is closed without a response (444)',
      http('/slammed'),
      /^closed the connection without a response$/,
    ],
    ['a response after the timeout', http('/upstream/late', {}, 300), /^did not answer within 300 ms/],
    [
      'a wrong MD5 digest',
      http('/', { md5: md5('other') }),
      new RegExp(`^sent a body with MD5 ${md5(PAGE)}, expected ${md5('other')}$`),
    ],
    [
      'a wrong SHA-256 digest',
      http('/', { sha256: sha256('other') }),
      new RegExp(`^sent a body with SHA-256 ${sha256(PAGE)}, `),
    ],
    ['a page without the pattern', http('/', { body: '^down' }), /^sent a body that does not match \/\^down\/$/],
  ])('%s', async (_what, check, error) => {
    expect(await runCheck(check, server.port)).toMatch(error);
  });

  it('while nginx is stopped: the kernel accepts the connection, but no response arrives', async () => {
    server.signal('SIGSTOP');
    try {
      expect(await runCheck(http('/', {}, 300), server.port)).toBe(
        'did not answer within 300 ms (connected, waiting for the response)',
      );
    } finally {
      server.signal('SIGCONT');
    }
    await expect.poll(() => runCheck(http('/'), server.port), { timeout: 20_000 }).toBe('passed');
  });

  it('after nginx has exited', async () => {
    await server.stop();
    await expect
      .poll(() => runCheck(http('/', {}, 300), server.port), { timeout: 20_000 })
      .toBe('refused the connection');
  });
});
