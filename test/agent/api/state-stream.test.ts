/** Tests the state stream of a running agent, applying the patches as lvsctl does. */
import { request } from 'node:http';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { AgentState } from '../../../src/model/status/agent-state.ts';
import { applyStreamLine } from '../../../src/model/status/state-stream.ts';
import { AgentFixture } from '../agent-fixture.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

const agent = new AgentFixture();
beforeAll(async () => {
  await agent.start();
  await agent.request('PUT', '/v1/config', storedConfig(webTopology({ ports: [1, 2] })));
});
afterAll(() => agent.end());

class Watcher {
  readonly lines: string[] = [];
  state: AgentState | null = null;
  readonly #request;

  constructor() {
    this.#request = request({ socketPath: agent.socket, path: '/v1/state/stream?every=250' }, (response) => {
      let rest = '';
      response.setEncoding('utf8').on('data', (text: string) => {
        const lines = (rest + text).split('\n');
        rest = lines.pop() ?? '';
        for (const line of lines) {
          this.lines.push(line);
          this.state = applyStreamLine(this.state, JSON.parse(line));
        }
      });
    });
    this.#request.on('error', () => {});
    this.#request.end();
  }

  end(): void {
    this.#request.destroy();
  }
}

it('sends the full state and then patches that reproduce the current state', async () => {
  const watcher = new Watcher();
  await expect.poll(() => watcher.state?.ipvs.services[0]?.destinations.length).toBe(2);
  await agent.request('POST', '/v1/drain', { realservers: ['web1'], owner: 'ann' });
  await expect.poll(() => watcher.state?.overrides.length).toBe(1);
  await expect.poll(() => watcher.state?.ipvs.services[0]?.destinations[0]).toMatchObject({ name: 'web1', weight: 0 });
  const whole = await agent.state();
  expect({ ...watcher.state, at: 0, checks: [] }).toEqual({ ...whole, at: 0, checks: [] });
  expect(watcher.lines[0]?.length).toBeGreaterThan(1_000);
  const seen = watcher.lines.length;
  await expect.poll(() => watcher.lines.length).toBeGreaterThan(seen + 2);
  expect(Math.min(...watcher.lines.slice(seen).map(({ length }) => length))).toBeLessThan(200);
  watcher.end();
});

it.each(['x', '1', '', '1e9'])('rejects an interval of %j ms', async (every) => {
  const answer = await agent.request('GET', `/v1/state/stream?every=${every}`);
  expect(answer.status).toBe(400);
  expect(answer.json.error).toMatch(/every: expected a number from 250 to 60000/);
});
