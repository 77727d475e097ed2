/** Tests VIPs without services: Debian's HAProxy and Unbound on the directors, and an address that a provider routes. */
// @module-tag alone
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFailed } from 'vitest';
import { run, tryRun } from '../../vm-lab/exec.ts';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import { getAddress, getMacAddress } from '../../vm-lab/hosts-and-addresses.ts';
import { buildClientPrefix, runInLab } from '../../vm-lab/namespace.ts';
import { getBridgePort } from '../../vm-lab/network.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { findVipOwners, installFile, lvsctl, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { DIRECTORS, readNextHops, waitForNextHops } from './scale-out/steps.ts';

const lab = labForTests({ scaleOut: true, machines: [...DIRECTORS, 'web1'] });
const [VIP, ROUTED_VIP, DNS_VIP] = ['10.77.1.100', '10.77.9.100', '10.77.9.53'];
const [PAIR, TOKEN] = [DIRECTORS.slice(0, 2), 'tok-5f1c9e7a2b8d4036'];
const LONG = { timeout: 900_000 };
let folder = '';
let directors = PAIR;

const HAPROXY_CONFIG = `defaults
  mode http
  timeout connect 5s
  timeout client 60s
  timeout server 60s
frontend health
  bind 127.0.0.1:8404
  monitor-uri /health
listen web
  bind ${VIP}:8080
  bind ${ROUTED_VIP}:8080
  server web1 10.77.1.21:80
`;

const onAll = (text, hosts = directors) => Promise.all(hosts.map((host) => sh(lab(), host, text)));
const install = (host, path, text) => installFile(lab(), host, path, text);
const startProxy = (hosts) =>
  onAll(
    'rm -f /run/broken; systemctl reset-failed haproxy; systemctl kill -s CONT haproxy; systemctl start haproxy',
    hosts,
  );

async function cli(command, ...args) {
  const all = [command, ...args, '-t', join(folder, 'topology.yaml')];
  const { exitCode, stdout, stderr } = await lvsctl(lab(), all, { API_TOKEN: TOKEN });
  return { exitCode, stdout, output: `${stdout}\n${stderr}`.replace(/\s+/g, ' ') };
}

async function expectExit(code, ...args) {
  const result = await cli(...args);
  expect(result.exitCode, result.output).toBe(code);
  return result;
}

async function destroy() {
  if (existsSync(join(folder, 'topology.yaml'))) await expectExit(0, 'destroy', '--yes');
}

async function deploy(sections, hosts = PAIR, sysctl = { 'net.ipv4.ip_nonlocal_bind': 1 }) {
  directors = hosts;
  const entries = hosts.map((name) => [name, { dip: { eth1: getAddress(name, 'front') }, sysctl }]);
  const topology = { cluster: 'shop', directors: Object.fromEntries(entries), ...sections };
  await writeFile(join(folder, 'topology.yaml'), JSON.stringify(topology));
  return expectExit(0, 'apply', '--yes');
}

const toInstance = (hosts, more, vip = VIP) => ({ web: { vrid: 51, vips: [vip], prefer: hosts, ...more } });
const readStatus = async () => JSON.parse((await cli('status', '--json')).stdout);
const readRoles = async () =>
  (await readStatus()).directors.map(({ state }) =>
    state.vrrp.instances.map((own) => `${own.state} ${own.transitions}`),
  );
const waitForAlarms = (pattern, count = 1) =>
  eventually(
    async () => (await readStatus()).alarms,
    (all) => all.filter((alarm) => pattern.test(alarm)).length === count,
    90_000,
  );
const findMaster = async (vip = VIP) => (await findVipOwners(lab(), vip, directors)).join();
const waitForMaster = (name, vip = VIP) =>
  eventually(
    () => findMaster(vip),
    (found) => found === name,
    60_000,
  );

