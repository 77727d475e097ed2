/** Replaces the peer sync key of a serving cluster. */
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import { startLongLivedConnections } from '../../vm-lab/traffic.ts';
import { signalProcess } from '../signal-process.ts';
import { eventually } from '../wait.ts';
import { apply, findVipOwners, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { DIRECTORS, requireSuccess, runOnAll } from './layout-commands.ts';
import { startLvsctl } from './lvsctl-process.ts';
import { waitForEndOfHandOver } from './repeated-verification.ts';
import { withoutFailedRequests } from './steady-load.ts';

const lab = labForTests({ machines: ['lb1', 'lb2', 'web1', 'web2'] });
const [VIP, TOPOLOGY, KEY] = ['10.77.1.100', topologyPath('dr'), '/var/lib/lvs-agent/exchange.key'];
const URL = `http://${VIP}/`;

const run = (...args: string[]) => lvsctl(lab(), [...args, '-t', TOPOLOGY]);
const readKeys = () => runOnAll(lab(), DIRECTORS, `head -qn 1 ${KEY}*`);
const expectHealthy = () =>
  eventually(
    () => run('status'),
    ({ exitCode, stdout, stderr }) => exitCode === 0 && !/key/.test(stdout + stderr),
    60_000,
  );

/** No request or connection may fail, and no agent may log a role change, a lost peer or its own start. */
async function withoutDisturbance(work: () => Promise<void>, expected = /^$/) {
  const readLogs = () => runOnAll(lab(), DIRECTORS, 'journalctl -q -u lvs-agent -u lvs-vrrp -o cat');
  const held = startLongLivedConnections(lab(), URL, { connections: 50, freshSource: true });
  onTestFinished(async () => void (await held.stop()));
  await held.until((report) => report.held.length === 50, 30_000);
  const before = await readLogs();
  await withoutFailedRequests(lab(), [URL], work);
  expect((await held.stop()).cutConnections).toBe(0);
  expect(
    (await readLogs())
      .map((log, index) => log.slice(before[index].length))
      .join('\n')
      .split('\n')
      .filter((line) => line !== '' && !expected.test(line)),
  ).toEqual([]);
  expect(await findVipOwners(lab(), VIP)).toEqual(['lb1']);
}

beforeAll(async () => {
  await apply(lab(), 'dr');
  await waitForEndOfHandOver(lab(), TOPOLOGY);
}, 600_000);

it('replaces the key under load', async () => {
  const [old] = await readKeys();
  await withoutDisturbance(async () => {
    const result = await run('replace-key', '--json', '-vv');
    requireSuccess(result);
    const { key } = JSON.parse(result.stdout);
    expect(key).not.toBe(old);
    expect(await readKeys()).toEqual([key, key]);
    expect(result.stdout + result.stderr).not.toContain(await sh(lab(), 'lb1', `sed -n 2p ${KEY}`));
    requireSuccess(await run('plan'));
  });
}, 300_000);

it.each([
  ['before lb2 has the new key', 'lb2', '*exchange.key.next'],
  ['before lb2 drops the old key', 'lb2', '*/exchange.key'],
] as const)(
  'completes under load after lvsctl is killed %s',
  async (_, director, target) => {
    // This mv waits instead of renaming the key file, until lvsctl has been killed.
    const mv = `#!/bin/sh
for last; do :; done
case $last in ${target}) : >/run/reached; while [ -e /run/reached ]; do sleep 0.2; done; exit 1 ;; esac
exec /usr/bin/mv "$@"`;
    const old = await readKeys();
    await withoutDisturbance(async () => {
      await sh(lab(), director, `cat >/usr/local/bin/mv <<'END'\n${mv}\nEND\nchmod +x /usr/local/bin/mv`);
      const running = startLvsctl(lab(), ['replace-key', '-t', TOPOLOGY]);
      await eventually(
        () => sh(lab(), director, 'ls /run'),
        (names) => names.includes('reached'),
        30_000,
      );
      signalProcess(running.pid, 'SIGKILL');
      await running.ended;
      await sh(lab(), director, 'rm /usr/local/bin/mv /run/reached');
      const interrupted = (await readKeys()).join('\n');
      const status = await run('status');
      expect(status.stdout + status.stderr).toContain('still accepts the old peer sync key');
      // A drain reaches the other agent only by peer sync.
      await sh(lab(), 'lb1', 'lvs-agent ctl drain web1');
      await eventually(
        () => sh(lab(), 'lb2', 'ipvsadm -Ln'),
        (table) => /10.77.1.21:80 +Route +0 /.test(table),
        10_000,
      );
      await sh(lab(), 'lb2', 'lvs-agent ctl undrain web1');
      console.log(requireSuccess(await run('replace-key')));
      const [first, second] = await readKeys();
      expect([first, second]).toEqual([expect.stringMatching(/^\w{32}$/), first]);
      expect(`${old} ${interrupted}`).not.toContain(first);
      await expectHealthy();
    }, /drain|weight/);
  },
  300_000,
);

it('refuses a lost director that returns with the old key, until an apply gives it the new one', async () => {
  const [old] = await readKeys();
  await sh(lab(), 'lb1', 'sync');
  await powerOff(lab(), 'lb1');
  const refused = await run('replace-key');
  expect([refused.exitCode, refused.stderr]).toEqual([4, expect.stringContaining('--partial')]);
  expect(await sh(lab(), 'lb2', `head -qn 1 ${KEY}*`)).toBe(old);
  expect(requireSuccess(await run('replace-key', '--partial'))).toContain('the new key is missing on lb1');
  const key = await sh(lab(), 'lb2', `head -qn 1 ${KEY}*`);
  await powerOn(lab(), 'lb1');
  await eventually(
    () => sh(lab(), 'lb2', 'journalctl -q -u lvs-agent'),
    (log) => /from lb1: it signs with a different key/.test(log),
    60_000,
  );
  await sh(lab(), 'lb1', 'lvs-agent ctl drain web1 || :');
  const status = await run('status');
  expect(status.stdout + status.stderr).toContain(
    'lb2: ignoring peer sync messages from lb1: it signs with a different key',
  );
  expect(await sh(lab(), 'lb2', 'ipvsadm -Ln')).not.toMatch(/10.77.1.21:80 +Route +0 /);
  requireSuccess(await run('apply', '--yes'));
  expect(await runOnAll(lab(), DIRECTORS, `head -n 1 ${KEY}`)).toEqual([key, key]);
  await expectHealthy();
}, 600_000);
