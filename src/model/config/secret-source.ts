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
