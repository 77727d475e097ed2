--- # NAT, and settings that need a MASTER
cluster: a
directors:
  lb1: { dip: { eth1: 10.0.0.1 } }
  lb2: { dip: { eth1: 10.0.0.2 } }
realservers: { web1: { rip: 10.0.0.21 } }
bgp:
  asn: 64513
  peers: { router: { address: 10.0.0.254, asn: 64512 } }
  announce: { public: { vips: [10.9.0.1] } }
services:
  a: { listen: 10.9.0.1:80, mode: nat, source_nat: true }
  b: { listen: 10.9.0.1:81, mode: dr, only_when_master: true }
  c: { listen: 10.9.0.1:82, mode: dr, sorry: { address: 10.0.0.99, mode: nat } }
#! 11:35: services.a.mode: NAT cannot work on an announced VIP, because a reply need not pass the director that translated the request (expected mode dr or tun, or a VIP of a VRRP instance)
#! 12:57: services.b.only_when_master: the service would never be active, because an announced VIP has no MASTER (expected no `only_when_master`)
#! 13:6: warning: services.c: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 13:74: services.c.sorry.mode: NAT cannot work on an announced VIP, because a reply need not pass the director that translated the request (expected mode dr or tun, or a VIP of a VRRP instance)
--- # a director as realserver
cluster: a
directors:
  lb1: { dip: { eth1: 10.0.0.1 } }
  lb2: { dip: { eth1: 10.0.0.2 } }
realservers: { lb1: { rip: 10.0.0.1 } }
bgp:
  asn: 64513
  peers: { router: { address: 10.0.0.254, asn: 64512 } }
  announce: { public: { vips: [10.9.0.1] } }
services: { a: { listen: 10.9.0.1:80, mode: dr } }
#! 10:16: services.a: director lb1 cannot be a realserver for an announced VIP, because it would balance the requests of the other directors again (expected realservers that are not directors, or a VIP of a VRRP instance)
--- # VIPs with two owners, and addresses of hosts
cluster: a
directors:
  lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.9.0.3] }
  lb2: { dip: { eth1: 10.0.0.2 } }
realservers: { web1: { rip: 10.0.0.21 } }
vrrp: { pair: { vrid: 1, vips: [10.9.0.1], prefer: [lb1, lb2] } }
external_vips: [10.9.0.2]
bgp:
  asn: 64513
  peers: { router: { address: 10.0.0.254, asn: 64512 } }
  announce:
    one: { vips: [10.9.0.1, 10.9.0.2, 10.9.0.3, 10.9.0.4] }
    two: { vips: [10.9.0.4, 10.0.0.2, 10.0.0.21, 10.0.0.254] }
#! 12:19: bgp.announce.one.vips[0]: 10.9.0.1 is already listed in vrrp.pair.vips[0], and a VIP can have only one owner (expected the address in only one of the two places)
#! 12:29: bgp.announce.one.vips[1]: 10.9.0.2 is already listed in external_vips[0], and a VIP can have only one owner (expected the address in only one of the two places)
#! 12:39: bgp.announce.one.vips[2]: 10.9.0.3 is already listed in directors.lb1.vips[0], and a VIP can have only one owner (expected the address in only one of the two places)
#! 13:19: bgp.announce.two.vips[0]: 10.9.0.4 is already listed in bgp.announce.one.vips[3], and a VIP can have only one owner (expected the address in only one of the two places)
#! 13:29: bgp.announce.two.vips[1]: 10.0.0.2 cannot be a VIP: it is the address of director lb2
#! 13:39: bgp.announce.two.vips[2]: 10.0.0.21 cannot be a VIP: it is the address of realserver web1
#! 13:50: bgp.announce.two.vips[3]: 10.0.0.254 cannot be a VIP: it is the address of BGP router router
--- # BIRD without an AS number and peers
cluster: a
directors:
  lb1: { dip: { eth1: 10.0.0.1 } }
  lb2: { dip: { eth1: 10.0.0.2 } }
