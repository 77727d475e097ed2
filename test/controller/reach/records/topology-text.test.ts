// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are secret references of topologies
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { serializeConfigForHash } from '../../../../src/controller/host/desired/agent-config.ts';
import { restoreTopology } from '../../../../src/controller/jobs/rollback/restore-topology.ts';
import { findSecrets } from '../../../../src/controller/reach/records/find-secrets.ts';
import { maskTopology, reconstructTopology } from '../../../../src/controller/reach/records/topology-text.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';

const read = (path) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const BASE = read('lab/situations/cluster/base.yaml');
const FULL = read('../inventory/topologies/full.yaml');

function toLocal(text) {
  const loaded = loadTopology(text, '/ops/topology.yaml');
  if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
  return { text, config: loaded.config, folder: '/ops' };
}

const mask = (text) => maskTopology(text, toLocal(text).config);
const withHeaders = (yaml, base = BASE) =>
  `${base}alerts:\n  webhook:\n    url: https://example.com/hook\n    headers:\n      ${yaml}\n`;
const restore = (text, local, reconstructed = false) => restoreTopology({ text, reconstructed }, toLocal(local), 'old');

describe('the stored text', () => {
  it.each([
    ['plain', 'key: s3cr'],
    ['double-quoted with escapes', 'key: "\\x733cr"'],
    ['single-quoted over two lines', "key: 's3cr\n        s3cr'"],
    ['a literal block', 'key: |-\n        s3cr'],
    ['a folded block', 'key: >-\n        s3cr\n        s3cr'],
    ['tagged', 'key: !!str s3cr'],
    ['an anchor and its alias', 'key: &s3cr s3cr\n      other: *s3cr'],
    ['overridden after a merge', '<<: { key: s3cr }\n      key: "${env:KEY}"'],
    ['in a comment', 'key: "${env:KEY}" # was s3cr'],
    ['part of a command', 'key: "${cmd:echo s3cr}"'],
    ['an escaped reference', 'key: "$${env:s3cr}"'],
  ])('has no secret that is %s', (_form, yaml) => {
    const text = mask(withHeaders(yaml));
    expect(text).not.toContain('3cr');
    expect(text).toContain('key: "${');
  });

  it('has no secret whose anchor is under another key, and a rollback restores both', () => {
    const text = withHeaders('key: *token', BASE.replace('status: 200', 'headers: { x-token: &token s3cr }'));
    expect(mask(text)).not.toContain('s3cr');
    expect(restore(mask(text), text).config).toEqual(toLocal(text).config);
  });

  it('has no secret that another value repeats', () => {
    const text = withHeaders('key: s3cr3t-t0ken', BASE.replace('/index.html', '/up?token=s3cr3t-t0ken'));
    for (const stored of [mask(text), reconstructTopology(toLocal(text).config)]) {
      expect(stored).not.toContain('s3cr');
      expect(stored).toContain('10.77.1.21');
    }
  });

  it('masks every key that takes a secret', () => {
    const literal = FULL.replace(/"\$\{file:.*?\}"/, 's3cr'.repeat(8)).replace(
      /"\$\{(env:(?!REDIS)|cmd:).*?\}"/g,
      's3cr',
    );
    expect(findSecrets(toLocal(literal).config)).toSatisfy(({ length }) => length >= 6);
    expect(mask(literal)).not.toContain('s3cr');
    expect(mask(literal)).toContain('services:');
  });

  it('cannot be applied while it has a masked secret', () => {
    expect(loadTopology(mask(withHeaders('key: s3cr')), 'printed.yaml')).toHaveProperty('problems');
  });

  it('keeps the meaning of every key, and the spelling of numbers', () => {
    const text = FULL.replace(
      '[/usr/bin/pgrep, nginx]',
      () => '[/bin/x, 1.0, 010, "1e3", "a: b", "$${x}", "true", "", é]',
    );
    expect(restore(mask(text), text).config).toEqual(toLocal(text).config);
  });
});

describe('a restored topology', () => {
  it.each(['${cmd:touch /tmp/x}', '${env:HOME}', '${file:/etc/hostname}', 'literal'])(
    'has the local secret in place of %s',
    (stored) => {
      const { config } = restore(withHeaders(`key: "${stored}"`), withHeaders('key: "${file:token}"'));
      expect(config.alerts.webhook.headers).toEqual({ key: { source: 'file', value: '/ops/token' } });
    },
  );

  it('has the whole local webhook if that is for another service', () => {
    const local = `${BASE}alerts: { webhook: { url: "https://chat.example/a", format: slack } }\n`;
    const { config, missingSecrets } = restore(mask(withHeaders('key: s3cr')), local);
    expect([config.alerts, missingSecrets]).toEqual([toLocal(local).config.alerts, []]);
  });

  it('names the secrets that the local topology does not have', () => {
    const { missingSecrets } = restore(withHeaders('key: "${env:HOME}"'), BASE);
    expect(missingSecrets).toEqual(['alerts.webhook.url', 'alerts.webhook.headers.key']);
  });

  it('has only the local SSH settings, inventory and cluster name', () => {
    const stored = `${read('lab/situations/cluster/newer-copy.yaml')}inventory: /theirs\nssh: { jump: theirs }\n`
      .replace(/1\.2\d/g, '$&, ssh: { identity: /theirs }')
      .replace('shop', 'theirs');
    const local = `${BASE.replace('1.21', '1.21, ssh: { port: 2222 }')}ssh: { user: ann }\n`;
    const { text, config, unknownHosts } = restore(stored, local);
    expect(text + JSON.stringify(config)).not.toContain('theirs');
    expect([config.ssh, ...config.realservers.map(({ ssh }) => ssh)]).toEqual([
      { user: 'ann' },
      { port: 2222 },
      {},
      {},
    ]);
    expect(unknownHosts).toEqual(['web3']);
  });

  it("takes the hosts' sysctls from the local topology only if the entry is reconstructed", () => {
    const local = BASE.replace('1.21', '1.21, sysctl: { net.core.somaxconn: 9 }');
    expect(restore(BASE, local).config.realservers[0].sysctl).toEqual({});
    expect(restore(BASE, local, true).config.realservers[0].sysctl).toEqual({ 'net.core.somaxconn': '9' });
  });

  it('describes the services and instances that an agent of 0.1.0 ran', () => {
    const { config } = JSON.parse(read('compatibility/fixtures/0.1.0/director/state/config.json'));
    const text = reconstructTopology(config);
    for (const secret of findSecrets(config)) expect(text).not.toContain(secret);
    const secrets = findSecrets(config);
    const local = text
      .replace('url: "${masked}"', 'url: https://example.com')
      .replaceAll('"${masked}"', JSON.stringify(secrets.find(({ length }) => length >= 32) ?? 'secret'));
    const restored = JSON.parse(serializeConfigForHash(restore(text, local, true).config));
    expect(restored.services).toMatchObject(config.services);
    expect(restored.instances).toMatchObject(config.instances);
  });
});
