/** Tests standbys under load, and spare writers. The lab's third director is the fourth realserver. */
import { describe, expect, it } from 'vitest';
import { getAddress, getAddress6 } from '../../vm-lab/hosts-and-addresses.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { sendRequests, sh } from './cluster-commands.ts';
import { HOSTS, LONG, setUpCluster, VIP } from './databases/steps.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests({ scaleOut: true });
const { cli, expectExit, deploy, readStatus, printEventsOnFailure } = setUpCluster(lab);
const [NORMAL, STANDBYS, ALL] = [
  ['web1', 'web2'],
  ['lb3', 'web3'],
  [...HOSTS, 'lb3'],
];
const [URL, GATEWAY] = [`http://${VIP}/`, '10.77.2.1'];

function deployPool(mode, more = {}) {
  const realservers = ['web1', 'web2', { name: 'spares', standby: true }];
  const services = { web: { listen: `${VIP}:80`, mode, realservers, checks: [{ http: '/' }], ...more } };
  const prefer = ['lb1', 'lb2'];
  const nat = {
    realservers: Object.fromEntries(ALL.map((name) => [name, { rip: getAddress(name, 'back'), gateway: GATEWAY }])),
    vrrp: {
      public: { vrid: 51, vips: [VIP], prefer },
      inside: { vrid: 52, interface: 'eth2', vips: [GATEWAY], prefer },
    },
    sync_groups: { both: ['public', 'inside'] },
  };
  return deploy({ groups: { spares: STANDBYS }, services, ...(mode === 'nat' && nat) }, ALL);
}

const waitForServers = (names) =>
  eventually(
    async () =>
      Object.keys(await sendRequests(lab(), URL, 12))
        .sort()
        .join(),
    (found) => found === names.join(),
    90_000,
  );

async function expectNoFailure(label, work) {
  const load = startRequests(lab(), URL, { timeoutMs: 5_000, intervalMs: 20, freshSource: true });
  try {
    await load.until(({ succeeded }) => succeeded > 20, 30_000);
    await work();
  } finally {
    const { failed, sent } = await load.stop();
    console.log(`${label}: ${failed} of ${sent} requests failed`);
  }
  expect(load.failures).toEqual([]);
}

async function drainAndReturn(mode) {
  await deployPool(mode, { scheduler: 'rr' });
  await expectExit(0, 'doctor');
  await expectNoFailure(mode, async () => {
    await waitForServers(NORMAL);
    await expectExit(0, 'drain', ...NORMAL, '--wait', '--yes');
    await waitForServers(STANDBYS);
    expect((await readStatus()).alarms.join()).toContain('the standbys of service web have served');
    expect((await expectExit(3, 'drain', 'spares', '--yes')).output).toContain('would lose its quorum');
    expect((await expectExit(0, 'undrain', ...NORMAL, '--yes')).output).toContain('the standbys serve until');
    await waitForServers(NORMAL);
  });
}

describe('two normal realservers and two standbys', () => {
  it('fail no request while both normal ones drain and return, with DR', LONG, async () => {
    printEventsOnFailure();
    await drainAndReturn('dr');
  });

  it('are all path-tested', LONG, async () => {
    await sh(lab(), 'web3', `ip address del ${VIP}/32 dev lo`);
    expect((await expectExit(2, 'doctor')).output).toContain(`web3 does not have the VIP ${VIP}`);
    await expectExit(0, 'apply', '--yes');
  });

  it('are maintained with the standbys first', LONG, async () => {
    printEventsOnFailure();
    const command = ['maintain', 'realservers', '--run', 'systemctl restart nginx', '--serial', '2', '--yes', '--json'];
    await expectNoFailure('maintain', async () => {
      const { hosts } = JSON.parse((await expectExit(0, ...command)).stdout);
      expect(hosts.map(({ host }) => host)).toEqual(['web3', 'lb3', ...NORMAL]);
      await waitForServers(NORMAL);
    });
  });

  it('serve after a failure, across a restart of the agent, and are reset at the fail-back', LONG, async () => {
    printEventsOnFailure();
    await deployPool('dr', { scheduler: 'rr', fail_back: { after: '5s', connections: 'reset' } });
    await Promise.all(NORMAL.map((host) => sh(lab(), host, 'systemctl stop nginx')));
    await waitForServers(STANDBYS);
    await expectNoFailure('restart', async () => {
      await sh(lab(), 'lb1', 'systemctl restart lvs-agent');
      await waitForServers(STANDBYS);
    });
    const open = startLongLivedConnections(lab(), URL, { connections: 4, everyMs: 200 });
    try {
      await open.until(({ held }) => held.length === 4, 20_000);
      await Promise.all(NORMAL.map((host) => sh(lab(), host, 'systemctl start nginx')));
      await waitForServers(NORMAL);
      await open.until(({ cutConnections }) => cutConnections === 4, 20_000);
    } finally {
      await open.stop();
    }
  });

  it('fail no request while both normal ones drain and return, with NAT', LONG, async () => {
    printEventsOnFailure();
    await drainAndReturn('nat');
  });
});

describe('an IPv4 and an IPv6 service with one writer', () => {
  const VIP6 = 'fd77:1::100';
  const toAddresses = (host) => [getAddress(host, 'front'), getAddress6(host, 'front')];
  const toService = (listen) => ({ listen, mode: 'dr', checks: [{ http: '/' }], one_writer: true });
  const askBoth = async () => {
    const answers = await Promise.all([URL, `http://[${VIP6}]/`].map((url) => sendRequests(lab(), url, 4)));
    return answers.flatMap(Object.keys).join();
  };

  it('move together if only IPv6 fails, and stay together through a failover', LONG, async () => {
    printEventsOnFailure();
    await expectExit(0, 'destroy', '--yes');
    await deploy({
      directors: Object.fromEntries(['lb2', 'lb1'].map((name) => [name, { dip: { eth1: toAddresses(name) } }])),
      realservers: Object.fromEntries(HOSTS.toReversed().map((name) => [name, { rip: toAddresses(name) }])),
      vrrp: { public: { vrid: 51, vips: [VIP], extra_vips: [VIP6], prefer: ['lb1', 'lb2'] } },
      services: { four: toService(`${VIP}:80`), six: toService(`[${VIP6}]:80`) },
    });
    expect(await askBoth()).toBe('web3,web3');
    await sh(lab(), 'web3', 'ip6tables-legacy -A INPUT -p tcp --dport 80 -j DROP');
    await eventually(askBoth, (names) => names === 'web2,web2', 90_000);
    await sh(lab(), 'web3', 'ip6tables-legacy -F');
    await eventually(
      () => cli('doctor'),
      ({ exitCode }) => exitCode === 0,
      90_000,
    );
    await expectExit(0, 'failover', '--to', 'lb2');
    expect(await askBoth()).toBe('web2,web2');
  });
});
