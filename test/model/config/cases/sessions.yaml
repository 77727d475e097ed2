--- # sync without services
cluster: a
directors: { lb1: { dip: { eth0: 192.0.2.11 } }, lb2: { dip: { eth0: 192.0.2.12 } } }
vrrp: { lan: { vrid: 11, vips: [192.0.2.1/24], prefer: [lb1, lb2] } }
sync: { interface: eth0 }
#! 4:7: warning: sync: `sync` copies only the IPVS connections of services, and this topology has none (expected `conntrackd: true` under `sync`, which copies the state of a firewall or router; or no `sync` section)
--- # unicast sync with the keys of multicast, and without addresses
cluster: a
directors: { lb1: { dip: { eth0: 192.0.2.11 } }, lb2: { dip: { eth0: 192.0.2.12 } } }
vrrp: { lan: { vrid: 11, vips: [192.0.2.1], prefer: [lb1, lb2] } }
realservers: { web1: { rip: 192.0.2.21 } }
services: { a: { listen: 192.0.2.1:80, mode: dr } }
sync: { transport: unicast, interface: eth9, group: 224.0.0.82, unmanaged_peers: true }
#! 6:20: sync.transport: the directors do not all have an address of the same family on the sync interface (expected a `dip` on eth9 of each director that is not link-local, or another `sync.interface`)
#! 6:53: sync.group: unicast sync has no multicast group to choose (expected no `group`, or `transport: multicast`)
#! 6:82: sync.unmanaged_peers: only the directors of the topology take part in unicast sync (expected no `unmanaged_peers`, or `transport: multicast`)
--- # conntrackd in a cluster that it cannot serve
cluster: a
directors: { lb1: { dip: { eth0: 192.0.2.11 } }, lb2: { dip: { eth0: 192.0.2.12 } }, lb3: { dip: { eth0: 192.0.2.13 } } }
vrrp: { one: { vrid: 1, vips: [192.0.2.1], prefer: [lb1, lb2, lb3] }, two: { vrid: 2, vips: [192.0.2.2], prefer: [lb2, lb1, lb3] } }
realservers: { web1: { rip: 192.0.2.21 } }
services: { a: { listen: 192.0.2.1:80, mode: nat, source_nat: true } }
sync: { conntrackd: true, enabled: false }
#! 6:21: sync.conntrackd: conntrackd does not run with `enabled: false` (expected no `enabled` under `sync`)
#! 6:21: sync.conntrackd: conntrackd connects two directors, but the topology has 3 (expected two directors)
#! 6:21: sync.conntrackd: conntrackd copies from the MASTER to the BACKUP, so all VIPs must fail over together (expected one VRRP instance, or one sync group with all instances)
#! 6:21: sync.conntrackd: conntrackd would copy the connections of services too, and they would bypass IPVS after a failover (expected no `source_nat` in the services of this cluster, and no `ipvs.sysctl.conntrack`)
--- # masqueraded networks with invalid values
cluster: a
directors: { lb1: { dip: { eth0: 192.0.2.11 } } }
masquerade: [{ from: 10.0.0.1/24, to: false }, { from: lan }]
#! 3:22: masquerade[0].from: '10.0.0.1/24' is the address of a host; its network is 10.0.0.0/24 (expected a network such as 10.0.0.0/24)
#! 3:39: masquerade[0].to: false is not valid here (expected true or an IP address)
#! 3:48: masquerade[1].to: required key 'to' is missing (expected true or an IP address)
#! 3:56: masquerade[1].from: 'lan' is not valid here (expected a network such as 10.0.0.0/24)
--- # masqueraded networks whose replies would go elsewhere
cluster: a
directors: { lb1: { dip: { eth0: 192.0.2.11, eth1: 10.0.0.11 } }, lb2: { dip: { eth0: 192.0.2.12, eth1: 10.0.0.12 } } }
vrrp: { out: { vrid: 1, vips: [192.0.2.1], prefer: [lb1, lb2] }, in: { vrid: 2, interface: eth1, vips: [10.0.0.1], prefer: [lb1, lb2] } }
masquerade:
  - { from: [10.0.0.0/24, "fd00::/64"], to: 192.0.2.1 }
  - { from: 10.0.0.0/24, to: 192.0.2.11 }
#! 5:45: masquerade[0].to: replies go to 192.0.2.1, which does not fail over together with the gateway 10.0.0.1 (expected a VIP in the VRRP instance or sync group of the gateway)
#! 5:45: masquerade[0].to: replies go to 192.0.2.1, which is not in the address family of fd00::/64 (expected true, or a VIP in the same address family)
#! 6:13: masquerade[1].from: 10.0.0.0/24 is listed twice (expected each network once)
#! 6:30: masquerade[1].to: replies go to 192.0.2.11, which is not a VIP of any VRRP instance or director (expected true, or a VIP in the same address family)
