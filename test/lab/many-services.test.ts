/** Tests a cluster with 2,300 services of 16 realservers each. */
// @module-tag alone
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { findVipOwners, lvsctl, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { expectInTop, runLogged, withoutLoss } from './large-site/commands.ts';
import { LARGE_DIRECTORS, renderLargeTopology, startRealservers, VIP } from './large-site/services.ts';

const SERVICES = 2300;
const LAST_SERVICE = `http://${VIP}:3300/`;
const LONG = { timeout: 900_000 };
const WAIT = { timeout: 120_000, interval: 1000 };
const lab = labForTests({ machines: ['lb1', 'lb2', 'web3'], ...LARGE_DIRECTORS });
const folder = mkdtempSync(join(tmpdir(), 'many-services-'));
const file = join(folder, 'topology.yaml');
afterAll(() => rmSync(folder, { recursive: true }));

const run = (args: string[], exitCode = 0) => runLogged(lab(), file, args, exitCode);
const onDirectors = (script: string) => Promise.all((['lb1', 'lb2'] as const).map((host) => sh(lab(), host, script)));
const readSchedulers = () => onDirectors(`ipvsadm -Ln -t ${VIP}:1001 | awk '$1 == "TCP" { print $3 }'`);

it('refuses a topology that is too large for the directors, and changes nothing', LONG, async () => {
  writeFileSync(file, renderLargeTopology(8000));
  expect(await run(['apply', '--yes'], 2)).toMatch(/128,000 destinations need \d+ MiB of memory/);
  expect(await onDirectors('ls /var/lib/lvs-agent 2>/dev/null || :')).toEqual(['', '']);
});

it('applies 36,800 destinations, and tests all their paths', LONG, async () => {
  await startRealservers(lab(), SERVICES);
  writeFileSync(file, renderLargeTopology(SERVICES));
  const text = await run(['apply', '--yes']);
  expect(text).toContain('testing 36,800 paths');
  expect(text).toContain('(and 2,299 like it, for s2, s3, s4 and 2,296 more)');
  expect(text).not.toContain('was not probed');
  expect(await onDirectors('grep -c Route /proc/net/ip_vs')).toEqual(['36800', '36800']);
});

it('changes one line and rolls it back, and tests only a sample of the other paths', LONG, async () => {
  await withoutLoss(lab(), LAST_SERVICE, 0, async () => {
    writeFileSync(file, renderLargeTopology(SERVICES, 'rr'));
    expect(await run(['apply', '--yes'])).toContain('tested 272 of 36,800 paths');
    expect(await readSchedulers()).toEqual(['rr', 'rr']);
    await run(['rollback', '--yes']);
    expect(await readSchedulers()).toEqual(['wrr', 'wrr']);
    writeFileSync(file, renderLargeTopology(SERVICES));
    expect(await run(['apply', '--yes'])).toContain('Nothing to change');
  });
});

it('undoes a change that breaks one service, and does not blame the VIP', LONG, async () => {
  await sh(lab(), 'web3', 'iptables-legacy -A INPUT -p tcp --dport 3301 -j DROP');
  writeFileSync(file, renderLargeTopology(SERVICES).replace(':3300"', ':3301"'));
  const text = await run(['apply', '--yes'], 3).finally(() => writeFileSync(file, renderLargeTopology(SERVICES)));
  expect(text).toContain('the previous configuration was restored');
  expect(text).toContain('answers on other ports of this VIP');
  expect(text).not.toContain('probably lacks');
});

it('shows the cluster in status and top', LONG, async () => {
  const text = await run(['status']);
  expect([text.match(/ Route /g)?.length, text.match(/^! .*/gm)]).toEqual([2 * 36_800, null]);
  await expectInTop(lab(), file, [], /HEALTHY/);
});

it('drains a realserver in all services, and undrains it', LONG, async () => {
  const countDrained = () => onDirectors(`awk '$3 == "Route" && $4 == 0' /proc/net/ip_vs | wc -l`);
  await withoutLoss(lab(), LAST_SERVICE, 0, async () => {
    await run(['drain', 'r1', '--wait']);
    expect(await countDrained()).toEqual(['2300', '2300']);
    await run(['undrain', 'r1']);
    expect(await countDrained()).toEqual(['0', '0']);
  });
});

it('groups the lines about a realserver that fails in all services', LONG, async () => {
  await sh(lab(), 'web3', 'ip address del 10.77.1.46/24 dev eth1');
  const readRows = async () => (await lvsctl(lab(), ['status', file])).stdout.match(/^r16 .*/gm);
  await expect.poll(readRows, WAIT).toEqual([expect.stringMatching(/s1 and 2,299 more +all directors/)]);
  expect(await sh(lab(), 'lb1', 'journalctl -u lvs-agent -o cat | grep "^r16 is down"')).toMatch(
    /^r16 is down for s1, s2, s3 and 2,297 more: .{0,300}$/,
  );
  await sh(lab(), 'web3', 'ip address add 10.77.1.46/24 dev eth1');
  await expect.poll(readRows, WAIT).toBeNull();
});

it('has moved no role by itself, and has never missed the VRRP process', LONG, async () => {
  const { directors } = JSON.parse((await lvsctl(lab(), ['status', file, '--json'])).stdout);
  expect(directors.map(({ state }) => state.vrrp.instances[0].state)).toEqual(['MASTER', 'BACKUP']);
  const count = (text: string) => onDirectors(`journalctl -u lvs-agent -u lvs-vrrp -o cat | grep -c '${text}' || :`);
  expect([await count('to=MASTER'), await count('is not responding')]).toEqual([
    ['1', '0'],
    ['0', '0'],
  ]);
  console.log(await onDirectors('grep VmHWM /proc/$(systemctl show -p MainPID --value lvs-agent)/status'));
});

it('fails over without losing a request', LONG, async () => {
  await withoutLoss(lab(), LAST_SERVICE, 0, () => run(['failover']));
  expect(await findVipOwners(lab(), VIP)).toEqual(['lb2']);
});
