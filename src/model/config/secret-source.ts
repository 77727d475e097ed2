/** Defines how the configuration represents a secret and the source of its value. */

/** A secret, which must never be printed: either a reference to it (such as `${env:X}`) or its literal value. */
export interface SecretSource {
  readonly source: 'env' | 'file' | 'cmd' | 'literal';
  /**
   * Depending on `source`: the name of an environment variable, an absolute file path, a command line, or the secret
   * itself.
   */
  readonly value: string;
}

/** Whether a value of the topology is a reference such as `${env:NAME}`. */
export function isSecretReference(value: unknown): boolean {
  return typeof value === 'string' && /^\$\{(?:env|file|cmd):[^}]+\}$/.test(value);
}

/** A mapping whose keys the user chooses. A value is a secret only if the topology gives it as a reference. */
export type TextsOrSecrets = Readonly<Record<string, string | SecretSource>>;

/** Returns the values as text. The secrets must have been resolved. */
export function revealValues(values: TextsOrSecrets = {}): Record<string, string> {
  const entries = Object.entries(values).map(([name, own]) => [name, typeof own === 'string' ? own : own.value]);
  return Object.fromEntries(entries);
}

/** Lists the resolved secrets, and their words: a program may repeat only the token of `Bearer TOKEN`. */
export function listSecretValues(values: TextsOrSecrets = {}): string[] {
  const secrets = Object.values(values).flatMap((own) => (typeof own === 'string' ? [] : own.value));
  return [...secrets, ...secrets.flatMap((secret) => secret.match(/\S{8,}/g) ?? [])];
}

/** The fields whose keys the user chooses. Such a mapping can look like a secret. */
const TEXT_MAPPINGS: readonly string[] = ['headers', 'sysctl', 'env'];

/** Applies `replace` to every secret in a JSON value. Parts without a change stay the same objects. */
export function mapSecrets<T>(value: T, replace: (secret: SecretSource) => SecretSource, field = ''): T {
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value);
  if (entries.length === 2 && 'source' in value && 'value' in value && !TEXT_MAPPINGS.includes(field))
    return replace(value as SecretSource) as T;
  let result = value;
  for (const [key, part] of entries) {
    const mapped = mapSecrets(part, replace, TEXT_MAPPINGS.includes(field) ? '' : key);
    if (mapped === part) continue;
    if (result === value) result = (Array.isArray(value) ? [...value] : { ...value }) as typeof value;
    Object.assign(result, { [key]: mapped });
  }
  return result;
}