/** Runs `work` under 20 new connections a second, and waits until they succeed again. Returns the failed ones. */
async function underLoad(label, vip, work) {
  const load = startRequests(lab(), `http://${vip}:8080/`, { timeoutMs: 5_000, intervalMs: 50, freshSource: true });
  try {
    await load.until(({ succeeded }) => succeeded > 20, 30_000);
    await work();
    const doneMs = Date.now();
    await load.until(({ lastSuccessMs }) => lastSuccessMs > doneMs + 1_000, 30_000);
  } finally {
    const { failed, sent } = await load.stop();
    const times = load.failures.map(({ startedMs }) => startedMs);
    const span = failed === 0 ? '' : `, started within ${Math.round(Math.max(...times) - Math.min(...times))} ms`;
    console.log(`${label}: ${failed} of ${sent} requests failed${span}`);
  }
  return load.failures;
}

function printEventsOnFailure() {
  onTestFailed(async () => console.error((await cli('events', '--since', '4m')).stdout.slice(-7_000)));
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'applications-'));
  for (const host of DIRECTORS) await install(host, '/etc/haproxy/haproxy.cfg', HAPROXY_CONFIG);
  // Debian's units restart a killed server at once. With /run/broken, that restart fails.
  const dropIn = '[Service]\\nExecStartPre=test ! -e /run/broken\\n';
  await onAll(
    `cd /etc/systemd/system
for d in haproxy.service.d unbound.service.d; do mkdir $d; printf '${dropIn}' >$d/broken.conf; done
systemctl daemon-reload`,
    DIRECTORS,
  );
}, 120_000);
afterAll(() => rm(folder, { recursive: true, force: true }));

describe('notify commands and ports', () => {
  const notify = { user: 'root', master: ['systemctl', 'start', 'haproxy'], backup: ['systemctl', 'stop', 'haproxy'] };

  it('doctor suggests ip_nonlocal_bind, and plan names a script that stops keepalived', LONG, async () => {
    const script = '#!/bin/sh\npgrep -x shopd >/dev/null || systemctl stop keepalived\n';
    for (const host of PAIR) await install(host, '/etc/keepalived/watch.sh', script);
    await deploy({ vrrp: toInstance(PAIR, { extra_vips: [ROUTED_VIP] }) }, PAIR, {});
    await startProxy(['lb1']);
    expect((await tryRun(lab(), 'lb2', ['systemctl', 'start', 'haproxy'])).exitCode).not.toBe(0);
    await sh(lab(), 'lb2', 'systemctl stop haproxy');
    const diagnosis = await expectExit(0, 'doctor');
    expect(diagnosis.output).toMatch(
      /nothing listens on TCP port 8080 of .* on lb2.* set net.ipv4.ip_nonlocal_bind: 1/,
    );
    expect((await expectExit(0, 'failover', '--to', 'lb2')).output).toMatch(
      /nothing listens on TCP port 8080 of .* on lb2/,
    );
    expect((await expectExit(2, 'doctor')).output).toMatch(/nothing listens on TCP port 8080 of .* on lb2, the MASTER/);
    await expectExit(0, 'failover', '--back');

    const topology = JSON.parse(await readFile(join(folder, 'topology.yaml'), 'utf8'));
    topology.scripts = { c: { run: ['/etc/keepalived/watch.sh'] } };
    topology.vrrp.web.track = { scripts: ['c'] };
    await writeFile(join(folder, 'topology.yaml'), JSON.stringify(topology));
    for (const command of ['plan', 'doctor'])
      expect((await cli(command)).output).toMatch(
        /`systemctl stop keepalived` in \/etc\/keepalived\/watch.sh:2.*`exit 1`/,
      );
  });

  it('failover and maintain return the role if the master command fails', LONG, async () => {
    printEventsOnFailure();
    await deploy({ vrrp: toInstance(PAIR, { notify }) });
    await sh(lab(), 'lb2', 'systemctl stop haproxy; touch /run/broken');
    for (const command of [
      ['failover', '--to', 'lb2'],
      ['maintain', 'lb1', '--run', 'true', '--yes'],
    ]) {
      const { output } = await expectExit(3, ...command);
      expect(output).toMatch(/"master" of web failed: systemctl exited with code 1.*lb1 is MASTER again/);
      expect([await findMaster(), ...(await onAll('systemctl is-active haproxy', ['lb1']))]).toEqual(['lb1', 'active']);
    }
    await expectExit(0, 'failover', '--to', 'lb2', '--force');
    await sh(lab(), 'lb2', 'systemctl restart lvs-agent');
    await waitForAlarms(/^lb2: the notify command "master" of web failed/);
    expect((await expectExit(2, 'doctor')).output).toContain('lvs-agent ctl retry web');
    expect((await cli('metrics')).stdout).toMatch(/^lvs_notify_master_failed\{director="lb2".*\} 1$/m);

    await sh(
      lab(),
      'lb2',
      'systemctl stop haproxy; rm /run/broken; systemctl reset-failed haproxy; lvs-agent ctl retry web',
    );
    await waitForAlarms(/notify command/, 0);
    await expectExit(0, 'doctor');
  });

  it('a command that fails on both directors only warns', LONG, async () => {
    await deploy({ vrrp: toInstance(PAIR, { notify: { ...notify, any: 'exit 1' } }) });
    await expectExit(0, 'failover', '--to', 'lb1', '--force');
    await waitForAlarms(/^lb1: the notify command "any" of web failed/);
    expect((await expectExit(0, 'failover', '--to', 'lb2')).output).toContain('it failed on lb1 too');
  });
});

