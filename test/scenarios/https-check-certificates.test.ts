/**
 * Tests HTTPS checks against servers whose certificates come from a trusted CA but may be invalid for other reasons.
 */
// @module-tag openssl

import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer, getCACertificates } from 'node:tls';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { ProbeResult } from '../../src/agent/checks/health/check-state.ts';
import { loadTrustStore } from '../../src/agent/checks/probes/tls-trust-store.ts';
import { LoopbackServers } from '../agent/checks/probes/loopback-servers.ts';
import { buildCheck, buildSpec, createTestProbe } from '../agent/checks/probes/probe-builders.ts';

const folder = mkdtempSync(join(tmpdir(), 'certificates-'));
const before = process.env['SSL_CERT_FILE'];
const openssl = (...args: string[]): void => {
  execFileSync('openssl', args, { cwd: folder, stdio: 'ignore' });
};
const servers = new LoopbackServers();

beforeAll(() => {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
  openssl('req', '-x509', ...key, '-days', '2', '-keyout', 'root.key', '-out', 'root.pem', '-subj', '/CN=root');
  openssl('req', ...key, '-keyout', 'key', '-out', 'request', '-subj', '/CN=shop.example', '-addext', NAME);
  const sign = ['x509', '-req', '-in', 'request', '-CA', 'root.pem', '-CAkey', 'root.key', '-copy_extensions', 'copy'];
  openssl(...sign, '-days', '2', '-out', 'valid');
  openssl(...sign, '-days', '-1', '-out', 'expired');
  process.env['SSL_CERT_FILE'] = join(folder, 'root.pem'); // The trust store is loaded lazily, by the first probe.
});
afterEach(() => servers.close());
afterAll(() => {
  if (before === undefined) delete process.env['SSL_CERT_FILE'];
  else process.env['SSL_CERT_FILE'] = before;
  rmSync(folder, { recursive: true });
});

const NAME = 'subjectAltName=DNS:shop.example';
const OK = 'HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nweb1\n';

async function probe(certificate: 'valid' | 'expired', options: object, response = OK): Promise<ProbeResult> {
  const [key, cert] = ['key', certificate].map((name) => readFileSync(join(folder, name)));
  const server = createServer({ key: key!, cert: cert! }, (socket) => {
    servers.track(socket);
    socket.once('data', () => socket.end(response));
  });
  const check = buildCheck({ kind: 'https', sni: 'shop.example', ...options }, { timeoutMs: 30_000 });
  return createTestProbe(buildSpec(check, await servers.listen(server)))(new AbortController().signal);
}

async function probeOutcome(...args: Parameters<typeof probe>): Promise<string> {
  const result = await probe(...args);
  return result.ok ? 'passed' : result.error;
}

describe("the system's CAs", () => {
  it('are those that Node finds', async () => {
    const toFingerprints = (all) => new Set(all.map((pem) => new X509Certificate(pem).fingerprint256));
    const { readCas } = await loadTrustStore();
    expect(toFingerprints(await readCas())).toEqual(toFingerprints(getCACertificates('system')));
  });

  it('are read again when a CA is removed or added', async () => {
    // The files are compared every 5 s, so each attempt moves the clock on by that much.
    let nowMs = performance.now();
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
    onTestFinished(() => clock.mockRestore());
    const [path, clientCertificate] = [
      join(folder, 'root.pem'),
      { cert: join(folder, 'valid'), key: join(folder, 'key') },
    ];
    const root = readFileSync(path);
    const countPassed = async () => {
      nowMs += 5_000;
      return [await probe('valid', {}), await probe('valid', { clientCertificate })].filter(({ ok }) => ok).length;
    };
    expect(await countPassed()).toBe(2);
    writeFileSync(path, '');
    await expect.poll(countPassed).toBe(0);
    writeFileSync(path, root);
    await expect.poll(countPassed).toBe(2);
  });
});

describe('https', () => {
  it('accepts a valid certificate, and any certificate when verification is off', async () => {
    expect(await probeOutcome('valid', {})).toBe('passed');
    expect(await probeOutcome('expired', { verify: false })).toBe('passed');
  });

  it('reports the expiry time of the certificate', async () => {
    const inTwoDays = Date.now() + 2 * 86_400_000;
    const { certificateUntil = 0 } = (await probe('valid', {})) as { certificateUntil?: number };
    expect(Math.abs(certificateUntil - inTwoDays)).toBeLessThan(600_000);
  });

  it.each<[string, 'valid' | 'expired', object, RegExp, string?]>([
    ['an expired certificate', 'expired', {}, /has a certificate that has expired \(CERT_HAS_EXPIRED\)$/],
    [
      'a certificate for another name',
      'valid',
      { sni: 'www.example' },
      /has a certificate for a different host name \(/,
    ],
    [
      'a certificate that expires soon',
      'valid',
      { expiresWithinMs: 3 * 86_400_000 },
      /a certificate that expires on \d{4}-/,
    ],
    [
      'an unexpected body',
      'valid',
      { sha256: '0'.repeat(64) },
      /sent a body with SHA-256 [0-9a-f]{64}, expected 0{64}$/,
    ],
    ['status 502', 'valid', {}, /answered 502 Bad Gateway, expected 200–299$/, 'HTTP/1.1 502 Bad Gateway\r\n\r\n'],
    ['a truncated response', 'valid', { body: 'web' }, /in the middle of the response/, OK.slice(0, -2)],
  ])('fails on %s', async (_title, certificate, options, error, response) => {
    expect(await probeOutcome(certificate, options, response)).toMatch(error);
  });
});
