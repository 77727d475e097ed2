/**
 * Migrates a keepalived pair to lvsctl under load, one director at a time, and back: import, migrate the BACKUP, run as
 * a mixed pair, migrate the MASTER, and revert both. Each phase prints the number of failed requests and the longest
 * gap.
 */
// @module-tag alone
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { renderAcceptScript, renderRelayScript } from '../../src/controller/jobs/migrate/relay-scripts.ts';
import { runScript } from '../../vm-lab/exec.ts';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { type CommandResult, findVipOwners, lvsctl, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { startLvsctl } from './lvsctl-process.ts';

const lab = labForTests();
const CONF = resolve(import.meta.dirname, '../controller/convert/keepalived/cases/pair');
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
const ENV = { VRRP_PASS_SHOP: 's3cret' };
const IMPORT_OPTIONS = ['--name', '10.77.1.21=web1', '--name', '10.77.1.22=web2', '--cluster', 'shop'];
const DIRECTORS = ['lb1', 'lb2'] as const;
/** The skew time of lb2 after a priority-0 advertisement (RFC 9568 section 6.1), plus one second for a busy machine. */
const MAX_HANDOVER_GAP_MS = ((256 - 100) / 256) * 1000 + 1000;

let folder = '';
let topology = '';

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-migrate-'));
  topology = join(folder, 'topology.yaml');
  for (const web of ['web1', 'web2'] as const) {
    const arpSettings = ['all', 'lo'].map(
      (name) => `net.ipv4.conf.${name}.arp_ignore=1 net.ipv4.conf.${name}.arp_announce=2`,
    );
    await runScript(lab(), web, `sysctl -qw ${arpSettings.join(' ')}\nip address add ${VIP}/32 dev lo`);
  }
  for (const director of DIRECTORS) {
    const conf = await readFile(join(CONF, `${director}.conf`), 'utf8');
    await runScript(
      lab(),
      director,
      `cat >/etc/keepalived/keepalived.conf <<'END'\n${conf}END\nsystemctl enable --now keepalived`,
    );
  }
  await waitForOwner('lb1');
  await eventually(
    () => runScript(lab(), 'lb1', 'ipvsadm -Ln'),
    (table) => (table.match(/:80 +Route +1 /g) ?? []).length === 2,
    60_000,
  );
});

afterAll(() => rm(folder, { recursive: true, force: true }));

async function waitForOwner(machine: Machine): Promise<void> {
  await eventually(
    () => findVipOwners(lab(), VIP),
    (found) => found.join() === machine,
    60_000,
  );
}

const runOnTopology = (...args: string[]): Promise<CommandResult> => lvsctl(lab(), [...args, '-t', topology], ENV);

function expectSuccess(result: CommandResult): void {
  expect(result.stderr).not.toMatch(/^\s+at .*:\d+:\d+/m);
  if (result.exitCode !== 0) throw new Error(`exit ${result.exitCode}\n${result.stdout}\n${result.stderr}`);
}

const readUnitState = (machine: Machine, unit: string): Promise<string> =>
  sh(lab(), machine, `systemctl is-active ${unit} || :; systemctl is-enabled ${unit} || :`);

/** Sends requests while `work` runs. Returns the number of failures and the longest gap. */
async function measureDuring(what: string, work: () => Promise<void>): Promise<{ failed: number; gapMs: number }> {
  const requests = startRequests(lab(), URL, { timeoutMs: 1_000, freshSource: true });
  await requests.until(({ succeeded }) => succeeded > 50, 20_000);
  await work();
  const { succeeded } = requests.latest() ?? { succeeded: 0 };
  await requests.until((figures) => figures.succeeded > succeeded + 200, 20_000);
  const { sent, failed, causes, longestGap } = await requests.stop();
  const at = new Date(longestGap.fromMs).toISOString().slice(11, 23);
  console.log(
    `${what}: ${failed} of ${sent} requests failed ${JSON.stringify(causes)}, longest gap ${Math.round(longestGap.ms)} ms at ${at}`,
  );
  return { failed, gapMs: longestGap.ms };
}

