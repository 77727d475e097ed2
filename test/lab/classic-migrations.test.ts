/**
 * Migrates the classic keepalived set-ups under load. Each is built by hand from the files in classic-setups/, imported
 * from the running directors, migrated one director at a time, and migrated back. Each step prints its failed requests.
 * Select one set-up with `-t`.
 */
// @module-tag alone
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';
import { run, runScript } from '../../vm-lab/exec.ts';
import { addDelay } from '../../vm-lab/faults.ts';
import { getAddress, type Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { type CommandResult, findVipOwners, lvsctl, sendRequests, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const DIRECTORS = ['lb1', 'lb2'] as const;
const REALSERVERS = ['web1', 'web2'] as const;
const lab = labForTests({ machines: [...DIRECTORS, ...REALSERVERS] });
const PASSWORD = 'classic1';
const GATEWAY = '10.77.2.1';
/** Below the second after which a client repeats its SYN. */
const MAX_GAP_MS = 900;
/** Without a shared connection table, a change of MASTER may only break the requests that are under way. */
const MAX_FAILED = 3;
/** The manual allows a few seconds for the way back with an external VIP. */
const MAX_RETURN_MS = 10_000;

/** Runs lvsctl on the imported topology. */
type RunOnTopology = (...args: string[]) => Promise<CommandResult>;

interface Setup {
  readonly folder: string;
  /** The URL of each VIP, and the director that normally has the VIP. */
  readonly masters: Readonly<Record<string, Machine>>;
  /** The machines that answer requests. */
  readonly servers: readonly Machine[];
  readonly isLossless: boolean;
  /** Whether the way back interrupts the service. */
  readonly hasOutageOnReturn?: true;
  readonly prepareDirector?: (machine: Machine) => string;
  readonly prepareRealserver?: (machine: Machine) => string;
  /** Runs after each migration. */
  readonly checkStep?: () => Promise<void>;
  /** Runs while both directors run lvs-agent. */
  readonly checkAgents?: (runOnTopology: RunOnTopology) => Promise<void>;
}

const runOnAll = (machines: readonly Machine[], script: (machine: Machine) => string) =>
  Promise.all(machines.map((machine) => runScript(lab(), machine, script(machine))));

const prepareDirectRouting = (vips: readonly string[]) => () =>
  `sysctl -qw net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2
${vips.map((vip) => `ip address add ${vip}/32 dev lo label lo:vip`).join('\n')}`;

/** A NAT realserver is only on the inside network. */
const prepareNat = (machine: Machine) =>
  `ip address del ${getAddress(machine, 'front')}/24 dev eth1\nip route replace default via ${GATEWAY}`;

const ENABLE_FORWARDING = 'sysctl -qw net.ipv4.ip_forward=1';

/** Also removes what a failed migration leaves behind. The agent's release stays, which saves an upload. */
const RESET_DIRECTOR = `systemctl disable --now --quiet keepalived
for unit in /etc/systemd/system/lvs*.service; do [ ! -e "$unit" ] || systemctl disable --now --quiet "\${unit##*/}"; done
rm -rf /etc/keepalived/* /etc/systemd/system/lvs* /etc/lvs-agent /var/lib/lvs-agent /usr/local/lib/lvsctl
rm -f /etc/sysctl.d/*lvsctl* /etc/modules-load.d/*lvsctl* /var/log/vrrp-state.log
ip address flush dev eth1 label eth1:vip
ipvsadm -C
for role in master backup; do ipvsadm --stop-daemon $role 2>/dev/null || :; done
iptables-legacy -t mangle -F
sysctl -qw net.ipv4.ip_forward=0
systemctl daemon-reload
systemctl start nginx`;

const resetRealserver = (machine: Machine) => `ip address flush dev lo label lo:vip
ip route del default via ${GATEWAY} 2>/dev/null || :
ip address replace ${getAddress(machine, 'front')}/24 dev eth1
systemctl start nginx`;

async function waitForOwner(url: string, machine: Machine): Promise<void> {
  await eventually(
    () => findVipOwners(lab(), new URL(url).hostname),
    (found) => found.join() === machine,
    30_000,
  );
}

async function waitForMasters({ masters }: Setup): Promise<void> {
  for (const [url, machine] of Object.entries(masters)) await waitForOwner(url, machine);
}

async function waitForAnswers(url: string, servers: readonly string[]): Promise<void> {
  await eventually(
    () => sendRequests(lab(), url, 6, 500),
    (answers) => Object.keys(answers).every((name) => servers.includes(name)),
    30_000,
  );
}

async function startKeepalived(setup: Setup): Promise<void> {
  const { folder, prepareDirector = () => ':', prepareRealserver = () => ':' } = setup;
  await runOnAll(REALSERVERS, prepareRealserver);
  for (const director of DIRECTORS) {
    const sources = ['both', director].map((name) => resolve(import.meta.dirname, 'classic-setups', folder, name));
    const folders = sources.filter(existsSync).flatMap((source) => ['-C', source, '.']);
    const { stdout } = await execa('tar', ['-c', '--mode=go-w', ...folders], { encoding: 'base64' });
    await run(lab(), director, ['sh', '-c', 'base64 -d | tar -xo -C /etc/keepalived'], stdout);
  }
  await runOnAll(DIRECTORS, (director) => `${prepareDirector(director)}\nsystemctl enable --now --quiet keepalived`);
  await waitForMasters(setup);
  for (const url of Object.keys(setup.masters)) await waitForAnswers(url, setup.servers);
}

/** The topology is used as it is printed. Only the passwords are supplied. */
async function importTopology(): Promise<RunOnTopology> {
  const names = REALSERVERS.flatMap((name) =>
    (['front', 'back'] as const).flatMap((network) => ['--name', `${getAddress(name, network)}=${name}`]),
  );
  const imported = await lvsctl(lab(), ['import', '--from', ...DIRECTORS, '--cluster', 'shop', ...names]);
  console.log(imported.stdout, imported.stderr);
  expect.soft(imported.exitCode, imported.stderr).toBe(0);
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-classic-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const topology = join(folder, 'topology.yaml');
  await writeFile(topology, imported.stdout);
  const env = Object.fromEntries([...imported.stdout.matchAll(/\$\{env:(\w+)\}/g)].map(([, name]) => [name, PASSWORD]));
  return async (...args) => {
    const { exitCode, stdout, stderr } = await lvsctl(lab(), [...args, '-t', topology], env);
    console.log(`lvsctl ${args.join(' ')}\n${stdout}\n${stderr}`);
    expect(stdout + stderr).not.toContain(PASSWORD);
    return { exitCode, stdout, stderr };
  };
}

const formatTime = (ms: number) => new Date(ms).toISOString().slice(11, 23);

/** Sends requests to every VIP until `work` is done and the VIPs are back on their usual directors. */
async function runUnderLoad(setup: Setup, what: string, work: () => Promise<CommandResult>): Promise<void> {
  const plan = { intervalMs: 20 * Object.keys(setup.masters).length, timeoutMs: 2_500, freshSource: true };
  const maxFailed = setup.isLossless ? 0 : MAX_FAILED;
  const loads = Object.keys(setup.masters).map((url) => ({ url, requests: startRequests(lab(), url, plan) }));
  const waitForMore = (count: number) =>
    Promise.all(
      loads.map(({ requests }) => {
        const before = requests.latest()?.succeeded ?? 0;
        return requests.until(({ succeeded }) => succeeded > before + count, 20_000);
      }),
    );
  try {
    await waitForMore(10);
    const { exitCode, stderr } = await work();
    expect(exitCode, stderr).toBe(0);
    expect.soft(stderr).not.toContain('cannot be relayed');
    await waitForMasters(setup);
    await waitForMore(50);
    await setup.checkStep?.();
  } finally {
    await Promise.all(loads.map(({ requests }) => requests.stop()));
  }
  for (const { url, requests } of loads) {
    const { sent, failed, longestGap } = await requests.report;
    const causes = requests.failures.slice(0, 5).map(({ cause, startedMs }) => `${cause} at ${formatTime(startedMs)}`);
    const summary = `${setup.folder}, ${what}, ${url}: ${failed} of ${sent} requests failed ${JSON.stringify(causes)}, longest gap ${Math.round(longestGap.ms)} ms at ${formatTime(longestGap.fromMs)}`;
    console.log(summary);
    const hasOutage = setup.hasOutageOnReturn && what.endsWith('--back');
    expect.soft(failed, summary).toBeLessThanOrEqual(hasOutage ? MAX_RETURN_MS / plan.intervalMs : maxFailed);
    expect.soft(longestGap.ms, summary).toBeLessThan(hasOutage ? MAX_RETURN_MS : MAX_GAP_MS);
  }
}

const readDaemons = (machine: Machine) => sh(lab(), machine, 'systemctl is-active keepalived lvs-agent || :');
/** Omits the services with ten-digit marks, through which a new MASTER briefly relays connections to the old one. */
const readTables = () => runOnAll(DIRECTORS, () => "ipvsadm -Sn | grep -Ev ' -f [0-9]{10} ' | sort");

const LIST_LEFTOVERS = `{ set +e
  ipvsadm -Sn | grep -E ' -f [0-9]{10} '
  grep -Hvx 0 /proc/sys/net/ipv4/vs/sloppy_tcp /proc/sys/net/ipv4/vs/sync_persist_mode
  ip rule | grep ipproto
  iptables-legacy -t mangle -S | grep LVS
  systemctl list-units --all --no-legend 'lvsctl-*'
  ls -d /opt/lvsctl-* /run/lvsctl-relay*
} 2>/dev/null || :`;

async function printDiagnostics(): Promise<void> {
  const script = `ip -4 -br address; ip rule; ipvsadm -Ln; iptables-legacy -t mangle -S
journalctl -u keepalived -u lvs-agent -u lvs-vrrp -u lvsctl-relay --no-pager -o short-precise --no-hostname -n 60`;
  for (const director of DIRECTORS) console.log(`${director}:\n${await sh(lab(), director, script)}`);
}

async function migrateThereAndBack(setup: Setup): Promise<void> {
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') await printDiagnostics();
    await Promise.all([runOnAll(DIRECTORS, () => RESET_DIRECTOR), runOnAll(REALSERVERS, resetRealserver)]);
  });
  await startKeepalived(setup);
  // With this delay, several requests are under way whenever a VIP moves.
  if (setup.isLossless) for (const machine of REALSERVERS) await addDelay(lab(), machine, 'front', 15);
  const tables = await readTables();
  const runOnTopology = await importTopology();
  for (const director of ['lb2', 'lb1'] as const) {
    await runUnderLoad(setup, `migrate ${director}`, () => runOnTopology('migrate', director, '--yes'));
    expect(await readDaemons(director)).toBe('inactive\nactive');
  }
  expect.soft(await readTables()).toEqual(tables);
  await setup.checkAgents?.(runOnTopology);
  for (const director of ['lb2', 'lb1'] as const) {
    await runUnderLoad(setup, `migrate ${director} --back`, () =>
      runOnTopology('migrate', director, '--back', '--yes'),
    );
    expect(await readDaemons(director)).toBe('active\ninactive');
  }
  expect(await readTables()).toEqual(tables);
  expect(await runOnAll(DIRECTORS, () => LIST_LEFTOVERS)).toEqual(['', '']);
}

