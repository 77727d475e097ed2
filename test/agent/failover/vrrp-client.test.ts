import { createConnection } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { VrrpClient } from '../../../src/agent/failover/vrrp-client.ts';
import { AgentFixture } from '../agent-fixture.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';

it("does not take the supervisor's own delay for silence of the VRRP process", async () => {
  const [fixture, clock] = [new AgentFixture(), new FakeClock()];
  const vrrp = await fixture.startVrrp();
  const changes = [];
  const client = new VrrpClient({
    connectVrrp: () => createConnection(fixture.vrrpSocket),
    clock,
    onConnect: () => {},
    onAlive: (isAlive) => changes.push(isAlive),
  });
  onTestFinished(() => fixture.end());
  onTestFinished(() => client.stop());
  client.start();
  await expect.poll(() => vrrp.connections).toBe(1);
  vrrp.send({ type: 'configured', error: null });
  await expect.poll(() => changes).toEqual([true]);

  clock.stall(10_000);
  client.checkLiveness();
  clock.advance(1_000);
  client.checkLiveness();
  expect(changes).toEqual([true]);

  clock.advance(1_000);
  client.checkLiveness();
  expect(changes).toEqual([true, false]);
});
