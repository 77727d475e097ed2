/**
 * Resolves a topology's secrets on the operator's machine. The agents receive the secret values, never the references
 * that say where the values come from.
 */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { BGP_PASSWORD } from '../../model/config/bgp.ts';
import type { Config } from '../../model/config/config.ts';
import { HMAC_KEY_FORMAT, parseHmacKey } from '../../model/config/hmac-key.ts';
import type { WebhookConfig } from '../../model/config/schema/alerts.ts';
import type { BgpPeerConfig } from '../../model/config/schema/bgp.ts';
import { mapSecrets, type SecretSource } from '../../model/config/secret-source.ts';
import { isProxyUrl, isWebhookUrl, PROXY_URL_FORMAT, WEBHOOK_URL_FORMAT } from '../../model/config/webhook-url.ts';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { describeFileError, readTextFile } from '../read-text-file.ts';

/**
 * Returns the configuration with every secret reference replaced by the secret's value.
 * @throws Failure (bad input) if a secret cannot be resolved; the message names the source of the secret, never its
 * value
 */
export async function resolveSecrets(config: Config): Promise<Config> {
  const { scripts, instances, syncGroups, services, bgp, alerts } = config;
  const { smtp, ...resolved } = await resolveAllSecrets({
    scripts,
    instances,
    syncGroups,
    services,
    smtp: alerts.smtp,
  });
  const resolvedConfig: Config = {
    ...config,
    ...resolved,
    ...(bgp && { bgp: { ...bgp, peers: await Promise.all(bgp.peers.map(resolvePeerPassword)) } }),
    alerts: { smtp, webhook: alerts.webhook && (await resolveWebhookSecrets(alerts.webhook)) },
  };
  for (const [index, { name, hmac }] of resolvedConfig.instances.entries()) {
    const key = hmac === null ? {} : parseHmacKey(hmac.key.value);
    const { source = 'literal', value = '' } = config.instances[index]?.hmac?.key ?? {};
    if ('problem' in key)
      throw new Failure(
        EXIT.badInput,
        `vrrp.${name}.hmac: the key from ${describeReference({ source, value })} ${key.problem}; expected ${HMAC_KEY_FORMAT}`,
      );
  }
  return resolvedConfig;
}

export async function resolvePeerPassword(peer: BgpPeerConfig): Promise<BgpPeerConfig> {
  if (peer.password === null) return peer;
  const password = await resolveSecret(peer.password);
  if (BGP_PASSWORD.pattern.test(password.value)) return { ...peer, password };
  throw new Failure(
    EXIT.badInput,
    `bgp.peers.${peer.name}.password: BIRD cannot use the value from ${describeReference(peer.password)}; expected ${BGP_PASSWORD.format}`,
  );
}

async function resolveWebhookSecrets({ urlReference, ...webhook }: WebhookConfig): Promise<WebhookConfig> {
  const { routingKey, signingSecret, proxy } = webhook;
  const headers = await Promise.all(
    Object.entries(webhook.headers).map(async ([name, value]) => [name, await resolveSecret(value)] as const),
  );
  const url = urlReference && (await resolveWebhookValue('url', urlReference, isWebhookUrl, WEBHOOK_URL_FORMAT));
  const resolveKey = (key: string, secret: SecretSource): Promise<SecretSource> =>
    resolveWebhookValue(key, secret, (text) => /^\S+$/.test(text), 'a key without spaces or line breaks');
  return {
    ...webhook,
    url: url?.value ?? webhook.url,
    headers: Object.fromEntries(headers),
    ...(routingKey && { routingKey: await resolveKey('routing_key', routingKey) }),
    ...(signingSecret && { signingSecret: await resolveKey('signing_secret', signingSecret) }),
    ...(proxy && { proxy: await resolveWebhookValue('proxy', proxy, isProxyUrl, PROXY_URL_FORMAT) }),
  };
}

/** Resolves a URL or a key, without the byte order mark and the line ending that an editor may have added. */
async function resolveWebhookValue(
  key: string,
  secret: SecretSource,
  isValid: (text: string) => boolean,
  expected: string,
): Promise<SecretSource> {
  const value = (await fetchSecret(secret)).trim();
  if (isValid(value)) return { source: 'literal', value };
  const problem = value === '' ? 'is empty' : 'is not valid';
  throw new Failure(
    EXIT.badInput,
    `alerts.webhook.${key}: the value from ${describeReference(secret)} ${problem}; expected ${expected}`,
  );
}

/** Fetches each secret only once, because every realserver of a service has a copy of the service's checks. */
async function resolveAllSecrets<T>(part: T): Promise<T> {
  const toKey = ({ source, value }: SecretSource): string => `${source}:${value}`;
  const secrets = new Map<string, SecretSource>();
  mapSecrets(part, (secret) => {
    secrets.set(toKey(secret), secret);
    return secret;
  });
  for (const [key, secret] of secrets) secrets.set(key, await resolveSecret(secret));
  return secrets.size === 0 ? part : mapSecrets(part, (secret) => secrets.get(toKey(secret)) ?? secret);
}

async function resolveSecret(secret: SecretSource): Promise<SecretSource> {
  return { source: 'literal', value: await fetchSecret(secret) };
}

/** @throws Failure (bad input) if the secret cannot be read */
export async function fetchSecret({ source, value }: SecretSource): Promise<string> {
  const fail = (reason: string) =>
    new Failure(EXIT.badInput, `cannot read the secret ${describeReference({ source, value })}: ${reason}`);
  switch (source) {
    case 'literal':
      return value;
    case 'env': {
      const found = process.env[value];
      if (found === undefined) throw fail('the environment variable is not set');
      return found;
    }
    case 'file':
      try {
        return readTextFile(value, 'plain').replace(/\n$/, '');
      } catch (error) {
        throw fail(describeFileError(error as NodeJS.ErrnoException));
      }
    case 'cmd':
      return promisify(execFile)('/bin/sh', ['-c', value], { timeout: 30_000 }).then(
        ({ stdout }) => stdout.replace(/\n$/, ''),
        (error: { code?: unknown }) => {
          throw fail(`the command failed (exit code ${String(error.code ?? 'unknown')})`);
        },
      );
  }
}

/** Names where a secret comes from. Only the program of a command is shown, because its arguments can hold a token. */
function describeReference({ source, value }: SecretSource): string {
  if (source === 'literal') return 'the topology';
  const shown = source === 'cmd' ? value.trim().replace(/[\s=].*/s, ' …') : value;
  return `\${${source}:${shown}}`;
}