describe('HAProxy', () => {
  const FAULTS = {
    killed: 'touch /run/broken; systemctl kill -s KILL haproxy',
    frozen: 'systemctl kill -s STOP haproxy',
  };

  beforeAll(async () => {
    await destroy();
    await onAll('sysctl -qw net.ipv4.ip_nonlocal_bind=1; systemctl --quiet enable haproxy', PAIR);
    await startProxy(PAIR);
    // Emulated machines cannot each start curl once a second, so Bash sends the request.
    const request =
      'exec 3<>/dev/tcp/127.0.0.1/8404; printf "GET /health HTTP/1.0\\r\\n\\r\\n" >&3; read -r _ code _ <&3';
    const scripts = { proxy: { run: `${request}; [ "$code" = 200 ]` } };
    const track = { scripts: [{ name: 'proxy', on_fail: 'hand_over' }] };
    await deploy({ scripts, vrrp: toInstance(PAIR, { track }) }, PAIR);
  }, 600_000);

  it.each(Object.keys(FAULTS))('leaves a MASTER whose proxy is %s', LONG, async (fault) => {
    printEventsOnFailure();
    const master = await findMaster();
    const healthy = PAIR.find((name) => name !== master);
    await underLoad(fault, VIP, async () => {
      await onAll(FAULTS[fault], [master]);
      await waitForMaster(healthy);
    });
    await expectExit(3, 'failover', '--to', master);
    await startProxy([master]);
    await waitForAlarms(/proxy/, 0);
    expect(await findMaster()).toBe(healthy);
  });

  it('leaves a MASTER whose port receives nothing, and does not return after the repair', LONG, async () => {
    printEventsOnFailure();
    const master = await findMaster();
    const port = getBridgePort(master, 'front');
    const changeQueue = (verb) =>
      runInLab(lab().namespace, `tc -n fabric qdisc ${verb} dev ${port} root pfifo limit 0`.split(' '));
    const findOthers = async () => (await findVipOwners(lab(), VIP, PAIR)).filter((name) => name !== master).join();
    let successor = '';
    await underLoad('port receives nothing', VIP, async () => {
      await changeQueue('add');
      successor = await eventually(findOthers, (names) => PAIR.includes(names), 60_000);
    }).finally(() => changeQueue('delete'));
    await waitForAlarms(/./, 0);
    expect(await findMaster()).toBe(successor);
  });

  it('keeps the VIP when the proxy fails everywhere at once, and does not report success', LONG, async () => {
    printEventsOnFailure();
    const before = await readRoles();
    await underLoad('all frozen', VIP, async () => {
      await onAll(FAULTS.frozen);
      await waitForAlarms(/script proxy is down/, PAIR.length);
      await expectExit(2, 'doctor');
      await expectExit(2, 'apply', '--yes');
      await onAll('systemctl kill -s CONT haproxy');
      await waitForAlarms(/proxy/, 0);
    });
    expect(await readRoles()).toEqual(before);
  });

  it('maintain reboots every director, and fails no new request', LONG, async () => {
    printEventsOnFailure();
    const plan = { connections: 5, downloads: 0, freshSource: true };
    const open = startLongLivedConnections(lab(), `http://${VIP}:8080/`, plan);
    const failures = await underLoad('maintain', VIP, () =>
      expectExit(0, 'maintain', PAIR.join(), '--run', 'systemctl reboot', '--yes'),
    );
    expect((await open.stop()).cutConnections).toBe(plan.connections);
    const { directors: all } = await readStatus();
    const { since } = all.flatMap(({ state }) => state.vrrp.instances).find(({ state }) => state === 'MASTER');
    // A request that is under way when the VIP moves is an open connection. The VIP moves once.
    const offsetsMs = failures.map(({ startedMs }) => Math.round(startedMs - since));
    expect(offsetsMs.filter((offsetMs) => offsetMs > 0 || offsetMs < -1_000)).toEqual([]);
  });
});

