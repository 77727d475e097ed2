/**
 * The CAs that HTTPS probes trust. They come from the system's store, where administrators can add their own CAs. If
 * that store is empty, Node's bundled CAs are used. The CAs are loaded only once, on first use, because loading a few
 * hundred certificates takes a tenth of a second.
 */
import { createSecureContext, getCACertificates, rootCertificates, type SecureContext } from 'node:tls';

let cached: SecureContext | undefined;

export function getSystemTrustStore(): SecureContext {
  cached ??= createSecureContext({ ca: listSystemCas() });
  return cached;
}

export function listSystemCas(): string[] {
  const system = getCACertificates('system');
  return system.length > 0 ? system : [...rootCertificates];
}
