/**
 * Resolves a topology's secrets on the operator's machine. The agents receive the secret values, never the references
 * that say where the values come from.
 */

import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import type { Config } from '../../../model/config/config.ts';
import { HMAC_KEY_FORMAT, parseHmacKey } from '../../../model/config/hmac-key.ts';
import type { SecretSource } from '../../../model/config/secret-source.ts';
import { isSecret } from '../../cluster/redact-secrets.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { describeFileError } from './load-topology.ts';

/**
 * Returns the configuration with every secret reference replaced by the secret's value.
 * @throws Failure (bad input) if a secret cannot be resolved; the message names the source of the secret, never its
 * value
 */
export async function resolveSecrets(config: Config): Promise<Config> {
  const resolvedConfig = (await resolveValue(config)) as Config;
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

async function resolveValue(value: unknown): Promise<unknown> {
  if (Array.isArray(value)) return Promise.all(value.map(resolveValue));
  if (typeof value !== 'object' || value === null) return value;
  if (isSecret(value)) return { source: 'literal', value: await fetchSecret(value) };
  const entries = await Promise.all(
    Object.entries(value).map(async ([key, child]) => [key, await resolveValue(child)] as const),
  );
  return Object.fromEntries(entries);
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
