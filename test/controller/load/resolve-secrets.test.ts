import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { resolveSecrets } from '../../../src/controller/load/resolve-secrets.ts';
import { Failure } from '../../../src/controller/output/expected-error.ts';
import { findSecrets } from '../../../src/controller/reach/records/find-secrets.ts';
import { configuration, instance } from '../../agent/vrrp/protocol/config-fixtures.ts';

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-secrets-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Returns a configuration whose HMAC key file contains this text. */
function configWithKeyFile(text: string) {
  const path = join(folder, 'vrrp.key');
  writeFileSync(path, text);
  return configuration([instance({ hmac: { key: { source: 'file', value: path }, mode: 'enforce' } })]);
}

it('reports a missing secret file', async () => {
  const key = { source: 'file', value: join(folder, 'none') } as const;
  const config = configuration([instance({ hmac: { key, mode: 'enforce' } })]);
  await expect(resolveSecrets(config)).rejects.toThrow(
    `cannot read the secret \${file:${folder}/none}: no such file or directory`,
  );
});

it('does not run a command from headers that only look like a secret reference', async () => {
  const marker = join(folder, 'ran');
  const headers = { source: 'cmd', value: `touch ${marker}` };
  const services = [{ realservers: [{ checks: [{ kind: 'http', headers }] }] }];
  const resolved = await resolveSecrets(configuration([], { services }));
  expect([resolved.services, existsSync(marker)]).toEqual([services, false]);
});

it('resolves the secrets of VRRP and of the alerts', async () => {
  const reference = (text: string) => ({ source: 'cmd', value: `echo ${text}` });
  const alerts = { smtp: { password: reference('mail') }, webhook: { headers: { Token: reference('hook') } } };
  const config = configuration([instance({ authentication: { pass: reference('vrrp') } })], { alerts });
  expect(findSecrets(await resolveSecrets(config)).toSorted()).toEqual(['hook', 'mail', 'vrrp']);
});

describe('the webhook', () => {
  const path = join(folder, 'hook');
  const file = { source: 'file', value: path };
  const resolveWebhook = async (text: string, webhook: object) => {
    writeFileSync(path, text);
    const alerts = { smtp: null, webhook: { url: '', headers: {}, ...webhook } };
    return (await resolveSecrets(configuration([], { alerts }))).alerts.webhook;
  };

  it.each(['https://hook/t0ken', 'https://hook/t0ken\r\n', '\ufeffhttps://hook/t0ken \n\n'])(
    'gets its URL as a plain string from a file with %j',
    async (text) => {
      expect(await resolveWebhook(text, { urlReference: file })).toStrictEqual({
        url: 'https://hook/t0ken',
        headers: {},
      });
    },
  );

  it.each([
    ['url', 'urlReference', 'hook/t0ken', 'is not valid'],
    ['url', 'urlReference', '\n', 'is empty'],
    ['proxy', 'proxy', 'socks5://ann:t0ken@proxy', 'is not valid'],
    ['routing_key', 'routingKey', 't0ken\nuser: ann', 'is not valid'],
    ['signing_secret', 'signingSecret', '', 'is empty'],
  ])('rejects a bad %s without printing it', async (key, field, text, problem) => {
    const { message } = await resolveWebhook(text, { [field]: file }).catch((error) => error);
    expect(message).toContain(`alerts.webhook.${key}: the value from \${file:${path}} ${problem}`);
    expect(message).not.toContain('t0ken');
  });
});

describe('the VRRP HMAC key', () => {
  it.each([`hex:${'0f'.repeat(32)}`, `12 hex:${'0f'.repeat(64)}\n`, 'a passphrase of thirty-two letters'])(
    'is read unchanged from its file: %j',
    async (text) => {
      const { instances } = await resolveSecrets(configWithKeyFile(text));
      expect(instances[0]?.hmac?.key).toEqual({ source: 'literal', value: text.trimEnd() });
    },
  );

  it.each([
    ['s3cret', 'is 6 bytes long'],
    ['hex:0f0f', 'is 2 bytes long'],
    [`hex:${'0f'.repeat(32)}0`, 'has an odd number of hex digits'],
    [`0 hex:${'0f'.repeat(32)}`, 'has the invalid ID 0'],
    [`256 hex:${'0f'.repeat(32)}`, 'has the invalid ID 256'],
    ['x'.repeat(65), 'is 65 bytes long'],
  ])('is rejected if invalid, naming the file but not the key: %j', async (text, reason) => {
    const refused = await resolveSecrets(configWithKeyFile(text)).catch((error: unknown) => error);
    if (!(refused instanceof Failure)) throw new Error('expected the key to be rejected');
    const { code, message } = refused;
    expect(code).toBe(5);
    const prefix = `vrrp.public.hmac: the key from \${file:${folder}/vrrp.key}`;
    expect(message).toContain(`${prefix} ${reason}; expected a key of 32 to 64 bytes`);
    expect(message).not.toMatch(/s3cret|0f0f|xxx/);
  });
});
