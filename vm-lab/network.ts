/**
 * Creates the lab's networks. Each network is a bridge in a separate network namespace named `fabric`, and each host is
 * attached to it with a veth pair. A VM's end of the pair has a name like `lb1-front`, and the VM accesses it through
 * an AF_PACKET socket. The bridge's end has a name like `lb1-front.p`. The lab's client is a network namespace, not a
 * VM, so it uses its end directly as ethN. A QEMU machine has a tap device instead of the pair, with the name of the
 * bridge's end.
 */
import {
  CLIENT_SOURCES,
  CLIENT_SOURCES6,
  getAddress,
  getAddress6,
  getInterfaceName,
  getMacAddress,
  getMtu,
  type Host,
  MACHINES,
  type Machine,
  NETWORKS,
  type Network,
} from './hosts-and-addresses.ts';
import type { Backend } from './lab-settings.ts';

/**
 * Returns the name of the bridge's end of a host's veth pair. Detaching this interface from the bridge disconnects the
 * host.
 */
export function getBridgePort(host: Host, network: Network): string {
  return `${host}-${network}.p`;
}

/** Returns the interface name of the machine's end of a veth pair. */
export function getMachineVeth(host: Host, network: Network): string {
  return `${host}-${network}`;
}

/**
 * Returns the sh script that creates the networks inside the lab. Offloads are disabled on both ends of each veth pair,
 * because frames would otherwise lack checksums and exceed the MTU. Multicast snooping is disabled so that VRRP
 * advertisements pass without an IGMP querier.
 */
export function buildNetworkScript(backend: Backend = 'uml', machines: readonly Machine[] = MACHINES): string {
  const bridges = NETWORKS.flatMap((network) => [
    `link add ${network} type bridge stp_state 0 forward_delay 0 mcast_snooping 0`,
    `link set ${network} up`,
  ]);
  const links = machines.flatMap((machine) =>
    NETWORKS.flatMap((network) => listLinkCommands(backend, machine, network)),
  );
  const bridgePorts = [...machines, 'client' as const].flatMap((host) =>
    NETWORKS.map((network) => `link set ${getBridgePort(host, network)} master ${network} up`),
  );
  const client = NETWORKS.flatMap((network) => [
    `link set ${getInterfaceName(network)} up`,
    `addr add ${getAddress('client', network)}/24 dev ${getInterfaceName(network)}`,
    `addr add ${getAddress6('client', network)}/64 dev ${getInterfaceName(network)} nodad`,
  ]);
  const sources = [
    ...CLIENT_SOURCES.map((address) => `addr add ${address}/32 dev ${getInterfaceName('front')}`),
    // Mark the extra client addresses as deprecated. Otherwise the kernel would prefer an extra address as the source
    // if that address shares a longer prefix with a VIP.
    ...CLIENT_SOURCES6.map(
      (address) => `addr add ${address}/128 dev ${getInterfaceName('front')} preferred_lft 0 nodad`,
    ),
  ];
  return `set -eu
ip netns exec fabric sh -c 'for f in /proc/sys/net/ipv6/conf/*/disable_ipv6; do [ ! -e "$f" ] || echo 1 > "$f"; done'
ip -n fabric -batch - <<END
${[...bridges, ...links].join('\n')}
END
ip -batch - <<END
${NETWORKS.map((network) => `link add ${getInterfaceName(network)} address ${getMacAddress('client', network)} mtu ${getMtu(network)} type veth peer name ${getBridgePort('client', network)} mtu ${getMtu(network)} netns fabric`).join('\n')}
${[...client, ...sources].join('\n')}
END
ip -n fabric -batch - <<END
${bridgePorts.join('\n')}
END
off='tx off gso off tso off gro off'
for i in ${NETWORKS.map(getInterfaceName).join(' ')}; do ethtool -K $i $off; done
ip netns exec fabric sh -c 'for i in /sys/class/net/*-*; do ethtool -K "\${i##*/}" '"$off"'; done'
`;
}

function listLinkCommands(backend: Backend, machine: Host, network: Network): string[] {
  const [veth, port, mtu] = [getMachineVeth(machine, network), getBridgePort(machine, network), getMtu(network)];
  if (backend === 'qemu') return [`tuntap add ${port} mode tap`, `link set ${port} mtu ${mtu}`];
  return [`link add ${veth} mtu ${mtu} type veth peer name ${port} mtu ${mtu}`, `link set ${veth} arp off up`];
}
