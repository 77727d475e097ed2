/** Tests lvsctl together with the real ansible-playbook under load, with each of the two programs in control. */
// @module-tag ansible-playbook
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startRequests } from '../../vm-lab/traffic.ts';
import { LVSCTL } from '../scenarios/lvsctl-process.ts';
import { findVipOwners, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { startLvsctl } from './lvsctl-process.ts';

const lab = labForTests();
const VIP = '10.77.1.100';
const REALSERVERS = ['web1', 'web2', 'web3'] as const;
const LICENCE_KEY = 'only-in-the-vault';

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-local-'));
const topology = join(folder, 'topology.yaml');
const getEnvironment = () => ({
  ANSIBLE_INVENTORY: lab().paths.inventory,
  ANSIBLE_VAULT_PASSWORD_FILE: join(folder, 'password'),
  ANSIBLE_PIPELINING: 'True',
  ANSIBLE_TIMEOUT: '60',
  ANSIBLE_SSH_CONTROL_PATH_DIR: folder,
  LC_ALL: 'C.UTF-8',
  XDG_STATE_HOME: join(folder, 'state'),
});

beforeAll(async () => {
  cpSync(resolve(import.meta.dirname, 'maintain-local'), folder, { recursive: true });
  writeFileSync(join(folder, 'password'), 'vault password\n');
  mkdirSync(join(folder, 'group_vars'));
  const secrets = join(folder, 'group_vars/realservers.yml');
  writeFileSync(secrets, `licence_key: ${LICENCE_KEY}\n`);
  await execa('ansible-vault', ['encrypt', secrets], { env: getEnvironment(), stdin: 'ignore' });
  expect(readFileSync(secrets, 'utf8')).not.toContain(LICENCE_KEY);
  const text = readFileSync(topologyPath('dr'), 'utf8').replace(
    'realservers:\n',
    'realservers:\n  web3: { rip: 10.77.1.23 }\n',
  );
  writeFileSync(topology, text);
  const result = await lvsctl(lab(), ['apply', topology, '--yes']);
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
}, 600_000);
afterAll(async () => {
  rmSync(folder, { recursive: true, force: true });
  await runOnRealservers('rm -f /etc/demo-licence /etc/demo-runs; systemctl start nginx');
});

const runOnRealservers = (command: string) => Promise.all(REALSERVERS.map((host) => sh(lab(), host, command)));

const startMaintain = (hosts: string, command: string) =>
  startLvsctl(lab(), ['maintain', hosts, '-t', topology, '--local', command], undefined, getEnvironment());

async function listDrained(): Promise<string[]> {
  const { directors } = JSON.parse((await lvsctl(lab(), ['status', topology, '--json'])).stdout) as {
    directors: { state: { overrides: { realserver: string }[] } }[];
  };
  return [...new Set(directors.flatMap(({ state }) => state.overrides.map(({ realserver }) => realserver)))];
}

async function expectNoLossDuring(work: () => Promise<void>): Promise<void> {
  const requests = startRequests(lab(), `http://${VIP}/`, { timeoutMs: 5_000, freshSource: true });
  try {
    await requests.until(({ succeeded }) => succeeded > 50, 30_000);
    await work();
  } finally {
    const { causes, succeeded } = await requests.stop();
    console.log(`${succeeded} requests, failures ${JSON.stringify(causes)}`);
    expect.soft(causes).toEqual({});
  }
  expect(await listDrained()).toEqual([]);
}

describe('lvsctl maintain --local', { timeout: 600_000 }, () => {
  it('runs a role with a vaulted variable on three realservers without a failed request, although it is killed', () =>
    expectNoLossDuring(async () => {
      const command = `ansible-playbook ${folder}/patch.yml --limit "$LVS_HOSTS"`;
      const killed = startMaintain('realservers', command);
      // The first host is finished, and the web server of the second one is stopped.
      await killed.waitForStderr(/PLAY RECAP[\s\S]*Write the licence/);
      killed.kill('SIGKILL');
      console.log((await killed.ended).stderr);
      expect(await listDrained()).toHaveLength(1);

      const { exitCode, stderr } = await startMaintain('realservers', command).ended;
      console.log(stderr);
      expect(exitCode).toBe(0);
      expect(stderr).toContain('skipped: an earlier run finished the work');
      expect(await runOnRealservers('cat /etc/demo-licence')).toEqual(
        REALSERVERS.map((host) => `${host} ${LICENCE_KEY}`),
      );
      expect(await runOnRealservers('wc -l </etc/demo-runs')).toEqual(['1', '1', '1']);
    }));

  it('moves the VIP away from a director first, and lets the command run lvsctl apply under its lock', () =>
    expectNoLossDuring(async () => {
      const [master = 'lb1'] = await findVipOwners(lab(), VIP);
      const options = `-t ${topology} -i ${lab().paths.inventory}`;
      // The apply takes the lock only if it has something to change.
      await sh(lab(), 'web1', 'rm /etc/sysctl.d/*lvs*');
      const command = `${LVSCTL} apply --yes --limit web1 ${options} && ${LVSCTL} lock status ${options}`;
      const { exitCode, stderr } = await startMaintain(master, command).ended;
      console.log(stderr);
      expect(exitCode).toBe(0);
      expect(stderr).toMatch(new RegExp(`local\\| lb1: .*maintenance of ${master}`));
      expect(await sh(lab(), 'web1', 'ls /etc/sysctl.d')).toContain('lvs');
      expect(await findVipOwners(lab(), VIP)).toEqual([master === 'lb1' ? 'lb2' : 'lb1']);
    }));
});

describe('playbooks/ansible/drain-and-restart.yml', { timeout: 600_000 }, () => {
  it('restarts the web servers without a failed request', () =>
    expectNoLossDuring(async () => {
      const readPids = () => runOnRealservers('systemctl show --value -p MainPID nginx');
      const before = await readPids();
      const play = resolve(import.meta.dirname, '../../playbooks/ansible/drain-and-restart.yml');
      const { exitCode, all } = await execa('ansible-playbook', [play, '-e', `topology=${topology} lvsctl=${LVSCTL}`], {
        env: getEnvironment(),
        stdin: 'ignore',
        all: true,
        reject: false,
      });
      expect(exitCode, all).toBe(0);
      expect((await readPids()).filter((pid, index) => pid === before[index])).toEqual([]);
      const { stdout } = await lvsctl(lab(), ['events', '-t', topology]);
      for (const host of REALSERVERS) expect(stdout).toMatch(new RegExp(`${host}.*Ansible`));
    }));
});
