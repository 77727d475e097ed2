import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { validate } from '../../../src/agent/runtime/json-validator.ts';
import { ROTATIONS_FORMAT } from '../../../src/agent/vrrp/files/hmac-schema.ts';
import { getSigningKey } from '../../../src/agent/vrrp/protocol/key-rotation.ts';
import { runUntil } from '../../virtual-clock.ts';
import { storedConfig } from '../stored-config-fixture.ts';
import { startTwoAgents, type VirtualAgent } from '../virtual-agent.ts';

let lb1: VirtualAgent;
let lb2: VirtualAgent;
let topology: string;

const key = (number: number): string => `${number} hex:${`${number}a`.repeat(32)}`;

function putConfig(agent: VirtualAgent, self: string, generation: number, number: number | null) {
  const hmac = number === null ? '' : `, hmac: { key: "${key(number)}" }`;
  const text = topology.replace('vrid: 51', `vrid: 51${hmac}`);
  expect(text.includes('hmac')).toBe(number !== null);
  const stored = { ...storedConfig(text, { self, generation }), hash: `h${generation}` };
  return agent.request('PUT', '/v1/config', stored);
}

/** Reads the signing key from hmac.json, the file that the VRRP process loads. */
function getSigningKeyId(agent: VirtualAgent): number | null {
  const rings = validate(
    ROTATIONS_FORMAT.schema,
    JSON.parse(agent.fs.readFileSync(join(agent.folder, 'hmac.json'), 'utf8')),
    'rings',
  );
  const ring = rings['public'];
  return ring === undefined ? null : (getSigningKey(ring)?.id ?? null);
}
const countKeyUpdates = ({ vrrp }: VirtualAgent): number =>
  vrrp?.received.filter(({ type }) => type === 'protections').length ?? 0;

beforeEach(async () => {
  ({ lb1, lb2, topology } = await startTwoAgents());
});

describe('an HMAC key', () => {
  it('is added, replaced or removed for signing only after both directors have the change', async () => {
    await putConfig(lb1, 'lb1', 1, null);
    await putConfig(lb2, 'lb2', 1, null);
    for (const [generation, before, next] of [
      [2, null, 3],
      [3, 3, 4],
      [4, 4, null],
    ] as const) {
      const messages = countKeyUpdates(lb1);
      expect(await putConfig(lb2, 'lb2', generation, next)).toMatchObject({ status: 200 });
      expect(getSigningKeyId(lb2)).toBe(before);
      expect(await putConfig(lb1, 'lb1', generation, next)).toMatchObject({ status: 200 });
      await runUntil(() => [getSigningKeyId(lb1), getSigningKeyId(lb2)]).toEqual([next, next]);
      expect(countKeyUpdates(lb1)).toBeGreaterThan(messages);
    }
    const output = [...lb1.lines, ...lb2.lines, JSON.stringify(await lb1.state())].join();
    expect(output).toContain('public: advertisements are now signed with key 4');
    expect(output).not.toContain('4a4a');
  });

  it('is not used for signing if the other director rejects the configuration', async () => {
    await putConfig(lb1, 'lb1', 1, 3);
    await putConfig(lb2, 'lb2', 1, 3);
    lb1.vrrp!.refusal = 'no';
    await putConfig(lb2, 'lb2', 2, 4);
    expect(await putConfig(lb1, 'lb1', 2, 4)).toMatchObject({ status: 422 });
    expect([getSigningKeyId(lb1), getSigningKeyId(lb2)]).toEqual([3, 3]);
  });
});