/** Expects that the migration of lb2 fails for the given reason and ends with keepalived running there again. */
async function expectRestored(file: string, reason: RegExp): Promise<void> {
  const { failed } = await measureDuring('migrate lb2, restored', async () => {
    const { exitCode, stderr } = await lvsctl(lab(), ['migrate', 'lb2', '--yes', '-t', file], ENV);
    expect(stderr).toMatch(reason);
    expect(stderr).toContain('lb2 runs keepalived again');
    expect(exitCode).toBe(2);
  });
  expect(failed).toBe(0);
  expect(await readUnitState('lb2', 'keepalived')).toBe('active\nenabled');
  expect(await sh(lab(), 'lb2', 'systemctl is-active lvs-agent lvs-vrrp || :')).not.toMatch(/^active/m);
  await waitForOwner('lb1');
}

/** Runs `work` while keepalived.conf differs from what the running keepalived has read. */
async function withEditedConfs(command: string, work: () => Promise<void>): Promise<void> {
  const file = '/etc/keepalived/keepalived.conf';
  const onBoth = (script: string) => Promise.all(DIRECTORS.map((director) => runScript(lab(), director, script)));
  await onBoth(`cp ${file} /root/saved.conf\n${command} ${file}`);
  await work().finally(() => onBoth(`cp /root/saved.conf ${file}`));
}

