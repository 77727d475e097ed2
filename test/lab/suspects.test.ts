/** Tests on real kernels that a wrong suspicion harms no client, and that slow start works at weight 1. */
import { createInterface } from 'node:readline';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { buildClientPrefix } from '../../vm-lab/namespace.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { sh } from './cluster-commands.ts';
import { front, HOSTS, LONG, setUpCluster, VIP } from './databases/steps.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const { expectExit, deploy, install, printEventsOnFailure } = setUpCluster(lab);
const DIRECTORS = ['lb1', 'lb2'];
const VIPS = { careful: VIP, plain: '10.77.1.101' };
const RECEIVER = `require('node:http').createServer(async (request, response) => {
  console.log(await require('node:stream/consumers').text(request));
  response.end();
}).listen(8099, '10.77.1.254');`;

const alerts = [];
const receiver = new AbortController();
beforeAll(() => {
  const [file, ...prefix] = buildClientPrefix(lab().namespace);
  const options = { cancelSignal: receiver.signal, reject: false, timeout: 3_600_000 };
  const { stdout } = execa(file, [...prefix, process.execPath, '-e', RECEIVER], options);
  createInterface({ input: stdout }).on('line', (line) => line !== '' && alerts.push(line));
});
afterAll(() => receiver.abort());

/** Both services have the timing of `lvsctl init` and the default scheduler. Only `careful` has suspects. */
function deployBoth(more = {}, check = { http: '/' }) {
  const toService = (name, suspect) => ({ listen: `${VIPS[name]}:80`, mode: 'dr', checks: [{ ...check, suspect }] });
  return deploy({
    vrrp: { public: { vrid: 51, vips: Object.values(VIPS), prefer: DIRECTORS } },
    alerts: { webhook: { url: 'http://10.77.1.254:8099/' } },
    check_defaults: { interval: '1s' },
    services: { careful: { ...toService('careful', true), ...more }, plain: toService('plain', false) },
  });
}

const onEach = (hosts, script) => Promise.all(hosts.map((host) => sh(lab(), host, script)));
const readState = async () =>
  JSON.parse(await sh(lab(), 'lb1', 'curl -s --unix-socket /run/lvs-agent/control.sock http://localhost/v1/state'));
const readPolicy = async () => (await readState()).policies.find(({ name }) => name === 'careful');
const countSuspicions = async () => (await readPolicy()).suspects?.count ?? 0;

async function expectNoHarm(label, durationMs) {
  const [before, alertsBefore] = [await countSuspicions(), alerts.length];
  const url = `http://${VIP}/`;
  const held = startLongLivedConnections(lab(), url, { connections: 9, freshSource: true });
  const plan = { intervalMs: 50, timeoutMs: 5_000, durationMs, freshSource: true };
  const { failed, sent } = await startRequests(lab(), url, plan).report;
  const cut = (await held.stop()).held.filter((connection) => connection.cut !== undefined);
  const suspicions = (await countSuspicions()) - before;
  const [careful, plain] = Object.keys(VIPS).map(
    (name) => alerts.slice(alertsBefore).filter((alert) => alert.includes(name)).length,
  );
  console.log(
    `${label}: ${failed} of ${sent} requests failed, ${suspicions} suspicions, alerts ${careful} with the key and ${plain} without`,
  );
  expect({ failed, cut }).toEqual({ failed: 0, cut: [] });
  expect(suspicions).toBeGreaterThan(0);
  expect(careful).toBeLessThanOrEqual(plain);
}

describe('suspects', () => {
  beforeAll(() => deployBoth(), LONG.timeout);

  it("fail no request while 2% of the probes' packets are lost", LONG, async () => {
    printEventsOnFailure();
    // With DR, the packets of clients have the VIP in place of a realserver's address.
    const lose = '-p tcp -m statistic --mode random --probability 0.02 -j DROP';
    const rules = HOSTS.flatMap((host) => [
      `PREROUTING -s ${front(host)} ${lose}`,
      `POSTROUTING -d ${front(host)} ${lose}`,
    ]);
    await onEach(DIRECTORS, rules.map((rule) => `iptables-legacy -t mangle -A ${rule}`).join('\n'));
    try {
      await expectNoHarm('loss', 75_000);
    } finally {
      await onEach(DIRECTORS, rules.map((rule) => `iptables-legacy -t mangle -D ${rule}`).join('\n'));
    }
  });

  it('fail no request while every realserver is slow', LONG, async () => {
    printEventsOnFailure();
    const signal = (name) => `kill -${name} $(pidof nginx)`;
    const stutter = `while :; do ${signal('STOP')}; sleep 1.3; ${signal('CONT')}; sleep 0.3; done\n`;
    for (const host of HOSTS) await install(host, '/run/stutter', stutter);
    await onEach(HOSTS, 'systemd-run --quiet --unit stutter -p RuntimeMaxSec=400 sh /run/stutter');
    try {
      await expectNoHarm('slow', 25_000);
    } finally {
      await onEach(HOSTS, `systemctl stop stutter; ${signal('CONT')}`);
    }
  });

  it('do not hide a failure from the alerts', LONG, async () => {
    const before = alerts.length;
    await sh(lab(), 'web3', 'systemctl stop nginx');
    try {
      await eventually(
        async () => alerts.slice(before).join(),
        (text) => text.includes('web3') && text.includes('careful'),
        60_000,
      );
    } finally {
      await sh(lab(), 'web3', 'systemctl start nginx');
    }
  });
});