describe('a sync group without services', () => {
  const INSIDE_VIP = '10.77.2.100';
  /** Like a faulty cable, this loses every frame without an error for the sender. */
  const changeSending = (verb, host, device) => sh(lab(), host, `tc qdisc ${verb} dev ${device} root netem loss 100%`);
  const waitForOwner = (name) =>
    eventually(
      () => sh(lab(), 'web1', `ip neigh show ${INSIDE_VIP}`),
      (entry) => entry.includes(getMacAddress(name, 'back')),
      30_000,
    );

  beforeAll(async () => {
    await destroy();
    await startProxy(PAIR);
    const toDirector = (name) => ({
      dip: { eth1: getAddress(name, 'front'), eth2: getAddress(name, 'back') },
      sysctl: { 'net.ipv4.ip_nonlocal_bind': 1 },
    });
    const track = { processes: [{ name: 'haproxy', on_fail: 'hand_over' }] };
    await deploy({
      directors: Object.fromEntries(PAIR.map((name) => [name, toDirector(name)])),
      vrrp: {
        ...toInstance(PAIR, { track }),
        inside: { vrid: 52, interface: 'eth2', vips: [INSIDE_VIP], prefer: PAIR },
      },
      sync_groups: { both: ['web', 'inside'] },
    });
  }, 600_000);

  it('repeats the announcements that a port of the new MASTER has lost', LONG, async () => {
    printEventsOnFailure();
    await sh(lab(), 'web1', `ping -c 1 ${INSIDE_VIP}`);
    await changeSending('add', 'lb2', 'eth2');
    await onAll('systemctl stop haproxy', ['lb1']);
    await waitForMaster('lb2');
    // The usual second round of announcements comes after 5 s, and the first refresh after 60 s.
    const listMasterAges = async () =>
      (await readStatus()).directors.flatMap(({ state }) =>
        state.vrrp.instances.flatMap((own) => (own.state === 'MASTER' ? state.at - own.since : [])),
      );
    await eventually(listMasterAges, ([ageMs]) => ageMs > 15_000, 60_000);
    await waitForOwner('lb1');
    const repairedMs = performance.now();
    await changeSending('delete', 'lb2', 'eth2');
    await waitForOwner('lb2');
    console.log(`lost announcements: corrected ${Math.round(performance.now() - repairedMs)} ms after the repair`);
    expect(Math.max(...(await listMasterAges()))).toBeLessThan(55_000);
    await startProxy(['lb1']);
    await waitForAlarms(/./, 0);
  });

  it.each([
    ['eth1', 'client', `curl -fsS -m 2 http://${VIP}:8080/`],
    ['eth2', 'web1', `ping -c 1 -W 2 ${INSIDE_VIP}`],
  ])('leaves a MASTER whose %s cannot send', LONG, async (device, host, request) => {
    printEventsOnFailure();
    const master = await findMaster();
    const ask = async () => (await tryRun(lab(), host, ['sh', '-c', request])).exitCode;
    expect(await ask()).toBe(0);
    const brokenMs = performance.now();
    await changeSending('add', master, device);
    try {
      await eventually(ask, (code) => code === 0, 150_000);
      console.log(`${device} cannot send: served after ${Math.round(performance.now() - brokenMs)} ms`);
    } finally {
      await changeSending('delete', master, device);
    }
    await waitForAlarms(/./, 0);
    expect(await findMaster()).toBe(PAIR.find((name) => name !== master));
  });
});