describe('a live migration and the way back', { timeout: 600_000 }, () => {
  const nat = {
    servers: REALSERVERS,
    isLossless: false,
    prepareDirector: () => ENABLE_FORWARDING,
    prepareRealserver: prepareNat,
  };

  it('keeps two-armed NAT with a sync group working', async () => {
    await migrateThereAndBack({ ...nat, folder: 'nat-sync-group', masters: { 'http://10.77.1.101/': 'lb1' } });
  });

  it('keeps NAT with both VIPs in one instance working', async () => {
    await migrateThereAndBack({ ...nat, folder: 'nat-one-instance', masters: { 'http://10.77.1.102:8080/': 'lb1' } });
  });

  it('loses no request in DR with includes, and keeps the notify script and the sorry server', async () => {
    const url = 'http://10.77.1.103/';
    const waitForState = (machine: Machine, state: string) =>
      eventually(
        () => sh(lab(), machine, 'cat /etc/keepalived/state || :'),
        (found) => found === state,
        20_000,
      );
    await migrateThereAndBack({
      folder: 'dr-includes',
      masters: { [url]: 'lb1' },
      servers: REALSERVERS,
      isLossless: true,
      prepareRealserver: prepareDirectRouting(['10.77.1.103']),
      async checkAgents() {
        await runOnAll(REALSERVERS, () => 'systemctl stop nginx');
        await waitForAnswers(url, ['lb1']);
        await runOnAll(REALSERVERS, () => 'systemctl start nginx');
        await waitForAnswers(url, REALSERVERS);

        await runOnAll(DIRECTORS, () => 'rm /etc/keepalived/state');
        await runScript(lab(), 'lb2', 'systemctl stop nginx');
        await runScript(lab(), 'lb1', 'systemctl stop lvs-agent');
        await waitForState('lb2', 'master');
        await eventually(
          () => sh(lab(), 'lb2', 'systemctl is-active nginx || :'),
          (state) => state === 'active',
        );
        await runScript(lab(), 'lb1', 'systemctl start lvs-agent');
        await waitForState('lb1', 'master');
        await waitForState('lb2', 'backup');
        await waitForAnswers(url, REALSERVERS);
      },
    });
  });

  it('loses no request of two fwmark services in active/active', async () => {
    const vips = ['10.77.1.104', '10.77.1.105'];
    const rules = vips.map(
      (vip, index) =>
        `iptables-legacy -t mangle -A PREROUTING -d ${vip} -p tcp -m multiport --dports 80,443 -j MARK --set-mark ${index + 1}`,
    );
    await migrateThereAndBack({
      folder: 'fwmark-active-active',
      masters: { 'http://10.77.1.104/': 'lb1', 'https://10.77.1.105/': 'lb2' },
      servers: REALSERVERS,
      isLossless: true,
      prepareDirector: () => rules.join('\n'),
      prepareRealserver: prepareDirectRouting(vips),
      async checkAgents(runOnTopology) {
        await runOnAll(DIRECTORS, () => rules.join('\n').replaceAll(' -A ', ' -D '));
        await waitForAnswers('http://10.77.1.104/', REALSERVERS);
        const refused = await runOnTopology('migrate', 'lb2', '--back', '--yes');
        expect(refused).toMatchObject({
          exitCode: 2,
          stderr: expect.stringContaining('only lvs-agent sets the mark 1'),
        });
        await runOnAll(DIRECTORS, () => rules.join('\n'));
      },
    });
  });

  it('loses no request to an address that keepalived does not hold', async () => {
    await migrateThereAndBack({
      folder: 'without-vrrp',
      masters: { 'http://10.77.1.108/': 'lb1' },
      servers: REALSERVERS,
      isLossless: true,
      hasOutageOnReturn: true,
      prepareDirector: (director) =>
        director === 'lb1' ? 'ip address add 10.77.1.108/32 dev eth1 label eth1:vip' : ':',
      prepareRealserver: prepareDirectRouting(['10.77.1.108']),
    });
  });

  it('keeps one MASTER with AH, and moves a virtual route with the VIP', async () => {
    await migrateThereAndBack({
      folder: 'ah-and-routes',
      masters: { 'http://10.77.1.107/': 'lb1' },
      servers: DIRECTORS,
      isLossless: false,
      async checkStep() {
        await eventually(
          () => runOnAll(DIRECTORS, () => 'ip route show 192.0.2.0/24 | wc -l'),
          (counts) => counts.join() === '1,0',
        );
      },
    });
  });

  it('keeps the tracker of an nginx pair with vrrp_strict working', async () => {
    const url = 'http://10.77.1.106/';
    await migrateThereAndBack({
      folder: 'nginx-pair',
      masters: { [url]: 'lb1' },
      servers: DIRECTORS,
      // The connections end on the director, so they cannot move with the VIP.
      isLossless: false,
      async checkAgents() {
        await runScript(lab(), 'lb1', 'systemctl stop nginx');
        await waitForAnswers(url, ['lb2']);
        await runScript(lab(), 'lb1', 'systemctl start nginx');
        await waitForAnswers(url, ['lb1']);
      },
    });
  });
});
