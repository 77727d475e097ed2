/** Tests the commands that look at connections while the directors have a million of them. */
// @module-tag alone
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { run as runOn } from '../../vm-lab/exec.ts';
import { findVipOwners, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { expectInTop, runLogged, withoutLoss } from './large-site/commands.ts';
import { LARGE_DIRECTORS } from './large-site/services.ts';

const MILLION = 1_000_000;
const LONG = { timeout: 600_000 };
const WAIT = { timeout: 90_000, interval: 1000 };
const DIRECTORS = ['lb1', 'lb2'] as const;
const readProgram = (name: string) => readFileSync(`${import.meta.dirname}/large-site/${name}.py`, 'utf8');

const SITES = [
  { mode: 'dr', network: '10.77.1', syncId: 51, vip: '10.77.1.100', port: 80 },
  { mode: 'nat', network: '10.77.2', syncId: 61, vip: '10.77.1.101', port: 8080 },
];

describe.each(SITES)('a million connections in $mode', ({ mode, network, syncId, vip, port }) => {
  const lab = labForTests(LARGE_DIRECTORS);
  const file = topologyPath(mode);
  const url = `http://${vip}:${port}/`;
  const run = (args: string[], exitCode = 0) => runLogged(lab(), file, args, exitCode);
  const onDirectors = (script: string) => Promise.all(DIRECTORS.map((host) => sh(lab(), host, script)));
  const countEntries = async () => (await onDirectors(`ipvsadm -Ln | awk '/${network}.21:/ { print $5 }'`)).map(Number);

  /** The entries lead to web1. The lab's network can lose messages, so they are sent until the counts are right. */
  async function fill(first: number, count: number, expected: readonly number[]) {
    const args = [`${network}.23`, syncId, mode, vip, port, `${network}.21`, first, count].map(String);
    const send = async () => {
      await runOn(lab(), 'web3', ['python3', '-', ...args], readProgram('fill-table'));
      return countEntries();
    };
    await expect.poll(send, { timeout: 400_000, interval: 1000 }).toEqual(expected);
  }

  it('gets a large hash table by default', LONG, async () => {
    await run(['apply', '--yes']);
    expect(await onDirectors('cat /sys/module/ip_vs/parameters/conn_tab_bits')).toEqual(['18', '18']);
    const readSlab = async () => Number(await sh(lab(), 'lb2', "awk '/^Slab/ { print $2 }' /proc/meminfo")) * 1024;
    const before = await readSlab();
    await fill(0, MILLION, [MILLION, MILLION]);
    console.log(`kernel memory per entry: ${Math.round(((await readSlab()) - before) / MILLION)} bytes`);
  });

  it('answers doctor, block and the connections view of top', LONG, async () => {
    expect(await run(['doctor'])).toContain('no problems found');
    await run(['block', '10.77.9.200', '--for', '1m']);
    await expectInTop(lab(), file, ['5'], /lb1: more than \d+ \(ESTABLISHED/);
  });

  it('fails over without loss, and calls its count an estimate', LONG, async () => {
    await withoutLoss(lab(), url, 10, async () => {
      expect(await run(['failover'])).toContain('estimate from the counters');
    });
    expect(await findVipOwners(lab(), vip)).toEqual(['lb2']);
  });

  it('maintains the MASTER without loss', LONG, async () => {
    await withoutLoss(lab(), url, 10, () => run(['maintain', 'lb2', '--run', 'true']));
    expect(await findVipOwners(lab(), vip)).toEqual(['lb1']);
  });

  it.runIf(mode === 'dr')(
    'sends large sync messages under load, and fails over with them without loss',
    LONG,
    async () => {
      const readSizes = () => onDirectors("ipvsadm -L --daemon | grep -o '^master.*maxlen=[0-9]*' | sed 's/.*=//'");
      const countRestarts = () => onDirectors("dmesg | grep -c 'stopping master sync thread' || :");
      expect(await readSizes()).toEqual(['64', '64']);
      await runOn(lab(), 'web3', ['tee', '/run/send-acks.py'], readProgram('send-acks'));
      await sh(lab(), 'web3', `systemd-run -q -u acks python3 /run/send-acks.py ${vip} ${port}`);
      try {
        await expect.poll(readSizes, WAIT).toEqual(['1232', '1232']);
        const restarts = await countRestarts();
        await withoutLoss(lab(), url, 10, () => run(['failover']));
        expect(await countRestarts()).toEqual(restarts);
      } finally {
        await sh(lab(), 'web3', 'systemctl stop acks || :');
      }
      await run(['failover', '--to', 'lb1']);
      // The kernel's rate estimate takes a minute to fall to zero.
      await expect.poll(readSizes, { ...WAIT, timeout: 180_000 }).toEqual(['64', '64']);
    },
  );

  it('notices the connections that the BACKUP does not know', LONG, async () => {
    const rule = `INPUT -s ${network}.23 -p udp --dport 8848 -j DROP`;
    await sh(lab(), 'lb2', `iptables-legacy -I ${rule}`);
    // A resync would start to close the gap.
    await sh(lab(), 'lb2', 'iptables-legacy -I OUTPUT -p tcp --dport 8112 -j DROP');
    await expect.poll(async () => new Set(await countEntries()), WAIT).toEqual(new Set([MILLION]));
    await fill(MILLION, 5000, [MILLION + 5000, MILLION]);
    const text = await run(['failover', ...(mode === 'dr' ? ['--timeout', '5s'] : [])], 3);
    expect(text).toMatch(/an estimated 5000 connections not (yet )?synced to lb2/);
    expect(await findVipOwners(lab(), vip)).toEqual([mode === 'dr' ? 'lb2' : 'lb1']);
    await sh(lab(), 'lb2', `iptables-legacy -D ${rule}`);
  });
});

describe('a director that is too slow', () => {
  const lab = labForTests();
  const file = topologyPath('nat');

  it('does not hold up failover or doctor with its connection table', LONG, async () => {
    await runLogged(lab(), file, ['apply', '--yes']);
    for (const host of DIRECTORS)
      for (const program of ['grep', 'awk']) {
        const script = `#!/bin/sh\ncase "$*" in *ip_vs_conn*) exec sleep 600 ;; esac\nexec /usr/bin/${program} "$@"\n`;
        await runOn(lab(), host, ['install', '-m', '755', '/dev/stdin', `/usr/local/bin/${program}`], script);
      }
    try {
      await withoutLoss(lab(), 'http://10.77.1.101:8080/', 10, async () => {
        expect(await runLogged(lab(), file, ['failover'])).toContain('estimate from the counters');
      });
      expect(await runLogged(lab(), file, ['doctor'])).toContain('the connection table could not be read in time');
    } finally {
      for (const host of DIRECTORS) await sh(lab(), host, 'rm /usr/local/bin/grep /usr/local/bin/awk');
    }
  });

  it('is reported by doctor if it drops sync messages', LONG, async () => {
    // The smallest socket buffer holds two messages. It takes effect when the agent starts the daemon again.
    await sh(lab(), 'lb1', 'sysctl -qw net.ipv4.vs.sync_sock_size=1 && ipvsadm --stop-daemon backup');
    await expect.poll(() => sh(lab(), 'lb1', 'ipvsadm -L --daemon'), WAIT).toContain('backup');
    await sh(lab(), 'lb1', 'sysctl -qw net.ipv4.vs.sync_sock_size=4194304');
    const args = ['10.77.2.23', '61', 'nat', '10.77.1.101', '8080', '10.77.2.21', '0', '50000'];
    const countDrops = async () => Number((await sh(lab(), 'lb1', 'ss -Huam sport = 8848')).match(/,d(\d+)\)/)[1]);
    // On an idle director, the daemon keeps up even with this buffer.
    await sh(lab(), 'lb1', 'renice 19 $(pgrep ipvs-b); systemd-run -q -u busy timeout 60 sha1sum /dev/zero');
    await runOn(lab(), 'web3', ['python3', '-', ...args], readProgram('fill-table'));
    await sh(lab(), 'lb1', 'systemctl stop busy');
    const drops = await countDrops();
    const report = await runLogged(lab(), file, ['doctor']);
    const reported = Number(report.match(/lb1 has dropped (\d+) connection sync messages/)?.[1]);
    expect(drops).toBeGreaterThan(10);
    expect(reported, report).toBeGreaterThanOrEqual(drops);
    expect(reported).toBeLessThanOrEqual(await countDrops());
  });
});
