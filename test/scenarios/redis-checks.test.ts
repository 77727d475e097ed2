/** Runs TCP checks, written as in a topology, against real Redis servers: plain, and TLS with client certificates. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are secret references of topologies
// @module-tag redis-server

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { buildProbePlan } from '../../src/agent/checks/health/probes-from-config.ts';
import { resolveSecrets } from '../../src/controller/load/resolve-secrets.ts';
import { configSchema } from '../../src/model/config/config.ts';
import { loadTopology } from '../../src/model/config/load-topology.ts';
import { LoopbackServers } from '../agent/checks/probes/loopback-servers.ts';
import { createTestProbe } from '../agent/checks/probes/probe-builders.ts';

const PASSWORD = 'correct-horse';
/** A busy machine needs more than the default timeout to read the system's CAs for the first time. */
const PATIENT = { timeout: '30s', interval: '60s' };
const folder = mkdtempSync(join(tmpdir(), 'redis-checks-'));
const inFolder = (name: string): string => join(folder, name);
const servers = new LoopbackServers();
const children: ChildProcess[] = [];
const ports = { primary: 0, tls: 0, replica: 0 };

function openssl(...args: string[]): void {
  execFileSync('openssl', args, { cwd: folder, stdio: 'ignore' });
}

function createCertificate(name: string, issuer?: string): void {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-keyout', `${name}.key`];
  const subject = ['-subj', `/CN=${name}`, '-addext', `subjectAltName=DNS:${name}`];
  const signer = issuer === undefined ? [] : ['-CA', `${issuer}.pem`, '-CAkey', `${issuer}.key`];
  openssl('req', '-x509', ...key, ...subject, ...signer, '-days', '2', '-out', `${name}.pem`);
}

function startRedis(options: string): void {
  const args = `--bind 127.0.0.1 --requirepass ${PASSWORD} ${options}`.split(' ');
  children.push(spawn('redis-server', [...args, '--save', ''], { cwd: folder, stdio: 'ignore' }));
}

/** Returns `passed`, or the error of the check. */
async function runCheck(check: object): Promise<string> {
  const topology = {
    cluster: 'cache',
    directors: { lb1: { dip: { eth1: '192.0.2.11' }, vips: ['192.0.2.100'] } },
    realservers: { cache1: { rip: '192.0.2.21' } },
    services: { redis: { listen: '192.0.2.100:6379', mode: 'dr', checks: [{ ...PATIENT, ...check }] } },
  };
  const loaded = loadTopology(JSON.stringify(topology), inFolder('topology.yaml'));
  if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
  const config = configSchema.parse(JSON.parse(JSON.stringify(await resolveSecrets(loaded.config))));
  const [spec] = buildProbePlan(config, 'lb1').probes.values();
  const result = await createTestProbe({ ...spec!, address: '127.0.0.1' })(new AbortController().signal);
  return result.ok ? 'passed' : result.error;
}

const ROLE = {
  send: ['AUTH ', '${file:password}', '\r\nINFO replication\r\nQUIT\r\n'],
  expect: 'role:master',
};

beforeAll(async () => {
  for (const name of ['ca', 'stranger']) createCertificate(name);
  for (const name of ['cache.example', 'client']) createCertificate(name, 'ca');
  openssl('pkey', '-in', 'client.key', '-aes256', '-passout', `pass:${PASSWORD}`, '-out', 'encrypted.key');
  writeFileSync(inFolder('password'), `${PASSWORD}\n`);
  for (const name of ['primary', 'tls', 'replica'] as const) ports[name] = await servers.serve(() => {});
  await servers.close();
  const files = '--tls-cert-file cache.example.pem --tls-key-file cache.example.key --tls-ca-cert-file ca.pem';
  startRedis(`--port ${ports.primary} --tls-port ${ports.tls} ${files}`);
  startRedis(`--port ${ports.replica} --replicaof 127.0.0.1 ${ports.primary} --masterauth ${PASSWORD}`);
  for (const tcp of Object.values(ports))
    await vi.waitFor(async () => expect(await runCheck({ tcp })).toBe('passed'), { timeout: 20_000 });
}, 60_000);

afterAll(async () => {
  const running = children.filter((child) => child.exitCode === null && child.kill('SIGKILL'));
  await Promise.all([...running.map((child) => once(child, 'exit')), servers.close()]);
  rmSync(folder, { recursive: true });
});

