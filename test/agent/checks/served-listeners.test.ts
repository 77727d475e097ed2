/** Tests that the agent remembers which services have served. */
import { beforeEach, expect, it } from 'vitest';
import { runUntil } from '../../virtual-clock.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { VirtualAgent } from '../virtual-agent.ts';

let agent: VirtualAgent;
let generation = 0;

beforeEach(async () => {
  agent = new VirtualAgent();
  await agent.start();
});

function configure(topology: string) {
  generation += 1;
  return agent.request('PUT', '/v1/config', storedConfig(topology, { generation, hash: `hash-${generation}` }));
}

async function readWhenChecksAre(verdict: string) {
  await runUntil(async () => (await agent.state()).checks[0]?.verdict).toBe(verdict);
  return (await agent.state()).neverServed;
}

it('remembers a service that has served across a restart and a rename, until its address changes', async () => {
  const web = agent.realserver(1);
  const topology = webTopology({ ports: [web.port] });
  web.behaviour = 'fail';
  await configure(topology);
  expect(await readWhenChecksAre('down')).toEqual(['http']);

  web.behaviour = 'serve';
  await runUntil(async () => (await agent.state()).neverServed).toEqual([]);

  web.behaviour = 'fail';
  await agent.restart();
  await configure(topology.replace('  http:\n', '  www:\n'));
  expect(await readWhenChecksAre('down')).toEqual([]);

  await configure(topology.replace('100:80', '100:81'));
  expect(await readWhenChecksAre('down')).toEqual(['http']);
});
