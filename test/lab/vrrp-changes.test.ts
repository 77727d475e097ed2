/** Tests that clients are served through configuration changes and events that used to move or lose the VIP. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { agentState } from '../../src/model/status/agent-state.ts';
import { runScript } from '../../vm-lab/exec.ts';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { findArpResponders, findVipOwners, lvsctl, sendRequests, sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
const BASE = situationPath('cluster/base');
/** A keepalived that uses our VRID with a higher priority, for a VIP of its own. */
const FOREIGN_ROUTER_CONF = `vrrp_instance foreign {
  version 3
  state BACKUP
  interface eth1
  virtual_router_id 51
  priority 200
  advert_int 1
  virtual_ipaddress {
    10.77.1.161/32
  }
}
`;
const folder = mkdtempSync(join(tmpdir(), 'lvsctl-vrrp-changes-'));

beforeAll(async () => void (await applyFile(BASE)), 600_000);
afterAll(() => rmSync(folder, { recursive: true }));

async function applyFile(path: string, ...flags: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await lvsctl(lab(), ['apply', path, '--yes', ...flags]);
  expect(exitCode, `${stdout}\n${stderr}`).toBe(0);
  return stdout + stderr;
}

/** Writes the base topology with other VIPs, and returns its path. */
function withVips(vips: string): string {
  const path = join(folder, 'topology.yaml');
  writeFileSync(path, readFileSync(BASE, 'utf8').replace(`vips: [${VIP}]`, `vips: [${vips}]`));
  return path;
}

async function readState(director: Machine) {
  const answer = await sh(lab(), director, "printf 'GET /v1/state HTTP/1.0\\r\\n\\r\\n' | lvs-agent stdio");
  return agentState.parse(JSON.parse(answer.slice(answer.indexOf('{'))));
}

/** Returns each director's state and its number of transitions. */
async function readRoles(): Promise<string[]> {
  const states = await Promise.all([readState('lb1'), readState('lb2')]);
  return states.flatMap(({ vrrp }) => vrrp.instances.map(({ state, transitions }) => `${state} ${transitions}`));
}

async function expectBothServe(): Promise<void> {
  expect(Object.keys(await sendRequests(lab(), URL, 12)).sort()).toEqual(['web1', 'web2']);
}

it('renames an instance under load without a failed request or a change of role', async () => {
  const roles = await readRoles();
  const traffic = startRequests(lab(), URL, { timeoutMs: 2_000, freshSource: true });
  await traffic.until(({ succeeded }) => succeeded > 20, 10_000);
  await applyFile(situationPath('cluster/instance-renamed'));
  await applyFile(BASE);
  expect((await traffic.stop()).failed).toBe(0);
  expect(await readRoles()).toEqual(roles);
});

it('stops an apply that adds the address of another host as a VIP, and names that host', async () => {
  await sh(lab(), 'web3', 'ip address add 10.77.1.150/32 dev eth1');
  try {
    const mac = (await sh(lab(), 'web3', 'cat /sys/class/net/eth1/address')).trim();
    const path = withVips(`${VIP}, 10.77.1.150`);
    writeFileSync(path, readFileSync(path, 'utf8').replace(`${VIP}:80`, `[${VIP}:80, 10.77.1.150:80]`));
    const { exitCode, stdout, stderr } = await lvsctl(lab(), ['apply', path, '--yes']);
    expect(exitCode, `${stdout}\n${stderr}`).not.toBe(0);
    expect(stdout + stderr).toContain(mac);
    expect(await findArpResponders(lab(), '10.77.1.150')).toEqual([mac]);
    expect(await sh(lab(), 'web1', 'ip -o address show to 10.77.1.150')).toBe('');
    await expectBothServe();
  } finally {
    await sh(lab(), 'web3', 'ip address del 10.77.1.150/32 dev eth1');
  }
});

it('keeps the roles beside a foreign router with the same VRID and a higher priority, and names it', async () => {
  const path = join(folder, 'multicast.yaml');
  writeFileSync(path, readFileSync(BASE, 'utf8').replace('vrid: 51,', 'vrid: 51, transport: multicast,'));
  const confPath = '/etc/keepalived/keepalived.conf';
  try {
    await applyFile(path);
    const roles = await readRoles();
    const owners = await findVipOwners(lab(), VIP);
    await runScript(lab(), 'web3', `cat >${confPath} <<'END'\n${FOREIGN_ROUTER_CONF}END\nsystemctl start keepalived`);
    // keepalived advertises from the moment that it takes its VIP.
    await eventually(
      () => findVipOwners(lab(), '10.77.1.161', ['web3']),
      (found) => found.length > 0,
      30_000,
    );
    await expectBothServe();
    const alarm = 'an unknown router uses VRID 51 on eth1, which belongs to public: 10.77.1.23 advertises 10.77.1.161';
    await eventually(
      () => lvsctl(lab(), ['status', path]),
      ({ stdout }) => stdout.includes(`${alarm} (version 3, priority 200)`),
      20_000,
    );
    expect(await readRoles()).toEqual(roles);
    expect(await findVipOwners(lab(), VIP)).toEqual(owners);
    await expectBothServe();
  } finally {
    await runScript(lab(), 'web3', `systemctl stop keepalived\nrm -f ${confPath}`);
    await applyFile(BASE);
  }
});

