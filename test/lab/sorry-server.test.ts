/** Tests a local sorry server on real kernels. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startLongLivedConnections } from '../../vm-lab/traffic.ts';
import { readWithDefaultTiming } from '../example-text.ts';
import { eventually } from '../wait.ts';
import { findVipOwners, lvsctl, sendRequests, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
/** Checks run every second. The rest is a margin for a busy machine. */
const SETTLE_TIMEOUT_MS = 30_000;

let folder = '';
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-policy-'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

/** Applies dr.yaml with fast checks and additional keys in its service. */
async function applyWithServiceKeys(...lines: readonly string[]): Promise<void> {
  const text = readWithDefaultTiming('dr');
  const path = join(folder, 'topology.yaml');
  const checks = 'check_defaults: { interval: 1s, timeout: 1s, retries: 1, retry_delay: 200ms, rise: 2 }\n';
  await writeFile(path, `${checks}${text}${lines.map((line) => `    ${line}\n`).join('')}`);
  const { exitCode, stdout, stderr } = await lvsctl(lab(), ['apply', path, '--yes']);
  if (exitCode !== 0) throw new Error(`apply exited with code ${exitCode}\n${stdout}\n${stderr}`);
  await waitForWeights('1=1 2=2');
}

/**
 * Returns the weights in lb1's kernel: `1=1 2=2` for web1 and web2, and `sorry=1` for a destination on the loopback
 * address.
 */
async function readWeights(): Promise<string> {
  const lines = (await sh(lab(), 'lb1', 'ipvsadm -Ln')).split('\n');
  const found = lines.flatMap((line) => {
    const [, address, weight] = /-> ([\d.]+):80 +\w+ +(\d+)/.exec(line) ?? [];
    // A sorry server with weight 0 is only waiting for its last connections to close.
    if (address === undefined || (address === '127.0.0.1' && weight === '0')) return [];
    return [`${address === '127.0.0.1' ? 'sorry' : address.replace('10.77.1.2', '')}=${weight}`];
  });
  return found.sort().join(' ');
}

const waitForWeights = (expected: string) => eventually(readWeights, (seen) => seen === expected, SETTLE_TIMEOUT_MS);
const controlNginx = (action: 'start' | 'stop', ...machines: readonly ('web1' | 'web2')[]) =>
  Promise.all(machines.map((machine) => sh(lab(), machine, `systemctl ${action} nginx`)));

describe('a local sorry server', () => {
  it('replaces the realservers while all are down, until they recover', async () => {
    await applyWithServiceKeys('sorry: local');
    const [master = 'lb1'] = await findVipOwners(lab(), VIP);
    try {
      await controlNginx('stop', 'web1', 'web2');
      await waitForWeights('sorry=1');
      expect(await sendRequests(lab(), URL, 20)).toEqual({ [master]: 20 });
    } finally {
      await controlNginx('start', 'web1', 'web2');
    }
    await waitForWeights('1=1 2=2');
    expect(await sendRequests(lab(), URL, 30)).toEqual({ web1: 10, web2: 20 });
  });

  it('gets new connections when the quorum is lost, while existing connections to a healthy realserver continue', async () => {
    await applyWithServiceKeys('sorry: local', 'quorum: { weight: 3 }');
    const [master = 'lb1'] = await findVipOwners(lab(), VIP);
    const traffic = startLongLivedConnections(lab(), URL, { connections: 12, freshSource: true });
    await traffic.until(({ held }) => held.length === 12, SETTLE_TIMEOUT_MS);
    try {
      await controlNginx('stop', 'web1');
      await eventually(readWeights, (seen) => seen.includes('sorry=1') && seen.includes('2=0'), SETTLE_TIMEOUT_MS);
      expect(await sendRequests(lab(), URL, 20)).toEqual({ [master]: 20 });
    } finally {
      await controlNginx('start', 'web1');
    }
    await waitForWeights('1=1 2=2');
    const { held } = await traffic.stop();
    expect(held.filter(({ server, cut }) => server === 'web2' && cut !== undefined)).toEqual([]);
    expect(held.filter(({ server }) => server === 'web2').length).toBeGreaterThan(0);
  });
});
