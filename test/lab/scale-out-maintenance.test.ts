/** Directors leave and join an announcement under load: withdraw, announce, maintain and apply. */
// @module-tag alone
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { askRouter, loadRouterConfig, reconfigureRouter } from '../../vm-lab/bgp-router.ts';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { lvsctl, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { requireSuccess, runOnAll, withEdited } from './layout-commands.ts';
import { DIRECTORS, openConnections, readNextHops, URL, VIP, waitForNextHops } from './scale-out/steps.ts';
import { withoutFailedRequests } from './steady-load.ts';

const lab = labForTests({ scaleOut: true });

const needsTwo = (text) => text.replace(`[${VIP}]`, `[${VIP}], min_directors: 2`);
const withoutLb1 = (text) => text.replace(/^ +lb1:.*\n/m, '');

function run(args, edit = needsTwo) {
  return withEdited('bgp', edit, (path) => lvsctl(lab(), [...args, '-t', path]));
}

async function expectExit(code, pattern, args, edit) {
  const { exitCode, stdout, stderr } = await run(args, edit);
  expect([exitCode, stdout + stderr]).toEqual([code, expect.stringMatching(pattern)]);
}

/**
 * Runs `work` under load, with 300 idle connections and 20 downloads. Half of the connections are older than a drain,
 * so that mh alone saves neither a director that lacks the entries nor one that lacks the drain.
 */
async function withoutLoss(work, edit = needsTwo) {
  const countOlder = await openConnections(lab(), 150, 0);
  requireSuccess(await run(['drain', 'web2'], edit));
  const countNewer = await openConnections(lab(), 150, 20);
  await withoutFailedRequests(lab(), [URL], work);
  const lost = (await countOlder()) + (await countNewer());
  console.log(`${lost} of 300 idle connections and 20 downloads lost`);
  expect(lost).toBe(0);
  requireSuccess(await run(['undrain', 'web2'], edit));
}

beforeAll(async () => {
  requireSuccess(await run(['apply', '--yes'], (text) => needsTwo(withoutLb1(text))));
}, 600_000);

it('grows from two directors to three, also if the new one is listed first', async () => {
  expect(await readNextHops(lab())).toEqual(['lb2', 'lb3']);
  await withoutLoss(
    async () => {
      await expectExit(3, /apply the topology to lb2, lb3 first/, ['apply', '--yes', '--limit', 'lb1']);
      requireSuccess(await run(['apply', '--yes']));
      expect(await readNextHops(lab())).toEqual(DIRECTORS);
    },
    (text) => needsTwo(withoutLb1(text)),
  );
  const journal = await sh(lab(), 'lb1', 'journalctl -u lvs-agent -o cat --no-pager');
  expect(journal).toMatch(/resync from lb[23]: complete.*announcement public: announced/s);
}, 600_000);

it('withdraws a director that stays out after a reboot, and restores it', async () => {
  await withoutLoss(async () => {
    requireSuccess(await run(['withdraw', 'lb2', '--reason', 'new card']));
    expect(await readNextHops(lab())).toEqual(['lb1', 'lb3']);
    expect(await askRouter(lab(), 'show protocols lb2_v4')).toContain('Established');
    await powerOff(lab(), 'lb2');
    await powerOn(lab(), 'lb2');
    await eventually(
      () => run(['status']),
      ({ stdout }) => /router +lb2 +\S+ +established/.test(stdout) && stdout.match(/: complete/g)?.length === 6,
      90_000,
    );
    await expectExit(0, /lb2 has withdrawn public: requested by \S+ \(new card\)/, ['status']);
    expect(await askRouter(lab(), 'show route')).not.toContain('lb2');
    const tooFew = /left with 1 working director, but needs 2/;
    await expectExit(3, tooFew, ['withdraw', 'lb1']);
    await expectExit(3, tooFew, ['maintain', 'lb1', '--run', 'touch /root/worked']);
    await expectExit(3, tooFew, ['maintain', 'lb1', '--run', 'touch /root/worked', '--check']);
    await expectExit(3, tooFew, ['apply', '--yes'], (text) => needsTwo(withoutLb1(text)));
    expect(await sh(lab(), 'lb1', 'lvs-agent ctl withdraw 2>&1; ls /root')).toMatch(/unsafe_withdrawal"}$/);
    await expectExit(0, /lb2 does not announce public: requested/, ['maintain', 'lb2', '--run', 'true']);
    expect(await readNextHops(lab())).toEqual(['lb1', 'lb3']);
    requireSuccess(await run(['announce', 'lb2']));
    await waitForNextHops(lab(), DIRECTORS);
  });
}, 600_000);

it('reboots all directors one at a time, and never has fewer than two next hops', async () => {
  const readBoots = () => runOnAll(lab(), DIRECTORS, 'cat /proc/sys/kernel/random/boot_id');
  const before = await readBoots();
  await withoutLoss(async () => {
    const seen = new Set();
    let isRunning = true;
    const maintenance = run([
      'maintain',
      'directors',
      '--run',
      'ip -o address show dev lvs0 scope global >/root/left; reboot',
    ]);
    void maintenance.finally(() => (isRunning = false));
    await eventually(
      async () => seen.add((await readNextHops(lab())).join()),
      () => !isRunning,
      500_000,
    );
    requireSuccess(await maintenance);
    expect([...seen].sort()).toEqual(['lb1,lb2', 'lb1,lb2,lb3', 'lb1,lb3', 'lb2,lb3']);
  });
  expect(await runOnAll(lab(), DIRECTORS, 'cat /root/left')).toEqual(['', '', '']);
  expect((await readBoots()).filter((id) => before.includes(id))).toEqual([]);
}, 700_000);

it('keeps a director withdrawn after a failed maintenance, and resumes with it', async () => {
  const args = ['maintain', 'directors', '--run', '[ ! -e /root/broken ]'];
  await sh(lab(), 'lb2', 'touch /root/broken');
  await expectExit(3, /lb2 stays withdrawn.*lvsctl announce lb2/s, args);
  expect(await readNextHops(lab())).toEqual(['lb1', 'lb3']);
  await sh(lab(), 'lb2', 'rm /root/broken');
  requireSuccess(await run(args));
  expect(await readNextHops(lab())).toEqual(DIRECTORS);
}, 400_000);

it('gives no traffic to a director that cannot reach the realservers', async () => {
  const block = (flag) => `iptables-legacy ${flag} OUTPUT -d ${VIP} -j DROP`;
  await sh(lab(), 'lb3', block('-I'));
  await expectExit(3, /lb3 would get more traffic, but cannot serve it/, ['withdraw', 'lb1']);
  requireSuccess(await run(['withdraw', 'lb3']));
  await expectExit(3, /lb3 stays withdrawn, because it could not serve/, ['announce', 'lb3']);
  await sh(lab(), 'lb3', block('-D'));
  requireSuccess(await run(['announce', 'lb3']));
}, 400_000);

it('notices a router that rejects the routes of the other directors, and one that keeps its route', async () => {
  const exported = (await run(['export', 'bird', '--router', 'router'])).stdout;
  onTestFinished(() => reconfigureRouter(lab(), ''));
  await loadRouterConfig(lab(), exported.replaceAll('import where net', 'import where from = 10.77.1.11 && net'));
  await waitForNextHops(lab(), ['lb1']);
  const load = startRequests(lab(), URL, { timeoutMs: 1_000, intervalMs: 25, freshSource: true });
  onTestFinished(() => load.stop());
  await eventually(
    () => run(['doctor']),
    ({ stdout }) => stdout.match(/lb[23] announces public, but gets none of the traffic/g)?.length === 2,
    120_000,
  );
  await expectExit(3, /reached no other director, so the withdrawal of lb1 was undone/, ['withdraw', 'lb1']);
  await waitForNextHops(lab(), ['lb1']);

  await loadRouterConfig(lab(), exported);
  await waitForNextHops(lab(), DIRECTORS);
  const route = (verb) => sh(lab(), 'client', `ip route ${verb} ${VIP} via 10.77.1.11 metric 1`);
  await route('add');
  const args = ['maintain', 'lb1', '--run', 'touch /root/worked', '--drain-timeout', '5s'];
  await expectExit(3, /after the withdrawal of lb1, packets for the announced VIPs still arrive/, args);
  await route('delete');
  expect(await sh(lab(), 'lb1', 'ls /root')).not.toContain('worked');
  await waitForNextHops(lab(), DIRECTORS);
}, 400_000);

it('shrinks to two directors, and withdraws the third while its sync still runs', async () => {
  await waitForNextHops(lab(), DIRECTORS);
  const edit = (text) => needsTwo(withoutLb1(text));
  await withoutLoss(async () => {
    await expectExit(
      0,
      /lb1: withdrawn; waiting until its packets stop.*lb1: stopping the agent/s,
      ['apply', '--yes'],
      edit,
    );
    expect(await readNextHops(lab())).toEqual(['lb2', 'lb3']);
  }, edit);
}, 600_000);
