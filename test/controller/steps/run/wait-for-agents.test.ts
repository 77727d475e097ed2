import { expect, it } from 'vitest';
import { waitForAgents } from '../../../../src/controller/steps/run/wait-for-agents.ts';

it.each([
  ['', 'it is not running'],
  ['answer\n\nlate 15\n', 'the agent does not answer within 15 s'],
])('does not take an unread agent for one without obstacles: %j', async (stdout, cause) => {
  const connection = { runScript: async () => ({ steps: [{ stdout }], failed: null }) };
  const host = { target: { wanted: { host: 'lb1' } }, connection, facts: {} };
  const wait = { intervalMs: 1, timeoutMs: 0, isStale: true, findObstacle: () => null };
  expect(await waitForAgents({ emit() {} }, [host], wait)).toEqual({ host, why: expect.stringContaining(cause) });
});