realservers: { web1: { rip: 10.0.0.21 } }
bgp: { announce: { public: { vips: [10.9.0.1] } } }
#! 6:6: bgp: `asn` is missing (expected the AS number of the directors, or `daemon: external` if you configure the routing daemon yourself)
#! 6:6: bgp.peers: no router is listed under `peers` (expected at least one router, or `daemon: external` if you configure the routing daemon yourself)
--- # settings that an external daemon would ignore
cluster: a
directors:
  lb1: { dip: { eth1: 10.0.0.1 } }
  lb2: { dip: { eth1: 10.0.0.2 } }
realservers: { web1: { rip: 10.0.0.21 } }
bgp:
  daemon: external
  asn: 64513
  peers: { router: { address: 10.0.0.254, asn: 64512 } }
  announce: { public: { vips: [10.9.0.1], communities: ["1:2"], standby: [lb2], last_resort: true } }
#! 8:8: bgp.asn: `asn` has no effect, because lvsctl does not configure an external routing daemon (expected no `asn`, or `daemon: bird`)
#! 9:10: bgp.peers: `peers` has no effect, because lvsctl does not configure an external routing daemon (expected no `peers`, or `daemon: bird`)
#! 10:56: bgp.announce.public.communities: `communities` has no effect, because lvsctl does not configure an external routing daemon (expected no `communities`, or `daemon: bird`)
#! 10:74: bgp.announce.public.standby: `standby` has no effect, because lvsctl does not configure an external routing daemon (expected no `standby`, or `daemon: bird`)
#! 10:94: bgp.announce.public.last_resort: `last_resort` has no effect, because lvsctl does not configure an external routing daemon (expected no `last_resort`, or `daemon: bird`)
--- # invalid values
cluster: a
directors:
  lb1: { dip: { eth1: 10.0.0.1 } }
  lb2: { dip: { eth1: 10.0.0.2 } }
realservers: { web1: { rip: 10.0.0.21 } }
bgp:
  asn: 0
  peers: { router: { address: 10.0.0.254, asn: 64512, hold_time: 1s, bfd: { multiplier: 1 } } }
  announce: { public: { vips: [10.9.0.0/24], lease: 1s, communities: ["65536:1", no-export], standbye: [lb1] } }
#! 7:8: bgp.asn: 0 is not valid here (expected an AS number from 1 to 4294967294)
#! 8:66: bgp.peers.router.hold_time: '1s' is not valid here (expected a duration such as 30s or 5m, from 3s to 1h in steps of 1s)
#! 8:89: bgp.peers.router.bfd.multiplier: 1 is not valid here (expected a whole number from 2 to 255)
#! 9:32: bgp.announce.public.vips[0]: '10.9.0.0/24' is a network, not the address of a host (expected an IP address such as 192.0.2.10)
#! 9:53: bgp.announce.public.lease: '1s' is not valid here (expected a duration such as 30s or 5m, from 3s to 1h in steps of 1s)
#! 9:71: bgp.announce.public.communities[0]: '65536:1' is not valid here (expected a community such as "64512:100", or a large community such as "4200000000:1:100")
#! 9:82: bgp.announce.public.communities[1]: 'no-export' is not valid here (expected a community such as "64512:100", or a large community such as "4200000000:1:100")
#! 9:94: bgp.announce.public.standbye: unknown key 'standbye' (expected one of vips, directors, standby, min_directors, lease, last_resort, on_quorum_loss, communities, start_after, track; did you mean 'standby'?)
--- # unknown directors and impossible counts
cluster: a
directors:
  lb1: { dip: { eth1: 10.0.0.1 } }
  lb2: { dip: { eth1: 10.0.0.2 } }
realservers: { web1: { rip: 10.0.0.21 } }
bgp:
  asn: 64513
  peers: { router: { address: 10.0.0.254, asn: 64512 } }
  announce: { public: { vips: [10.9.0.1], directors: [lb1, lb22, lb1] }, b: { vips: [10.9.0.2], min_directors: 3, standby: [lb1, lb2] } }
#! 9:60: bgp.announce.public.directors[1]: unknown director 'lb22' (expected lb1, lb2; did you mean 'lb2'?)
#! 9:66: bgp.announce.public.directors[2]: lb1 is listed twice
#! 9:112: bgp.announce.b.min_directors: fewer than 3 directors announce b (expected at most 2)
#! 9:124: bgp.announce.b.standby: all directors are in `standby`, so all of them would get traffic (expected at least one director that is not in `standby`)
--- # peers that a director cannot use
cluster: a
directors:
  lb1: { dip: { eth1: 10.0.0.1 } }
  lb2: { dip: { eth1: 10.0.0.2 } }
