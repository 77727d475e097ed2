// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are secret references of topologies
/** Follows a secret in a health check through everything that the controller stores or prints. */
import { expect, it } from 'vitest';
import { diffSettings, formatSetting } from '../../src/controller/judge/plan/setting-differences.ts';
import { resolveSecrets } from '../../src/controller/load/resolve-secrets.ts';
import { findSecrets } from '../../src/controller/reach/records/find-secrets.ts';
import { maskTopology, reconstructTopology, unmaskTopology } from '../../src/controller/reach/records/topology-text.ts';
import { describeConfig } from '../../src/model/config/describe/describe-config.ts';
import { loadTopology } from '../../src/model/config/load-topology.ts';

const buildTopology = (check: string): string => `
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 }, web2: { rip: 10.0.0.3 } }
services: { redis: { listen: 10.0.0.9:6379, mode: dr, checks: [${check}], sorry: { address: 10.0.0.4, checks: [${check}] } } }
`;
const withSend = (part: string): string => buildTopology(`{ tcp: true, send: [AUTH, "${part}"], expect: OK }`);

function load(text: string) {
  const loaded = loadTopology(text, '/ops/topology.yaml');
  if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
  return loaded.config;
}

it('runs the command of a secret once for all realservers and the sorry server', async () => {
  const secrets = findSecrets(await resolveSecrets(load(withSend('${cmd:echo $$}'))));
  expect(secrets).toEqual(Array(3).fill(secrets[0]));
  expect(secrets[0]).toMatch(/^\d+$/);
});

it('resolves a secret in the checks of one director', async () => {
  const own = 'per_director: { lb1: { checks: [{ tcp: true, send: "${cmd:echo own}", expect: OK }] } }, mode: dr';
  expect(findSecrets(await resolveSecrets(load(buildTopology('tcp').replace('mode: dr', own))))).toContain('own');
});

it('keeps the secret out of the history', async () => {
  const text = withSend('${cmd:echo s3cr}');
  const config = await resolveSecrets(load(text));
  for (const stored of [maskTopology(text, config), reconstructTopology(config)]) {
    expect(stored).toContain('AUTH');
    expect(stored).not.toContain('s3cr');
  }
});

it('restores the local reference, and never one that a director stored', () => {
  const { text } = unmaskTopology(withSend('${cmd:stored}'), withSend('${env:LOCAL}'));
  expect(load(text)).toEqual(load(withSend('${env:LOCAL}')));
});

it.each([buildTopology('tcp'), buildTopology('ping'), withSend('old')])('keeps `send` out of a plan: %#', (before) => {
  const differences = diffSettings(describeConfig(load(before)), describeConfig(load(withSend('s3cr'))));
  const printed = differences.map(({ path, after }) => after && formatSetting(after, path)).join();
  expect(printed).toContain('***');
  expect(printed).not.toContain('s3cr');
});

it.each([
  '{ tcp: true, send: [{ hex: "00" }], expect: "12", tls: true, sni: a.de, ca: /ca.pem }',
  '{ tcp: true, send: { hex: "00" }, expect: "12" }',
  '{ tcp: true, send: "PING\\r\\n", expect: { hex: "12" } }',
  '{ https: /, not_body: down, client_certificate: { cert: /a.pem, key: /a.key } }',
  '{ udp: a, require_reply: true }, { udp: a, min_reply_length: 2, max_reply_length: 3 }',
])('reconstructs %s from the configuration', (check) => {
  const config = load(buildTopology(check));
  expect(load(reconstructTopology(config)).services).toEqual(config.services);
});
