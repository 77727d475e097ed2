/**
 * Tests reconciliation of the kernel's IPVS table: external changes are reverted, and configuration changes keep
 * connections.
 */
// @module-tag alone

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startLongLivedConnections } from '../../vm-lab/traffic.ts';
import { retryBecause } from '../retry.ts';
import { eventually } from '../wait.ts';
import { type CommandResult, findVipOwners, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
const SERVICE = `-t ${VIP}:80`;
const FOREIGN = '-t 10.77.1.99:99';
/** The agent checks the table twice per second. The rest is a margin for a busy machine. */
const REPAIR_TIMEOUT_MS = 5_000;
const CLEAR_COUNT = 5;

let folder = '';
let variantCount = 0;
let expectedTable = '';

const readTable = async () => (await sh(lab(), 'lb1', 'ipvsadm -Sn | sort')).trim();
const waitForRepair = () => eventually(readTable, (text) => text === expectedTable, REPAIR_TIMEOUT_MS);

/** Applies dr.yaml with one text replaced. */
async function applyVariant(from = '', to = ''): Promise<CommandResult> {
  const text = await readFile(topologyPath('dr'), 'utf8');
  if (!text.includes(from)) throw new Error(`dr.yaml has no ${from}`);
  const path = join(folder, `variant-${variantCount++}.yaml`);
  await writeFile(path, text.replace(from, to));
  return lvsctl(lab(), ['apply', path, '--yes']);
}

async function expectApplied(from = '', to = ''): Promise<void> {
  const result = await applyVariant(from, to);
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-reconcile-'));
  await expectApplied();
  expectedTable = await eventually(readTable, (text) => /:80 -g -w 1\n.*:80 -g -w 2/.test(text), 60_000);
});
afterAll(() => rm(folder, { recursive: true, force: true }));

it('the table is restored after ipvsadm -C', retryBecause('asserts a deadline in real time'), async () => {
  // Measured on the director, so that SSH latency is not included.
  const script = `want=$(ipvsadm -Sn | sort)
for time in $(seq ${CLEAR_COUNT}); do
  # Vary the delay, to hit different points between two of the agent's checks.
  sleep 0.$(( time * 37 % 90 + 10 ))
  began=$(date +%s%N)
  ipvsadm -C
  tries=0
  while [ "$(ipvsadm -Sn | sort)" != "$want" ]; do
    tries=$((tries + 1)); [ $tries -lt 500 ] || exit 1
    sleep 0.01
  done
  echo $(( ($(date +%s%N) - began) / 1000000 ))
done`;
  const tookMs = (await sh(lab(), 'lb1', script)).trim().split('\n').map(Number);
  console.log(`repaired after ${tookMs.join(', ')} ms`);
  expect(tookMs).toHaveLength(CLEAR_COUNT);
  expect(Math.max(...tookMs)).toBeLessThan(REPAIR_TIMEOUT_MS);
});

it.each([
  ['a service deleted', `ipvsadm -D ${SERVICE}`],
  ['a realserver deleted', `ipvsadm -d ${SERVICE} -r 10.77.1.21:80`],
  ['a weight changed', `ipvsadm -e ${SERVICE} -r 10.77.1.22:80 -g -w 77`],
  ['a mode changed', `ipvsadm -e ${SERVICE} -r 10.77.1.22:80 -i -w 2`],
  ['a scheduler changed', `ipvsadm -E ${SERVICE} -s rr`],
  ['persistence added', `ipvsadm -E ${SERVICE} -s wrr -p 60`],
  ['thresholds added', `ipvsadm -e ${SERVICE} -r 10.77.1.21:80 -g -w 1 -x 5 -y 2`],
  ['a realserver added', `ipvsadm -a ${SERVICE} -r 10.77.1.23:80 -g`],
])('%s manually is reverted', async (_what, command) => {
  await sh(lab(), 'lb1', command);
  await waitForRepair();
});

it('a service that lvsctl does not manage is left alone', async () => {
  await sh(lab(), 'lb1', `ipvsadm -A ${FOREIGN} -s lc && ipvsadm -a ${FOREIGN} -r 10.77.1.21:99 -g -w 5`);
  try {
    const withForeign = await readTable();
    expect(withForeign).toContain('10.77.1.99:99');
    // The managed service is repaired and then changed by apply, without affecting the foreign one.
    await sh(lab(), 'lb1', `ipvsadm -D ${SERVICE}`);
    await eventually(readTable, (text) => text === withForeign, REPAIR_TIMEOUT_MS);
    await expectApplied('weight: 2', 'weight: 3');
    await expectApplied();
    await eventually(readTable, (text) => text === withForeign, REPAIR_TIMEOUT_MS);
  } finally {
    await sh(lab(), 'lb1', `ipvsadm -D ${FOREIGN}`);
  }
});

/**
 * A cleared table is not among the cases: without any IPVS service, packets reach the director's own TCP stack, which
 * resets them.
 */
describe('open connections survive', () => {
  it.each([
    ['the scheduler', () => expectApplied('scheduler: wrr', 'scheduler: { name: mh, flags: [port] }')],
    ['a weight', () => expectApplied('weight: 2', 'weight: 5')],
  ])('a change to %s', async (_what, change) => {
    expect(await findVipOwners(lab(), VIP)).toEqual(['lb1']);
    const traffic = startLongLivedConnections(lab(), URL, { connections: 20, downloads: 2, patienceMs: 20_000 });
    try {
      await traffic.until(({ held }) => held.length === 22, 60_000);
      await traffic.until(
        ({ held }) => held.every(({ server, cut }) => server !== undefined || cut !== undefined),
        60_000,
      );
      await change();
      await expectApplied();
      await waitForRepair();
    } finally {
      const { held } = await traffic.stop();
      expect(held.filter(({ cut, server }) => cut !== undefined || server === undefined)).toEqual([]);
    }
  });
});

describe('a scheduler whose kernel module is missing', () => {
  const MODULES = '/lib/modules/$(uname -r)/kernel/net/netfilter/ipvs';
  const setModuleMissing = (isMissing: boolean) =>
    sh(
      lab(),
      'lb2',
      isMissing
        ? `rmmod ip_vs_fo 2>/dev/null || :; mv ${MODULES}/ip_vs_fo.ko /root/ && depmod`
        : `mv /root/ip_vs_fo.ko ${MODULES}/ && depmod`,
    );

  it('is reported with the command that installs it, and nothing is changed', async () => {
    await setModuleMissing(true);
    try {
      const result = await applyVariant('scheduler: wrr', 'scheduler: fo');
      expect(result.exitCode).toBe(2);
      expect(result.stderr).toMatch(/error: lb2: kernel module ip_vs_fo is missing; install it: apt-get install /);
      expect(await readTable()).toBe(expectedTable);
    } finally {
      await setModuleMissing(false);
    }
    await expectApplied('scheduler: wrr', 'scheduler: fo');
    await expectApplied();
    await waitForRepair();
  });
});
