/**
 * Whose certificates are believed: the authorities of the system, where the director's owner adds his own, or those that Node
 * brings where the system has none. Read once, with the first need: some hundred certificates take a tenth of a second.
 */
import { createSecureContext, getCACertificates, rootCertificates, type SecureContext } from 'node:tls';

let cached: SecureContext | undefined;

export function getSystemTrustStore(): SecureContext {
  if (cached !== undefined) return cached;
  const system = getCACertificates('system');
  cached = createSecureContext({ ca: system.length > 0 ? system : [...rootCertificates] });
  return cached;
}
