/** Removes secrets from the output of other programs, which may echo their input. Does no I/O. */

/**
 * Replaces each secret in the text with `***`. It also replaces each line of a secret, and the secret in base64
 * (RFC 4954, RFC 7617) and as it appears in a URL or in JSON.
 * @param minLength - shorter secrets and lines are left, because they would match parts of ordinary words
 */
export function createSecretRedactor(secrets: readonly string[], minLength = 1): (text: string) => string {
  const isLongEnough = (secret: string): boolean => secret.length >= Math.max(1, minLength);
  const forms = secrets.filter(isLongEnough).flatMap((secret) => {
    const json = JSON.stringify(secret).slice(1, -1);
    const encoded = [Buffer.from(secret).toString('base64'), encodeURIComponent(secret.toWellFormed())];
    return [secret, ...encoded, json, json.replaceAll('/', '\\/'), ...secret.trim().split('\n')];
  });
  // Replace the longest first, because one secret may contain another.
  const sorted = [...new Set(forms)].filter(isLongEnough).sort((a, b) => b.length - a.length);
  return (text) => sorted.reduce((rest, form) => rest.replaceAll(form, '***'), text);
}
