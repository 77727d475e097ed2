/** Tests the faults with which clients fail while every state looks right and every check passes. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import type { Finding } from '../../src/model/finding.ts';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { eventually } from '../wait.ts';
import { lvsctl, sh, situationPath } from './cluster-commands.ts';
import { enableFarClients, startFarRequests } from './far-client.ts';
import { labForTests } from './lab-for-tests.ts';
import { buildUdpEchoScript } from './scheduler-setup.ts';

const lab = labForTests();
const TOPOLOGY = situationPath('data-path/all-modes');
const URL = 'http://10.77.1.100/';
/** The machines never get an IPv6 default route. */
const NO_DEFAULT_ROUTE = ['path.no_off_segment_route lb1', 'path.no_off_segment_route lb2'];

async function run(...args: string[]) {
  const { exitCode, stdout, stderr } = await lvsctl(lab(), args);
  return { exitCode, text: `${stdout}\n${stderr}` };
}

async function runDoctor(topology = TOPOLOGY) {
  const { exitCode, stdout, stderr } = await lvsctl(lab(), ['doctor', topology, '--json']);
  if (stdout === '') throw new Error(stderr);
  const { findings, verification = [] } = JSON.parse(stdout);
  const problems = findings.filter(({ severity }: { severity: string }) => severity === 'problem');
  const codes = verification.map(({ code, director, realserver }: Finding) =>
    `${code} ${director} ${realserver ?? ''}`.trim(),
  );
  return { exitCode, problems: problems.map(({ what }: { what: string }) => what), codes, text: stdout };
}

/** Breaks a machine until the end of the test. */
async function inject(machine: Machine, fault: string, repair: string) {
  onTestFinished(async () => void (await sh(lab(), machine, repair)));
  await sh(lab(), machine, fault);
}

const listLeftovers = (director: Machine) =>
  sh(
    lab(),
    director,
    "ipvsadm -Sn | grep '^-A' | sort; grep . /proc/sys/net/ipv4/conf/*/accept_local /proc/sys/net/ipv4/conf/*/rp_filter",
  );

beforeAll(async () => {
  await sh(lab(), 'web3', buildUdpEchoScript('10.77.2.23', [9000]));
  const { exitCode, text } = await run('apply', TOPOLOGY, '--yes');
  expect(exitCode, text).toBe(0);
});

it('a cluster without default routes is healthy, and only its off-segment paths are not verified', async () => {
  const { codes, text } = await eventually(runDoctor, ({ exitCode }) => exitCode === 0, 30_000);
  expect([...new Set(codes)], text).toEqual(NO_DEFAULT_ROUTE);
});

it('a healthy cluster passes again and again under load, and the probes leave nothing behind', async () => {
  await enableFarClients(lab());
  // An apply would limit the segment size on the new route of the TUN realserver.
  await sh(lab(), 'web1', 'ip route change default via 10.77.1.254 advmss 1440');
  await inject('lb1', 'sysctl -qw net.ipv4.conf.eth1.rp_filter=1', 'sysctl -qw net.ipv4.conf.eth1.rp_filter=2');
  const before = await Promise.all([listLeftovers('lb1'), listLeftovers('lb2')]);
  const load = startFarRequests(lab(), URL, { intervalMs: 50, timeoutMs: 3_000 });
  for (let round = 0; round < 3; round++) {
    const { exitCode, codes, text } = await runDoctor();
    expect({ exitCode, codes }, text).toEqual({ exitCode: 0, codes: NO_DEFAULT_ROUTE });
  }
  expect((await load.stop()).causes).toEqual({});
  expect(await Promise.all([listLeftovers('lb1'), listLeftovers('lb2')])).toEqual(before);
});

it('plan and doctor name the rule of a container with a published port, and plan names kube-proxy', async () => {
  const rule = 'PREROUTING -p tcp --dport 80 -m addrtype --dst-type LOCAL -j DNAT --to 10.77.1.23:8080';
  await inject('lb1', `iptables-legacy -t nat -A ${rule}`, `iptables-legacy -t nat -D ${rule}`);
  await inject(
    'lb2',
    'ip link add kube-ipvs0 type dummy || ip link add kube-ipvs0 link eth2 type macvlan',
    'ip link del kube-ipvs0',
  );
  const [plan, doctor] = await Promise.all([run('plan', TOPOLOGY), runDoctor()]);
  expect(plan.text).toContain('-j DNAT --to-destination 10.77.1.23:8080');
  expect(plan.text).toContain('excludeCIDRs');
  expect(doctor.exitCode).toBe(2);
  expect(doctor.problems, doctor.text).toContainEqual(expect.stringMatching(/^on lb1, .*10\.77\.1\.100:80 .*-j DNAT/));
});

it('plan and doctor name a default route through a director, which fails only far clients', async () => {
  await inject('web2', 'ip route replace default via 10.77.1.11', 'ip route replace default via 10.77.1.254');
  const { causes } = await startFarRequests(lab(), URL, { count: 12, timeoutMs: 1_000 }).report;
  expect(causes).not.toEqual({});
  const [plan, doctor] = await Promise.all([run('plan', TOPOLOGY), runDoctor()]);
  expect(plan.text).toContain('the route via 10.77.1.11');
  expect(doctor.exitCode).toBe(2);
  expect(doctor.codes, doctor.text).toEqual(
    expect.arrayContaining(['path.answer_dropped lb1 web2', 'path.answer_dropped lb2 web2']),
  );
});

it('doctor finds an application that does not listen on the VIP, a broken tunnel and a full disk', async () => {
  const rebind = (from: string, to: string) =>
    `sed -i 's/listen ${from} /listen ${to} /' /etc/nginx/conf.d/lab.conf; systemctl restart nginx`;
  await inject('web2', rebind('80', '10.77.1.22:80'), rebind('10.77.1.22:80', '80'));
  await inject('web1', 'iptables-legacy -I INPUT -p 4 -j DROP', 'iptables-legacy -D INPUT -p 4 -j DROP');
  await inject('lb2', 'fallocate -l 8G /fill || :', 'rm -f /fill');
  const { problems, codes, text } = await eventually(
    runDoctor,
    (found) => found.codes.includes('path.probe_failed lb1 web2'),
    30_000,
  );
  expect(problems, text).toEqual(
    expect.arrayContaining([
      expect.stringContaining('nothing is listening on 10.77.1.100 port 80 on web2'),
      expect.stringContaining('the disk of lb2 is full'),
    ]),
  );
  expect(codes, text).toEqual(expect.arrayContaining(['path.probe_failed lb1 web1', 'path.probe_failed lb2 web1']));
});

it('plan warns of a mistyped RIP that belongs to another web server, and apply stops', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-data-path-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const mistyped = join(folder, 'topology.yaml');
  await writeFile(mistyped, (await readFile(TOPOLOGY, 'utf8')).replace('rip: 10.77.1.22', 'rip: 10.77.1.23'));
  expect((await run('plan', mistyped)).text).toContain('does not have the address 10.77.1.23');
  const { exitCode, text } = await run('apply', mistyped, '--yes');
  expect(text).toContain('web2 does not have the address 10.77.1.23, so the request may have gone to another host');
  expect(exitCode, text).toBe(3);
  expect((await startFarRequests(lab(), URL, { count: 12, timeoutMs: 2_000 }).report).causes).toEqual({});
});