describe('slow start at weight 1', () => {
  const open = async (connections) => {
    const traffic = startLongLivedConnections(lab(), `http://${VIP}/`, { connections, freshSource: true });
    const { held } = await traffic.until(
      (report) => report.held.filter(({ server }) => server).length === connections,
      60_000,
    );
    return { traffic, onWeb3: held.filter(({ server }) => server === 'web3').length };
  };

  it.each(['wlc', 'wrr'])('protects a realserver that returns to a busy pool with %s', LONG, async (scheduler) => {
    await deployBoth({ scheduler, slow_start: '30s' });
    await expectExit(0, 'drain', 'web3', '--yes');
    const busy = await open(100);
    await sh(lab(), 'lb1', 'lvs-agent ctl undrain web3');
    const next = await open(50);
    const { ipvs, policies } = await readState();
    await Promise.all([busy.traffic.stop(), next.traffic.stop()]);
    console.log(`${scheduler}: web3 got ${next.onWeb3} of the next 50 connections`);
    expect(next.onWeb3).toBeLessThanOrEqual(12);
    expect(ipvs.services.flatMap(({ destinations }) => destinations.map(({ weight }) => weight))).toEqual([
      1, 1, 1, 1, 1, 1,
    ]);
    expect(policies[0]).toMatchObject({ quorum: { alive: 3 }, rising: [{ realserver: 'web3', weight: 1 }] });
    const full = scheduler === 'wlc' ? 1_000 : 10;
    await eventually(
      () => sh(lab(), 'lb1', `ipvsadm -Ln -t ${VIP}:80`),
      (table) => new RegExp(`${front('web3')}:80 +Route +${full} `).test(table),
      // With wlc, the weight stays lower until the others' closed connections have expired.
      200_000,
    );
    await expectExit(0, 'doctor');
  });

  it('gives a rising share of short connections with each scheduler that claims it', LONG, async () => {
    const hashing = (name) => ({
      scheduler: { name, flags: ['port'] },
      realservers: HOSTS.map((host) => ({ name: host, weight: 30 })),
    });
    const kinds = {
      default: {},
      wrr: { scheduler: 'wrr' },
      sh: hashing('sh'),
      mh: hashing('mh'),
    };
    const names = Object.keys(kinds);
    const vips = names.map((_name, index) => `10.77.1.${100 + index}`);
    const toService = (name, index) => [
      name,
      { listen: `${vips[index]}:80`, mode: 'dr', slow_start: '60s', ...kinds[name] },
    ];
    await deploy({
      vrrp: { public: { vrid: 51, vips, prefer: DIRECTORS } },
      services: Object.fromEntries(names.map(toService)),
    });
    await expectExit(0, 'drain', 'web3', '--yes');
    await eventually(readState, ({ policies }) => policies.every(({ rising }) => rising.length === 0), 90_000);
    /** Returns the percentage of the requests that web3 answers in each service. */
    const measure = (durationMs) =>
      Promise.all(
        vips.map(async (vip) => {
          const plan = { intervalMs: 50, timeoutMs: 5_000, durationMs, freshSource: true };
          const { servers, sent, failed } = await startRequests(lab(), `http://${vip}/`, plan).report;
          expect(failed).toBe(0);
          return Math.round((100 * (servers.web3?.count ?? 0)) / sent);
        }),
      );
    await measure(30_000);
    await sh(lab(), 'lb1', 'lvs-agent ctl undrain web3');
    const periods = [await measure(20_000), await measure(20_000), await measure(20_000), await measure(20_000)];
    for (const [index, name] of names.entries()) {
      const [first, second, third, after] = periods.map((shares) => shares[index]);
      const text = `${name}: web3 got ${first}%, ${second}%, ${third}% and then ${after}%`;
      console.log(text);
      expect
        .soft([first < 15, first < second, second < 30, third > 20, after > 24 && after < 43], text)
        .not.toContain(false);
    }
  });
});

it("a check trusts a CA that is added to the system's bundle, without a restart", LONG, async () => {
  const issue = (name) => `cd /run; key='-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes'
openssl req -x509 $key -days 30 -keyout ${name}.key -out ${name}.crt -subj /CN=${name} 2>/dev/null
openssl req -x509 $key -days 30 -CA ${name}.crt -CAkey ${name}.key -subj /CN=shop.example \\
  -addext subjectAltName=DNS:shop.example -keyout /etc/nginx/lab.key -out /etc/nginx/lab.crt 2>/dev/null
systemctl restart nginx; cat ${name}.crt`;
  const trust = (pem) =>
    onEach(DIRECTORS, `mkdir -p /etc/ssl/certs; echo '${pem}' >>/etc/ssl/certs/ca-certificates.crt`);
  const waitForWeb3 = (verdict) =>
    eventually(
      async () => (await readState()).checks.find(({ realserver }) => realserver === 'web3').verdict,
      (found) => found === verdict,
      90_000,
    );
  for (const host of HOSTS) await trust(await sh(lab(), host, issue(`first-${host}`)));
  await deployBoth({}, { https: '/', port: 443, sni: 'shop.example' });
  const { startedAt } = await readState();
  const renewed = await sh(lab(), 'web3', issue('second'));
  await waitForWeb3('down');
  await trust(renewed);
  await waitForWeb3('up');
  expect((await readState()).startedAt).toBe(startedAt);
});
