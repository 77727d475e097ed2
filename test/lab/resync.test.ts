/** Tests that a director that returns learns all connections, and does not displace the one that serves them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { cutLink, heal, powerOff, powerOn, reboot } from '../../vm-lab/faults.ts';
import { CLIENT_SOURCES, getAddress } from '../../vm-lab/hosts-and-addresses.ts';
import { startLongLivedConnections, startRequests, startSequentialRequests } from '../../vm-lab/traffic.ts';
import { lvsctl, sendRequests, sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { createCommands, LONG, WAIT } from './resync/commands.ts';
import { countActive, fillTables, openIdleConnections, readState, URLS, waitUntilReady } from './resync/steps.ts';
import { buildUdpEchoScript } from './scheduler-setup.ts';

const NONE_LOST = { dr: 0, nat: 0 };

describe('every kind of entry', () => {
  const lab = labForTests();
  const { run, waitForMaster } = createCommands(lab, 'resync/every-kind');
  const urls = { ...URLS, ipv6: 'http://[fd77:1::140]/' };
  const clients = CLIENT_SOURCES.slice(-6);

  /** Returns the realserver of each client in the persistent services. Without a template, the order decides. */
  async function visit(from) {
    const groups = ['10.77.1.142', '10.77.1.143'].map((vip) => ({
      name: vip,
      protocol: 'tcp',
      port: 80,
      isHeld: false,
      from,
      to: [vip],
      count: from.length,
    }));
    const { visits } = await startSequentialRequests(lab(), groups).report;
    return Object.values(visits)
      .flatMap((own) => own.map((one) => `${one.from} ${one.to} ${one.server ?? one.cause}`))
      .sort();
  }
  /** Neighbours in `clients` have different realservers, so round-robin gives another result in this order. */
  const revisit = () => visit([0, 2, 4, 1, 3, 5].map((index) => clients[index]));

  const listOpen = (director) =>
    sh(lab(), director, `awk '$8 ~ /^(ESTABLISHED|UDP|ASSURED)$/ { NF = 8; print }' /proc/net/ip_vs_conn | sort`);

  it('is copied by a BACKUP that reboots, so that a crash of the MASTER loses none', LONG, async () => {
    await run('apply', '--yes');
    for (const web of ['web1', 'web2']) await sh(lab(), web, buildUdpEchoScript(getAddress(web, 'back'), [9000]));
    const udp = { name: 'udp', protocol: 'udp', port: 9000, from: clients, to: ['10.77.1.141'], count: 6 };
    await startSequentialRequests(lab(), [{ ...udp, isHeld: false }]).report;
    expect(Object.keys(await sendRequests(lab(), 'http://[fd77:1::143]/', 3))).toHaveLength(1);
    const realservers = await visit(clients);
    const countLost = await openIdleConnections(lab(), urls);

    await reboot(lab(), 'lb2');
    await waitUntilReady(lab(), 'lb2');
    const status = await run('status');
    console.log(status.match(/^resync.*/gm));
    expect(status).toMatch(/^resync from lb1: complete, 9\d\d entries copied, \d/m);
    const entries = await listOpen('lb1');
    for (const kind of [/^UDP /m, /^TCP \w+ 0000 /m, /^IP \w{8} 0000 /m, /^IP fd77/m]) expect(entries).toMatch(kind);
    expect(await listOpen('lb2')).toBe(entries);
    const listPersistent = (director) =>
      sh(lab(), director, "ipvsadm -Ln --persistent-conn | awk '{ print $2, $4, $5 }'");
    expect((await listPersistent('lb2')).split('\n').sort()).toEqual((await listPersistent('lb1')).split('\n').sort());

    await powerOff(lab(), 'lb1');
    await waitForMaster('lb2');
    const lost = await countLost();
    console.log(`lost in the crash: ${JSON.stringify(lost)}`);
    expect(lost).toEqual({ ...NONE_LOST, ipv6: 0 });
    expect(await revisit()).toEqual(realservers);
  });

  it('survives the maintenance of both directors with a reboot', LONG, async () => {
    await waitUntilReady(lab(), 'lb1');
    const realservers = await visit(clients);
    const countLost = await openIdleConnections(lab(), urls);
    const readBoots = () =>
      Promise.all(['lb1', 'lb2'].map((host) => sh(lab(), host, 'cat /proc/sys/kernel/random/boot_id')));
    const boots = await readBoots();
    await run('maintain', 'lb1', 'lb2', '--run', 'systemctl reboot');
    expect(new Set([...boots, ...(await readBoots())]).size).toBe(4);
    const lost = await countLost();
    console.log(`lost in the maintenance: ${JSON.stringify(lost)}`);
    expect(lost).toEqual({ ...NONE_LOST, ipv6: 0 });
    expect(await revisit()).toEqual(realservers);
  });
});

