/** Runs lvsctl with a topology that the test gives as an object. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFailed } from 'vitest';
import { getAddress } from '../../../vm-lab/hosts-and-addresses.ts';
import { installFile, lvsctl } from '../cluster-commands.ts';

export const VIP = '10.77.1.100';
export const HOSTS = ['web1', 'web2', 'web3'];
export const LONG = { timeout: 900_000 };
export const front = (host) => getAddress(host, 'front');

export function setUpCluster(lab) {
  let folder = '';
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'databases-'));
  });
  afterAll(() => rm(folder, { recursive: true, force: true }));

  async function cli(...args) {
    const { exitCode, stdout, stderr } = await lvsctl(lab(), [...args, '-t', join(folder, 'topology.yaml')]);
    return { exitCode, stdout, output: `${stdout}\n${stderr}`.replace(/\s+/g, ' ') };
  }
  async function expectExit(code, ...args) {
    const result = await cli(...args);
    expect(result.exitCode, result.output).toBe(code);
    return result;
  }
  const write = (sections, hosts = HOSTS) => {
    const toDirector = (name) => [name, { dip: { eth1: front(name), eth2: getAddress(name, 'back') } }];
    const topology = {
      cluster: 'shop',
      directors: Object.fromEntries(['lb1', 'lb2'].map(toDirector)),
      realservers: Object.fromEntries(hosts.map((name) => [name, { rip: front(name) }])),
      vrrp: { public: { vrid: 51, vips: [VIP], prefer: ['lb1', 'lb2'] } },
      ...sections,
    };
    return writeFile(join(folder, 'topology.yaml'), JSON.stringify(topology));
  };
  return {
    cli,
    expectExit,
    write,
    deploy: (...given) => write(...given).then(() => expectExit(0, 'apply', '--yes')),
    install: (host, path, text) => installFile(lab(), host, path, text),
    readStatus: async () => JSON.parse((await cli('status', '--json')).stdout),
    printEventsOnFailure: () =>
      onTestFailed(async () => console.error((await cli('events', '--since', '3m')).stdout.slice(-9_000))),
  };
}
