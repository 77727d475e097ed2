import type { SecretSource } from '../config.ts';
import { resolveFilePath } from '../file-path.ts';

/** A file's path becomes absolute (as far as the base is). */
export function resolveSecretPath(raw: SecretSource, base: string): SecretSource {
  return raw.source === 'file' ? { source: 'file', value: resolveFilePath(base, raw.value) } : raw;
}