describe('a director that returns', () => {
  const lab = labForTests({ directorMemoryMib: 512 });
  const { run, applyChanged, waitForMaster } = createCommands(lab, 'resync/dr-and-nat');
  const isolate = (director) => Promise.all(['front', 'back'].map((network) => cutLink(lab(), director, network)));
  const readMac = (director, device) => sh(lab(), director, `cat /sys/class/net/${device}/address`);
  const countTransitions = async (director) =>
    (await readState(lab(), director)).vrrp.instances.map(({ transitions }) => transitions);
  const countScheduled = (director) =>
    sh(lab(), director, `ipvsadm -Ln --stats --exact | awk '$1 == "TCP" { sum += $3 } END { print sum }'`);

  /** Lets `away` become MASTER behind ports that do not forward, while the other gets new connections and requests. */
  async function expectNoLoss(away, isTimeToForward, { winsArpRace = false } = {}) {
    const serving = away === 'lb1' ? 'lb2' : 'lb1';
    await waitForMaster(serving);
    const transitions = await countTransitions(serving);
    const countLost = await openIdleConnections(lab(), URLS, 10);
    // With frequent requests, a NAT realserver still has replies to repeat when its gateway changes.
    const plan = { everyMs: winsArpRace ? 100 : 1_000, freshSource: true };
    const busy = Object.values(URLS).map((url) => startLongLivedConnections(lab(), url, plan));
    // A request that `away` ignores is repeated by TCP after 1 and 3 seconds.
    const timeoutMs = winsArpRace ? 5_000 : 900;
    const requests = startRequests(lab(), URLS.dr, { intervalMs: 50, timeoutMs, freshSource: true });
    await waitForMaster(away);
    await expect.poll(isTimeToForward, WAIT).toBe(true);
    const scheduled = winsArpRace && (await countScheduled(away));
    await (winsArpRace ? healAndWinArpRace(away) : heal(lab(), away));
    await waitUntilReady(lab(), away);
    const cut = await Promise.all(busy.map(async (load) => (await load.stop()).cutConnections));
    const result = { idle: await countLost(), busy: cut, failed: (await requests.stop()).causes };
    console.log(`lost: ${JSON.stringify(result)}; ${away}: ${(await readState(lab(), away)).vrrp.instances[0].cause}`);
    expect(result).toEqual({ idle: NONE_LOST, busy: [0, 0], failed: {} });
    expect(await countTransitions(serving)).toEqual(transitions);
    // A connection that `away` accepts is lost only if the client moves during the handshake, which is rare.
    if (winsArpRace) expect(await countScheduled(away)).toBe(scheduled);
  }

  /** The worst timing: the director's ARP replies win, and it learns no role or connection for a whole interval. */
  async function healAndWinArpRace(director) {
    const onBoth = (command) => Promise.all(['lb1', 'lb2'].map((host) => sh(lab(), host, command)));
    const changeRules = (action) =>
      ['112', 'tcp --dport 8112', 'udp --dport 8848']
        .map((match) => `iptables-legacy ${action} INPUT -p ${match} -j DROP`)
        .join('; ');
    await onBoth(changeRules('-I'));
    for (const [host, device, addresses] of [
      ['web1', 'eth2', ['10.77.2.1']],
      ['client', 'eth1', ['10.77.1.140', '10.77.1.141']],
    ]) {
      const mac = await readMac(director, device);
      const pins = addresses.map((vip) => `ip neigh replace ${vip} lladdr ${mac} nud reachable dev ${device}`);
      await sh(lab(), host, pins.join('; '));
    }
    await heal(lab(), director);
    await onBoth(`sleep 1; ${changeRules('-D')}`);
  }

  const failsAllChecks = async () => {
    const { at, checks } = await readState(lab(), 'lb2');
    return checks.every(({ verdict, since }) => verdict === 'down' && at - since >= 3_000);
  };

  it('resets no connection after it was cut off as the BACKUP with the lower priority', LONG, async () => {
    await run('apply', '--yes');
    await isolate('lb2');
    await expectNoLoss('lb2', failsAllChecks, { winsArpRace: true });
  });

  it('keeps no client if the serving one receives none of its advertisements', LONG, async () => {
    const rule = 'INPUT -p 112 -j DROP';
    await sh(lab(), 'lb1', `iptables-legacy -I ${rule}`);
    try {
      await isolate('lb2');
      await expectNoLoss('lb2', failsAllChecks, { winsArpRace: true });
    } finally {
      await sh(lab(), 'lb1', `iptables-legacy -D ${rule}`);
    }
  });

  it('resets no connection of a client that its ARP reply reaches before the next advertisement', LONG, async () => {
    await sh(lab(), 'lb1', 'systemctl stop lvs-agent');
    await isolate('lb1');
    await reboot(lab(), 'lb1');
    const isTimeToForward = async () => {
      const state = await readState(lab(), 'lb1');
      return state !== undefined && state.at - state.startedAt >= 12_000;
    };
    await expectNoLoss('lb1', isTimeToForward, { winsArpRace: true });
    expect(await sh(lab(), 'web1', 'ip neigh show 10.77.2.1')).toContain(await readMac('lb2', 'eth2'));
    await expect
      .poll(() => sh(lab(), 'lb1', 'iptables-legacy-save'), WAIT)
      .not.toMatch(/LVS-AGENT-(REFUSAL|REPLY|DELAY)/);
  });

  it(
    'leaves the role to the serving one if its ports start to forward just before it repeats its announcement',
    LONG,
    async () => {
      await isolate('lb1');
      await expectNoLoss('lb1', async () => {
        const { at, vrrp } = await readState(lab(), 'lb1');
        // The repeat is due after 5 s. Neither director advertises in the last 0.5 s before it.
        await sleep(vrrp.instances[0].since + 4_650 - at);
        return true;
      });
    },
  );

  it(
    'serves alone after a cold boot, and keeps the role when the preferred one starts in isolation',
    LONG,
    async () => {
      await Promise.all([powerOff(lab(), 'lb1'), powerOff(lab(), 'lb2')]);
      await isolate('lb1');
      await Promise.all([powerOn(lab(), 'lb1'), powerOn(lab(), 'lb2')]);
      await expect.poll(() => sendRequests(lab(), URLS.nat, 4), WAIT).toEqual({ web1: 2, web2: 2 });
      await expectNoLoss('lb1', async () => !(await readState(lab(), 'lb2')).vrrp.instances[0].loweredPriority);
    },
  );

  it('gets the connections whose sync messages were lost before a planned failover', LONG, async () => {
    await waitUntilReady(lab(), 'lb1');
    const rule = 'INPUT -s 10.77.2.12 -p udp --dport 8848 -j DROP';
    await sh(lab(), 'lb1', `iptables-legacy -I ${rule}`);
    const countLost = await openIdleConnections(lab(), URLS, 50);
    await sh(lab(), 'lb1', `iptables-legacy -D ${rule}`);
    // The agent reads iptables-legacy every 5 s, and `failover` is refused while it reports the rule.
    const readAlarms = async () => (await readState(lab(), 'lb1')).alarms.join();
    await expect.poll(readAlarms, { timeout: 20_000 }).not.toContain('the firewall');
    expect(await countActive(lab(), 'lb1')).toBeLessThan(20);
    await run('failover', '--to', 'lb1');
    await powerOff(lab(), 'lb2');
    expect(await countLost()).toEqual(NONE_LOST);
  });

  it('preempts only after the resync', LONG, async () => {
    await waitUntilReady(lab(), 'lb2');
    await applyChanged((text) => text.replaceAll('prefer: [lb1, lb2]', '$&, preempt: true'));
    // This many entries take longer than the master-down interval.
    await fillTables(lab(), 0, 80_000);
    const countLost = await openIdleConnections(lab());
    await reboot(lab(), 'lb1');
    await waitUntilReady(lab(), 'lb1', 'MASTER');
    const { resync, vrrp } = await readState(lab(), 'lb1');
    const [{ copied, startedAt, durationMs }] = resync;
    console.log(`${copied} entries in ${durationMs} ms`);
    expect(copied).toBeGreaterThan(60_000);
    expect(vrrp.instances[0].since).toBeGreaterThan(startedAt + durationMs);
    await powerOff(lab(), 'lb2');
    expect(await countLost()).toEqual(NONE_LOST);
  });

  it('gets the last connection of a MASTER that is switched off right after its agent has stopped', LONG, async () => {
    await waitUntilReady(lab(), 'lb2');
    // A resync would copy the connection too, but only from a small table.
    await sh(lab(), 'lb1', 'iptables-legacy -I INPUT -p tcp --dport 8112 -j DROP');
    const countLost = await openIdleConnections(lab(), { nat: URLS.nat }, 1);
    await sh(lab(), 'lb1', 'systemctl stop lvs-agent');
    await powerOff(lab(), 'lb1');
    expect(await countLost()).toEqual({ nat: 0 });
  });
});

