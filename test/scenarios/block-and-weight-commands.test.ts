/** Runs `lvsctl block`, `unblock` and `weight` over SSH against two agents with fake kernels. */
import { randomInt } from 'node:crypto';
import { resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { KernelError } from '../../src/agent/kernel/kernel-error.ts';
import { statusDocument } from '../../src/model/status/status-json-output.ts';
import { webTopology } from '../agent/stored-config-fixture.ts';
import { SshDirector, writeClusterFiles } from './ssh-director.ts';

const CLI = resolve(import.meta.dirname, '../../dist/cli.js');
const CLIENT = '203.0.113.7';
/** The peer sync port is fixed, so use random addresses to avoid conflicts with a concurrent run of this test. */
const host = randomInt(1, 250);

const [lb1, lb2] = [new SshDirector('lb1'), new SshDirector('lb2')];
const both = [lb1, lb2] as const;
let files: readonly string[];

async function lvsctl(...args: string[]) {
  const env = { NO_COLOR: '1', LVSCTL_TOPOLOGY: undefined };
  const options = { cwd: '/', reject: false, stdin: 'ignore', timeout: 60_000, env } as const;
  const { exitCode, stdout, stderr } = await execa(process.execPath, [CLI, ...args, ...files], options);
  return { exitCode, stdout, stderr };
}

const listBlocked = () => both.map(({ agent }) => agent.firewall.blocked);
/** Returns the weights of web1 and web2 on each director. */
const readWeights = () => Promise.all(both.map(async ({ agent }) => (await agent.weights()).replaceAll(/\S+=/g, '')));

describe('over SSH', { tags: ['hosts'] }, () => {
  beforeAll(async () => {
    const servers = [await lb1.agent.realserver(1), await lb1.agent.realserver(2)];
    const topology = webTopology({ ports: servers.map(({ port }) => port) })
      .replace('eth1: 10.77.1.11', `eth1: 127.43.${host}.11`)
      .replace('eth1: 10.77.1.12', `eth1: 127.43.${host}.12`);
    await Promise.all(both.map((director) => director.start(topology)));
    await Promise.all(both.map((director) => director.listen()));
    files = writeClusterFiles(lb1.agent.folder, topology, both);
  });
  afterAll(() => Promise.all(both.map((director) => director.end())));

  it('blocks on every director, shows the block, and unblocks', async () => {
    expect(
      await lvsctl('block', CLIENT, '203.0.113.9/24', '--for', '1h', '--reason', 'a\nb\u001b[2J', '--yes'),
    ).toEqual({
      exitCode: 0,
      stdout: expect.stringMatching(/^203\.0\.113\.7 is blocked on all directors, until .* UTC\n203\.0\.113\.0\/24 is/),
      stderr: '203.0.113.9/24 means 203.0.113.0/24',
    });
    expect(listBlocked()).toEqual([['203.0.113.0/24'], ['203.0.113.0/24']]);
    const [status, json, list] = await Promise.all([
      lvsctl('status'),
      lvsctl('status', '--json'),
      lvsctl('block', '--list'),
    ]);
    for (const { stdout } of [status, list]) {
      expect(stdout).toMatch(/^203\.0\.113\.7 +all directors +\S+ \S+ +\S+ \S+ +\S+@\S+ +a b.*2J$/m);
      expect(stdout).not.toContain('\u001b');
    }
    const { until, since, directors } = statusDocument.parse(JSON.parse(json.stdout)).blocks![0]!;
    expect([directors, Math.round((until! - since) / 600_000)]).toEqual([['lb1', 'lb2'], 6]);
    expect(await lvsctl('unblock', CLIENT)).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('still blocked as part of 203.0.113.0/24'),
    });
    expect(JSON.parse((await lvsctl('unblock', '--all', '--json', '--yes')).stdout)).toMatchObject({
      networks: [{ network: '203.0.113.0/24', wasBlocked: true }],
      directors: [{ outcome: 'done' }, { outcome: 'done' }],
    });
    expect(listBlocked()).toEqual([[], []]);
  });

  it('names a director whose kernel does not take the rule', async () => {
    lb2.agent.firewall.failure = new KernelError({ operation: 'run', target: 'nft', errno: 0, detail: 'no memory' });
    expect(await lvsctl('block', CLIENT)).toMatchObject({
      exitCode: 2,
      stdout: `${CLIENT} is blocked on lb1 only, until you unblock it`,
      stderr: expect.stringMatching(/lb2 has NOT acknowledged the block: .*no memory/),
    });
    expect((await lvsctl('status')).stdout.match(/^! .*do not match the blocks.*/gm)).toEqual([
      expect.stringContaining('lb2'),
    ]);
    lb2.agent.firewall.failure = undefined;
    await expect.poll(listBlocked).toEqual([[CLIENT], [CLIENT]]);
  });

  it('names a director whose agent is down, which gets the change when it returns', async () => {
    await lb2.agent.stop();
    const result = await lvsctl('unblock', CLIENT).finally(() => lb2.agent.start());
    expect(result).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('lb2 has NOT acknowledged the unblock'),
    });
    await expect.poll(listBlocked).toEqual([[], []]);
  });

  it('sets, guards and resets a weight', async () => {
    await expect.poll(readWeights, { timeout: 15_000 }).toEqual(['1 2', '1 2']);
    expect(await lvsctl('weight', 'web1', '0', '--service', 'http', '--yes')).toEqual({
      exitCode: 0,
      stdout: 'web1 has weight 0 in http, until you reset it',
      stderr: '',
    });
    expect(await lvsctl('weight', 'web2', '0')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('quorum'),
    });
    expect(await readWeights()).toEqual(['0 2', '0 2']);
    expect(JSON.parse((await lvsctl('weight', 'web1', '7', '--for', '1h', '--json')).stdout)).toMatchObject({
      realservers: [{ realserver: 'web1', weight: 7, until: expect.any(Number), weights: { http: 7 } }],
    });
    expect((await lvsctl('status')).stdout).toMatch(/^web1 +http +7 +all directors +\S+ \S+ +\d\S+ \S+ +\S+@\S+$/m);
    expect((await lvsctl('weight', 'web*', '--reset')).stdout).toBe(
      'web1 has no manual weight any more: weight 1 in http\nweb2 has no manual weight: weight 2 in http',
    );
    expect(await readWeights()).toEqual(['1 2', '1 2']);
  });

  it('leaves a drain alone', async () => {
    for (const { agent } of both)
      await agent.request('POST', '/v1/drain', { realservers: ['web1'], services: ['http'], owner: 'bob' });
    onTestFinished(async () => void (await lb1.agent.request('POST', '/v1/undrain', { realservers: ['web1'] })));
    expect(
      await Promise.all([lvsctl('weight', 'web1', '5', '--force'), lvsctl('weight', 'web1', '--reset')]),
    ).toMatchObject([
      { exitCode: 3, stderr: expect.stringContaining('web1 is drained in http by bob') },
      { exitCode: 0, stderr: expect.stringContaining('web1 stays drained in http') },
    ]);
    expect(await readWeights()).toEqual(['0 2', '0 2']);
  });

  it.concurrent.for([
    [['block'], 5, 'missing the address'],
    [['block', 'example.com', '203.0.113.7:80'], 5, /not an IP address.*has a port/],
    [['block', CLIENT, '--for', '60'], 5, 'expected a duration from 1s to 365d'],
    [['block', CLIENT, '0.0.0.0/0', '--force'], 3, 'nothing was blocked: 0.0.0.0/0 contains every IPv4 client'],
    [['block', '127.0.0.0/24'], 3, /realserver web1.*--force/s],
    [['unblock'], 5, 'either the addresses to unblock or --all'],
    [['weight', 'web1'], 5, 'expected a realserver and a weight'],
    [['weight', 'web1', '65536'], 5, 'from 0 to 65535'],
    [['weight', 'wbe1', '5'], 5, 'did you mean web1'],
  ] as const)('refuses %j', async ([args, exitCode, message], { expect }) => {
    expect(await lvsctl(...args)).toEqual({ exitCode, stdout: '', stderr: expect.stringMatching(message) });
    expect(listBlocked()).toEqual([[], []]);
  });
});
