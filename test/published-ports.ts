/**
 * A container with a published port, as its host sees it: a network namespace behind a bridge, and the firewall rules
 * that Docker and Podman (netavark) describe in their manuals. The application listens on port 8080.
 */

/** @param name - of the namespace; `number` is the last part of its addresses */
export const buildContainerScript = (name = 'app', number = 2) => `sysctl -qw net.ipv4.ip_forward=1
[ -e /sys/class/net/ctr0 ] || ip link show ctr0 >/dev/null 2>&1 || {
  ip link add ctr0 type bridge; ip address add 172.17.0.1/24 dev ctr0; ip link set ctr0 up
}
ip netns add ${name}
ip link add veth-${name} type veth peer name eth0 netns ${name}
ip link set veth-${name} master ctr0 up
ip -n ${name} address add 172.17.0.${number}/24 dev eth0
ip -n ${name} link set eth0 up
ip -n ${name} route add default via 172.17.0.1`;

/** @param address - the only address on which the port is published */
export const buildDockerRules = (iptables: string, address = '') => `${iptables}-restore -w --noflush <<END
*nat
:DOCKER - [0:0]
-A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER
-A OUTPUT ! -d 127.0.0.0/8 -m addrtype --dst-type LOCAL -j DOCKER
-A POSTROUTING -s 172.17.0.0/24 ! -o ctr0 -j MASQUERADE
-A DOCKER -i ctr0 -j RETURN
-A DOCKER ${address && `-d ${address}`} ! -i ctr0 -p tcp --dport 80 -j DNAT --to-destination 172.17.0.2:8080
COMMIT
*filter
:FORWARD DROP [0:0]
-A FORWARD -o ctr0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A FORWARD -d 172.17.0.2 ! -i ctr0 -o ctr0 -p tcp --dport 8080 -j ACCEPT
-A FORWARD -i ctr0 -j ACCEPT
COMMIT
END`;

export const buildPodmanIptablesRules = (iptables: string) => `${iptables}-restore -w --noflush <<END
*nat
:NETAVARK-HOSTPORT-DNAT - [0:0]
:NETAVARK-HOSTPORT-SETMARK - [0:0]
:NETAVARK-DN-1 - [0:0]
-A PREROUTING -m addrtype --dst-type LOCAL -j NETAVARK-HOSTPORT-DNAT
-A OUTPUT -m addrtype --dst-type LOCAL -j NETAVARK-HOSTPORT-DNAT
-A POSTROUTING -m mark --mark 0x2000/0x2000 -j MASQUERADE
-A POSTROUTING -s 172.17.0.0/24 ! -d 172.17.0.0/24 -j MASQUERADE
-A NETAVARK-HOSTPORT-DNAT -p tcp --dport 80 -j NETAVARK-DN-1
-A NETAVARK-HOSTPORT-SETMARK -j MARK --set-xmark 0x2000/0x2000
-A NETAVARK-DN-1 -s 172.17.0.0/24 -p tcp --dport 80 -j NETAVARK-HOSTPORT-SETMARK
-A NETAVARK-DN-1 -p tcp --dport 80 -j DNAT --to-destination 172.17.0.2:8080
COMMIT
END`;

export const PODMAN_NFT_RULES = `nft -f - <<END
table inet netavark {
  chain setmark { meta mark set meta mark | 0x2000; }
  chain network_dnat {
    ip saddr 172.17.0.0/24 tcp dport 80 jump setmark
    tcp dport 80 dnat ip to 172.17.0.2:8080
  }
  chain hostport { tcp dport 80 jump network_dnat; }
  chain PREROUTING { type nat hook prerouting priority -100; fib daddr type local jump hostport; }
  chain POSTROUTING {
    type nat hook postrouting priority 100
    meta mark & 0x2000 == 0x2000 masquerade
    ip saddr 172.17.0.0/24 ip daddr != 172.17.0.0/24 masquerade
  }
}
END`;