describe('a keepalived pair', () => {
  it('is imported as a topology for the lab', async () => {
    const files = DIRECTORS.map((name) => join(CONF, `${name}.conf`));
    const result = await lvsctl(lab(), ['import', ...files, ...IMPORT_OPTIONS]);
    expect(result.exitCode).toBe(0);
    await writeFile(topology, result.stdout);
  });

  it('is refused by apply, which suggests migrate', async () => {
    const result = await runOnTopology('apply', '--yes');
    expect(result.exitCode).toBe(2);
    expect(result.stderr).toContain('lvsctl migrate lb2');
    expect(await readUnitState('lb2', 'keepalived')).toBe('active\nenabled');
  });

  it('is not migrated if the topology differs from keepalived.conf', async () => {
    const other = join(folder, 'other.yaml');
    await writeFile(
      other,
      (await readFile(topology, 'utf8')).replace('vrid: 51', 'vrid: 52').replace(':80\n', ':81\n'),
    );
    const result = await lvsctl(lab(), ['migrate', 'lb2', '--yes', '-t', other], ENV);
    expect(result.exitCode).toBe(2);
    expect(result.stderr).toContain('lb2: keepalived runs VRID 51 (shop), but the topology has no such instance');
    expect(result.stderr).toContain('lb2: keepalived balances 10.77.1.100:80, but the topology has no such service');
    expect(await readUnitState('lb2', 'keepalived')).toBe('active\nenabled');
  });

  it('is imported from the running directors, with mark rules and services that were added by hand', async () => {
    const importHosts = () => lvsctl(lab(), ['import', '--from', 'lb1', 'lb2', ...IMPORT_OPTIONS]);
    const plain = await importHosts();
    expectSuccess(plain);
    expect(parse(plain.stdout)).toEqual(parse(await readFile(topology, 'utf8')));

    const rule = `PREROUTING -d ${VIP} -p tcp -m multiport --dports 8080,8443 -j MARK --set-mark 26`;
    const onBoth = (script) => Promise.all(DIRECTORS.map((director) => runScript(lab(), director, script)));
    await onBoth(
      `iptables-legacy -t mangle -A ${rule}\nipvsadm -A -f 26 -s rr -p\nipvsadm -a -f 26 -r 10.77.1.21 -w 3`,
    );
    try {
      const marked = await importHosts();
      expectSuccess(marked);
      const service = {
        listen: [`${VIP}:8080`, `${VIP}:8443`],
        fwmark: 26,
        realservers: [{ name: 'web1', weight: 3 }],
      };
      expect(parse(marked.stdout).services['mark-26']).toMatchObject({ ...service, persistence: { timeout: '6m' } });

      await onBoth('mv /usr/sbin/ipvsadm /usr/sbin/ipvsadm.away');
      const fromProc = await importHosts().finally(() => onBoth('mv /usr/sbin/ipvsadm.away /usr/sbin/ipvsadm'));
      expect(fromProc.stderr).toMatch(/Not imported:\n {2}lb1:.*: fwmark 26: without ipvsadm.*also lb2:.*\n\S/);
      expect(parse(fromProc.stdout).services['mark-26']).toMatchObject(service);
    } finally {
      await onBoth(`iptables-legacy -t mangle -D ${rule}\nipvsadm -D -f 26`);
    }
  });

  it('is not migrated if the live table differs from the topology, unless the loss is accepted', async () => {
    const setScheduler = (name) => runScript(lab(), 'lb2', `ipvsadm -E -t ${VIP}:80 -s ${name}`);
    await setScheduler('lc');
    try {
      const refused = await runOnTopology('migrate', 'lb2', '--yes');
      expect(refused.exitCode).toBe(2);
      expect(refused.stderr).toContain(`[ipvs-table] lb2: tcp ${VIP}:80: the scheduler is lc in the IPVS table`);
      expect(await readUnitState('lb2', 'keepalived')).toBe('active\nenabled');
      const accepted = await runOnTopology('migrate', 'lb2', '--check', '--json', '--accept-loss', 'ipvs-table');
      expect(JSON.parse(accepted.stdout)).toMatchObject({ problems: [], losses: [{ accepted: true }] });
    } finally {
      await setScheduler('wrr');
    }
  });

  it('is not migrated if keepalived runs with another password than its file has', async () => {
    await withEditedConfs("sed -i 's/s3cret/edited/'", async () => {
      for (const director of DIRECTORS) {
        const { stdout, stderr } = await lvsctl(lab(), ['migrate', director, '--check', '--json', '-t', topology], {
          VRRP_PASS_SHOP: 'edited',
        });
        expect(JSON.parse(stdout).problems).toEqual([
          `${director}: shop: the advertisements from 10.77.1.11 have a different password than the topology`,
        ]);
        expect(stdout + stderr).not.toMatch(/s3cret|edited/);
      }
    });
  });

  it('is not migrated unasked if the advertisements cannot be captured', async () => {
    await runScript(lab(), 'lb2', 'mount -t tmpfs -o noexec none /opt');
    try {
      const { stdout } = await runOnTopology('migrate', 'lb2', '--check', '--json');
      expect(JSON.parse(stdout)).toMatchObject({
        problems: [
          expect.stringContaining('mounted with noexec'),
          expect.stringContaining('--accept-loss advertisements'),
        ],
        losses: [{ name: 'advertisements', message: expect.stringContaining('Permission denied') }],
      });
      expect(await sh(lab(), 'lb2', 'ls -A /opt')).toBe('');
    } finally {
      await runScript(lab(), 'lb2', 'umount /opt');
    }
  });

  it('has its scripts tried as the agent will run them, except for the notify commands', async () => {
    const scripts = 'vrrp_script writes {\\nscript "touch /etc/alive"\\n}\\nvrrp_script fails {\\nscript false\\n}';
    const instance = 'track_script {\\nwrites\\nfails\\n}\\nnotify_backup "touch /etc/notified"';
    const check = 'MISC_CHECK {\\nmisc_path "touch /etc/checked"\\n}';
    const edit = `sed -i -e '1i${scripts}' -e '/advert_int/a${instance}' -e '/real_server 10.77.1.21/a${check}'`;
    await withEditedConfs(edit, async () => {
      const { stdout: imported } = await lvsctl(lab(), ['import', '--from', 'lb1', 'lb2', ...IMPORT_OPTIONS]);
      const tryTopology = async (text: string, ...flags: string[]) => {
        const file = join(folder, 'scripts.yaml');
        await writeFile(file, text);
        const { stdout } = await lvsctl(lab(), ['migrate', 'lb2', '--check', '--json', '-t', file, ...flags], ENV);
        return JSON.parse(stdout);
      };
      expect(await tryTopology(imported)).toMatchObject({
        problems: [expect.stringMatching(/script fails fails, as it does with keepalived.*--allow-fault/)],
        losses: [],
      });
      expect(await tryTopology(imported, '--allow-fault')).toMatchObject({ problems: [], losses: [] });
      const sandboxed = await tryTopology(
        imported.replaceAll('unconfined: true', 'unconfined: false'),
        '--allow-fault',
      );
      expect(sandboxed.losses).toMatchObject([
        { name: 'vrrp_script', message: expect.stringMatching(/writes passes with keepalived.*Read-only/) },
        { name: 'MISC_CHECK', message: expect.stringMatching(/10\.77\.1\.21 .* passes with keepalived.*Read-only/) },
      ]);
      expect(sandboxed.warnings).toContainEqual(expect.stringContaining('a notify command of shop seems to write'));
      expect(await sh(lab(), 'lb2', 'ls /etc/notified || :')).toBe('');
    });
  });

  it('gets keepalived back if a tracker puts the new agent into FAULT', async () => {
    const failing = join(folder, 'failing.yaml');
    const tracked = parse(await readFile(topology, 'utf8'));
    // The tracker passes its trial, because keepalived is still running then.
    tracked.scripts = { alive: { run: ['pgrep', '-x', 'keepalived'] } };
    tracked.vrrp.shop.track = { scripts: ['alive'] };
    await writeFile(failing, stringify(tracked));
    await expectRestored(failing, /VRRP instance shop is in FAULT: .*alive/);
  });

  it('gets keepalived back if the new agent does not hear the MASTER', async () => {
    const dropIn = '/etc/systemd/system/keepalived.service.d/deaf.conf';
    const rule = 'INPUT -p 112 -j DROP';
    const settings = `[Service]\nExecStopPost=iptables-legacy -I ${rule}\nExecStartPre=-iptables-legacy -D ${rule}`;
    await runScript(
      lab(),
      'lb2',
      `mkdir -p "$(dirname ${dropIn})"\necho '${settings}' >${dropIn}\nsystemctl daemon-reload`,
    );
    try {
      const since = (await sh(lab(), 'lb2', 'date +%s')).trim();
      await expectRestored(topology, /receives no advertisements \(IP protocol 112\) from the MASTER/);
      const log = await sh(lab(), 'lb2', `journalctl -o cat -u lvs-vrrp --since @${since}`);
      expect(log.match(/to=(BACKUP|MASTER)/g)).toEqual(['to=BACKUP']);
    } finally {
      await runScript(lab(), 'lb2', `rm ${dropIn}\nsystemctl daemon-reload`);
    }
  });

  it('has a relay removed by its timer if lvsctl does not end it', async () => {
    const listeners = [
      { address: VIP, port: 80, protocol: 'tcp', to: '10.77.1.11' },
      { address: 'fd77:1::100', port: 1000, lastPort: 2000, protocol: 'tcp', to: 'fd77:1::11' },
    ];
    const readState = () =>
      sh(
        lab(),
        'lb2',
        `ipvsadm -Sn; ip rule; ip -6 rule; nft list ruleset; grep . /proc/sys/net/ipv4/vs/sloppy_tcp
for program in iptables-legacy ip6tables-legacy; do $program -t mangle -S; done; ls /run | grep lvsctl-relay || :`,
      );
    const before = await readState();
    for (const render of [renderAcceptScript, renderRelayScript]) {
      await runScript(lab(), 'lb2', `${render(listeners, 6)}\nsystemctl daemon-reload`);
      expect(await readState()).toContain('fd77:1::100');
      await eventually(readState, (state) => state === before, 30_000);
    }
  });

  it('has its BACKUP migrated without a failed request', async () => {
    const { failed } = await measureDuring('migrate lb2, BACKUP', async () =>
      expectSuccess(await runOnTopology('migrate', 'lb2', '--yes')),
    );
    expect(failed).toBe(0);
    await waitForOwner('lb1');
    expect(await readUnitState('lb2', 'keepalived')).toBe('inactive\ndisabled');
    expect(await readUnitState('lb2', 'lvs-agent')).toBe('active\nenabled');
  });
});