it('checks from the DIP if the VIP has a longer prefix than its network', async () => {
  const roles = await readRoles();
  await applyFile(withVips(`${VIP}/25`));
  const [master] = await findVipOwners(lab(), VIP);
  expect(await sh(lab(), master, 'ip route get 10.77.1.21')).toMatch(/ src 10\.77\.1\.1[12] /);
  await sh(lab(), 'web2', 'systemctl stop nginx');
  try {
    const readVerdicts = async () => (await readState(master)).checks.map(({ verdict }) => verdict).join();
    await eventually(readVerdicts, (verdicts) => verdicts === 'up,down', 40_000);
    expect(await sendRequests(lab(), URL, 12)).toEqual({ web1: 12 });
    expect(await readRoles()).toEqual(roles);
  } finally {
    await sh(lab(), 'web2', 'systemctl start nginx');
  }
  const readHealth = async () => (await readState(master)).checks.every(({ verdict }) => verdict === 'up');
  await eventually(readHealth, Boolean, 40_000);
});

it('keeps the VIP from a director that was removed while it was powered off', async () => {
  await sh(lab(), 'lb2', 'sync');
  await powerOff(lab(), 'lb2');
  const partial = await lvsctl(lab(), ['apply', situationPath('cluster/lb2-takes-no-part'), '--yes', '--partial']);
  expect(partial.exitCode, partial.stderr).toBe(4);
  await applyFile(situationPath('cluster/without-lb2'));
  await powerOn(lab(), 'lb2');
  const readCause = () => readState('lb2').then(({ vrrp }) => vrrp.instances[0]?.cause, String);
  await eventually(
    readCause,
    (cause) => cause === 'this director was removed from the configuration that lb1 runs',
    60_000,
  );
  expect(await findVipOwners(lab(), VIP)).toEqual(['lb1']);
  expect((await readState('lb1')).alarms.join('\n')).toContain('lb2 (10.77.1.12) was removed from the topology');
  await expectBothServe();
  await applyFile(BASE);
});

it('adds an instance in a sync group with the running one, without moving the role', async () => {
  const owners = await findVipOwners(lab(), VIP);
  const path = join(folder, 'grouped.yaml');
  const inside = 'vrrp:\n  inside: { vrid: 62, vips: [10.77.1.162], prefer: [lb1, lb2] }\n';
  writeFileSync(
    path,
    `${readFileSync(BASE, 'utf8').replace('vrrp:\n', inside)}sync_groups: { both: [public, inside] }\n`,
  );
  await applyFile(path);
  expect([await findVipOwners(lab(), VIP), await findVipOwners(lab(), '10.77.1.162')]).toEqual([owners, owners]);
  await expectBothServe();
  await applyFile(BASE);
});

it('leaves no hold after both directors have got new addresses', async () => {
  const renumber = async (from, to) => {
    for (const [index, director] of ['lb1', 'lb2'].entries()) {
      const change = (verb, tens) => `ip address ${verb} 10.77.1.${tens}${index + 1}/24 dev eth1`;
      await sh(lab(), director, `${change('del', from)}; ${change('add', to)}`);
    }
    await expect.poll(async () => (await readRoles()).join(), { timeout: 30_000 }).toMatch(/^FAULT.*,FAULT/);
    const path = join(folder, 'renumbered.yaml');
    writeFileSync(path, readFileSync(BASE, 'utf8').replaceAll('eth1: 10.77.1.1', `eth1: 10.77.1.${to}`));
    await applyFile(path);
    return path;
  };
  const path = await renumber(1, 6);
  expect([(await readState('lb1')).holds, (await readState('lb2')).holds]).toEqual([[], []]);
  for (let count = 0; count < 2; count++) {
    const to = (await findVipOwners(lab(), VIP)).includes('lb1') ? 'lb2' : 'lb1';
    const { exitCode, stderr } = await lvsctl(lab(), ['failover', '--to', to, '-t', path]);
    expect([exitCode, await findVipOwners(lab(), VIP)], stderr).toEqual([0, [to]]);
    await expectBothServe();
  }
  await renumber(6, 1);
}, 600_000);

it('replaces a director that is powered off in one apply', async () => {
  await sh(lab(), 'lb2', 'sync');
  await powerOff(lab(), 'lb2');
  const replaced = situationPath('cluster/lb2-replaced');
  expect(await applyFile(replaced)).toContain('lb2 must be wiped before it comes back');
  expect((await lvsctl(lab(), ['failover', '-t', replaced, '--to', 'web3', '--no-wait'])).exitCode).toBe(0);
  expect(await findVipOwners(lab(), VIP, ['lb1', 'web3'])).toEqual(['web3']);
  await expectBothServe();
});