describe('a MASTER that has inherited connections', () => {
  const lab = labForTests();
  const { run, applyChanged } = createCommands(lab, 'resync/dr-and-nat');

  it('hands over the idle ones that its successor lacks', LONG, async () => {
    // A NAT service would start a resync at the takeover, which can come before the old MASTER has stepped down.
    await applyChanged((text) => text.replace('mode: nat', 'mode: dr'));
    await waitUntilReady(lab(), 'lb2');
    const rule = 'INPUT -s 10.77.2.23 -p udp --dport 8848 -j DROP';
    await sh(lab(), 'lb2', `iptables-legacy -I ${rule}`);
    await fillTables(lab(), 0, 5);
    await sh(lab(), 'lb2', `iptables-legacy -D ${rule}`);
    const countEntries = (director) =>
      sh(lab(), director, "grep -c '^TCP 0A4D09.*ESTABLISHED SYNC' /proc/net/ip_vs_conn_sync || :");
    await expect.poll(() => Promise.all(['lb1', 'lb2'].map(countEntries)), WAIT).toEqual(['5', '0']);
    await run('failover', '--to', 'lb2', '--timeout', '20s');
    expect(await countEntries('lb2')).toBe('5');
  });
});

describe('the resync', () => {
  const lab = labForTests();
  const { run, applyChanged } = createCommands(lab, 'resync/dr-and-nat');
  const readResync = async () => (await readState(lab(), 'lb2'))?.resync?.[0];

  it('misses no idle connection and revives no closed one while the table changes', LONG, async () => {
    await applyChanged((text) => `${text}ipvs: { timeouts: { tcp_fin: 5s } }\n`);
    await expect.poll(() => fillTables(lab(), 0, 40_000).then(() => countActive(lab(), 'lb1')), WAIT).toBe(40_000);
    // The requests stay open for a while, so that the listing sees many of them.
    const requests = startRequests(lab(), `${URLS.dr}slow`, { intervalMs: 10, timeoutMs: 150, freshSource: true });
    onTestFinished(() => requests.stop());
    await reboot(lab(), 'lb2');
    // Under this load, each of about five listings takes half a minute.
    await waitUntilReady(lab(), 'lb2', 'BACKUP', 360_000);
    await requests.stop();
    const resync = await readResync();
    console.log(JSON.stringify(resync));
    expect(resync.passes).toBeGreaterThan(2);
    expect(resync.copied).toBeGreaterThan(40_000);
    // A few requests can stay established on the MASTER too, because the busy lab loses their last packet.
    const countSurplus = async () => (await countActive(lab(), 'lb2')) - (await countActive(lab(), 'lb1'));
    // The kernel counts a half-open entry as active, never syncs it, and expires it a little after 60 s.
    await expect.poll(countSurplus, { ...WAIT, timeout: 90_000 }).toBe(0);
    // The listing skips lines while the closed entries expire.
    const countClosed = () => sh(lab(), 'lb2', 'ipvsadm -Ln | awk \'$1 == "->" { sum += $6 } END { print sum }\'');
    await expect.poll(countClosed, WAIT).toBe('0');
    expect(await sh(lab(), 'lb2', "grep -c '^TCP 0A4D09.*ESTABLISHED' /proc/net/ip_vs_conn")).toBe('40000');
    expect((await readState(lab(), 'lb1')).resync).toMatchObject([{ state: 'complete', copied: 0 }]);
  });

  it('is an alarm behind a firewall, until lvsctl opens it for the peers', LONG, async () => {
    const allowed = ['-i lo', '-i eth0', '-m conntrack --ctstate ESTABLISHED,RELATED', '-p 112', '-p icmp'];
    const rules = [...allowed, '-p tcp --dport 80', '-p tcp --dport 61000:65535', '-p udp --dport 8112'];
    for (const [director, peer] of [
      ['lb1', 12],
      ['lb2', 11],
    ]) {
      const own = [...rules, `-s 10.77.2.${peer} -p udp --dport 8848`].map(
        (rule) => `iptables-legacy -A INPUT ${rule} -j ACCEPT`,
      );
      await sh(lab(), director, `${own.join('; ')}; iptables-legacy -P INPUT DROP`);
    }
    const restart = () => sh(lab(), 'lb2', 'systemctl restart lvs-agent');
    const readStatus = async () => (await lvsctl(lab(), ['status', situationPath('resync/dr-and-nat')])).stdout;
    await restart();
    await expect.poll(readStatus, WAIT).toMatch(/! lb2: cannot copy the connection table of lb1.*TCP port 8112/);
    expect(await run('apply', '--yes')).toMatch(/does not learn the idle connections.*block tcp port 8112/s);
    expect(await run('failover', '--to', 'lb2')).toMatch(/lb2 may not know all idle.*failed.*TCP port 8112/);
    await run('failover', '--to', 'lb1');

    await sh(lab(), 'lb1', 'iptables-legacy -A INPUT -p tcp --dport 8112 -j ACCEPT');
    await restart();
    await expect.poll(readStatus, WAIT).toMatch(/! lb2: cannot copy.*UDP port 8848.*own address/);
    await sh(lab(), 'lb1', 'iptables-legacy -D INPUT -p tcp --dport 8112 -j ACCEPT');

    await applyChanged((text) => `${text}firewall: manage\n`);
    await expect.poll(async () => (await readResync()).state, { ...WAIT, timeout: 120_000 }).toBe('complete');
    const listRules = () => sh(lab(), 'lb1', "iptables-legacy -S | grep -e '-p tcp .*8112' || :");
    expect(await listRules()).toMatch(/^-A \S+ -s 10.77.1.12\/32 [^\n]*ACCEPT$/);
    await run('destroy', '--yes');
    expect(await listRules()).toBe('');
    expect(await sh(lab(), 'lb1', "ss -Htln 'sport = 8112'")).toBe('');
  });
});