describe('a mixed pair of keepalived and lvs-agent', () => {
  it('is shown by status', async () => {
    const { stdout, exitCode } = await runOnTopology('status');
    expect(exitCode).toBe(0);
    expect(stdout).toMatch(/lb1 +MASTER +110 .*keepalived \(not managed yet\)/);
    expect(stdout).toMatch(/lb2 +BACKUP +100/);
    expect(await runOnTopology('migrate', 'lb2', '--yes')).toMatchObject({ exitCode: 0 });
  });

  it('receives the full-size sync messages of a keepalived that takes 200 connections per second', async () => {
    const plan = { connections: 600, spacingMs: 5, everyMs: 0, patienceMs: 30_000, freshSource: true };
    const load = startLongLivedConnections(lab(), URL, plan);
    try {
      await load.until(({ held }) => held.length === 600 && held.every(({ received }) => received > 0), 60_000);
      console.log(await sh(lab(), 'lb2', 'ipvsadm -Ln --daemon'));
      await eventually(
        () => sh(lab(), 'lb2', 'grep -c ESTABLISHED /proc/net/ip_vs_conn || :'),
        (count) => Number(count) >= 600,
        20_000,
      );
    } finally {
      await load.stop();
    }
  });

  it('fails over in both directions', async () => {
    const there = await measureDuring('keepalived stops on lb1', async () => {
      await runScript(lab(), 'lb1', 'systemctl stop keepalived');
      await waitForOwner('lb2');
    });
    expect(there.gapMs).toBeLessThan(MAX_HANDOVER_GAP_MS);
    const back = await measureDuring('keepalived starts on lb1 and preempts', async () => {
      await runScript(lab(), 'lb1', 'systemctl start keepalived');
      await waitForOwner('lb1');
    });
    expect(back.gapMs).toBeLessThan(MAX_HANDOVER_GAP_MS);
  });

  it('has its MASTER migrated, make before break', async () => {
    const { gapMs } = await measureDuring('migrate lb1, MASTER', async () =>
      expectSuccess(await runOnTopology('migrate', 'lb1', '--yes')),
    );
    expect(gapMs).toBeLessThan(MAX_HANDOVER_GAP_MS);
    expect(await readUnitState('lb1', 'keepalived')).toBe('inactive\ndisabled');
    await waitForOwner('lb1'); // lb1 preempts, as keepalived.conf specifies.
    const plan = await runOnTopology('plan', '--limit', 'lb1,lb2');
    // After a failover, a lame duck temporarily changes two sysctls to sync every packet.
    const left = plan.stdout
      .split('\n')
      .filter((line) => /^ +[-+~!] /.test(line) && !/sync_(threshold|refresh_period)/.test(line));
    expect(left).toEqual([]);
  });
});

