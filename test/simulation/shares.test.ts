/** Shifts the shares of groups with the real commands, and reads the weights in the kernels of real agents. */
import { describe, expect, it } from 'vitest';
import { Lvsctl } from './lvsctl.ts';
import { startCluster } from './story.ts';
import { buildTopology, DEFAULT_SETTINGS } from './topology.ts';

async function start(service = {}, settings = {}) {
  const topology = buildTopology({ ...DEFAULT_SETTINGS, hasFastChecks: true, ...settings });
  topology.groups = { blue: ['web1', 'web2'], green: ['web3'] };
  Object.assign(topology.services.web, { shares: { blue: '90%', green: '10%' }, ...service });
  const cluster = await startCluster({ ...settings, topology });
  const lvsctl = async (...argv) => {
    cluster.provision();
    const run = new Lvsctl(cluster, argv).start(topology);
    for (let step = 0; step < 600 && run.exitCode === undefined; step++) await cluster.run(1);
    return run;
  };
  /** The percentages of web1, web2 and web3 on each director that differ. */
  const split = () => {
    const all = cluster.directors.map(({ kernel, setup }) => {
      const { kernelKeys, members } = setup.services.find(({ config }) => config.name === 'web');
      const table = kernel.ipvs.list(kernelKeys[0]).map(({ destination }) => destination);
      const weights = members.map(({ address }) => table.find((own) => own.address === address)?.weight ?? 0);
      const total = weights.reduce((sum, weight) => sum + weight, 0);
      return weights.map((weight) => Math.round((100 * weight) / total) || 0).join(' ');
    });
    return [...new Set(all)].join(' | ');
  };
  const succeed = async (...argv) => {
    const { exitCode, output } = await lvsctl(...argv);
    expect(exitCode, output).toBe(0);
    return output;
  };
  return { cluster, topology, lvsctl, succeed, split };
}

describe('the shares of groups', () => {
  it('stay while a realserver is drained or has another weight', async () => {
    const { succeed, split } = await start();
    expect(split()).toBe('45 45 10');
    await succeed('drain', 'web1');
    expect(split()).toBe('0 90 10');
    await succeed('undrain', 'web1');
    expect(await succeed('weight', 'web1', '2')).toContain('web1 has weight 2 in web');
    expect(split()).toBe('60 30 10');
    await succeed('drain', 'green');
    expect(split()).toBe('67 33 0');
  });

  it('are shifted on all directors, and outlast an undrain, a maintenance and an apply', async () => {
    const { cluster, topology, succeed, split } = await start();
    expect(await succeed('weight', 'green', '100%', '--reason', 'v2')).toMatch(/blue 0%, green 100%, set by .* \(v2\)/);
    expect(split()).toBe('0 0 100');
    await succeed('drain', 'blue');
    expect(await succeed('undrain', 'blue')).toContain('blue has a share of 0%');
    cluster.releases.set('v2', {});
    await succeed('maintain', 'web1', '--run', 'deploy v2', '--min-healthy', '0s');
    await succeed('maintain', 'lb1', '--run', 'deploy v2', '--min-healthy', '0s');
    await cluster.run(10);
    expect(split()).toBe('0 0 100');
    topology.services.web.shares = { blue: '80%', green: '20%' };
    expect(await succeed('apply', '--yes')).toContain('the topology has blue 80%, green 20%');
    expect(split()).toBe('0 0 100');
    await succeed('weight', 'green', '--reset');
    expect(split()).toBe('40 40 20');
    expect(await succeed('status')).not.toMatch(/set by|NO EFFECT/);
  });

  it('return to the topology at the end of --for', async () => {
    const { cluster, succeed, split } = await start();
    await succeed('weight', 'blue', '50%', '--for', '20s');
    expect(split()).toBe('25 25 50');
    await cluster.run(25);
    expect(split()).toBe('45 45 10');
  });

  it('refuse a shift to a group without a realserver, and a drain of the only group with a share', async () => {
    const { lvsctl, succeed, split } = await start({ shares: { blue: '100%', green: '0%' } });
    expect(await lvsctl('drain', 'blue')).toMatchObject({ exitCode: 3 });
    await succeed('drain', 'green');
    expect(await lvsctl('weight', 'green', '10%')).toMatchObject({
      exitCode: 3,
      output: expect.stringContaining('green has no healthy, undrained realserver in service web'),
    });
    for (const words of [
      ['red', '10%'],
      ['green', '101%'],
      ['blue', 'green', '50%'],
      ['green', '5%', '--service', 'api'],
    ])
      expect(await lvsctl('weight', ...words)).toMatchObject({ exitCode: 5 });
    expect(split()).toBe('50 50 0');
    await succeed('weight', 'green', '100%', '--force');
    expect((await lvsctl('status')).output).toContain('service web has no healthy realserver');
  });

  it("keep the operator's weights in the state, and are not ramped again after a restart", async () => {
    const { cluster, succeed, split } = await start({ slow_start: '20s' });
    await cluster.run(30);
    const { directors } = JSON.parse((await succeed('status', '--json')).replace(/^[^{]*/, ''));
    const web = directors[0].state.ipvs.services.find(({ name }) => name === 'web');
    expect(web.destinations.map(({ weight }) => weight)).toEqual([1, 1, 1]);
    const seen = new Set();
    cluster.onTick = () => seen.add(split());
    const [director] = cluster.directors;
    void director.stop('supervisor').then(() => director.start('supervisor'));
    await cluster.run(10);
    expect([...seen]).toEqual(['45 45 10']);
  });

  it('give all directors of an announced VIP the same hash weights, which a drain does not change', async () => {
    const { succeed, split } = await start({}, { kind: 'bgp' });
    expect(split()).toBe('45 45 10');
    await succeed('drain', 'web1');
    expect(split()).toBe('0 82 18');
  });
});
