/**
 * Loads the CAs and the client certificate of a check from files on the director. Every probe looks at the files, so a
 * renewed certificate is used without a restart. They are parsed again only if they have changed.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';
import { createSecureContext, type SecureContext } from 'node:tls';
import type { TlsOptions } from '../../../model/config/checks/tls.ts';
import { formatFileVersion, loadTrustStore } from './tls-trust-store.ts';

/** A context, or the reason why the files cannot be used. */
type Loaded = SecureContext | string;

const contexts = new Map<string, { readonly version: string; readonly context: SecureContext }>();
/** Probes share a load that is in progress, so that a hung file system does not block more and more threads. */
const pendingLoads = new Map<string, Promise<Loaded>>();

/** The promise never rejects. */
export function loadSecureContext(options: TlsOptions): Promise<Loaded> {
  const { ca, clientCertificate, verify } = options;
  const id = JSON.stringify([ca, clientCertificate, verify]);
  const pending =
    pendingLoads.get(id) ??
    loadIfChanged(id, options)
      .catch((error: Error) => error.message)
      .finally(() => pendingLoads.delete(id));
  pendingLoads.set(id, pending);
  return pending;
}

async function loadIfChanged(id: string, options: TlsOptions): Promise<SecureContext> {
  const { ca, clientCertificate: client, verify } = options;
  const system = verify && ca === undefined ? await loadTrustStore() : undefined;
  if (system !== undefined && client === undefined) return system.context;
  const paths = [ca, client?.cert, client?.key].filter((path) => path !== undefined);
  const versions = [system?.version];
  for (const path of paths) versions.push(await readVersion(path));
  const version = versions.join();
  const known = contexts.get(id);
  if (known?.version === version) return known.context;
  const identity = client === undefined ? {} : await readClientCertificate(client);
  const trusted = ca === undefined ? await system?.readCas() : (await readCertificates(ca)).pem;
  const context = createSecureContext({ ...identity, ca: trusted ?? [] });
  contexts.set(id, { version, context });
  return context;
}

async function readVersion(path: string): Promise<string> {
  const stats = await stat(path, { bigint: true }).catch(rethrowFileError(path));
  if (!stats.isFile()) throw new Error(`${path} on this director is not a regular file`);
  return formatFileVersion(stats);
}

async function readClientCertificate({
  cert,
  key,
  password,
}: NonNullable<TlsOptions['clientCertificate']>): Promise<{ cert: string; key: string }> {
  const { pem, first } = await readCertificates(cert);
  const privateKey = await readPrivateKey(key, password?.value);
  if (!first.checkPrivateKey(privateKey))
    throw new Error(`the key in ${key} on this director does not belong to the certificate in ${cert}`);
  return { cert: pem, key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString() };
}

async function readCertificates(path: string): Promise<{ pem: string; first: X509Certificate }> {
  const pem = await readFile(path, 'utf8').catch(rethrowFileError(path));
  try {
    return { pem, first: new X509Certificate(pem) };
  } catch {
    throw new Error(`${path} on this director contains no certificate in PEM format`);
  }
}

async function readPrivateKey(path: string, passphrase = ''): Promise<KeyObject> {
  const key = await readFile(path, 'utf8').catch(rethrowFileError(path));
  try {
    return createPrivateKey({ key, passphrase });
  } catch {
    throw new Error(
      key.includes('ENCRYPTED')
        ? `the key in ${path} on this director is encrypted, and \`client_certificate.password\` is missing or wrong`
        : `${path} on this director contains no private key in PEM format`,
    );
  }
}

function rethrowFileError(path: string): (error: NodeJS.ErrnoException) => never {
  return ({ code, message }) => {
    if (code === 'ENOENT' || code === 'ENOTDIR') throw new Error(`${path} does not exist on this director`);
    // The agent runs as root, but without CAP_DAC_OVERRIDE and CAP_DAC_READ_SEARCH.
    const cause = code === 'EACCES' ? 'permission denied; make root the owner of the file and its folders' : message;
    throw new Error(`the agent cannot read ${path} on this director: ${cause}`);
  };
}
