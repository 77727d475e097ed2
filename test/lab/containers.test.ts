/** Tests realservers whose application runs in a container with a published port, and the verdict on handshakes. */
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { reboot } from '../../vm-lab/faults.ts';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { buildContainerScript, buildDockerRules, buildPodmanIptablesRules } from '../published-ports.ts';
import { eventually } from '../wait.ts';
import { lvsctl, sh, situationPath } from './cluster-commands.ts';
import { enableFarClients, startFarRequests } from './far-client.ts';
import { labForTests } from './lab-for-tests.ts';
import { requireSuccess } from './layout-commands.ts';
import { expectVerifiedUnderLoad, waitForEndOfHandOver } from './repeated-verification.ts';

const lab = labForTests();
const TOPOLOGY = situationPath('data-path/containers');
const [DR, NAT] = ['http://10.77.1.130/', 'http://10.77.1.131/'];
/** What the kernel gives a host with more than 1 GB. A lab machine gets 2,048 entries, enough for 17 connections/s. */
const SIZE_CONNTRACK = 'sysctl -qw net.netfilter.nf_conntrack_max=65536';

/** The unit has Docker's name and order, and refuses to start before the host has the address that it publishes. */
function startContainer(machine: Machine, rules: string, address: string) {
  const server = `import http.server as h
class Page(h.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    def do_GET(self):
        self.send_response(200); self.send_header("Content-Length", "9"); self.end_headers(); self.wfile.write(b"container")
    def log_message(*_): pass
h.ThreadingHTTPServer.request_queue_size = 128
h.ThreadingHTTPServer(("", 8080), Page).serve_forever()`;
  return sh(
    lab(),
    machine,
    `systemctl disable --quiet --now nginx
cat >/etc/container.sh <<'SCRIPT'
set -e
ip -o address | grep -qF ' ${address}/'
${buildContainerScript()}
${rules}
${SIZE_CONNTRACK}
exec ip netns exec app python3 -c '${server}'
SCRIPT
printf '%s\\n' '[Unit]' After=network.target '[Service]' 'ExecStart=/bin/sh /etc/container.sh' '[Install]' WantedBy=multi-user.target >/etc/systemd/system/docker.service
systemctl enable --quiet --now docker && sync`,
  );
}

const request = (url: string) => startFarRequests(lab(), url, { count: 12, intervalMs: 50, timeoutMs: 1_500 }).report;
const doctor = () => lvsctl(lab(), ['doctor', TOPOLOGY]);

function expectContainersToServe() {
  const listClients = (machine: Machine) => sh(lab(), machine, 'conntrack -L --reply-src 172.17.0.2 2>/dev/null');
  const observe = async () => {
    const reports = await Promise.all([request(DR), request(NAT)]);
    const clients = await Promise.all((['web1', 'web2', 'web3'] as const).map(listClients));
    return {
      failed: reports.map(({ failed }) => failed),
      isReached: clients.map((text) => text.includes('src=198.51.100.')),
    };
  };
  return expect.poll(observe, { timeout: 60_000 }).toEqual({ failed: [0, 0], isReached: [true, true, true] });
}

async function inject(machine: Machine, fault: string, repair: string) {
  onTestFinished(async () => void (await sh(lab(), machine, repair)));
  await sh(lab(), machine, fault);
}

beforeAll(async () => {
  await enableFarClients(lab());
  requireSuccess(await lvsctl(lab(), ['apply', TOPOLOGY, '--yes']));
  await waitForEndOfHandOver(lab(), TOPOLOGY);
});

it('a realserver without NAT rules gets no firewall rule, and doctor shows a tick', async () => {
  expect(await sh(lab(), 'web3', 'cat /proc/net/ip_tables_names 2>/dev/null; ip rule')).not.toMatch(/mangle|fwmark/);
  const { stdout } = await eventually(doctor, (result) => result.stdout.includes('✓'), 30_000);
  expect(stdout).toBe('✓ no problems found in paths');
});

it('containers that start after the apply serve clients on other networks, in NAT and DR', async () => {
  await Promise.all([
    startContainer('web1', buildDockerRules('iptables-legacy'), '10.77.1.130'),
    startContainer('web2', buildPodmanIptablesRules('iptables-legacy'), '10.77.1.130'),
    startContainer('web3', buildDockerRules('iptables-legacy'), '10.77.2.23'),
  ]);
  await expectContainersToServe();
  // This client is on a network of web3, so an answer by the main table would go straight to it.
  expect((await startRequests(lab(), NAT, { count: 5, timeoutMs: 2_000, freshSource: true }).report).causes).toEqual(
    {},
  );
  await expectVerifiedUnderLoad(lab(), TOPOLOGY, [DR, NAT]);
  expect(requireSuccess(await lvsctl(lab(), ['plan', TOPOLOGY]))).not.toMatch(/^\s+[+~-] /m);
});

