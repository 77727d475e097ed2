/** Tests that the supervisor keeps what it knows about an instance when a configuration renames it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { AgentFixture } from '../agent-fixture.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

let agent: AgentFixture;
beforeEach(async () => {
  agent = new AgentFixture();
  await agent.startVrrp();
  await agent.start();
});
afterEach(() => agent.end());

const readState = (name: string) => JSON.parse(readFileSync(join(agent.folder, name), 'utf8'));
const eventually = (read) => expect.poll(read, { timeout: 10_000 });

it('keeps the holds, the HMAC keys, the notified state and the only_when_master services', async () => {
  const { port } = await agent.realserver(1);
  const install = (name: string, generation: number, keyId: number) => {
    const instance = `, hmac: { key: "${keyId} hex:${'0a'.repeat(32)}" }`;
    const topology = webTopology({ ports: [port], instance, service: '    only_when_master: true' });
    return agent.request('PUT', '/v1/config', storedConfig(topology.replace('public:', `${name}:`), { generation }));
  };
  await eventually(() => agent.vrrp.connections).toBe(1);
  await install('public', 1, 1);
  const instances = [instanceReport({ state: 'MASTER', vips: ['10.77.1.100'] })];
  agent.vrrp.send({ type: 'report', latenessMs: { last: 0, worst: 0 }, instances });
  await eventually(() => agent.weights()).toBe('127.0.0.21:80=1');
  await agent.request('POST', '/v1/hold', { instance: 'public', owner: 'ann' });

  expect(await install('front', 2, 2)).toMatchObject({ status: 200 });
  expect(await agent.weights()).toBe('127.0.0.21:80=1');
  expect(readState('holds.json')).toMatchObject([{ instance: 'front', owner: 'ann' }]);
  expect(readState('hmac.json').front.sends.key).toMatch(/^1 /);
  expect(readState('notified.json')).toEqual({ 'INSTANCE front': { state: 'MASTER', left: [] } });
});
