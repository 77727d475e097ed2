/** Tests the routes with which `lvsctl apply` judges a new configuration and undoes it. */
import { beforeEach, expect, it } from 'vitest';
import { runUntil } from '../../virtual-clock.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { VirtualAgent } from '../virtual-agent.ts';

let agent: VirtualAgent;
beforeEach(async () => {
  agent = new VirtualAgent();
  await agent.start();
});

it('restores a configuration with its older generation, also for the next start', async () => {
  const previous = storedConfig(webTopology({ ports: [1] }), { generation: 4, hash: 'previous' });
  await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports: [2] }), { generation: 5, hash: 'bad' }));
  expect(await agent.request('PUT', '/v1/config', previous)).toMatchObject({ status: 409 });
  expect(await agent.request('PUT', '/v1/config/restore', previous)).toMatchObject({ status: 200 });
  await agent.restart();
  expect((await agent.state()).config).toEqual({ generation: 4, hash: 'previous', error: null });
});

it('runs a new check without its warm-up, and only once', async () => {
  const { port } = agent.realserver(1);
  const topology = webTopology({ ports: [port] }).replace('warmup: 10ms', 'warmup: 1d');
  await agent.request('PUT', '/v1/config', storedConfig(topology));
  expect(await agent.request('POST', '/v1/checks/run', {})).toMatchObject({ json: { started: 1 } });
  await runUntil(async () => (await agent.state()).checks[0]?.verdict).toBe('up');
  expect(await agent.request('POST', '/v1/checks/run', {})).toMatchObject({ json: { started: 0 } });
});
