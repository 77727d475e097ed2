/** Rolls out releases that pass their tests and fail later, under load. Such a release must not reach every host. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { buildClientPrefix } from '../../vm-lab/namespace.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { findVipOwners, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { startLvsctl } from './lvsctl-process.ts';

const lab = labForTests();
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
const WEB = ['web1', 'web2', 'web3'] as const;
const folder = mkdtempSync(join(tmpdir(), 'lvsctl-releases-'));
const path = join(folder, 'topology.yaml');

const INSTALL = 'touch /run/release; systemctl restart nginx';
const inBackground = (script) => `systemd-run -q --collect --unit=release sh -c '${script}'`;
const DIES = `${INSTALL}; ${inBackground('sleep 20; systemctl kill -s KILL nginx')}`;
const UNDO = `systemctl stop release; sed -i '/return 500/d' /etc/nginx/conf.d/lab.conf; rm -f /run/release; systemctl restart nginx`;

const start = (...args) => startLvsctl(lab(), [...args, '-t', path]);
const runOnWeb = (command) => Promise.all(WEB.map((host) => sh(lab(), host, command)));
const listReleased = async () => (await runOnWeb('[ ! -e /run/release ] || hostname')).filter(Boolean);
const readMaster = async () =>
  JSON.parse((await lvsctl(lab(), ['status', path, '--json'])).stdout).directors.find(
    ({ state }) => state.vrrp.instances[0].state === 'MASTER',
  ).state;
const listDrained = async () => (await readMaster()).overrides.map(({ realserver }) => realserver);
const listServing = async () =>
  (await readMaster()).ipvs.services[0].destinations.flatMap(({ name, weight }) => (weight > 0 ? name : [])).sort();

/** @returns the result of lvsctl, with the number of failed requests during it */
async function underLoad(run) {
  const requests = startRequests(lab(), URL, { timeoutMs: 5_000, freshSource: true });
  await requests.until(({ succeeded }) => succeeded > 50, 30_000);
  const startMs = performance.now();
  const result = await run().catch((error) => requests.stop().then(() => Promise.reject(error)));
  const seconds = Math.round((performance.now() - startMs) / 1000);
  const { causes, succeeded } = await requests.stop();
  const failed = Object.values(causes).reduce((sum, count) => sum + count, 0);
  console.log(
    `${result.stderr}\n${result.stdout}\nexit ${result.exitCode} after ${seconds} s; ${failed} requests failed, ${succeeded} succeeded`,
  );
  return { ...result, failed };
}

beforeAll(async () => {
  const text = readFileSync(topologyPath('dr'), 'utf8')
    .replace('weight: 2 }\n', '$&  web3: { rip: 10.77.1.23 }\n')
    .replace('    prefer:', '    track: { files: [{ path: /run/proxy-is-down, weight: -20 }] }\n$&');
  writeFileSync(path, text);
  const result = await lvsctl(lab(), ['apply', path, '--yes']);
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
}, 600_000);
afterEach(async () => {
  await runOnWeb(`${UNDO}; rm -rf /var/lib/lvsctl/maintenance`);
  await lvsctl(lab(), ['undrain', 'web*', '-t', path]);
  // Flap damping delays the return of a host that has often been down.
  await expect.poll(listServing, { timeout: 240_000, interval: 1_000 }).toEqual(WEB);
}, 300_000);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('lvsctl maintain', { timeout: 600_000 }, () => {
  it('fails no request with a good release, and holds only the first host', async () => {
    const { exitCode, stderr, failed } = await underLoad(() => start('maintain', 'web*', '--run', INSTALL).ended);
    expect([exitCode, failed, await listReleased()]).toEqual([0, 0, WEB]);
    expect(new Set(stderr.match(/web\d(?=: step 5\/5, serving)/g))).toEqual(new Set(['web1']));
    expect(stderr).not.toContain('proved nothing');
  });

  it('undoes a release that crashes every 10 s, although it returns before its check goes down', async () => {
    const crashes = `${INSTALL}; ${inBackground('while sleep 9; do systemctl kill -s KILL nginx; sleep 1; systemctl start nginx; done')}`;
    const { exitCode } = await underLoad(
      () => start('maintain', 'web3', 'web2', '--run', crashes, '--undo', UNDO).ended,
    );
    expect([exitCode, await listReleased(), await listServing()]).toEqual([3, [], WEB]);
  });

  it('lets a gate stop a release whose other pages answer 500, and undoes it', async () => {
    const broken = `sed -i '/^server/a if ($uri != /index.html) { return 500; }' /etc/nginx/conf.d/lab.conf; ${INSTALL}`;
    const curl = [...buildClientPrefix(lab().namespace), 'curl', '--noproxy', VIP].join(' ');
    const gate = `${curl} -fsS --fail-early -m 5 -H 'Connection: close' '${URL}?[1-60]' >/dev/null`;
    const { exitCode, stderr } = await underLoad(
      () => start('maintain', 'web*', '--run', broken, '--min-healthy', '5s', '--gate', gate, '--undo', UNDO).ended,
    );
    expect([exitCode, await listReleased(), await listServing()]).toEqual([3, [], WEB]);
    expect(stderr).toMatch(/^error: stopped: the gate failed after web1: .* 500; not started on web2, web3$/m);
    expect(stderr).toContain('hint: old release: web1, web2, web3\n');
  });

  it('leaves the MASTER alone if a tracker of the finished BACKUP fails', async () => {
    const [master] = await findVipOwners(lab(), VIP);
    const backup = master === 'lb1' ? 'lb2' : 'lb1';
    const command = inBackground('sleep 20; touch /run/proxy-is-down');
    const { exitCode, stderr, failed } = await underLoad(
      () => start('maintain', 'directors', '--run', command, '--undo', 'rm /run/proxy-is-down').ended,
    );
    expect([exitCode, failed, await findVipOwners(lab(), VIP)]).toEqual([3, 0, [master]]);
    expect(stderr).toMatch(new RegExp(`${backup}: FAILED: .*proxy-is-down exists[\\s\\S]*${backup}: undone`));
  });
});

it('rolling-maintenance.yaml keeps a release that dies after 20 s on one host', { timeout: 600_000 }, async () => {
  const playbook = resolve(import.meta.dirname, '../../playbooks/rolling-maintenance.yaml');
  const vars = JSON.stringify({ update: DIES, reboot: 'never' });
  const { exitCode } = await underLoad(() => start('play', playbook, '--limit', 'web2,web3', '-e', vars).ended);
  expect([exitCode, await listReleased(), await listDrained()]).toEqual([3, ['web2'], ['web2']]);
});
