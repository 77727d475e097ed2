/** Tests a realserver that is in one service with several ports, from the topology to the agent's table and reports. */
import { describe, expect, it } from 'vitest';
import { loadTopology } from '../../../src/model/config/load-topology.ts';
import { formatMetrics } from '../../../src/model/status/metrics.ts';
import { runUntil } from '../../virtual-clock.ts';
import { storedConfig } from '../stored-config-fixture.ts';
import { VirtualAgent } from '../virtual-agent.ts';

const buildTopology = (entries: string, mode = 'nat') => `
cluster: test
directors: { lb1: { dip: { eth1: 10.77.1.11 }, vips: [10.77.1.100] } }
realservers: { web1: { rip: 127.0.0.21, gateway: 10.77.1.100 } }
groups: { web: [web1] }
check_defaults: { interval: 100ms, timeout: 1s, retries: 1, retry_delay: 20ms, rise: 1, warmup: 10ms }
services: { http: { listen: 10.77.1.100:80, mode: ${mode}, realservers: [${entries}], checks: [{ http: / }] } }`;

describe('the topology', () => {
  it.each([
    ['{ name: web1, port: 80 }, { name: web1, port: 81 }', ['80=1', '81=1']],
    ['{ name: web, port: 80 }, { name: web, port: 81 }, { name: web1, weight: 3 }', ['80=3', '81=3']],
    ['{ name: web, port: 80 }, { name: web1, port: 81 }', ['81=1']],
  ])('expands %s', (entries, expected) => {
    const [service] = storedConfig(buildTopology(entries)).config.services;
    expect(service?.realservers.map(({ port, weight }) => `${port}=${weight}`)).toEqual(expected);
  });

  it.each([
    ['web1, web1', 'dr'],
    ['{ name: web1, port: 81 }, { name: web1, port: 81 }', 'nat'],
    ['web1, { name: web1, port: 81 }', 'nat'],
  ])('merges %s into one destination, with a warning', (entries, mode) => {
    expect(loadTopology(buildTopology(entries, mode), 't.yaml')).toMatchObject({
      config: { services: [{ realservers: [{ name: 'web1' }] }] },
      warnings: [{ message: expect.stringContaining('realserver web1 is listed more than once') }],
    });
  });
});

describe('the agent', () => {
  it('checks and reports each port separately, and drains all ports together', async () => {
    const agent = new VirtualAgent();
    const [first, second] = [agent.realserver(1), agent.realserver(1)];
    const weights = () => runUntil(async () => (await agent.weights()).split(' ').sort());
    const table = (a: number, b: number) => [`127.0.0.21:${first.port}=${a}`, `127.0.0.21:${second.port}=${b}`].sort();
    agent.startVrrp();
    await agent.start();
    const entries = `{ name: web1, port: ${first.port} }, { name: web1, port: ${second.port}, weight: 2 }`;
    await agent.request('PUT', '/v1/config', storedConfig(buildTopology(entries)));
    await weights().toEqual(table(1, 2));

    second.behaviour = 'fail';
    await weights().toEqual(table(1, 0));
    const state = await agent.state();
    expect(state.policies?.[0]?.quorum.alive).toBe(1);
    const metrics = formatMetrics(state);
    expect(metrics).toContain(`{service="http",realserver="web1",port="${second.port}",verdict="down"} 1`);
    const series = metrics.split('\n').flatMap((line) => /^lvs_.*(?= )/.exec(line)?.[0] ?? []);
    expect(new Set(series).size).toBe(series.length);

    second.behaviour = 'serve';
    await weights().toEqual(table(1, 2));
    await agent.request('POST', '/v1/drain', { realservers: ['web1'], services: null, owner: 'test' });
    await weights().toEqual(table(0, 0));
  });
});
