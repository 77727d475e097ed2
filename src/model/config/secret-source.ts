/** A secret in the resolved configuration, and where its value comes from. */

/** A secret, which must never be printed: either a reference to it (such as `${env:X}`) or its literal value. */
export interface SecretSource {
  readonly source: 'env' | 'file' | 'cmd' | 'literal';
  /** Variable name, absolute path, command line, or the literal. */
  readonly value: string;
}
