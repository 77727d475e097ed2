/** Tests `lvsctl digest` against a real HTTP server. It must hash the same body that a health check reads. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createLvsctlRunner, ROOT } from './lvsctl-runner.ts';

const PAGE = 'It works\n';
const lvsctl = createLvsctlRunner(ROOT);
const server = createServer(({ url, headers }, response) => {
  if (url === '/gone') response.writeHead(302, { location: '/' }).end();
  else if (headers['accept-encoding'] === 'identity') response.end(headers.host === 'shop' ? 'shop' : PAGE);
  else response.end(gzipSync(PAGE));
});
let base = '';
beforeAll(async () => {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  base = `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`;
});
afterAll(() => void server.close());

const hash = (kind: string, text: string) => createHash(kind).update(text).digest('hex');

it('prints MD5 as genhash does, and SHA-256', async () => {
  const { stdout, exitCode, stderr } = await lvsctl('digest', `${base}/index.html`);
  expect([exitCode, stdout]).toEqual([0, `MD5SUM = ${hash('md5', PAGE)}\nSHA256 = ${hash('sha256', PAGE)}`]);
  expect(stderr).toBe(`health check for the topology: { http: /index.html, sha256: ${hash('sha256', PAGE)} }`);
  const json = JSON.parse((await lvsctl('digest', base, '--host', 'shop', '--json')).stdout);
  expect(json).toMatchObject({ status: 200, bytes: 4, md5: hash('md5', 'shop') });
});

it('follows no redirect, and uses different exit codes for an unreachable server and an invalid URL', async () => {
  expect(await lvsctl('digest', `${base}/gone`)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('status 302'),
  });
  expect((await lvsctl('digest', 'http://127.0.0.1:1/')).exitCode).toBe(4);
  expect((await lvsctl('digest', 'web1')).exitCode).toBe(5);
});
