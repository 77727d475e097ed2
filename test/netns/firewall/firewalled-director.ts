/**
 * A director in its own namespaces, with firewalld, ufw, iptables and nft. Its neighbours are two more network
 * namespaces: `front` has the other director and the clients, and `back` has a NAT realserver.
 */
import { readFileSync } from 'node:fs';
import { execa } from 'execa';
import { firewallFact } from '../../../src/controller/host/facts/firewall.ts';
import { firewallSupportFact } from '../../../src/controller/host/facts/firewall-support.ts';
import { routingFact } from '../../../src/controller/host/facts/route-lookup.ts';
import { freshFacts } from '../../controller/host/operations/host-facts-fixture.ts';
import { WITH_OWN_PROC } from '../../sandbox/sandbox.ts';
import { unpackFromSuite, unpackPackages } from '../../unpack-packages.ts';

const COMMAND_TIMEOUT_MS = 60_000;
const MAC = '02:00:00:00:00:11';

/** The neighbours know the director's MAC address, so that each kind of traffic is tested by itself. */
const SETUP_SCRIPT = `mount -t tmpfs none /run
mount -t tmpfs none /var/log
for name in usr etc; do
  mkdir -p /run/upper/$name /run/work/$name
  mount -t overlay none -o "lowerdir=\${2:+$2/$name:}$1/$name:/$name,upperdir=/run/upper/$name,workdir=/run/work/$name" /$name
done
for name in iptables ip6tables; do
  for part in '' -save -restore; do ln -sf xtables-nft-multi /usr/sbin/$name$part; done
done
mkdir -p /etc/ufw /run/dbus
cp -n /usr/share/ufw/ufw.conf /usr/share/ufw/iptables/*.rules /etc/ufw
chmod 640 /etc/ufw/*.rules
ip netns add front
ip netns add back
ip -batch - <<END
link set lo up
link add eth1 address ${MAC} type veth peer name eth1 netns front
link add eth2 type veth peer name eth2 netns back
link set eth1 up
link set eth2 up
address add 10.77.1.11/24 dev eth1
address add 10.77.1.100/32 dev eth1
address add 10.77.1.101/32 dev eth1
address add fd77:1::11/64 dev eth1 nodad
address add fd77:1::100/128 dev eth1 nodad
address add 224.0.0.81/32 dev eth1 autojoin
address add 224.0.0.18/32 dev eth1 autojoin
address add 10.77.2.11/24 dev eth2
route add default via 10.77.1.254
route add default via fd77:1::254
END
ip -n front -batch - <<END
link set lo up
link set eth1 up
address add 10.77.1.12/24 dev eth1
address add 10.77.1.254/24 dev eth1
address add 198.51.100.7/32 dev eth1
address add fd77:1::12/64 dev eth1 nodad
address add 2001:db8::7/128 dev eth1 nodad
neighbour add fd77:1::11 lladdr ${MAC} dev eth1
neighbour add fd77:1::100 lladdr ${MAC} dev eth1
route add 224.0.0.0/4 dev eth1
END
ip -n back -batch - <<END
link set eth2 up
address add 10.77.2.21/24 dev eth2
route add default via 10.77.2.11
END
echo 1 >/proc/sys/net/ipv4/ip_forward
# The kernel adds the local route of an IPv6 address later, in a work queue that all namespaces share.
timeout ${COMMAND_TIMEOUT_MS / 1000} sh -c 'until [ "$(ip -6 route show table local | grep -c "^local fd77:")" = 2 ]; do sleep 0.05; done'
echo ready
cat`;

const BUS_CONFIG = `<busconfig><type>system</type><listen>unix:path=/run/dbus/system_bus_socket</listen>
<policy context="default"><allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>`;

/** With --nofork, firewalld prints nothing when it is ready. */
export const START_FIREWALLD = `echo '${BUS_CONFIG}' >/run/bus.conf
[ -e /run/dbus/system_bus_socket ] || dbus-daemon --config-file=/run/bus.conf --fork
firewalld --nofork >/run/firewalld.log 2>&1 &
echo $! >/run/firewalld-test.pid
for _ in $(seq 100); do firewall-cmd --state >/dev/null 2>&1 && exit; sleep 0.2; done
cat /run/firewalld.log >&2; exit 1`;

export const STOP_FIREWALLD = `read -r pid </run/firewalld-test.pid
kill "$pid"
while firewall-cmd --state >/dev/null 2>&1 || nft list table inet firewalld >/dev/null 2>&1; do sleep 0.1; done`;

export type FirewalledDirector = Awaited<ReturnType<typeof startFirewalledDirector>>;

/** Everything in the namespaces ends with `stop`, or when this process dies. */
export async function startFirewalledDirector({ hasFirewalld2 = false } = {}) {
  const packages = await unpackPackages(['firewalld', 'ufw', 'iptables']);
  const newer = hasFirewalld2 ? await unpackFromSuite('trixie', 'firewalld', 'python3-firewall') : '';
  const env = { PATH: '/usr/sbin:/usr/bin', LC_ALL: 'C.UTF-8', PYTHONPYCACHEPREFIX: `${packages}/python-cache` };
  // With an inherited PYTHONDONTWRITEBYTECODE, each firewall-cmd would compile all its modules again.
  const run = execa({ env, extendEnv: false });
  const flags = ['--net', '--mount', '--pid', '--fork', '--kill-child', WITH_OWN_PROC];
  const holder = run('unshare', [...flags, 'sh', '-euc', SETUP_SCRIPT, 'sh', packages, newer], { reject: false });
  const ready = new Promise((resolve) => holder.stdout.once('data', () => resolve(null)));
  const failure = await Promise.race([ready, holder]);
  if (failure !== null) throw new Error(`cannot set up the director: ${failure.stderr}`);
  const pid = readFileSync(`/proc/${holder.pid}/task/${holder.pid}/children`, 'utf8').trim();

  async function sh(script: string, flags = '-ec', timeout = COMMAND_TIMEOUT_MS) {
    const args = ['--target', pid, '--net', '--mount', '--pid', 'sh', flags, script];
    return (await run('nsenter', args, { timeout })).stdout;
  }

  async function readFacts(more = {}) {
    const { firewall } = firewallFact.parse(await sh(firewallFact.script(['filter']), '-c'));
    const { addresses } = routingFact.parse(await sh(routingFact.script(null), '-c'));
    const firewallSupport = firewallSupportFact.parse(await sh(firewallSupportFact.script({ isDirector: true }), '-c'));
    const facts = freshFacts({ firewall, firewallSupport, ...more });
    return { ...facts, network: { ...facts.network, addresses } };
  }

  async function stop() {
    holder.stdin.end();
    await holder;
  }

  return { sh, readFacts, stop };
}
