/** Tests `lvsctl history` and `lvsctl rollback` over SSH, on a cluster that release 0.1.0 has set up. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { buildReleasedLvsctl } from '../compatibility/released-package.ts';
import { SystemdCluster } from './systemd-cluster.ts';

const FOLDER = '/var/lib/lvs-agent/history';
const TOKEN = 't0ken-of-the-webhook';
const TIMEOUT_MS = 300_000;

let cluster: SystemdCluster;
let path = '';
let original = '';

async function lvsctl(exitCode: number, ...args: string[]) {
  const result = await cluster.lvsctl(...args, '-t', path).ended;
  expect(result.exitCode, result.stdout + result.stderr).toBe(exitCode);
  return result;
}

const listEntries = async () => JSON.parse((await lvsctl(0, 'history', '--json')).stdout).entries;
const listIds = async () => (await listEntries()).map(({ id }) => id);

function writeTopology(interval: string, secret = TOKEN): void {
  const alerts = `alerts: { webhook: { url: "http://127.0.0.1:9/", headers: { x-token: "${secret}" } } }\n`;
  writeFileSync(path, original.replace('110ms', interval) + alerts);
}

describe('the history', { tags: ['hosts'], timeout: TIMEOUT_MS }, () => {
  beforeAll(async () => {
    cluster = await SystemdCluster.start();
    path = cluster.writeNextTopology();
    original = readFileSync(path, 'utf8');
    writeTopology('110ms');
    await execa(await buildReleasedLvsctl(), ['apply', path, '--yes'], { env: { XDG_STATE_HOME: dirname(path) } });
  }, 2 * TIMEOUT_MS);
  afterAll(() => cluster.stop());

  it('shows what 0.1.0 applied, and who applied it', async () => {
    const appliedBy = expect.stringMatching(/^root@/);
    expect(await listEntries()).toMatchObject([{ id: '1', appliedBy, reconstructed: true, runningOn: ['lb1', 'lb2'] }]);
    expect((await lvsctl(5, 'rollback', '--yes')).stderr).toContain('no generation before the running generation 1');
  });

  it('gains an entry without secrets for a change, and none for an apply without changes', async () => {
    writeTopology('200ms');
    const { stderr } = await lvsctl(0, 'apply', '--yes');
    expect(stderr).toMatch(/^Cluster a runs generation 1, applied by root@\S+ at [\d :-]+ UTC$/m);
    expect(stderr).toContain('~ vrrp web: advert_interval 110ms -> 200ms');
    await lvsctl(0, 'apply', '--yes');
    expect(await listIds()).toEqual(['2', '1']);
    expect(await cluster.sh('lb2', `stat -c %a ${FOLDER} ${FOLDER}/*`)).toBe('700\n600\n600\n');
    expect(await cluster.sh('lb2', `cat ${FOLDER}/*`)).not.toContain(TOKEN);
    expect((await lvsctl(0, 'history', 'show', '2')).stdout).toContain('advert_interval: 200ms');
    expect((await lvsctl(2, 'history', 'diff', '1', '2')).stdout).toContain('advert_interval 110ms -> 200ms');
    await lvsctl(0, 'history', 'diff', '2');
  });

  it('refuses a rollback that needs a secret that the local topology has lost', async () => {
    writeFileSync(path, original);
    expect((await lvsctl(5, 'rollback', '--yes')).stderr).toContain(
      'alerts.webhook.headers.x-token, alerts.webhook.url',
    );
  });

  it('lets a rollback undo the first change after the upgrade', async () => {
    writeTopology('200ms');
    await lvsctl(2, 'rollback', '--check');
    const { stderr } = await lvsctl(0, 'rollback', '--yes');
    expect(stderr).toContain('~ vrrp web: advert_interval 200ms -> 110ms');
    expect(stderr).toContain(`${path} now differs from the cluster`);
    expect((await listEntries())[0]).toMatchObject({ id: '3', command: 'rollback 1', runningOn: ['lb1', 'lb2'] });
    expect(await cluster.sh('lb1', 'cat /var/lib/lvs-agent/config.json')).toMatch(
      new RegExp(`${TOKEN}.*"advertIntervalMs":110`),
    );
  });

  it('records the end of an unfinished rollback that has nothing left to change', async () => {
    for (const host of ['lb1', 'lb2'])
      await cluster.sh(host, `sed -i '1s/"finished":true/"finished":false/' ${FOLDER}/3.0-*`);
    expect((await lvsctl(0, 'rollback')).stderr).toContain('rollback to generation 1');
    expect(await listIds()).toEqual(['3', '2', '1']);
    expect((await lvsctl(2, 'rollback', '--check')).stderr).toContain('rollback to generation 2');
  });

  it("does not run the command of another operator's secret", async () => {
    const marker = `${path}.ran`;
    writeTopology('300ms', `\${cmd:[ -e ${path}.later ] && touch ${marker}; echo ${TOKEN}}`);
    await lvsctl(0, 'apply', '--yes');
    writeFileSync(`${path}.later`, '');
    writeTopology('300ms');
    await lvsctl(0, 'rollback', '4', '--yes');
    expect(existsSync(marker)).toBe(false);
  });

  it('reports and keeps a damaged file, and restores the files that a director has lost', async () => {
    await cluster.sh('lb1', `truncate -s -5 ${FOLDER}/2.0-*`);
    await cluster.sh('lb2', `rm ${FOLDER}/1.0-* ${FOLDER}/3.0-*`);
    const damaged = await cluster.sh('lb1', `cat ${FOLDER}/2.0-*`);
    expect((await lvsctl(0, 'history')).stderr).toMatch(/lb1: .*2\.0-.* is ignored and kept: it was truncated/);
    writeFileSync(path, readFileSync(path, 'utf8').replaceAll('4097', '4000'));
    await lvsctl(0, 'apply', '--yes');
    expect(await listIds()).toEqual(['4.1', '4', '3', '2', '1']);
    expect(await cluster.sh('lb1', `cat ${FOLDER}/2.0-*`)).toBe(damaged);
    expect(await cluster.sh('lb2', `ls ${FOLDER} | wc -l`)).toBe('5\n');
  });

  it('lets a rollback undo a change of only sysctls', async () => {
    await lvsctl(0, 'rollback', '--yes');
    expect(await cluster.sh('web1', 'cat /proc/sys/net/core/somaxconn')).toBe('4097\n');
  });

  it('marks a configuration that --limit kept from a director', async () => {
    writeTopology('400ms');
    expect((await lvsctl(0, 'apply', '--yes', '--limit', 'lb2')).stderr).toContain('unknown generation of lb1');
    expect((await listEntries())[0]).toMatchObject({
      command: 'apply --limit lb2',
      skipped: ['lb1'],
      runningOn: ['lb2'],
    });
  });

  it('is removed by destroy', async () => {
    await lvsctl(0, 'destroy', '--yes');
    expect(await listEntries()).toEqual([]);
    expect(await cluster.sh('lb1', `ls -d ${FOLDER} 2>/dev/null || :`)).toBe('');
  });
});
