/** Tests on real kernels, with systemd, that a realserver can crash, restart and reboot while no request fails. */
import { beforeAll, describe, expect, it } from 'vitest';
import { tryRun } from '../../vm-lab/exec.ts';
import { reboot } from '../../vm-lab/faults.ts';
import { getAddress } from '../../vm-lab/hosts-and-addresses.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { sh } from './cluster-commands.ts';
import { HOSTS, LONG, setUpCluster, VIP } from './databases/steps.ts';
import { labForTests } from './lab-for-tests.ts';
import { withoutFailedRequests } from './steady-load.ts';

const lab = labForTests();
const { cli, deploy, expectExit, printEventsOnFailure } = setUpCluster(lab);
const DIRECTORS = ['lb1', 'lb2'];
const URL = `http://${VIP}/`;
const KILL = 'systemctl kill -s KILL nginx';
const NOTIFIED = '/tmp/realserver-down';

const CHECKS = [{ http: '/' }];
const SERVICES = {
  dr4: { listen: `${VIP}:80`, mode: 'dr' },
  tun4: { listen: '10.77.1.101:80', mode: 'tun' },
  nat4: { listen: '10.77.1.102:8080', mode: 'nat', realservers: HOSTS.map((name) => ({ name, port: 80 })) },
  dr6: { listen: '[fd77:1::100]:80', mode: 'dr' },
  tun6: { listen: '[fd77:1::101]:80', mode: 'tun' },
};
const NAT6 = { ...SERVICES.nat4, listen: '[fd77:1::102]:8080' };
const toUrl = ({ listen }) => `http://${listen}/`;
const toBoth = (name, network) => [
  getAddress(name, network),
  getAddress(name, network).replace(/10\.77\.(\d)\./, 'fd77:$1::'),
];

/** The realservers are on the back network, and out of order. A host has one return route, so NAT has one family. */
function deployAll(services, gateway, more = {}) {
  const toInstance = (vrid, vips, rest = {}) => ({ vrid, vips, prefer: DIRECTORS, advert_interval: '250ms', ...rest });
  const notify = { down: ['/usr/bin/touch', NOTIFIED], user: 'root' };
  // With DR, a reset connection stays in the directors' table, and would delay the removal of its service by 10 minutes.
  const shared = { scheduler: 'wrr', checks: CHECKS, notify, drain: { timeout: '1m' } };
  return deploy({
    directors: Object.fromEntries(
      DIRECTORS.map((name) => [name, { dip: { eth1: toBoth(name, 'front'), eth2: toBoth(name, 'back') } }]),
    ),
    realservers: Object.fromEntries(HOSTS.toReversed().map((name) => [name, { rip: toBoth(name, 'back'), gateway }])),
    vrrp: {
      four: toInstance(51, [VIP, '10.77.1.101', '10.77.1.102']),
      six: toInstance(52, ['fd77:1::100', 'fd77:1::101', 'fd77:1::102']),
      inside: toInstance(53, [gateway], { interface: 'eth2' }),
    },
    sync_groups: { all: ['four', 'six', 'inside'] },
    ipvs: { timeouts: { tcp_fin: '10s' } },
    check_defaults: { interval: '1s', suspect: true },
    retry_refused: true,
    self_drain: true,
    services: Object.fromEntries(Object.entries(services).map(([name, own]) => [name, { ...shared, ...own }])),
    ...more,
  });
}

const readState = async () =>
  JSON.parse(await sh(lab(), 'lb1', 'curl -s --unix-socket /run/lvs-agent/control.sock http://localhost/v1/state'));
const listWeighted = ({ ipvs }) =>
  [
    ...new Set(
      ipvs.services.flatMap(({ destinations }) => destinations.flatMap(({ name, weight }) => (weight > 0 ? name : []))),
    ),
  ].sort();
const isWhole = (state) =>
  state.selfDrains === undefined &&
  state.ipvs.services.every(({ destinations }) => destinations.every((own) => own.weight > 0));
const waitUntilWhole = () => eventually(readState, isWhole, 120_000);
const listEvents = async (sinceMs) =>
  (await cli('events', '--json', '--since', `${Math.ceil((Date.now() - sinceMs) / 1_000)}s`)).stdout;
const onHost = (host, ...command) => tryRun(lab(), host, command);

async function expectCrashToFailNothing(services) {
  await withoutFailedRequests(lab(), services.map(toUrl), async () => {
    // A worker that is killed in the middle of a request fails it, which no balancer can prevent.
    await sh(lab(), 'web2', 'nginx -s quit');
    await eventually(readState, ({ checks }) => checks.some(({ verdict }) => verdict === 'down'));
    await sh(lab(), 'web2', 'systemctl start nginx');
    await waitUntilWhole();
  });
}

const readUnitTime = async (host, unit, event) =>
  Number(await sh(lab(), host, `systemctl show --value -p ${event}TimestampMonotonic ${unit}`));

