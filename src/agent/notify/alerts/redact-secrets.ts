/** Removes secrets from error messages. For example, a mail server may quote the line that it rejected. Does no I/O. */

/**
 * Replaces each secret in the text with `***`.
 * @param secrets - each secret is replaced both as plain text and in the base64 form that SMTP sends (RFC 4954)
 */
export function redactSecrets(text: string, secrets: readonly string[]): string {
  const encodings = secrets.flatMap((secret) =>
    secret === '' ? [] : [secret, Buffer.from(secret).toString('base64')],
  );
  // Replace the longest first, because one secret may contain another.
  return encodings
    .sort((a, b) => b.length - a.length)
    .reduce((rest, encoding) => rest.replaceAll(encoding, '***'), text);
}
