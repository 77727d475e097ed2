/** Runs Debian's Docker and Podman with their default settings as realservers, on Debian 13's own kernel. */
// @module-tag alone
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../wait.ts';
import { sh, situationPath } from './cluster-commands.ts';
import { startFarRequests } from './far-client.ts';
import { labForTests } from './lab-for-tests.ts';
import { expectEmptyPlan, FAR_CLIENT, STOCK_TIMEOUT_MS, STOCK_URLS, succeed, writeVariant } from './stock-cluster.ts';

const MACHINES = ['lb1', 'web1', 'web2'] as const;
const lab = labForTests({ backend: 'qemu', machines: MACHINES });
const TOPOLOGY = situationPath('stock/containers');
const URLS = [STOCK_URLS.dr, STOCK_URLS.nat];

/** The page `who` prints the host and the client's address. The page `slow` ends when the file /release exists. */
const buildAndRun = (engine: string, host: string) => `set -e
mkdir -p /srv/image/bin /srv/image/www/cgi-bin && cd /srv/image
cp /bin/busybox bin/ && for name in sh httpd sleep touch; do ln -s busybox bin/$name; done
echo ${host} >www/index.html
printf '#!/bin/sh\\necho\\necho ${host} $REMOTE_ADDR\\n' >www/cgi-bin/who
printf '#!/bin/sh\\necho\\ntouch /held$$\\nuntil [ -e /release ]; do sleep 1; done\\necho ${host} complete\\n' >www/cgi-bin/slow
chmod +x www/cgi-bin/*
tar -c . | ${engine} import - localhost/app
${engine} run --detach --name app --stop-signal KILL --publish 80:8080 localhost/app httpd -f -p 0.0.0.0:8080 -h /www`;

const get = (url: string, seconds = 10) =>
  sh(lab(), 'client', `curl -s -m ${seconds} --interface ${FAR_CLIENT} ${url} || sleep 1`);

async function expectBothToServe() {
  for (const url of URLS) {
    const askTwice = async () => [await get(`${url}cgi-bin/who`), await get(`${url}cgi-bin/who`)].sort();
    await expect.poll(askTwice, { timeout: 180_000 }).toEqual([`web1 ${FAR_CLIENT}`, `web2 ${FAR_CLIENT}`]);
  }
}

beforeAll(async () => {
  await sh(lab(), 'client', 'ip address replace 198.51.100.1/24 dev lo');
  await Promise.all(
    MACHINES.map((machine) => sh(lab(), machine, 'ip route add default via 10.77.1.254; systemctl stop nginx')),
  );
  await sh(lab(), 'web1', 'systemctl start docker');
  await Promise.all([
    sh(lab(), 'web1', buildAndRun('docker', 'web1')),
    sh(lab(), 'web2', buildAndRun('podman', 'web2')),
  ]);
  console.log(await sh(lab(), 'web1', 'uname -r; docker --version; podman --version'));
}, STOCK_TIMEOUT_MS);

describe('containers', { timeout: STOCK_TIMEOUT_MS }, () => {
  it('serve clients on another network in DR and NAT, and see their addresses', async () => {
    console.log(await succeed(lab(), 'apply', TOPOLOGY, '--yes'));
    await expectBothToServe();
    await expectEmptyPlan(lab(), TOPOLOGY);
  });

  it.each([
    ['docker', 'web1'],
    ['podman', 'web2'],
  ] as const)('of %s are drained and restarted without a failed request', async (engine, host) => {
    const inContainer = (script: string) => sh(lab(), host, `${engine} exec app sh -c '${script}'`);
    const other = host === 'web1' ? 'web2' : 'web1';
    await succeed(lab(), 'drain', '-t', TOPOLOGY, other);
    const slow = URLS.map((url) => get(`${url}cgi-bin/slow`, 600));
    await eventually(
      () => inContainer('echo /held*'),
      (names) => names.split(' ').length === 2,
      60_000,
    );
    await succeed(lab(), 'undrain', '-t', TOPOLOGY, other);
    const loads = URLS.map((url) => startFarRequests(lab(), url, { intervalMs: 500, timeoutMs: 20_000 }));
    onTestFinished(async () => void (await Promise.all(loads.map((load) => load.stop()))));

    await succeed(lab(), 'drain', '-t', TOPOLOGY, host);
    for (const url of [...URLS, ...URLS]) expect(await get(url)).toBe(other);
    await expect(succeed(lab(), 'drain', '-t', TOPOLOGY, host, '--timeout', '15s')).rejects.toThrow(/connections/);
    await inContainer('touch /release');
    expect(await Promise.all(slow)).toEqual([`${host} complete`, `${host} complete`]);
    console.log(await succeed(lab(), 'drain', '-t', TOPOLOGY, host, '--wait'));
    await sh(lab(), host, `${engine} restart app`);
    await eventually(() => succeed(lab(), 'undrain', '-t', TOPOLOGY, host), Boolean, 120_000);
    for (const [index, load] of loads.entries()) {
      await eventually(
        () => get(URLS[index]),
        (answer) => answer === host,
        120_000,
      );
      const { causes, sent } = await load.stop();
      console.log(`${engine}, ${URLS[index]}: ${sent} requests, failures: ${JSON.stringify(causes)}`);
      expect(causes).toEqual({});
    }
    await expectBothToServe();
  });

  it('serve again without an apply after a restart that nobody has announced', async () => {
    await Promise.all([
      sh(lab(), 'web1', 'systemctl restart docker && docker start app'),
      sh(lab(), 'web2', 'podman stop app && podman start app'),
    ]);
    await expectBothToServe();
    await expectEmptyPlan(lab(), TOPOLOGY);
  });
});

// The kernel of User-Mode Linux lacks this scheduler. It is random, so it has no reference implementation.
it('twos prefers the higher weight, and skips a drained realserver', { timeout: STOCK_TIMEOUT_MS }, async () => {
  const realservers = '[{ name: web1, port: 80 }, { name: web2, port: 80, weight: 3 }]';
  const topology = writeVariant(
    TOPOLOGY,
    `  twos: { listen: 10.77.1.101:81, mode: nat, scheduler: twos, realservers: ${realservers} }\n`,
  );
  const countAnswers = async () => {
    const text = await sh(lab(), 'client', 'for i in $(seq 200); do curl -s -m 10 http://10.77.1.101:81/; done');
    return { web1: text.split('web1').length - 1, web2: text.split('web2').length - 1 };
  };
  await succeed(lab(), 'apply', topology, '--yes');
  expect(await sh(lab(), 'lb1', 'cat /proc/net/ip_vs')).toMatch(/^TCP .* twos/m);
  const { web1, web2 } = await countAnswers();
  expect(web1 + web2).toBe(200);
  expect(web1).toBeGreaterThan(0);
  expect(web2).toBeGreaterThan(web1);
  await succeed(lab(), 'drain', 'web2', '-t', topology);
  expect(await countAnswers()).toEqual({ web1: 200, web2: 0 });
});
