/** Secrets of a topology in texts that others wrote: what an agent or a program says may repeat what it was told. Pure. */
import type { SecretSource } from '../../model/config/config.ts';

const MASK = '***';

/** Shorter ones are parts of ordinary words. */
const MIN_SECRET_LENGTH = 3;

/** Whether a value of a Config is a secret: exactly these two members. */
export function isSecret(value: unknown): value is SecretSource {
  if (typeof value !== 'object' || value === null) return false;
  const { source, value: text, ...rest } = value as Partial<SecretSource>;
  const isSource = source === 'env' || source === 'file' || source === 'cmd' || source === 'literal';
  return isSource && typeof text === 'string' && Object.keys(rest).length === 0;
}

/** The literal secrets in a value, wherever they are. */
export function findSecrets(value: unknown): string[] {
  if (typeof value !== 'object' || value === null) return [];
  if (isSecret(value)) return value.source === 'literal' ? [value.value] : [];
  return Object.values(value).flatMap(findSecrets);
}

/** Masks them in a text, also as JSON writes them. @param value what has the secrets, such as a Config */
export function createRedactor(value: unknown): (text: string) => string {
  const found = findSecrets(value).filter((secret) => secret.length >= MIN_SECRET_LENGTH);
  const variants = found.flatMap((secret) => [
    secret,
    JSON.stringify(secret).slice(1, -1),
    ...secret.trim().split('\n'),
  ]);
  const secrets = [...new Set(variants)]
    .filter((secret) => secret.length >= MIN_SECRET_LENGTH)
    .sort((a, b) => b.length - a.length);
  return (text) => secrets.reduce((masked, secret) => masked.replaceAll(secret, MASK), text);
}
