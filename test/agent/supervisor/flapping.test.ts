/** Tests flap damping of realservers through the whole agent. */
import { expect, it } from 'vitest';
import { runUntil } from '../../virtual-clock.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { VirtualAgent } from '../virtual-agent.ts';

async function startAgent() {
  const agent = new VirtualAgent();
  const [flapping, steady] = [agent.realserver(1), agent.realserver(2)];
  const topology = webTopology({ ports: [flapping.port, steady.port] });
  const waitForWeight = (weight: number) =>
    runUntil(() => agent.weights()).toBe(`127.0.0.21:80=${weight} 127.0.0.22:80=2`);
  await agent.start();
  await agent.request('PUT', '/v1/config', storedConfig(topology));
  return { agent, flapping, weighs: waitForWeight };
}

it('a flapping realserver stays down longer, and is reported in the log and the alarms', async () => {
  const { agent, flapping, weighs: waitForWeight } = await startAgent();
  for (let failures = 0; failures < 3; failures++) {
    flapping.behaviour = 'serve';
    await waitForWeight(1);
    flapping.behaviour = 'fail';
    await waitForWeight(0);
  }
  expect(agent.lines.join('')).toContain('it is flapping and must pass 8 checks in a row to come back up');
  expect((await agent.state()).alarms.join('\n')).toMatch(
    /web1 is flapping: .* failed 3 times .* must now pass 8 times in a row/,
  );
  const recoveredAtMs = performance.now();
  flapping.behaviour = 'serve';
  await waitForWeight(1);
  // Eight probes at 100 ms intervals are needed, although `rise` is 2.
  expect(performance.now() - recoveredAtMs).toBeGreaterThan(600);
});

it('a drained realserver that reboots repeatedly does not count as flapping', async () => {
  const { agent, flapping, weighs: waitForWeight } = await startAgent();
  await waitForWeight(1);
  await agent.request('POST', '/v1/drain', { realservers: ['web1'], owner: 'ops' });
  await waitForWeight(0);
  const verdict = () =>
    agent.lines
      .join('')
      .match(/(?<=web1 is )(up|down)(?= for)/g)
      ?.at(-1);
  for (let failures = 0; failures < 3; failures++) {
    flapping.behaviour = 'fail';
    await runUntil(verdict).toBe('down');
    flapping.behaviour = 'serve';
    await runUntil(verdict).toBe('up');
  }
  expect([...agent.lines, ...(await agent.state()).alarms].join('')).not.toContain('is flapping');
});
