/** Opens the TLS connection for one probe. The realserver's certificate is verified unless `verify` is off. */
import { isIP } from 'node:net';
import { connect, type SecureContext, type TLSSocket } from 'node:tls';
import type { TlsOptions } from '../../../model/config/checks/tls.ts';
import type { TcpConnector } from '../../kernel/tcp-connector.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { type Attempt, describeTarget } from './probe-attempt.ts';
import { type SocketAttempt, withSocket } from './tcp-connection.ts';
import { loadSecureContext } from './tls-context.ts';

export interface TlsClientOptions extends TlsOptions {
  /** The application protocols to offer (ALPN). */
  readonly protocols: readonly string[];
}

const HANDSHAKE = 'during the TLS handshake';

/** Connects and calls `onSecure` after the handshake. That callback must eventually call {@link Attempt.settle}. */
export async function withTlsConnection(
  spec: ProbeSpec,
  options: TlsClientOptions,
  connector: TcpConnector,
  signal: AbortSignal,
  onSecure: (stream: TLSSocket, attempt: Attempt) => void,
): Promise<ProbeResult> {
  let certificateUntil = Number.NaN;
  const result = await withSocket(spec, connector, signal, async (attempt) => {
    const fail = (what: string): void => attempt.settle(`${describeTarget(spec)} ${what}`);
    attempt.stage = 'while this director reads its certificate files';
    const context = await loadSecureContext(options);
    if (typeof context === 'string') return fail(`cannot be checked: ${context}`);
    attempt.stage = HANDSHAKE;
    if (!attempt.socket.writable) return fail(`closed the connection (${HANDSHAKE})`);
    const tls = startHandshake(spec, options, context, attempt);
    tls.once('secureConnect', () => {
      certificateUntil = Date.parse(tls.getPeerCertificate().valid_to);
      const expiring = findExpiryProblem(options, certificateUntil);
      if (expiring === undefined) onSecure(tls, attempt);
      else fail(expiring);
    });
  });
  return result.ok && !Number.isNaN(certificateUntil) ? { ...result, certificateUntil } : result;
}

function startHandshake(
  spec: ProbeSpec,
  { sni, verify, protocols }: TlsClientOptions,
  secureContext: SecureContext,
  attempt: SocketAttempt,
): TLSSocket {
  const tls = connect({
    socket: attempt.socket,
    // SNI cannot contain an address (RFC 6066 section 3). `host` only sets what the certificate must be valid for.
    ...(sni !== null && isIP(sni) === 0 ? { servername: sni } : { host: sni ?? spec.address }),
    rejectUnauthorized: verify,
    secureContext,
    ...(protocols.length > 0 && { ALPNProtocols: [...protocols] }),
  });
  tls.on('error', (error) => attempt.settle(formatTlsError(spec, error, attempt.stage)));
  tls.once('close', () => {
    if (attempt.stage === HANDSHAKE) attempt.settle(`${describeTarget(spec)} closed the connection (${HANDSHAKE})`);
  });
  return tls;
}

function findExpiryProblem({ expiresWithinMs }: TlsOptions, until: number): string | undefined {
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
  ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED: 'requires a client certificate',
  ERR_SSL_TLSV1_ALERT_UNKNOWN_CA: 'does not trust the issuer of the client certificate',
  'ERR_SSL_SSL/TLS_ALERT_CERTIFICATE_EXPIRED': 'rejected the client certificate as expired',
};

function formatTlsError(spec: ProbeSpec, error: NodeJS.ErrnoException, stage: string): string {
  const known = CERTIFICATE_PROBLEMS[error.code ?? ''];
  if (known === undefined) return `${describeTarget(spec)} failed with a TLS error: ${error.message.trim()} (${stage})`;
  return `${describeTarget(spec)} ${known} (${error.code})`;
}
