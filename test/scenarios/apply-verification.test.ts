/** Tests the verification of `lvsctl apply` with real agents and real VRRP. These hosts have no IPVS. */
import { readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type HostName, SystemdCluster } from './systemd-cluster.ts';

const VIP = '10.77.1.107';
const POLL = { timeout: 60_000, interval: 300 };

let cluster: SystemdCluster;
let base = '';

async function lvsctl(exitCode: number, ...args: string[]) {
  const result = await cluster.lvsctl(...args).ended;
  expect(result.exitCode, `${args.join(' ')}\n${result.stdout}${result.stderr}`).toBe(exitCode);
  return result;
}

function writeVariant(from: string, to: string): string {
  const path = `${base}.variant.yaml`;
  writeFileSync(path, readFileSync(base, 'utf8').replace(from, to));
  return path;
}

const readStatus = async () => JSON.parse((await lvsctl(0, 'status', base, '--json')).stdout);
const readConfigs = async () => (await readStatus()).directors.map(({ state }) => state.config);
const holdsVip = async (name: HostName) => (await cluster.sh(name, `ip -o address show to ${VIP}`)) !== '';

describe('the verification of apply', { tags: ['hosts'], timeout: 300_000 }, () => {
  beforeAll(async () => {
    cluster = await SystemdCluster.start();
    base = cluster.writeNextTopology();
  }, 300_000);
  afterAll(() => cluster.stop());

  it('fails a first apply whose directors cannot hear each other, and the second one stays BACKUP', async () => {
    cluster.isolateDirectors(true);
    expect((await lvsctl(2, 'apply', base, '--yes')).stderr).toMatch(/lb2.*IP protocol 112.*UDP port 8112/);
    expect([await holdsVip('lb1'), await holdsVip('lb2')]).toEqual([true, false]);
  });

  it('fails again with nothing to change, and status shows why', async () => {
    const { ended, verification } = JSON.parse((await lvsctl(2, 'apply', base, '--yes', '--json')).stdout);
    expect([ended, verification.passed]).toEqual(['nothing done', false]);
    expect((await readStatus()).verification.findings).toContainEqual(
      expect.objectContaining({ code: 'state.master_not_heard', director: 'lb2' }),
    );
    expect((await lvsctl(0, 'status', base)).stdout).toContain('! lb2 receives no VRRP advertisements');
  });

  it('keeps that director BACKUP if its VRRP process starts without the supervisor', async () => {
    await cluster.sh('lb2', 'systemctl stop lvs-agent.service lvs-vrrp.service; systemctl start lvs-vrrp.service');
    // Without the hold, the process would take over once its 10 s wait for the supervisor has ended.
    const watch = `for i in $(seq 75); do ip -o address show to ${VIP}; sleep 0.2; done`;
    expect(await cluster.sh('lb2', watch)).toBe('');
    await cluster.sh('lb2', 'systemctl start lvs-agent.service');
  });

  it('passes once the directors hear each other, and the second one can then take over', async () => {
    cluster.isolateDirectors(false);
    await expect.poll(async () => (await readStatus()).alarms, POLL).toEqual([]);
    await lvsctl(0, 'apply', base, '--yes');
    const { verification } = JSON.parse((await lvsctl(0, 'failover', '--to', 'lb2', '-t', base, '--json')).stdout);
    expect(verification).toEqual({ passed: true, findings: [] });
    expect(await holdsVip('lb2')).toBe(true);
  });

  it('fails over while a secret of the topology cannot be fetched', async () => {
    const path = writeVariant('vrid: 91', `vrid: 91, hmac: { key: "\${cmd:false}" }`);
    expect((await lvsctl(5, 'plan', path)).stderr).toContain('cannot read the secret');
    for (const target of ['lb1', 'lb2']) {
      await lvsctl(0, 'failover', '--to', target, '-t', path);
      expect([await holdsVip('lb1'), await holdsVip('lb2')]).toEqual([target === 'lb1', target === 'lb2']);
    }
  });

  it('undoes a change that puts the BACKUP into FAULT, and leaves nothing to repair', async () => {
    const before = await readConfigs();
    const tracked = writeVariant('vrid: 91', 'vrid: 91, track: { files: [/etc/passwd] }');
    const { stdout, stderr } = await lvsctl(3, 'apply', tracked, '--yes', '--json');
    expect(stderr).toContain('web is in FAULT on lb1');
    expect(JSON.parse(stdout).verification.restored).toEqual(['lb1']);
    expect(await readConfigs()).toEqual(before);
    await expect.poll(async () => (await readStatus()).alarms, POLL).toEqual([]);
    await lvsctl(0, 'plan', base);
  });

  it('undoes an added VIP that another host uses, and names that host', async () => {
    const mac = (await cluster.sh('web1', 'ip address add 10.77.1.150/24 dev eth1; ip -o link show eth1')).match(
      /ether (\S+)/,
    )?.[1];
    const { stderr } = await lvsctl(3, 'apply', writeVariant(VIP, `${VIP}, 10.77.1.150`), '--yes');
    expect(stderr).toContain(`10.77.1.150 is in use by ${mac}`);
    await lvsctl(0, 'plan', base);
  });

  it('refuses to replace a newer agent without --allow-downgrade', async () => {
    await cluster.sh('lb1', 'echo 99.0.0 >/opt/lvs-agent/current/version; systemctl restart lvs-agent.service');
    await expect.poll(async () => (await readStatus()).directors[0].state?.version, POLL).toBe('99.0.0');
    const next = cluster.writeNextTopology();
    expect((await lvsctl(3, 'apply', next, '--yes')).stderr).toContain('lb1 has lvs-agent 99.0.0');
    await cluster.sh('lb1', 'systemctl stop lvs-agent.service');
    expect((await lvsctl(3, 'apply', next, '--yes')).stderr).toContain('lb1 has lvs-agent 99.0.0');
    await lvsctl(0, 'apply', next, '--yes', '--allow-downgrade');
  });
});