describe('a cluster with the settings of init', () => {
  beforeAll(() => deployAll(SERVICES, '10.77.2.1'), LONG.timeout);

  it('has nothing left to do after the apply', LONG, async () => {
    await expectExit(0, 'plan');
  });

  it(
    'drains a realserver before its reboot, which delays no client, ends its downloads and is no fault',
    LONG,
    async () => {
      printEventsOnFailure();
      const startedMs = Date.now();
      const downloads = startLongLivedConnections(lab(), URL, { connections: 0, downloads: 1, freshSource: true });
      const [{ server }] = (await downloads.until(({ held }) => held[0]?.server !== undefined, 30_000)).held;
      const load = startRequests(lab(), URL, {
        intervalMs: 50,
        timeoutMs: 5_000,
        delayedAfterMs: 900,
        freshSource: true,
      });
      await reboot(lab(), server);
      await waitUntilWhole();
      const [{ failed }, { cutDownloads }] = [await load.stop(), await downloads.stop()];
      expect({ failed, delays: load.delays, cutDownloads }).toEqual({ failed: 0, delays: [], cutDownloads: 0 });
      const events = await listEvents(startedMs);
      expect(events).toContain('check.self_drain_ended');
      expect(events).not.toContain('check.realserver_down');
      expect((await onHost('lb1', 'test', '-e', NOTIFIED)).exitCode).toBe(1);
      await expectExit(0, 'plan');
    },
  );

  it('reboots a realserver with maintain', LONG, async () => {
    const args = ['maintain', 'web2', '--run', 'systemctl reboot', '--min-healthy', '3s', '--yes'];
    await withoutFailedRequests(lab(), [URL], () => expectExit(0, ...args));
  });

  it('keeps its quorum while all realservers reboot in the same second', LONG, async () => {
    printEventsOnFailure();
    const startedMs = Date.now();
    await withoutFailedRequests(lab(), [URL, toUrl(SERVICES.nat4)], async () => {
      await Promise.all(HOSTS.map((host) => reboot(lab(), host)));
      await waitUntilWhole();
    });
    const events = await listEvents(startedMs);
    expect(events).toContain('check.self_drain_deferred');
    expect(events).not.toMatch(/check\.(quorum_lost|realserver_down|fail_open_started)/);
    for (const host of HOSTS) {
      const readyAt = await readUnitTime(host, 'lvs-realserver', 'ActiveEnter');
      expect(readyAt).toBeGreaterThan(0);
      expect(await readUnitTime(host, 'nginx', 'InactiveExit'), host).toBeGreaterThan(readyAt);
    }
  });

  it('fails no request in any mode when an application stops, also after the reboots', LONG, async () => {
    printEventsOnFailure();
    await expectCrashToFailNothing(Object.values(SERVICES));
  });

  it('shows the refusal to the checks at once, and to clients once no realserver is left', LONG, async () => {
    await Promise.all(HOSTS.map((host) => sh(lab(), host, KILL)));
    const state = await eventually(readState, ({ policies }) => policies.every(({ failOpen }) => failOpen !== null));
    for (const { lastError } of state.checks) expect(lastError).toContain('refused the connection');
    const connect = () => onHost('client', 'curl', '-s', '--max-time', '0.9', URL);
    await eventually(connect, ({ exitCode }) => exitCode === 7, 8_000);
    await Promise.all(HOSTS.map((host) => sh(lab(), host, 'systemctl start nginx')));
    await waitUntilWhole();
  });

  it("lets a host drain itself around a deploy, and leaves an operator's drain alone", LONG, async () => {
    printEventsOnFailure();
    await withoutFailedRequests(lab(), [URL], async () => {
      await sh(lab(), 'web3', 'lvs-drain start && [ "$(lvs-drain status)" = drained ] && systemctl stop nginx');
      await eventually(readState, ({ checks }) => checks.some(({ verdict }) => verdict === 'away'));
      expect((await expectExit(0, 'status')).output).toContain('web3 began to drain itself');
      expect((await expectExit(0, 'undrain', 'web3')).output).toContain('run lvs-drain end on web3');
      expect((await cli('doctor')).output).toContain('web3 has drained itself');
      await expectExit(0, 'drain', 'web3');
      await sh(lab(), 'web3', 'systemctl start nginx && lvs-drain end');
      const state = await eventually(readState, ({ selfDrains }) => selfDrains === undefined);
      expect(listWeighted(state)).toEqual(['web1', 'web2']);
      await expectExit(0, 'undrain', 'web3');
    });
  });

  it('refuses the deploy of a host that a service needs, and has NAT over IPv6', LONG, async () => {
    printEventsOnFailure();
    await deployAll({ nat6: NAT6 }, 'fd77:2::1', { self_drain: { timeout: '10s' } });
    await expectCrashToFailNothing([NAT6]);
    await expectExit(0, 'drain', 'web1', 'web2');
    const { exitCode, stderr } = await onHost('web3', 'lvs-drain', 'start');
    expect({ exitCode, stderr }).toEqual({ exitCode: 3, stderr: expect.stringContaining('still needs this host') });
    expect(await sh(lab(), 'web3', 'lvs-drain status')).toContain('serving');
    await expectExit(0, 'undrain', 'web1', 'web2');
  });

  it('does not hold up a shutdown while the directors are away', LONG, async () => {
    await deployAll({ nat6: NAT6 }, 'fd77:2::1', { self_drain: { timeout: '25m' } });
    await Promise.all(DIRECTORS.map((host) => sh(lab(), host, 'systemctl stop lvs-agent')));
    expect((await onHost('web1', 'lvs-drain', 'start')).stderr).toContain('no director has asked');
    await reboot(lab(), 'web1');
    await Promise.all(DIRECTORS.map((host) => sh(lab(), host, 'systemctl start lvs-agent')));
  });

  it('leaves nothing on a realserver after destroy, even during its own drain', LONG, async () => {
    await sh(lab(), 'web2', 'lvs-drain start --force');
    await expectExit(0, 'destroy', '--yes');
    const traces = `ls -d /etc/systemd/system/lvs-* /usr/local/sbin/lvs-* /usr/local/lib/lvsctl/* /run/lvs-drain 2>/dev/null
iptables-legacy-save | grep LVS; ip6tables-legacy-save | grep LVS; ss -Hltn sport = :302; :`;
    expect(await sh(lab(), 'web2', traces)).toBe('');
  });
});
