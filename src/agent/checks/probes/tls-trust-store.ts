/**
 * The CAs that probes and alerts trust. They come from the system's store, where administrators can add their own CAs.
 * If that store is empty, Node's bundled CAs are used. The files are read here, because `tls.getCACertificates` reads
 * them only once per process.
 */
import type { BigIntStats } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { createSecureContext, rootCertificates, type SecureContext } from 'node:tls';

export interface TrustStore {
  /** Changes when a file of the store is added, removed or written. */
  readonly version: string;
  readonly context: SecureContext;
  /** Reads the certificates again, which is cheaper than keeping their text in memory. */
  readonly readCas: () => Promise<string[]>;
}

/** The store has hundreds of files, so they are compared at most this often, and no caller waits for that. */
const REFRESH_MS = 5_000;
/** A caller waits for the comparison if the last one is older than this. */
const MAX_AGE_MS = 60_000;

let known: { readonly store: TrustStore; readonly atMs: number } | undefined;
let pending: Promise<TrustStore> | undefined;

export function loadTrustStore(): Promise<TrustStore> {
  const ageMs = performance.now() - (known?.atMs ?? 0);
  if (known !== undefined && ageMs < REFRESH_MS) return Promise.resolve(known.store);
  pending ??= refresh().finally(() => {
    pending = undefined;
  });
  if (known === undefined || ageMs >= MAX_AGE_MS) return pending;
  // A lasting error reaches the callers after MAX_AGE_MS.
  pending.catch(() => {});
  return Promise.resolve(known.store);
}

export async function getSystemTrustStore(): Promise<SecureContext> {
  return (await loadTrustStore()).context;
}

/** Parsing the certificates takes a tenth of a second, so it is done only after a change. */
async function refresh(): Promise<TrustStore> {
  const files = await listFiles();
  const version = [...files.keys()].join();
  const paths = [...files.values()];
  const readCas = () => readCertificates(paths);
  const store =
    known?.store.version === version
      ? known.store
      : { version, readCas, context: createSecureContext({ ca: await readCas() }) };
  known = { store, atMs: performance.now() };
  return store;
}

/** Returns one path for each file, by its version. The locations are those of Node's OpenSSL. */
async function listFiles(): Promise<ReadonlyMap<string, string>> {
  const { SSL_CERT_FILE = '/etc/ssl/cert.pem', SSL_CERT_DIR = '/etc/ssl/certs' } = process.env;
  const paths = [SSL_CERT_FILE];
  for (const folder of SSL_CERT_DIR.split(':'))
    paths.push(...(await readdir(folder).catch(skipMissing([]))).map((name) => join(folder, name)));
  const files = new Map<string, string>();
  for (const path of paths) {
    const stats = await stat(path, { bigint: true }).catch(skipMissing(undefined));
    if (stats?.isFile()) files.set(formatFileVersion(stats), path);
  }
  return files;
}

/** Returns a text that changes when the file is written, replaced or given other permissions. */
export function formatFileVersion({ ino, size, ctimeNs }: BigIntStats): string {
  return `${ino}:${size}:${ctimeNs}`;
}

async function readCertificates(paths: readonly string[]): Promise<string[]> {
  const found = new Set<string>();
  for (const path of paths) {
    const text = await readFile(path, 'latin1').catch(skipMissing(''));
    for (const [pem] of text.matchAll(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)) found.add(pem);
  }
  return [...(found.size > 0 ? found : rootCertificates)];
}

/** Another error, such as too many open files, must not leave a store that lacks some CAs. */
function skipMissing<Value>(fallback: Value): (error: NodeJS.ErrnoException) => Value {
  return (error) => {
    if (['ENOENT', 'ENOTDIR', 'ELOOP', 'EACCES'].includes(error.code ?? '')) return fallback;
    throw new Error(`the agent cannot read the system's CAs on this director: ${error.message}`);
  };
}
