import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { runUntil } from '../../virtual-clock.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { VirtualAgent } from '../virtual-agent.ts';

let agent: VirtualAgent;
beforeEach(async () => {
  agent = new VirtualAgent();
  agent.startVrrp();
  await agent.start();
});

const readState = (name: string) => JSON.parse(agent.fs.readFileSync(join(agent.folder, name), 'utf8'));

it('keeps the holds, the HMAC keys, the notified state and the only_when_master services', async () => {
  const { port } = agent.realserver(1);
  const install = (name: string, generation: number, keyId: number) => {
    const instance = `, hmac: { key: "${keyId} hex:${'0a'.repeat(32)}" }`;
    const topology = webTopology({ ports: [port], instance, service: '    only_when_master: true' });
    return agent.request('PUT', '/v1/config', storedConfig(topology.replace('public:', `${name}:`), { generation }));
  };
  await runUntil(() => agent.vrrp.connections).toBe(1);
  await install('public', 1, 1);
  const instances = [instanceReport({ state: 'MASTER', vips: ['10.77.1.100'] })];
  agent.vrrp.send({ type: 'report', latenessMs: { last: 0, worst: 0 }, instances });
  await runUntil(() => agent.weights()).toBe('127.0.0.21:80=1');
  await agent.request('POST', '/v1/hold', { instance: 'public', owner: 'ann' });

  expect(await install('front', 2, 2)).toMatchObject({ status: 200 });
  expect(await agent.weights()).toBe('127.0.0.21:80=1');
  expect(readState('holds.json')).toMatchObject([{ instance: 'front', owner: 'ann' }]);
  expect(readState('hmac.json').front.sends.key).toMatch(/^1 /);
  expect(readState('notified.json')).toEqual({ 'INSTANCE front': { state: 'MASTER', left: [] } });
});
