/** Tests the agent's firewall marks, with a fake kernel. */
import { expect, it, onTestFinished } from 'vitest';
import { AgentFixture } from '../agent-fixture.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

it('restores flushed marks on the event of the kernel, and logs that once', async () => {
  const agent = new AgentFixture();
  onTestFinished(() => agent.end());
  await agent.start();
  const topology = webTopology({ ports: [9], listen: '[10.77.1.100:80, 10.77.1.100:443]', service: '    fwmark: 5' });
  await agent.request('PUT', '/v1/config', storedConfig(topology));
  const { rules } = agent.firewall;
  expect(rules.length).toBeGreaterThan(1);
  agent.firewall.flush();
  // The periodic check runs only every 10 s.
  await expect.poll(() => agent.firewall.rules, { timeout: 5_000 }).toEqual(rules);
  expect(agent.lines.filter((line) => line.includes('has restored them'))).toHaveLength(1);
});
