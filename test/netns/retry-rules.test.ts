/** Tests the rules of `retry_refused` with real packets and each firewall program. No port of the host is open. */
import { describe, it } from 'vitest';
import { buildDesiredHosts } from '../../src/controller/host/desired/compute-desired-state.ts';
import { readRetrySettings } from '../../src/controller/host/desired/restart-settings.ts';
import { RETRY_QUERY, renderRetryScript } from '../../src/controller/host/desired/retry-script.ts';
import { retryRulesFact } from '../../src/controller/host/facts/retry-rules.ts';
import { loadRetryRules } from '../../src/controller/host/operations/restart-support.ts';
import { quote } from '../../src/controller/transport/shell/quote.ts';
import { storedConfig } from '../agent/stored-config-fixture.ts';
import { freshFacts } from '../controller/host/operations/host-facts-fixture.ts';
import { buildContainerScript, buildDockerRules } from '../published-ports.ts';
import { eventually } from '../wait.ts';
import { START_FIREWALLD, startFirewalledDirector } from './firewall/firewalled-director.ts';

const CLIENT4 = ['198.51.100.7', '10.77.1.100', 80];
const CLIENT6 = ['2001:db8::7', 'fd77:1::100', 80];
const DIRECTOR4 = ['10.77.1.12', '10.77.1.100', 80];
const DIRECTOR6 = ['fd77:1::12', 'fd77:1::100', 80];
const CONNECT = `const ask = ([localAddress, host, port]) => new Promise((done) => {
  const socket = net.connect({ localAddress, host, port, timeout: 900 });
  socket.on('timeout', () => done('silent')).on('connect', () => done('open')).on('error', ({ code }) => done(code));
});
Promise.all(JSON.parse(process.argv[1]).map(ask)).then((all) => { console.log(all.join(' ')); process.exit(); })`;
const ONLY_IPTABLES = 'rm /usr/sbin/nft';
const ONLY_LEGACY = `${ONLY_IPTABLES}\nfor n in ip ip6; do for p in '' -save -restore; do ln -sf xtables-legacy-multi /usr/sbin/\${n}tables$p; done; done`;
const digest = (text) => process.getBuiltinModule('crypto').hash('sha256', text);

async function startRealserver(onTestFinished, setup, interval = '1m') {
  const host = await startFirewalledDirector();
  onTestFinished(host.stop);
  const { config } = storedConfig(`cluster: shop
directors: { lb1: { dip: { eth1: [10.77.1.12, "fd77:1::12"] }, vips: [10.77.1.100, "fd77:1::100"] } }
realservers: { web1: { rip: [10.77.1.11, "fd77:1::11"] } }
retry_refused: true
check_defaults: { interval: ${interval} }
services:
  four: { listen: ["10.77.1.100:80", "10.77.1.100:5000-5009"], mode: dr, checks: [{ tcp: 80 }] }
  six: { listen: "[fd77:1::100]:80", mode: dr, checks: [tcp] }`);
  const desired = buildDesiredHosts(config).find((own) => own.host === 'web1');
  await host.sh(`ip -n front address add fd77:1::254/64 dev eth1 nodad\n${setup}`);
  const readRules = async () => retryRulesFact.parse(await host.sh(RETRY_QUERY, '-c'));
  return {
    sh: host.sh,
    readRules,
    readFacts: host.readFacts,
    run: (command) =>
      host.sh(`set -- ${command}\n${renderRetryScript(readRetrySettings(desired.restarts), digest)}`, '-c'),
    connect: (...all) =>
      host.sh(`ip netns exec front ${[process.execPath, '-e', CONNECT, JSON.stringify(all)].map(quote).join(' ')}`),
    plan: async () => loadRetryRules.decide(desired, freshFacts({ retryRules: await readRules() }), { digest }),
  };
}

describe.concurrent('the rules of retry_refused', { tags: ['hosts'], timeout: 300_000 }, () => {
  const BACKENDS = [
    ['nftables', ':'],
    ['iptables', ONLY_IPTABLES],
    ['iptables-legacy', ONLY_LEGACY],
  ];

  it.for(BACKENDS)(
    'hide only the refusals of services from clients with %s',
    async ([, setup], { expect, onTestFinished }) => {
      const web = await startRealserver(onTestFinished, setup);
      expect(await web.plan()).toMatchObject({ changes: [{ sign: '+' }] });
      await web.run('start');
      await web.run('start');
      expect(await web.plan()).toEqual({ nothing: 'the rules are present' });
      expect(await web.connect(CLIENT4, CLIENT6, CLIENT4.with(2, 5005))).toBe('silent silent silent');
      const others = [DIRECTOR4, DIRECTOR6, CLIENT4.with(2, 81), CLIENT4.with(1, '10.77.1.11')];
      expect(await web.connect(...others)).toBe(others.map(() => 'ECONNREFUSED').join(' '));
      expect(JSON.stringify((await web.readFacts()).firewall)).not.toMatch(/retry/i);
      await web.run('stop');
      expect(await web.connect(CLIENT4, CLIENT6)).toBe('ECONNREFUSED ECONNREFUSED');
      expect(await web.readRules()).toEqual({ labels: [], isUnable: false });
    },
  );

  it.for(BACKENDS.slice(0, 2))(
    'refuse again if the port stays closed with %s',
    async ([, setup], { expect, onTestFinished }) => {
      const web = await startRealserver(onTestFinished, setup, '5s');
      await web.run('start');
      expect(await web.connect(CLIENT4)).toBe('silent');
      const both = () => web.connect(CLIENT4, CLIENT6);
      await eventually(both, (answers) => answers === 'ECONNREFUSED ECONNREFUSED', 60_000);
    },
  );

  it('hide the refusal of a container', async ({ expect, onTestFinished }) => {
    const web = await startRealserver(onTestFinished, `${buildContainerScript()}\n${buildDockerRules('iptables')}`);
    await web.run('start');
    expect(await web.connect(CLIENT4, DIRECTOR4)).toBe('silent ECONNREFUSED');
    expect(await web.sh('iptables-save -c -t nat')).toMatch(/^\[[1-9].*DNAT/m);
  });

  it.for([
    ['firewalld', `(${START_FIREWALLD})\nfirewall-cmd -q --permanent --add-port=80/tcp`, 'firewall-cmd -q --reload'],
    ['ufw', 'ufw allow 80/tcp\nufw --force enable', 'ufw reload'],
    ['ufw without nft', `${ONLY_IPTABLES}\nufw allow 80/tcp\nufw --force enable`, 'ufw reload'],
  ])('survive a reload of %s', async ([, setup, reload], { expect, onTestFinished }) => {
    const web = await startRealserver(onTestFinished, setup);
    await web.run('start');
    await web.sh(reload);
    expect(await web.connect(CLIENT4, DIRECTOR4)).toBe('silent ECONNREFUSED');
  });

  it('are reported as impossible without a firewall program', async ({ expect, onTestFinished }) => {
    const web = await startRealserver(onTestFinished, `${ONLY_IPTABLES} /usr/sbin/iptables-restore`);
    expect(await web.readRules()).toEqual({ labels: [], isUnable: true });
  });
});
