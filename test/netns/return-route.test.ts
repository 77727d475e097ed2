/** Tests the policy rules of a NAT realserver with the real kernel and iproute2, in a temporary network namespace. */
import { readFileSync } from 'node:fs';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { buildDesiredHosts } from '../../src/controller/host/desired/compute-desired-state.ts';
import { renderRealserverScript } from '../../src/controller/host/desired/realserver-boot-script.ts';
import { networkFact } from '../../src/controller/host/facts/network.ts';
import { addReturnRoute } from '../../src/controller/host/operations/nat-return-route.ts';
import { storedConfig } from '../agent/stored-config-fixture.ts';
import { freshFacts } from '../controller/host/operations/host-facts-fixture.ts';

const topology = readFileSync(new URL('../lab/situations/cluster/one-armed-nat.yaml', import.meta.url), 'utf8');
const web1 = buildDesiredHosts(storedConfig(topology).config).find(({ host }) => host === 'web1')!;
const { ports: _, ...allPorts } = web1.placed.returnRoute!;
/** What release 0.1.0 configured. */
const former = { ...web1.placed, returnRoute: { ...allPorts, direct: ['10.77.1.11', '10.77.1.12'] } };

const SETUP = `ip link set lo up; ip link add eth1 type veth peer name other; ip link set other up
ip addr add 10.77.1.21/24 dev eth1; ip link set eth1 up`;
const READ_FACTS = networkFact.script({ table: 19_542, destinations: [], interfaces: [], ipv6: true });
const boot = (placed) => `(set -- start; set +e\n${renderRealserverScript(placed, {})}\n)`;
const lookUp = (to, port) =>
  `case $(ip route get ${to} from 10.77.1.21 ipproto 6 sport ${port}) in *' via 10.77.1.100 '*) echo gateway ;; *) echo direct ;; esac`;

async function run(...scripts) {
  const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user'];
  // The PID namespace ends every background process together with the script.
  const namespaces = [...user, '--net', '--mount', '--pid', '--fork'];
  return (await execa('unshare', [...namespaces, 'sh', '-ec', [SETUP, ...scripts].join('\n')])).stdout;
}

function planCommands(printed, placed) {
  const outcome = addReturnRoute.decide(web1, freshFacts({ network: networkFact.parse(printed), placed }), {});
  return 'commands' in outcome ? outcome.commands.map(({ argv }) => argv.join(' ')) : [];
}

const withoutErrexit = (script) => `(set +e\n${script}\n)`;

it('sends only the replies of the service through the gateway', async () => {
  const lookups = [
    lookUp('10.77.1.254', 80), // a reply to a client
    lookUp('10.77.1.254', 22), // SSH
    lookUp('10.77.1.22', 40_000), // the realserver's own connection
    lookUp('10.77.1.22', 80), // a reply to the other realserver
    lookUp('10.77.1.12', 80), // a reply to a health check
  ];
  const routes = await run(boot(web1.placed), ...lookups);
  expect(routes.split('\n')).toEqual(['gateway', 'direct', 'direct', 'direct', 'direct']);
});

it('finds nothing to change after the boot script has run twice', async () => {
  const printed = await run(boot(web1.placed), boot(web1.placed), withoutErrexit(READ_FACTS));
  expect(planCommands(printed, web1.placed)).toEqual([]);
});

it('replaces the rule for all ports while replies keep using the gateway', async () => {
  const commands = planCommands(await run(boot(former), withoutErrexit(READ_FACTS)), former);
  const steps = commands.flatMap((command) => [command, lookUp('10.77.1.254', 80)]);
  const routes = await run(boot(former), lookUp('10.77.1.254', 22), ...steps, lookUp('10.77.1.254', 22));
  expect(routes.split('\n')).toEqual(['gateway', 'gateway', 'gateway', 'gateway', 'direct']);
});

it('uses the rule for all ports if ip cannot match ports', async () => {
  const oldIp = 'ip() { case "$*" in "rule help" | *" rule add "*sport*) return 255 ;; esac; command ip "$@"; }';
  expect(await run(oldIp, boot(web1.placed), lookUp('10.77.1.254', 80))).toBe('gateway');
  const printed = await run(oldIp, boot(web1.placed), withoutErrexit(READ_FACTS));
  expect(printed).toContain('from 10.77.1.21 lookup 19542');
  expect(planCommands(printed, web1.placed)).toEqual([]);
});

it('restores the return route and the segment size, but no unrelated sysctl, after a reconfiguration', async () => {
  // The tunnel's own set-up is left out, because this kernel may have no tunnel modules.
  const script = renderRealserverScript(
    { ...web1.placed, tunnel: true },
    { 'net.ipv4.tcp_fin_timeout': '7' },
  ).replaceAll(/^.*(modprobe|set tunl0).*$/gm, '');
  const reconfigure =
    'ip addr flush dev eth1; ip addr add 10.77.1.21/24 dev eth1; ip route add default via 10.77.1.254';
  const waitForRoutes = `timeout 20 sh -c 'until ip route show table 19542 2>/dev/null | grep -q 10.77.1.100 &&
    ip route show default | grep -q advmss; do sleep 0.05; done'`;
  const printed = await run(
    'mount -t sysfs sysfs /sys',
    `(set -- watch; set +e\n${script}\n) >/dev/null 2>&1 &`,
    reconfigure,
    waitForRoutes,
    reconfigure,
    waitForRoutes,
    lookUp('10.77.1.254', 80),
    'ip route show default',
    'cat /proc/sys/net/ipv4/tcp_fin_timeout',
  );
  expect(printed.split(/ *\n/)).toEqual(['gateway', 'default via 10.77.1.254 dev eth1 advmss 1440', '60']);
});