it.each([
  ['policy rule', 'ip rule del priority 19543'],
  ['firewall rules', 'iptables-legacy -t mangle -F'],
])('without the %s, doctor names the return path, and apply repairs it', async (_, fault) => {
  // The watcher would restore the rules at the next event of the container's bridge.
  await sh(lab(), 'web3', `systemctl stop lvs-routes && ${fault}`);
  expect((await request(NAT)).succeeded).toBe(0);
  const { exitCode, stdout } = await doctor();
  console.log(stdout);
  expect(stdout).toMatch(/^✗ answer: the return path of web3 is broken: .*172\.17\.0\.2:8080/m);
  expect(exitCode).toBe(2);
  expect(requireSuccess(await lvsctl(lab(), ['apply', TOPOLOGY, '--yes']))).toContain('published ports');
  expect((await request(NAT)).causes).toEqual({});
});

it('the containers serve clients after a reboot', async () => {
  await Promise.all((['web1', 'web2', 'web3'] as const).map((machine) => reboot(lab(), machine)));
  await expectContainersToServe();
  await eventually(doctor, ({ exitCode }) => exitCode === 0, 30_000);
});

it('handshakes that all fail are a problem, even if every route looks right', async () => {
  const rule = 'FORWARD -d 198.51.100.0/24 -j DROP';
  await inject('web3', `iptables-legacy -I ${rule}`, `iptables-legacy -D ${rule}`);
  const load = startFarRequests(lab(), NAT, { intervalMs: 100, timeoutMs: 900 });
  onTestFinished(async () => void (await load.stop()));
  await load.until(({ failed }) => failed > 90, 30_000);
  const applied = await lvsctl(lab(), ['apply', TOPOLOGY, '--yes']);
  expect([applied.exitCode, applied.stderr]).toEqual([2, expect.stringContaining('and none completed')]);
  // The test connection of the first run gets an answer, and must not count as a served client.
  await doctor();
  const { exitCode, stdout } = await doctor();
  console.log(stdout);
  expect([exitCode, stdout]).toEqual([
    2,
    expect.stringMatching(/^✗ answer: \d+ recent TCP handshakes .* none completed/m),
  ]);
});

it('a SYN flood beside served clients is a warning, and the last line counts it', async () => {
  const rule = 'FORWARD -d 198.51.100.251 -j DROP';
  await inject('web3', `iptables-legacy -I ${rule}`, `iptables-legacy -D ${rule}`);
  const ports = { first: 10_000, count: 50_000 };
  const flood = startRequests(lab(), NAT, {
    from: '198.51.100.251',
    ports,
    intervalMs: 5,
    timeoutMs: 200,
    count: 6_000,
  });
  const clients = startFarRequests(lab(), NAT, { intervalMs: 1_000, timeoutMs: 4_000 });
  onTestFinished(async () => void (await Promise.all([flood.stop(), clients.stop()])));
  await flood.until(({ failed }) => failed > 4_000, 60_000);
  const { exitCode, stdout } = await doctor();
  console.log(stdout);
  expect([exitCode, stdout]).toEqual([0, expect.stringContaining('or this is a SYN flood')]);
  expect(stdout.split('\n').at(-1)).toMatch(/^no problems found in paths, but \d+ warnings?$/);
});

it('doctor names a realserver whose conntrack table is nearly full', async () => {
  await sh(lab(), 'web3', 'conntrack -F');
  await startFarRequests(lab(), NAT, { count: 600, intervalMs: 40, timeoutMs: 5_000 }).report;
  // Some entries stay free, because a full table drops SSH too.
  const limit = '$(($(conntrack -C) + 80))';
  await inject('web3', `sysctl -qw net.netfilter.nf_conntrack_max=${limit}`, SIZE_CONNTRACK);
  const { exitCode, stdout } = await doctor();
  console.log(stdout);
  expect([exitCode, stdout]).toEqual([2, expect.stringContaining('the conntrack table on web3 is nearly full')]);
});

it('destroy removes the rules for published ports, and keeps those of the container', async () => {
  requireSuccess(await lvsctl(lab(), ['destroy', TOPOLOGY, '--yes']));
  const rules = await sh(lab(), 'web3', 'iptables-legacy-save; ip rule');
  expect(rules).toContain('-j DNAT');
  expect(rules).not.toMatch(/LVS|19542/);
});
