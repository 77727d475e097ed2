/** Tests on real kernels that health is reported truthfully, and that a drained realserver gets no traffic. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startRequests } from '../../vm-lab/traffic.ts';
import { findVipOwners, lvsctl, sendRequests, sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { startLvsctl } from './lvsctl-process.ts';

const lab = labForTests();
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
const PATIENT = { timeout: 40_000, interval: 500 };

let folder = '';
let text = '';
let topology = '';

const run = (...args: string[]) => lvsctl(lab(), [...args, '-t', topology]);
const findAnswering = async () => Object.keys(await sendRequests(lab(), URL, 12)).sort();

async function succeed(...args: string[]) {
  const result = await run(...args);
  expect(result.exitCode, `${args.join(' ')}\n${result.stdout}\n${result.stderr}`).toBe(0);
  return result;
}

async function applyText(content: string) {
  await writeFile(topology, content);
  await succeed('apply', '--yes');
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-health-'));
  topology = join(folder, 'topology.yaml');
  // With the default timeout, a drain waits two minutes for closed connections.
  text = `${await readFile(situationPath('cluster/quorum-hooks'), 'utf8')}\nipvs: { timeouts: { tcp_fin: 2s } }\n`;
  await applyText(text);
}, 600_000);
afterEach(() => run('undrain', 'web1', 'web2'));
afterAll(() => rm(folder, { recursive: true, force: true }));

it('maintain keeps a realserver drained that passes its check but does not listen on the VIP', async () => {
  const files = '$(grep -Rl "listen 80 default_server" /etc/nginx)';
  const restart = 'systemctl restart nginx';
  onTestFinished(async () => {
    const changed = '$(grep -Rl "listen 10.77.1.22:80" /etc/nginx)';
    await sh(lab(), 'web2', `sed -i --follow-symlinks 's/listen 10.77.1.22:80/listen 80/' ${changed}; ${restart}`);
  });
  const command = `sed -i --follow-symlinks 's/listen 80 default/listen 10.77.1.22:80 default/' ${files} && ${restart}`;
  const { exitCode, stderr } = await run('maintain', 'web2', '--run', command, '--timeout', '25s');
  expect([exitCode, stderr]).toEqual([
    3,
    expect.stringMatching(/cannot serve clients.*nothing is listening on 10\.77\.1\.100/),
  ]);
  expect(stderr).toContain('web2 stays drained');
  expect(await findAnswering()).toEqual(['web1']);
}, 180_000);

it('a drain works while the disk of the MASTER is full, and is saved when there is space again', async () => {
  const [master = 'lb1'] = await findVipOwners(lab(), VIP);
  onTestFinished(async () => void (await sh(lab(), master, 'rm -f /fill /fill-rest')));
  await sh(lab(), master, 'fallocate -l 64G /fill; dd if=/dev/zero of=/fill-rest bs=1k count=200000; sync; :');
  expect((await succeed('drain', 'web2')).stderr).toContain(`${master} cannot save its drains (ENOSPC`);
  expect(await findAnswering()).toEqual(['web1']);
  expect((await succeed('status')).stdout).toMatch(/cannot write \S+overrides\.json/);
  await sh(lab(), master, 'rm /fill /fill-rest');
  await expect.poll(() => sh(lab(), master, 'cat /var/lib/lvs-agent/overrides.json || :'), PATIENT).toContain('web2');
}, 120_000);

it('a drained realserver gets no request while it is renamed and renamed back', async () => {
  const inventory = join(folder, 'inventory.yaml');
  const hosts = await readFile(lab().paths.inventory, 'utf8');
  await writeFile(inventory, hosts.replace(/^( +)web2(: .*)$/m, '$&\n$1app2$2'));
  await succeed('drain', 'web2');
  const requests = startRequests(lab(), URL, { intervalMs: 20, timeoutMs: 2_000, freshSource: true });
  onTestFinished(async () => void (await requests.stop()));
  for (const name of ['app2', 'web2']) {
    await writeFile(topology, text.replace('web2:', `${name}:`));
    const { exitCode, stderr } = await startLvsctl(lab(), ['apply', topology, '--yes'], inventory).ended;
    expect(exitCode, stderr).toBe(0);
    expect((await succeed('status')).stdout).toMatch(new RegExp(`${name} .* 0 +all directors`));
  }
  const { servers } = await requests.stop();
  expect([Object.keys(servers), requests.failures]).toEqual([['web1'], []]);
}, 180_000);

it('a realserver gets no request during maintain, although an earlier drain expires meanwhile', async () => {
  await expect.poll(findAnswering, PATIENT).toEqual(['web1', 'web2']);
  await succeed('drain', 'web1', '--for', '15s');
  const requests = startRequests(lab(), URL, { intervalMs: 50, timeoutMs: 2_000, freshSource: true });
  onTestFinished(async () => void (await requests.stop()));
  const work = succeed(
    'maintain',
    'web1',
    '--run',
    'sleep 15; touch /run/late; until [ -e /run/end ]; do sleep 1; done',
  );
  await expect.poll(() => sh(lab(), 'web1', 'ls /run/late || :'), { ...PATIENT, timeout: 90_000 }).toBe('/run/late');
  const { servers } = await requests.stop();
  await sh(lab(), 'web1', 'touch /run/end');
  await work;
  expect([Object.keys(servers), requests.failures]).toEqual([['web2'], []]);
  await expect.poll(findAnswering, PATIENT).toEqual(['web1', 'web2']);
}, 180_000);

it('quorum.down and the metrics follow the checks during fail-open, and a dead realserver leaves it at once', async () => {
  const realservers = ['web1', 'web2'] as const;
  const systemctl = (verb: string) =>
    Promise.all(realservers.map((host) => sh(lab(), host, `systemctl ${verb} nginx`)));
  const readRoute = () => sh(lab(), 'lb1', 'journalctl -t route -o cat -n 1');
  const readMetrics = async () => (await succeed('metrics')).stdout;
  await expect.poll(findAnswering, PATIENT).toEqual(realservers);
  onTestFinished(async () => void (await systemctl('start')));
  await systemctl('stop');
  await expect.poll(readRoute, PATIENT).toContain('withdraw');
  const metrics = await readMetrics();
  expect(metrics).toContain('lvs_service_quorum{director="lb1",service="http"} 0');
  expect(metrics).toContain('lvs_service_living_weight{director="lb1",service="http"} 0');
  expect(metrics).toContain('lvs_service_fail_open{director="lb1",service="http"} 2');
  expect((await succeed('status')).stdout).toContain('ALL realservers are failing; traffic is still sent to them');
  await sh(lab(), 'web1', 'systemctl start nginx');
  await expect.poll(readRoute, PATIENT).toContain('announce');
  expect(await readMetrics()).toContain('lvs_service_fail_open{director="lb1",service="http"} 0');
  await expect.poll(findAnswering, PATIENT).toEqual(['web1']);
}, 180_000);
