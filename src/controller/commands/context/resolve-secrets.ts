/**
 * Resolves a topology's secrets on the operator's machine. The agents receive the secret values, never the references
 * that say where the values come from.
 */

import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { replaceCheckSecrets } from '../../../model/config/check-secrets.ts';
import type { AlertsConfig, Config } from '../../../model/config/config.ts';
import { HMAC_KEY_FORMAT, parseHmacKey } from '../../../model/config/hmac-key.ts';
import { mapVariants } from '../../../model/config/per-director.ts';
import type { SecretSource } from '../../../model/config/secret-source.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { describeFileError } from './load-topology.ts';

/**
 * Returns the configuration with every secret reference replaced by the secret's value.
 * @throws Failure (bad input) if a secret cannot be resolved; the message names the source of the secret, never its
 * value
 */
export async function resolveSecrets(config: Config): Promise<Config> {
  // Resolve references only in the fields that can contain secrets. Other values, such as the HTTP headers of a health
  // check, can look like a secret reference too. They must not be resolved, especially because `lvsctl rollback` takes
  // its configuration from a director.
  const resolvedConfig: Config = {
    ...config,
    instances: await Promise.all(config.instances.map((instance) => mapVariants(instance, resolveInstanceSecrets))),
    alerts: await resolveAlertSecrets(config.alerts),
    services: await resolveCheckSecrets(config.services),
  };
  for (const [index, { name, hmac }] of resolvedConfig.instances.entries()) {
    const key = hmac === null ? {} : parseHmacKey(hmac.key.value);
    const { source, value } = config.instances[index]?.hmac?.key ?? {};
    if ('problem' in key)
      throw new Failure(
        EXIT.badInput,
        `vrrp.${name}.hmac: the key from \${${source}:${value}} ${key.problem}; expected ${HMAC_KEY_FORMAT}`,
      );
  }
  return resolvedConfig;
}

async function resolveInstanceSecrets(instance: InstanceConfig): Promise<InstanceConfig> {
  const { authentication, hmac } = instance;
  return {
    ...instance,
    authentication: authentication && { ...authentication, pass: await resolveSecret(authentication.pass) },
    hmac: hmac && { ...hmac, key: await resolveSecret(hmac.key) },
  };
}

async function resolveAlertSecrets({ smtp, webhook }: AlertsConfig): Promise<AlertsConfig> {
  const headers = await Promise.all(
    Object.entries(webhook?.headers ?? {}).map(async ([name, value]) => [name, await resolveSecret(value)] as const),
  );
  return {
    smtp: smtp && { ...smtp, password: smtp.password && (await resolveSecret(smtp.password)) },
    webhook: webhook && { ...webhook, headers: Object.fromEntries(headers) },
  };
}

/** Fetches each secret only once, because every realserver of a service has a copy of the service's checks. */
async function resolveCheckSecrets(services: readonly ServiceConfig[]): Promise<ServiceConfig[]> {
  const toKey = ({ source, value }: SecretSource): string => `${source}:${value}`;
  const secrets = new Map<string, SecretSource>();
  const collect = (secret: SecretSource): SecretSource => {
    secrets.set(toKey(secret), secret);
    return secret;
  };
  for (const service of services) replaceCheckSecrets(service, collect);
  for (const [key, secret] of secrets) secrets.set(key, await resolveSecret(secret));
  return services.map((service) => replaceCheckSecrets(service, (secret) => secrets.get(toKey(secret)) ?? secret));
}

async function resolveSecret(secret: SecretSource): Promise<SecretSource> {
  return { source: 'literal', value: await fetchSecret(secret) };
}

async function fetchSecret({ source, value }: SecretSource): Promise<string> {
  const fail = (reason: string) =>
    new Failure(EXIT.badInput, `cannot read the secret \${${source}:${value}}: ${reason}`);
  switch (source) {
    case 'literal':
      return value;
    case 'env': {
      const found = process.env[value];
      if (found === undefined) throw fail('the environment variable is not set');
      return found;
    }
    case 'file':
      return readFile(value, 'utf8').then(
        (text) => text.replace(/\n$/, ''),
        (error: NodeJS.ErrnoException) => {
          throw fail(describeFileError(error));
        },
      );
    case 'cmd':
      return promisify(execFile)('/bin/sh', ['-c', value], { timeout: 30_000 }).then(
        ({ stdout }) => stdout.replace(/\n$/, ''),
        (error: { code?: unknown }) => {
          throw fail(`the command failed (exit code ${String(error.code ?? 'unknown')})`);
        },
      );
  }
}