describe('a pair of lvs-agents', () => {
  it('is not reverted to a keepalived that is incompatible with the other director', async () => {
    const other = join(folder, 'changed.yaml');
    await writeFile(other, (await readFile(topology, 'utf8')).replace('vrid: 51', 'vrid: 52'));
    const result = await lvsctl(lab(), ['migrate', 'lb1', '--back', '--yes', '-t', other], ENV);
    expect(result.exitCode).toBe(2);
    expect(result.stderr).toContain('lb1: keepalived runs VRID 51 (shop), but the topology has no such instance');
    expect(await readUnitState('lb1', 'lvs-agent')).toBe('active\nenabled');
  });

  it('has its MASTER reverted to the original keepalived setup', async () => {
    const { gapMs } = await measureDuring('migrate lb1 --back', async () => {
      expectSuccess(await runOnTopology('migrate', 'lb1', '--back', '--yes'));
      await waitForOwner('lb1');
    });
    expect(gapMs).toBeLessThan(2 * MAX_HANDOVER_GAP_MS);
    expect(await readUnitState('lb1', 'keepalived')).toBe('active\nenabled');
    const left = await runScript(
      lab(),
      'lb1',
      'ls /etc/systemd/system/lvs-* /etc/sysctl.d/*lvsctl* /usr/local/lib/lvsctl 2>&1 || :',
    );
    expect(left).not.toMatch(/lvs-agent\.service$|99-zz-lvsctl\.conf$/m);
    expect(await runScript(lab(), 'lb1', 'ipvsadm -Ln')).toMatch(/10\.77\.1\.21:80 +Route +1 /);
    // keepalived created the services and sync daemons itself: the agent left none behind.
    const journal = await runScript(lab(), 'lb1', 'journalctl -u keepalived --no-pager -o cat --since -3min');
    expect(journal).not.toMatch(/already (exists|run)/);
    expect(await runScript(lab(), 'lb1', 'ipvsadm -Ln --daemon')).toMatch(/^master sync daemon .*syncid=51/);
  });

  it('is reverted on both directors, even if lvsctl is killed midway', async () => {
    for (const progressLine of [/files/, /stopping lvs-agent and starting keepalived/]) {
      const running = startLvsctl(lab(), ['migrate', 'lb2', '--back', '--yes', '-t', topology], undefined, ENV);
      await running.waitForStderr(progressLine);
      running.kill();
      await running.ended;
      expectSuccess(await runOnTopology('migrate', 'lb2', '--back', '--yes'));
      expect(await readUnitState('lb2', 'keepalived')).toBe('active\nenabled');
      expectSuccess(await runOnTopology('migrate', 'lb2', '--yes'));
    }
    const { failed } = await measureDuring('migrate lb2 --back, BACKUP', async () =>
      expectSuccess(await runOnTopology('migrate', 'lb2', '--back', '--yes')),
    );
    expect(failed).toBe(0);
    await waitForOwner('lb1');
    expect(await readUnitState('lb2', 'keepalived')).toBe('active\nenabled');
  });
});
