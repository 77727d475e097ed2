/**
 * The HTTPS probe: the HTTP probe over TLS. The certificate is verified against the system's CAs unless `verify` is
 * off.
 */
import { isIP } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import type { CheckKind } from '../../../model/config/health-check.ts';
import type { TcpConnector } from '../../kernel/tcp-connector.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { exchangeHttp } from './http-exchange.ts';
import { describeTarget } from './probe-attempt.ts';
import { type SocketAttempt, withSocket } from './tcp-connection.ts';
import { getSystemTrustStore } from './tls-trust-store.ts';

type HttpsCheck = Extract<CheckKind, { kind: 'https' }>;

export async function runHttpsProbe(
  spec: ProbeSpec,
  check: HttpsCheck,
  connector: TcpConnector,
  signal: AbortSignal,
): Promise<ProbeResult> {
  let certificateUntil = Number.NaN;
  const result = await withSocket(spec, connector, signal, (attempt) => {
    attempt.stage = 'during the TLS handshake';
    const tls = startHandshake(spec, check, attempt);
    tls.once('secureConnect', () => {
      certificateUntil = Date.parse(tls.getPeerCertificate().valid_to);
      const expiring = findExpiryProblem(check, certificateUntil);
      if (expiring !== undefined) attempt.settle(`${describeTarget(spec)} ${expiring}`);
      else exchangeHttp(spec, check, tls, attempt);
    });
  });
  return result.ok && !Number.isNaN(certificateUntil) ? { ...result, certificateUntil } : result;
}

function startHandshake(spec: ProbeSpec, check: HttpsCheck, attempt: SocketAttempt): TLSSocket {
  // Verify the certificate against the first of these that is set: the SNI name, the Host header, the address.
  const name = check.sni ?? stripPort(check.host);
  const tls = connect({
    socket: attempt.socket,
    ...(name !== null && isIP(name) === 0 ? { servername: name } : { host: name ?? spec.address }),
    rejectUnauthorized: check.verify,
    ...(check.verify ? { secureContext: getSystemTrustStore() } : {}),
    ALPNProtocols: ['http/1.1'],
  });
  tls.on('error', (error) => attempt.settle(formatTlsError(spec, error, attempt.stage)));
  tls.once('close', () => {
    if (attempt.stage === 'during the TLS handshake') {
      attempt.settle(`${describeTarget(spec)} closed the connection (${attempt.stage})`);
    }
  });
  return tls;
}

/** Extracts the host name from a Host header, which may include a port. */
function stripPort(host: string | null): string | null {
  return host === null ? null : host.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
}

function findExpiryProblem({ expiresWithinMs }: HttpsCheck, until: number): string | undefined {
  if (expiresWithinMs === null || Number.isNaN(until) || until - Date.now() > expiresWithinMs) return undefined;
  return `has a certificate that expires on ${new Date(until).toISOString().slice(0, 10)}`;
}

const CERTIFICATE_PROBLEMS: Readonly<Record<string, string>> = {
  DEPTH_ZERO_SELF_SIGNED_CERT: 'has a self-signed certificate',
  SELF_SIGNED_CERT_IN_CHAIN: 'has a certificate chain that ends in an unknown root',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: 'has a certificate whose issuer is unknown',
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: 'has a certificate whose issuer is unknown',
  CERT_HAS_EXPIRED: 'has a certificate that has expired',
  CERT_NOT_YET_VALID: 'has a certificate that is not valid yet',
  ERR_TLS_CERT_ALTNAME_INVALID: 'has a certificate for a different host name',
  ECONNRESET: 'reset the connection',
};

function formatTlsError(spec: ProbeSpec, error: NodeJS.ErrnoException, stage: string): string {
  const known = CERTIFICATE_PROBLEMS[error.code ?? ''];
  if (known === undefined) return `${describeTarget(spec)} failed with a TLS error: ${error.message.trim()} (${stage})`;
  return `${describeTarget(spec)} ${known} (${error.code})`;
}
