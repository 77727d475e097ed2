/**
 * The CAs that HTTPS probes trust: the system's store, where administrators can add their own, or Node's bundled CAs if
 * that store is empty. Loaded once on first use, because a few hundred certificates take a tenth of a second.
 */
import { createSecureContext, getCACertificates, rootCertificates, type SecureContext } from 'node:tls';

let cached: SecureContext | undefined;

export function getSystemTrustStore(): SecureContext {
  if (cached !== undefined) return cached;
  const system = getCACertificates('system');
  cached = createSecureContext({ ca: system.length > 0 ? system : [...rootCertificates] });
  return cached;
}