describe('an address that a provider routes', () => {
  const API = `http://${getAddress('client', 'front')}:8800`;
  const CALL = `printf 'Authorization: Bearer %s' "$API_TOKEN" | curl -sS --fail-with-body -H @-`;
  const notify = {
    master: `${CALL} -X PUT ${API}/$LVS_DIRECTOR >&2`,
    retries: 3,
    confirm: { run: `owner=$(${CALL} ${API}/) || exit 2; [ "$owner" = "$LVS_DIRECTOR" ]` },
    timeout: '10s',
    env: { API_TOKEN: `\${env:API_TOKEN}` },
  };
  const setFaults = (faults) =>
    run(lab(), 'client', [
      'curl',
      '-fsS',
      '--retry',
      '20',
      '--retry-connrefused',
      '--retry-delay',
      '1',
      '-d',
      JSON.stringify(faults),
      `${API}/faults`,
    ]);
  const waitForRoute = (name) => waitForNextHops(lab(), [name], ROUTED_VIP);
  let provider: ReturnType<typeof execa> | undefined;

  beforeAll(async () => {
    await destroy();
    const program = join(import.meta.dirname, 'applications/provider-program.ts');
    const [file, ...args] = [...buildClientPrefix(lab().namespace), process.execPath, program, ROUTED_VIP, '8800'];
    provider = execa(file, args, { env: { API_TOKEN: TOKEN }, reject: false, stderr: 'inherit' });
    await setFaults({});
    await deploy({ vrrp: toInstance(PAIR, { notify }, ROUTED_VIP) });
    await startProxy(PAIR);
    await waitForRoute('lb1');
  }, 600_000);
  afterAll(() => void provider?.kill());

  it('failover waits through the answers 429 and 500, while the old MASTER serves', LONG, async () => {
    printEventsOnFailure();
    await setFaults({ puts: [{ status: 429 }, { status: 500 }] });
    const failures = await underLoad('provider, 429 and 500', ROUTED_VIP, async () => {
      await expectExit(0, 'failover', '--to', 'lb2');
      expect(await readNextHops(lab(), ROUTED_VIP)).toEqual(['lb2']);
    });
    // Only the requests that are under way when the route moves can fail.
    expect(failures.length).toBeLessThanOrEqual(3);
  });

  it('an outage of the API is an alarm, and moves no role', LONG, async () => {
    printEventsOnFailure();
    const before = await readRoles();
    await setFaults({ status: 500 });
    const failures = await underLoad('provider, outage', ROUTED_VIP, async () => {
      await waitForAlarms(/^lb2: the notify command "confirm" of web gives no answer/);
      expect(await readRoles()).toEqual(before);
      // The second attempt finds that the command has failed on the MASTER too.
      for (const _attempt of [1, 2])
        expect((await expectExit(3, 'failover', '--to', 'lb1')).output).toMatch(
          /refused Bearer \*\*\*.*lb2 is MASTER again/,
        );
    });
    expect([failures, await findMaster(ROUTED_VIP)]).toEqual([[], 'lb2']);
    await setFaults({});
    await waitForAlarms(/notify command/, 0);
  });

  it('the MASTER takes the address back from a call that lands late', LONG, async () => {
    printEventsOnFailure();
    await setFaults({ puts: [{ delayMs: 20_000 }] });
    await sh(lab(), 'lb2', 'lvs-agent ctl failover web');
    const listArguments = () => sh(lab(), 'lb1', "cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\\0' ' '");
    expect(await eventually(listArguments, (text) => text.includes(`PUT ${API}/lb1`))).not.toContain(TOKEN);
    await sh(lab(), 'lb1', 'lvs-agent ctl failover web');
    await waitForRoute('lb1');
    await waitForRoute('lb2');
    expect(await findMaster(ROUTED_VIP)).toBe('lb2');
  });

  it('the address follows the role after a power loss', LONG, async () => {
    await setFaults({ puts: [{ status: 429 }] });
    await underLoad('provider, power loss', ROUTED_VIP, async () => {
      await powerOff(lab(), 'lb2');
      await waitForRoute('lb1');
    });
    await powerOn(lab(), 'lb2');
    await waitForAlarms(/./, 0);
  });

  it('the token is only in the configuration of the agents', LONG, async () => {
    await deploy({ vrrp: toInstance(PAIR, { notify: { ...notify, retries: 4 } }, ROUTED_VIP) });
    const topology = JSON.parse(await readFile(join(folder, 'topology.yaml'), 'utf8'));
    topology.vrrp.web.notify.env.SECOND = `\${env:API_TOKEN}`;
    await writeFile(join(folder, 'topology.yaml'), JSON.stringify(topology));
    const saved = join(folder, 'plan.json');
    const commands = [
      ['plan', '--diff', '--out', saved],
      ['plan', '--json'],
      ['history'],
      ['history', '--json'],
      ['history', 'show', '1'],
      ['events', '--since', '1h'],
      ['status', '--json'],
      ['doctor', '--json'],
    ];
    const outputs = [];
    for (const command of commands) {
      const { exitCode, output } = await cli(...command);
      expect(exitCode, output).not.toBe(5);
      outputs.push(output);
    }
    const texts = [...outputs, await readFile(saved, 'utf8'), ...(await onAll('journalctl -o cat'))];
    expect(texts.join()).toMatch(/SECOND.*refused Bearer \*\*\*/s);
    expect(texts.filter((text) => text.includes(TOKEN))).toEqual([]);
    const [files] = await onAll(
      `grep -rls ${TOKEN} /var/lib /var/log /etc /run --exclude-dir=journal -D skip | xargs stat -c '%a %n'`,
    );
    console.log(files);
    expect(files.split('\n').filter((line) => !/^600 \/var\/lib\/lvs-agent\/(config|last-good)/.test(line))).toEqual(
      [],
    );
  });
});

