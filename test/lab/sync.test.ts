/** Tests connection sync: which connections the BACKUP can take over when the MASTER suddenly loses power. */
// @module-tag alone
import { beforeAll, expect, it } from 'vitest';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import type { LongLivedConnection } from '../../vm-lab/load/long-lived-connection-interface.ts';
import { startLongLivedConnections } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { apply, findVipOwners, lvsctl, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
const CONNECTIONS = 50;
const DOWNLOADS = 10;
/** The interval between new connections. The last ones are opened just before the crash. */
const SPACING_MS = 150;
/** Long enough for a request that TCP retransmits while no director has the VIP. */
const REQUEST_TIMEOUT_MS = 40_000;
/**
 * The kernel syncs a connection at the client's second packet, and holds a partly filled sync message for two seconds
 * (ip_vs_sync.c, IPVS_SYNC_FLUSH_TIME). One more second allows for a busy machine.
 */
const SYNC_DELAY_MS = 3_000;
/**
 * The share of connections older than SYNC_DELAY_MS that may be lost. Sync messages are UDP datagrams and are not
 * repeated for an idle connection. Without sync, all connections would be lost.
 */
const MAX_LOST_SHARE = 0.1;

beforeAll(async () => {
  await apply(lab(), 'dr');
});

const AGES = [1_000, 2_000, SYNC_DELAY_MS, Number.POSITIVE_INFINITY] as const;

/**
 * Groups lost connections by their age at `nowMs`, as in `up to 1 s: 2 of 7 lost, …`. `lostShare` is for the oldest
 * group.
 */
function summarizeLossByAge(held: readonly LongLivedConnection[], nowMs: number): { words: string; lostShare: number } {
  const rows = AGES.map((most, index) => {
    const least = AGES[index - 1] ?? 0;
    const inRange = held.filter(({ openedMs }) => nowMs - openedMs >= least && nowMs - openedMs < most);
    return { most, of: inRange.length, lost: inRange.filter(({ cut }) => cut !== undefined).length };
  });
  const words = rows.map(
    ({ most, of, lost }) =>
      `${most === Number.POSITIVE_INFINITY ? 'older' : `up to ${most / 1000} s`}: ${lost} of ${of} lost`,
  );
  const { lost, of } = rows.at(-1) ?? { lost: 0, of: 0 };
  return { words: words.join(', '), lostShare: lost / of };
}

it('idle connections and downloads survive a crash of the MASTER', async () => {
  await eventually(
    async () => ({
      owners: await findVipOwners(lab(), VIP),
      status: (await lvsctl(lab(), ['status', topologyPath('dr')])).stdout,
    }),
    ({ owners, status }) => owners.length === 1 && /BACKUP/.test(status) && !/waiting for|! /.test(status),
    60_000,
  );
  const [master = 'lb1'] = await findVipOwners(lab(), VIP);
  const plan = { patienceMs: REQUEST_TIMEOUT_MS, freshSource: true };
  const downloads = startLongLivedConnections(lab(), URL, { ...plan, connections: 0, downloads: DOWNLOADS });
  await downloads.until(
    ({ held }) => held.length === DOWNLOADS && held.every(({ received }) => received > 1_000_000),
    60_000,
  );
  // Each idle connection sends one request when it opens, and one at the end to verify that it still works.
  const idle = startLongLivedConnections(lab(), URL, {
    ...plan,
    connections: CONNECTIONS,
    spacingMs: SPACING_MS,
    everyMs: 0,
  });
  await idle.until(({ held }) => held.length === CONNECTIONS, 60_000);
  const crashedMs = Date.now();
  await powerOff(lab(), master);
  await eventually(
    () => findVipOwners(lab(), VIP, [master === 'lb1' ? 'lb2' : 'lb1']),
    (owners) => owners.length === 1,
    30_000,
  );
  const [connections, running] = await Promise.all([idle.stop(), downloads.stop()]);
  const { words, lostShare } = summarizeLossByAge(connections.held, crashedMs);
  console.log(`idle connections ${words}; downloads: ${running.cutDownloads} of ${DOWNLOADS} lost`);
  expect(connections.held.filter(({ received }) => received === 0)).toEqual([]);
  expect(running.cutDownloads).toBe(0);
  expect(lostShare).toBeLessThanOrEqual(MAX_LOST_SHARE);
  await powerOn(lab(), master);
});
