/** Tests that no output of the controller has the secret part of the webhook's URL or of the proxy's URL. */
import { describe, expect, it } from 'vitest';
import { serializeAgentConfig } from '../../../src/controller/host/desired/agent-config.ts';
import { formatSupportBundle } from '../../../src/controller/jobs/doctor/support-bundle.ts';
import { listClusterChanges } from '../../../src/controller/judge/plan/cluster-changes.ts';
import { diffAgentConfig } from '../../../src/controller/judge/plan/config-diff.ts';
import { createRedactor } from '../../../src/controller/reach/records/find-secrets.ts';
import { maskTopology, reconstructTopology } from '../../../src/controller/reach/records/topology-text.ts';
import { loadTopology } from '../../../src/model/config/load-topology.ts';

const BASE = 'cluster: a\ndirectors: { lb1: { dip: { eth1: 10.0.0.1 } } }\n';
const load = (text: string) => loadTopology(text, 'topology.yaml').config;
const toTopology = (keys: string) => `${BASE}alerts:\n  webhook: { ${keys} }\n`;

describe.each([
  'url: "https://hook.example/services/T0/B0/s3cr"',
  'url: https://hook.example/robot/send?access_token=s3cr',
  'url: "https://ann:s3cr@hook.example"',
  'url: "https:\\/\\/hook.example\\/s3cr-0123456789abcdef"',
  'url: "https://hook.example/é/s3cr?sig=a%2Fb#s3cr"',
  'url: "https://hook.example", proxy: "http://ann:s3cr@proxy.example:3128"',
  'url: "https://hook.example", format: pagerduty, routing_key: s3cr',
  'url: "https://hook.example", format: dingtalk, signing_secret: s3cr',
])('the webhook { %s }', (keys) => {
  const text = toTopology(keys);
  const [config, empty] = [load(text), load(BASE)];

  it('is masked in a plan and its diff', () => {
    const diff = diffAgentConfig(serializeAgentConfig(empty, 'lb1'), serializeAgentConfig(config, 'lb1'));
    for (const printed of [diff, listClusterChanges(empty, config), listClusterChanges(config, empty)]) {
      expect(JSON.stringify(printed)).toContain('https://hook.example/...');
      expect(JSON.stringify(printed)).not.toContain('s3cr');
    }
  });

  it('is masked in the history, in a support bundle and in the output of hosts', () => {
    const commented = `${text}# was https://hook.example/old-s3cr\n`;
    expect(maskTopology(commented, config) + reconstructTopology(config)).not.toContain('s3cr');
    expect(formatSupportBundle({ config, verification: [], hosts: [] }, [], commented, '1')).not.toContain('s3cr');
    expect(createRedactor(config)(serializeAgentConfig(config, 'lb1'))).not.toContain('s3cr');
  });
});

it.each([
  'url: "ftp://hook.example/s3cr"',
  'url: "hook/s3cr"',
  'url: "https://hook/s3cr x"',
  // biome-ignore lint/suspicious/noTemplateCurlyInString: this is a secret reference of a topology
  'url: "https://hook/s3cr/${env:REST}"',
  'url: "https://hook.example", proxy: "ann:s3cr@proxy:3128"',
])('does not quote the invalid { %s }', (keys) => {
  const { problems } = loadTopology(toTopology(keys), 'topology.yaml');
  expect(problems).toHaveLength(1);
  expect(JSON.stringify(problems)).not.toContain('s3cr');
});

it('keeps a support bundle valid JSON if a secret is a number', () => {
  const config = load(toTopology('url: "https://hook.example", headers: { pin: "1111" }'));
  const bundle = formatSupportBundle(
    { config, verification: [], hosts: [], answers: [21_111, 'pin 1111'] },
    [],
    '',
    '1',
  );
  expect(JSON.parse(bundle).answers).toEqual([21_111, 'pin ***']);
});

it('gives a webhook without the newer keys the settings that it had in release 0.1.0', () => {
  const { webhook } = load(toTopology('url: "https://hook.example/a", format: json')).alerts;
  expect(webhook).toStrictEqual({ url: 'https://hook.example/a', headers: {} });
});