describe('Unbound on an announced VIP', () => {
  const QUERY = `const ask = () => {
  const resolver = new dns.promises.Resolver({ timeout: 2000, tries: 1 });
  resolver.setServers(['${DNS_VIP}']);
  return resolver.resolveTxt('who.test').catch(() => 'none');
};
Promise.all(Array.from({ length: 40 }, ask)).then((all) => console.log([...new Set(all.flat(2))].sort().join()))`;
  const askAll = () => run(lab(), 'client', [process.execPath, '-e', QUERY]);

  it('has a route only while it runs', LONG, async () => {
    printEventsOnFailure();
    await destroy();
    for (const host of DIRECTORS) {
      const config = `server:\n  interface: ${DNS_VIP}\n  ip-freebind: yes\n  access-control: 10.77.0.0/16 allow\n  local-zone: "." static\n  local-data: 'who.test. TXT "${host}"'\n`;
      await install(host, '/etc/unbound/unbound.conf', config);
    }
    await onAll('systemctl start unbound', DIRECTORS);
    const announce = { dns: { vips: [DNS_VIP], track: { processes: ['unbound'] } } };
    const peers = { router: { address: getAddress('client', 'front'), asn: 64_512 } };
    await deploy({ bgp: { asn: 64_513, peers, announce } }, DIRECTORS, {});
    const expectServers = async (names, action) => {
      const startedMs = performance.now();
      await action();
      await waitForNextHops(lab(), names, DNS_VIP);
      console.log(`routes to ${names} after ${Math.round(performance.now() - startedMs)} ms`);
    };
    await expectServers(DIRECTORS, () => {});
    expect((await askAll()).trim()).toBe('lb1,lb2,lb3');
    await expectServers(['lb1', 'lb3'], () => sh(lab(), 'lb2', 'touch /run/broken; systemctl kill -s KILL unbound'));
    expect((await askAll()).trim()).toBe('lb1,lb3');
    await waitForAlarms(/^lb2: process unbound is down/);
    await expectServers(DIRECTORS, () =>
      sh(lab(), 'lb2', 'rm /run/broken; systemctl reset-failed unbound; systemctl start unbound'),
    );
    expect((await askAll()).trim()).toBe('lb1,lb2,lb3');
  });
});