realservers: { web1: { rip: 10.0.0.21 } }
bgp:
  asn: 64513
  peers:
    one: { address: 10.0.0.254, asn: 64512, password: 'a"b', directors: [lb1] }
    two: { address: 10.0.0.254, asn: 64512, interface: eth9 }
    six: { address: "fd00::1", asn: 64512 }
    own: { address: 10.0.0.2, asn: 64512, directors: [lb1] }
  announce: { public: { vips: [10.9.0.1, "fd09::1"] } }
#! 9:55: bgp.peers.one.password: BIRD cannot use this password (expected 1 to 80 printable ASCII characters, without double quotes and backslashes)
#! 10:21: bgp.peers.two.address: 10.0.0.254 is already the address of the router one
#! 10:56: bgp.peers.two.interface: the session needs an IPv4 `dip` on eth9, which is missing on lb1, lb2 (expected such a `dip` on each director)
#! 11:21: bgp.peers.six.address: the session needs an IPv6 `dip`, which is missing on lb1, lb2 (expected such a `dip` on each director)
#! 12:21: bgp.peers.own.address: 10.0.0.2 is the address of director lb2
#! 13:32: bgp.announce.public.vips[0]: lb2 cannot announce 10.9.0.1 without an IPv4 session (expected an IPv4 router under `peers` for each director of the announcement)
#! 13:42: bgp.announce.public.vips[1]: lb1, lb2 cannot announce fd09::1 without an IPv6 session (expected an IPv6 router under `peers` for each director of the announcement)
--- # settings with which the directors choose different realservers
cluster: a
directors:
  lb1: { dip: { eth1: 10.0.0.1 } }
  lb2: { dip: { eth1: 10.0.0.2 } }
realservers: { web1: { rip: 10.0.0.21 } }
bgp:
  asn: 64513
  peers: { router: { address: 10.0.0.254, asn: 64512 } }
  announce: { public: { vips: [10.9.0.1] } }
sync: { enabled: false }
ipvs: { sysctl: { sloppy_tcp: 0 } }
services:
  a: { listen: 10.9.0.1:80, mode: dr, scheduler: wlc }
  b: { listen: 10.9.0.1:81, mode: dr, slow_start: 10s, on_fail: { action: remove } }
  c: { listen: 10.9.0.1:82, mode: dr, persistence: 5m, scheduler: { name: mh, flags: [port] } }
  d: { listen: 10.9.0.1:83, mode: dr, persistence: 5m }
#! 10:18: warning: sync.enabled: without connection sync, only the hash keeps a connection on its realserver: when a director fails or joins, connections that are older than a drain or a new realserver can be reset (expected connection sync, if the directors share a network with multicast)
#! 11:31: warning: ipvs.sysctl.sloppy_tcp: a director would not forward packets of a connection that it does not know yet (expected no `sloppy_tcp`, which is 1 by default with `bgp`)
#! 13:50: warning: services.a.scheduler: with the scheduler wlc, the directors can choose different realservers, so a connection that moves to another director can be reset (expected the scheduler mh)
#! 14:51: warning: services.b.slow_start: with `slow_start`, the directors can choose different realservers, so a connection that moves to another director can be reset (expected the default, on an announced VIP)
#! 14:51: warning: services.b.slow_start: `slow_start` is not gradual with scheduler mh, because a weight rises in steps of 1, and web1 has weight 1 (expected weights of at least 10, or the scheduler wlc or wrr; alternatively, remove `slow_start`)
#! 14:65: warning: services.b.on_fail: with the removal of failed realservers, the directors can choose different realservers, so a connection that moves to another director can be reset (expected the default, on an announced VIP)
#! 14:65: warning: services.b.on_fail: `on_fail` has no effect without `checks`
#! 15:52: warning: services.c.persistence: a new client's connections can reach different directors, which can choose different realservers until they have synced (expected the scheduler mh without the flag `port`, and no netmask)
