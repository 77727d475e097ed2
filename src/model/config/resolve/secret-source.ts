import { resolveFilePath } from '../file-path.ts';
import type { SecretSource } from '../secret-source.ts';

/** Resolves the path of a `${file:…}` secret relative to `base`. Other secrets are returned unchanged. */
export function resolveSecretPath(raw: SecretSource, base: string): SecretSource {
  return raw.source === 'file' ? { source: 'file', value: resolveFilePath(base, raw.value) } : raw;
}
