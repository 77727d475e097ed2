/** Removes secrets from error messages. For example, a mail server may quote the line that it rejected. Does no I/O. */

/** @param secrets - each is redacted in plain text and in base64, as SMTP sends it (RFC 4954) */
export function redactSecrets(text: string, secrets: readonly string[]): string {
  const encodings = secrets.flatMap((secret) =>
    secret === '' ? [] : [secret, Buffer.from(secret).toString('base64')],
  );
  // Replace the longest first, because one secret may contain another.
  return encodings
    .sort((a, b) => b.length - a.length)
    .reduce((rest, encoding) => rest.replaceAll(encoding, '***'), text);
}