describe('without TLS', () => {
  it('passes the primary and fails the replica', async () => {
    expect(await runCheck({ tcp: ports.primary, ...ROLE })).toBe('passed');
    expect(await runCheck({ tcp: ports.replica, ...ROLE })).toMatch(/expected "role:master", received .*role:slave/);
  });

  it('fails without the password, although the port is open', async () => {
    expect(await runCheck({ tcp: ports.primary, send: 'PING\r\n', expect: '+PONG', timeout: '1s' })).toContain(
      '-NOAUTH',
    );
  });

  it('sends and expects bytes in hexadecimal digits', async () => {
    expect(await runCheck({ tcp: ports.primary, send: { hex: '515549540d0a' }, expect: '2b4f4b' })).toBe('passed');
  });

  it('masks a secret that Redis echoes', async () => {
    const error = await runCheck({ tcp: ports.primary, ...ROLE, send: ['LOGIN ', '${file:password}', '\r\nQUIT\r\n'] });
    expect(error).toContain("with args beginning with: '***'");
  });
});

describe('with TLS', () => {
  const trust = { sni: 'cache.example', ca: inFolder('ca.pem') };
  const presenting = (cert: string, key: string, password?: string) => ({
    client_certificate: { cert: inFolder(cert), key: inFolder(key), password },
  });
  const client = presenting('client.pem', 'client.key');
  const runTlsCheck = (options: object) => runCheck({ tcp: ports.tls, ...ROLE, tls: true, ...trust, ...options });

  it.each<[string, object]>([
    ['a client certificate', client],
    ['an encrypted key', presenting('client.pem', 'encrypted.key', '${file:password}')],
    ['an unknown CA and `verify: false`', { ...client, ca: undefined, verify: false }],
    ['only a handshake', { ...client, send: undefined, expect: undefined }],
  ])('passes with %s', async (_title, options) => {
    expect(await runTlsCheck(options)).toBe('passed');
  });

  // Redis closes the connection with unread data, so a reset can overtake its TLS alert.
  it.each<[string, object, RegExp]>([
    ['no client certificate', {}, /requires a client certificate|reset the connection/],
    ['a client certificate of another CA', presenting('stranger.pem', 'stranger.key'), /does not trust|reset the/],
    ['the system CAs', { ...client, ca: undefined }, /unknown root|issuer is unknown/],
    ['another server name', { ...client, sni: 'other.example' }, /certificate for a different host name/],
    ['a certificate that expires soon', { ...client, expires_within: '7d' }, /certificate that expires on/],
    ['a missing file', presenting('client.pem', 'none'), /cannot be checked: \S+none does not exist on this director/],
    ['a folder', presenting('client.pem', '.'), /is not a regular file/],
    ['a `ca` without certificates', { ca: inFolder('password') }, /password on this director contains no certificate/],
    ['a certificate as the key', presenting('client.pem', 'client.pem'), /contains no private key/],
    ['the key of another certificate', presenting('client.pem', 'stranger.key'), /does not belong to the certificate/],
    ['an encrypted key without its password', presenting('client.pem', 'encrypted.key'), /is missing or wrong/],
  ])('fails with %s', async (_title, options, error) => {
    expect(await runTlsCheck(options)).toMatch(error);
  });

  it('uses a renewed certificate in the next probe', async () => {
    const outcomes: boolean[] = [];
    for (const name of ['stranger', 'client', 'stranger']) {
      for (const ending of ['pem', 'key']) copyFileSync(inFolder(`${name}.${ending}`), inFolder(`current.${ending}`));
      outcomes.push((await runTlsCheck(presenting('current.pem', 'current.key'))) === 'passed');
    }
    expect(outcomes).toEqual([false, true, false]);
  });

  it('presents the same client certificate in an HTTPS check', async () => {
    const [ca, cert, key] = ['ca.pem', 'cache.example.pem', 'cache.example.key'].map((name) =>
      readFileSync(inFolder(name)),
    );
    const port = await servers.listen(
      createServer({ ca, cert, key, requestCert: true }, (_request, reply) => reply.end()),
    );
    expect(await runCheck({ https: '/', port, ...trust, ...client })).toBe('passed');
    expect(await runCheck({ https: '/', port, ...trust })).toContain('requires a client certificate');
  });
});
