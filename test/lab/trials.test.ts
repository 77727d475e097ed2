/** Tests that a change undoes itself if lvsctl or a director dies before it is confirmed. All timers are the defaults. */
// @module-tag alone

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { buildReleasedLvsctl } from '../compatibility/released-package.ts';
import { readWithDefaultTiming } from '../example-text.ts';
import { lvsctl, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { requireSuccess } from './layout-commands.ts';
import { LONG, WAIT } from './resync/commands.ts';
import { readState, URLS, waitUntilReady } from './resync/steps.ts';
import { DIRECTORS, URL, waitForNextHops } from './scale-out/steps.ts';
import { withoutFailedRequests } from './steady-load.ts';
import { applyToCanary, expectBackupReturns, killAtCanary } from './trial-steps.ts';

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-trials-'));
afterAll(() => rmSync(folder, { recursive: true }));

function writeTopology(name, text) {
  writeFileSync(join(folder, `${name}.yaml`), text);
  return join(folder, `${name}.yaml`);
}

const withTypo = (text) => text.replaceAll('/index.html', '/idnex.html');
const getLastLines = ({ stderr }, count) => stderr.trimEnd().split('\n').slice(-count);

/** @returns the result of `work`, and for each URL the time from the first failed request to the last one */
async function measureOutages(lab, urls, work) {
  const loads = urls.map((url) => startRequests(lab, url, { intervalMs: 50, timeoutMs: 900, freshSource: true }));
  try {
    for (const load of loads) await load.until(({ succeeded }) => succeeded > 20, 30_000);
    const result = await work();
    const doneMs = Date.now();
    for (const load of loads) await load.until(({ lastSuccessMs }) => lastSuccessMs > doneMs + 2_000, 30_000);
    const starts = loads.map(({ failures }) => failures.map(({ startedMs }) => startedMs));
    const outagesMs = starts.map((own) => (own.length === 0 ? 0 : Math.max(...own) - Math.min(...own)));
    console.log(`failed requests: ${starts.map(({ length }) => length)}, within ${outagesMs.map(Math.round)} ms`);
    return { result, outagesMs };
  } finally {
    await Promise.all(loads.map((load) => load.stop()));
  }
}

describe('with VRRP, in DR and NAT', () => {
  const lab = labForTests();
  const urls = Object.values(URLS);
  const text = readFileSync(situationPath('resync/dr-and-nat'), 'utf8')
    .replace(/^check_defaults.*\n/m, '')
    .replaceAll('scheduler: rr', '$&, fail_open: false');
  const [good, bad] = [writeTopology('good', text), writeTopology('bad', withTypo(text))];
  const run = async (...args) => requireSuccess(await lvsctl(lab(), args));
  const readConfig = async (director) => (await readState(lab(), director)).config;

  beforeAll(async () => {
    const older = writeTopology('older', text.replace('rip: 10.77.2.21', '$&, weight: 2'));
    await execa(await buildReleasedLvsctl('0.17.0'), ['apply', older, '--yes', '-i', lab().paths.inventory]);
  }, 900_000);

  it('undoes a typo that came with the upgrade from 0.17.0, shows that, and then upgrades', LONG, async () => {
    const held = urls.map((url) => startLongLivedConnections(lab(), url, { connections: 20, freshSource: true }));
    for (const load of held) await load.until(({ held: open }) => open.length === 20, 30_000);
    await withoutFailedRequests(lab(), urls, async () => {
      await expectBackupReturns(lab(), { good, bad, master: 'lb1', backup: 'lb2' });
      expect((await readState(lab(), 'lb1')).version).toBe('0.17.0');
      const undone = 'the trial of generation 2 was undone, and generation 1 was restored: lvsctl neither confirmed it';
      expect(await run('status', good)).toContain(undone);
      expect(await run('events', '-t', good)).toContain(undone);
      expect(await run('history', good)).toMatch(/^2 .* lb2 +1 +lvsctl neither confirmed it/m);
      await run('apply', good, '--yes');
    });
    expect(await Promise.all(held.map(async (load) => (await load.stop()).cutConnections))).toEqual([0, 0]);
    await run('plan', good);
  });

  it(
    'stops before the MASTER when the canary loses power, and the canary boots with its old configuration',
    LONG,
    async () => {
      const before = await readConfig('lb1');
      const ended = await withoutFailedRequests(lab(), urls, async () => {
        const running = await applyToCanary(lab(), bad);
        await powerOff(lab(), 'lb2');
        return running.ended;
      });
      console.log(ended.stderr);
      expect([ended.exitCode, await readConfig('lb1')]).toEqual([2, before]);
      expect(getLastLines(ended, 3)).toEqual([
        'changes pending: lb1, lb2',
        'lb1 runs generation 2, which does not have this change',
        expect.stringMatching(/^lb2 could not be read; generation 3 is not confirmed there/),
      ]);
      await powerOn(lab(), 'lb2');
      await waitUntilReady(lab(), 'lb2');
      expect(await readState(lab(), 'lb2')).toMatchObject({ config: before, undoneTrial: { cause: 'restarted' } });
    },
  );
});

describe('with BGP', () => {
  const lab = labForTests({ scaleOut: true });
  const text = readWithDefaultTiming('bgp').replace('    mode: dr\n', '$&    fail_open: false\n');
  const [good, bad] = [writeTopology('bgp-good', text), writeTopology('bgp-bad', withTypo(text))];
  const readGenerations = (directors) =>
    Promise.all(directors.map(async (director) => (await readState(lab(), director)).config.generation));
  const readCause = async () => (await readState(lab(), 'lb1'))?.undoneTrial?.cause;

  beforeAll(async () => {
    requireSuccess(await lvsctl(lab(), ['apply', good, '--yes']));
  }, 900_000);

  it('goes back as soon as the checks fail, when lvsctl is dead', LONG, async () => {
    await waitForNextHops(lab(), DIRECTORS);
    const { outagesMs } = await measureOutages(lab(), [URL], async () => {
      await killAtCanary(lab(), bad);
      await expect.poll(readCause, WAIT).toBe('worse');
    });
    expect(outagesMs[0]).toBeLessThan(2_000);
    expect(await readGenerations(DIRECTORS)).toEqual([1, 1, 1]);
    await waitForNextHops(lab(), DIRECTORS);
  });
});
