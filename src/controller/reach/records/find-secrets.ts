/** Finds the secrets of a topology. Does no I/O. */

import type { WebhookConfig } from '../../../model/config/schema/alerts.ts';
import type { SecretSource } from '../../../model/config/secret-source.ts';
import { listUrlSecrets } from '../../../model/config/webhook-url.ts';
import { createSecretRedactor } from '../../../model/redact-secrets.ts';

/** The minimum length of a secret that is redacted. Shorter secrets would match parts of ordinary words. */
const MIN_SECRET_LENGTH = 3;

/** Whether a Config value is a secret: an object with only the members `source` and `value`. */
export function isSecret(value: unknown): value is SecretSource {
  if (typeof value !== 'object' || value === null) return false;
  const { source, value: text, ...rest } = value as Partial<SecretSource>;
  const isSource = source === 'env' || source === 'file' || source === 'cmd' || source === 'literal';
  return isSource && typeof text === 'string' && Object.keys(rest).length === 0;
}

/** A piece of a URL of at least this length is taken for a token, and is also redacted without the rest of the URL. */
const MIN_URL_TOKEN_LENGTH = 16;

/** Collects all literal secrets in a value, at any depth. */
export function findSecrets(value: unknown): string[] {
  const found: string[] = [];
  const visit = (item: unknown): void => {
    if (typeof item !== 'object' || item === null) return;
    if ('source' in item && isSecret(item)) {
      if (item.source === 'literal') found.push(item.value);
      return;
    }
    if ('webhook' in item) found.push(...findWebhookUrlSecrets(item.webhook as Partial<WebhookConfig>));
    Object.values(item).forEach(visit);
  };
  visit(value);
  return found;
}

/** The webhook URL is the only secret that a Config holds as a plain string. */
function findWebhookUrlSecrets(webhook: Partial<WebhookConfig> | null | undefined): string[] {
  return [webhook?.url, webhook?.proxy?.value].flatMap((url) =>
    typeof url === 'string' ? listUrlSecrets(url, MIN_URL_TOKEN_LENGTH) : [],
  );
}

/** @param value - the object that contains the secrets, such as a Config */
export function createRedactor(value: unknown, minLength = MIN_SECRET_LENGTH): (text: string) => string {
  return createSecretRedactor(findSecrets(value), minLength);
}
