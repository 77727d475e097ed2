/** Tests the routes that keep the transfers of a large cluster small, with the controller's own encoders. */
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import {
  renderAgentConfigFile,
  renderConfigChanges,
  serializeAgentConfig,
  serializeConfigChanges,
} from '../../../src/controller/host/desired/agent-config.ts';
import { parseAgentState } from '../../../src/model/status/parse-state.ts';
import { renderLargeTopology } from '../../lab/large-site/services.ts';
import { AgentFixture } from '../agent-fixture.ts';
import { storedConfig } from '../stored-config-fixture.ts';

const load = (text: string) => storedConfig(text.replaceAll('rip: 10.77.1.', 'rip: 127.0.0.')).config;
const before = load(renderLargeTopology(30).replaceAll('tcp: 80', 'tcp: 1'));
const after = load(
  renderLargeTopology(31, 'rr')
    .replaceAll('tcp: 80', 'tcp: 1')
    .replace(/ {2}s2:.*\n/, ''),
);
const renderFile = (config, hash, generation) =>
  renderAgentConfigFile(serializeAgentConfig(config, 'lb1'), hash, generation);
const renderChanges = (base = 'old') =>
  renderConfigChanges({ base, hash: 'new', text: serializeConfigChanges(after, before) }, 'lb1', 2);

let agent: AgentFixture;
beforeEach(async () => {
  agent = new AgentFixture();
  await agent.start();
  expect((await agent.request('PUT', '/v1/config', renderFile(before, 'old', 1))).status).toBe(200);
});
afterEach(() => agent.end());

it('stores the same file from the changes as from the whole configuration', async () => {
  expect(renderChanges().length).toBeLessThan(renderFile(after, 'new', 2).length / 8);
  expect(await agent.request('PUT', '/v1/config', renderChanges())).toMatchObject({ status: 200 });
  expect(readFileSync(agent.configPath, 'utf8')).toBe(renderFile(after, 'new', 2));
  const { ipvs, checks } = await agent.state();
  const schedulers = Object.fromEntries(ipvs.services.map(({ name, scheduler }) => [name, scheduler]));
  expect([schedulers.s1, schedulers.s2, schedulers.s3, schedulers.s31]).toEqual(['rr', undefined, 'wrr', 'wrr']);
  expect([...new Set(checks.map(({ service }) => service))]).toEqual(after.services.map(({ name }) => name));
});

it.each([
  ['another base', () => renderChanges('other'), 409],
  ['an unknown service', () => renderChanges().replace('"s3"', '"s99"'), 404],
  ['an invalid service', () => renderChanges().replace('"s3"', '{}'), 400],
  ['no services', () => '{"base":"old","config":{}}', 400],
])('refuses changes with %s, and keeps its configuration', async (_what, render, status) => {
  expect((await agent.request('PUT', '/v1/config', render())).status).toBe(status);
  expect(readFileSync(agent.configPath, 'utf8')).toBe(renderFile(before, 'old', 1));
});

it('sends the compact form of its state only on request', async () => {
  const whole = (await agent.request('GET', '/v1/state')).json;
  const compact = (await agent.request('GET', '/v1/state?form=compact')).json;
  expect([whole.form, whole.checks.length, compact.results.length]).toEqual([undefined, 480, 16]);
  expect(parseAgentState(compact).data.checks).toHaveLength(480);
});
