--- # listener address is not a VIP
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services: { http: { listen: [10.0.0.9:80, 10.0.0.99:80], mode: dr }, https: { listen: 10.0.0.98:443, mode: dr } }
#! 4:43: services.http.listen[1]: 10.0.0.99 is not a VIP of any VRRP instance or director (expected an address listed under `vips` of an instance, an announcement or a director, or in `external_vips` if something else holds it; did you mean '10.0.0.9'?)
#! 4:87: services.https.listen: 10.0.0.98 is not a VIP of any VRRP instance or director (expected an address listed under `vips` of an instance, an announcement or a director, or in `external_vips` if something else holds it; did you mean '10.0.0.9'?)
--- # two services use the same listener
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  http: { listen: [10.0.0.9:80, 10.0.0.9:80/tcp], mode: dr }
  other: { listen: 10.0.0.9:80, mode: dr }
  udp: { listen: 10.0.0.9:80/udp, mode: dr }
#! 5:33: services.http.listen[1]: 10.0.0.9:80/tcp is listed twice
#! 6:20: services.other.listen: 10.0.0.9:80/tcp is already used by service http
--- # conflicting firewall marks
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, fwmark: 6, mode: dr }
  y: { listen: 10.0.0.9:81, fwmark: 6, mode: dr }
  z: { listen: 10.0.0.9:82, fwmark: 0x4c560001, mode: dr }
  w: { listen: 10.0.0.9:83, fwmark: 0, mode: dr }
#! 6:37: services.y.fwmark: mark 6 is already used by service x (expected another firewall mark, or `fwmark: auto`)
#! 7:37: services.z.fwmark: mark 1280704513 (0x4c560001) is in the range 0x4c560000/16, which is reserved for probes of `via: vip` health checks (expected a firewall mark outside the range set in ipvs.probe_marks)
#! 8:37: services.w.fwmark: 0 is not valid here (expected a firewall mark from 1 to 4294967295, or auto, or { mark, external, family }; for example, `fwmark: auto`)
--- # DR and TUN cannot translate ports
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, realservers: [{ name: web1, port: 8080 }] }
  y: { listen: [10.0.0.9:81, 10.0.0.9:82], mode: tun, realservers: [{ name: web1, port: 81 }] }
  z: { listen: 10.0.0.9:83, mode: dr, realservers: [{ name: web1, port: 83 }] }
#! 5:73: services.x.realservers[0].port: mode dr cannot translate port 80 to 8080 (expected mode: nat; alternatively, remove `port` from the realserver)
#! 6:89: services.y.realservers[0].port: mode tun cannot translate port 82 to 81 (expected mode: nat; alternatively, remove `port` from the realserver)
--- # no realservers, none in the address family, or all with weight 0
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: "2001:db8::1" }, web2: { rip: "2001:db8::2" }, web3: { rip: 10.0.0.3, weight: 0 } }
groups: { six: [web1, web2], none: [] }
services:
  x: { listen: 10.0.0.9:80, mode: dr, realservers: [six] }
  y: { listen: 10.0.0.9:81, mode: dr, realservers: [none] }
  z: { listen: 10.0.0.9:82, mode: dr }
#! 6:53: services.x.realservers[0]: realserver web1 (2001:db8::1) is not in the same address family as 10.0.0.9 (expected a realserver address in the address family of the service)
#! 6:53: services.x.realservers[0]: realserver web2 (2001:db8::2) is not in the same address family as 10.0.0.9 (expected a realserver address in the address family of the service)
#! 7:6: warning: services.y: the service has no realservers (expected at least one realserver in the address family of the service)
#! 8:6: warning: services.z: all realservers have weight 0, so the service accepts no connections
--- # GRE with and without a checksum on one realserver
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 }, web2: { rip: 10.0.0.3 } }
services:
  x: { listen: 10.0.0.9:80, mode: tun, tunnel: { type: gre }, realservers: [web1] }
  y: { listen: 10.0.0.9:81, mode: tun, tunnel: { type: gre, checksum: false }, realservers: [web2] }
  z: { listen: 10.0.0.9:82, mode: tun, tunnel: { type: gue, checksum: false }, realservers: [web1] }
  w: { listen: 10.0.0.9:83, mode: tun, tunnel: { type: gre }, realservers: [web1, web2] }
#! 8:48: services.w.tunnel: realserver web2 is also in service y, which uses GRE without a checksum; a realserver cannot accept GRE packets both with and without a checksum (expected the same `checksum` in both services, or another tunnel `type`)
--- # invalid thresholds, port 0, one_packet and netmask
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, realservers: [{ name: web1, upper_threshold: 10, lower_threshold: 10 }] }
  y: { listen: 10.0.0.9:81, mode: dr, realservers: [{ name: web1, lower_threshold: 10 }] }
  z: { listen: 10.0.0.9:0, mode: dr }
  w: { listen: 10.0.0.9:82, mode: dr, one_packet: true, persistence: { netmask: 64 } }
#! 5:105: services.x.realservers[0].lower_threshold: `lower_threshold` (10) must be less than `upper_threshold` (10)
#! 6:84: services.y.realservers[0].lower_threshold: `lower_threshold` requires `upper_threshold`
#! 7:16: services.z.listen: port 0 (any port) requires `persistence` (expected a port from 1 to 65535; alternatively, add `persistence` to this service)
#! 8:51: services.w.one_packet: `one_packet` works only with UDP, but this service listens on tcp
#! 8:81: services.w.persistence.netmask: the prefix length /64 is too long for IPv4 (expected a prefix length of at most 32)
--- # invalid scheduler options
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, scheduler: { name: mh, fallback: false } }
  y: { listen: 10.0.0.9:81, mode: dr, scheduler: { name: sh, fallback: false }, on_fail: { action: remove } }
  z: { listen: 10.0.0.9:82, mode: dr, scheduler: dh, on_fail: { action: quiesce } }
  w: { listen: 10.0.0.9:83, mode: dr, scheduler: dh }
  v: { listen: 10.0.0.9:84, mode: dr, scheduler: { name: rr, flags: [port], fallback: true } }
#! 5:72: services.x.scheduler.fallback: scheduler mh without fallback refuses the clients whose hash selects a failed realserver, because `action: quiesce` keeps that realserver in the table with weight 0 (expected fallback: true, or on_fail: { action: remove })
#! 6:90: warning: services.y.on_fail: `on_fail` has no effect without `checks`
#! 7:63: warning: services.z.on_fail: `on_fail` has no effect without `checks`
#! 7:73: services.z.on_fail.action: scheduler dh without fallback refuses the clients whose hash selects a failed realserver, because `action: quiesce` keeps that realserver in the table with weight 0 (expected on_fail: { action: remove })
#! 9:69: services.v.scheduler.flags: scheduler rr does not support the 'port' flag (expected the scheduler sh or mh)
#! 9:87: services.v.scheduler.fallback: scheduler rr does not support `fallback` (expected the scheduler sh or mh)
--- # delays before a failed realserver is removed
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, on_fail: { action: remove, after: 30s } }
  y: { listen: 10.0.0.9:81, mode: dr, on_fail: { after: 30s } }
  z: { listen: 10.0.0.9:82, mode: dr, scheduler: dh, on_fail: { after: 30s } }
  w: { listen: 10.0.0.9:83, mode: dr, scheduler: { name: mh, fallback: false }, on_fail: { action: remove, after: 30s } }
#! 5:48: warning: services.x.on_fail: `on_fail` has no effect without `checks`
#! 6:48: warning: services.y.on_fail: `on_fail` has no effect without `checks`
#! 6:57: warning: services.y.on_fail.after: the delay set in `after` has no effect with `action: quiesce`, which sets weight 0 immediately (expected action: remove, or more `retries` in the checks)
#! 7:63: warning: services.z.on_fail: `on_fail` has no effect without `checks`
#! 7:72: services.z.on_fail.after: a failed realserver has weight 0 during the delay set in `after`, and scheduler dh without fallback refuses its clients (expected no `after`)
#! 8:90: warning: services.w.on_fail: `on_fail` has no effect without `checks`
#! 8:115: services.w.on_fail.after: a failed realserver has weight 0 during the delay set in `after`, and scheduler mh without fallback refuses its clients (expected `fallback: true` for the scheduler; alternatively, remove `after` from `on_fail`)
--- # persistent clients would stay on a failed realserver
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, persistence: 5m, drain: { persistent: wait } }
  y: { listen: 10.0.0.9:81, mode: dr, persistence: 5m, drain: { persistent: wait }, on_fail: { action: quiesce } }
  z: { listen: 10.0.0.9:82, mode: dr, persistence: 5m, drain: { persistent: wait }, on_fail: { after: 30s } }
#! 6:94: warning: services.y.on_fail: `on_fail` has no effect without `checks`
#! 6:104: services.y.on_fail.action: with `drain.persistent: wait`, persistent clients would stay on a failed realserver, because `action: quiesce` only sets its weight to 0 (expected action: remove, or drain: { persistent: move })
#! 7:94: warning: services.z.on_fail: `on_fail` has no effect without `checks`
#! 7:103: services.z.on_fail.after: with `drain.persistent: wait`, persistent clients would stay on the failed realserver during the delay set in `after` (expected drain: { persistent: move }; alternatively, remove `after` from `on_fail`)
--- # persistent services with different drain modes
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, persistence: 5m }
  y: { listen: 10.0.0.9:81, mode: dr, persistence: 5m, drain: { persistent: wait } }
  z: { listen: 10.0.0.9:82, mode: dr, drain: { persistent: wait } }
#! 6:77: services.y.drain.persistent: `drain.persistent` is 'wait' here but 'move' in service x (expected the same `drain.persistent` value in all persistent services, because one kernel setting controls it for all services)
#! 7:60: warning: services.z.drain.persistent: `drain.persistent` has no effect without `persistence`
--- # checks that cannot work
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 }, lb1: { rip: 10.0.0.1 }, same: { rip: 10.0.0.3 } }
services:
  x: { listen: [10.0.0.9:80, 10.0.0.9:443], fwmark: 5, mode: dr, realservers: [web1, same], checks: [{ http: / }, { http: /, port: 80 }] }
  y: { listen: 10.0.0.9:81, mode: dr, realservers: [web1, lb1], checks: [{ http: /, via: vip }] }
  z: { listen: 10.0.0.9:82, mode: dr, realservers: [{ name: web1, checks: [{ http: /, method: HEAD, body: ok }] }] }
#! 5:102: services.x.checks[0]: the http check needs a port, because the service listens on several ports or on port 0 (any port) (expected `port: NUMBER` in the check)
#! 7:76: services.z.realservers[0].checks[0]: `body` cannot be checked, because the response to a HEAD request has no body (expected method: GET)
--- # check options that are invalid for the kind of check
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  d: { listen: 10.0.0.9:53/udp, mode: dr, checks: [{ dns: a.de, expect: "2001:db8::1" }, { dns: a.de, type: AAAA, expect: 10.0.0.2 }] }
  e: { listen: 10.0.0.9:54/udp, mode: dr, checks: [{ dns: a.de, expect: a.de }, { dns: a.de, type: MX, expect: mail.a.de }] }
  p: { listen: 10.0.0.9:80, mode: dr, checks: [{ ping: true, port: 7 }, { ping: true, from: { port: 7 } }, { ping: true, connect: { address: 10.0.0.3 } }] }
  s: { listen: 10.0.0.9:81, mode: dr, checks: [{ script: [/a], port: 7, from: {} }, { script: [/a], connect: { address: 10.0.0.3 } }] }
  f: { listen: 10.0.0.9:82, mode: dr, checks: [{ file: /a, connect: { address: 10.0.0.3, port: 7 } }] }
  x: { listen: 10.0.0.9:83, mode: dr, checks: [{ smtp: true, from: { address: "2001:db8::1" } }] }
#! 5:52: services.d.checks[0]: a DNS record of type A cannot contain '2001:db8::1' (expected an IPv4 address, or type: AAAA)
#! 5:90: services.d.checks[1]: a DNS record of type AAAA cannot contain '10.0.0.2' (expected an IPv6 address, or type: A)
#! 6:52: services.e.checks[0]: a DNS record of type A cannot contain 'a.de' (expected an IPv4 address)
#! 7:48: services.p.checks[0]: a ping check cannot have a port (expected a ping check without `port`)
#! 7:73: services.p.checks[1]: a ping check cannot have a port (expected a ping check without `port`)
#! 8:48: services.s.checks[0]: `port`, `from` cannot be used in a script check, because the script opens its own connections (expected a script check without these keys; pass their values as arguments of the command instead)
#! 9:48: services.f.checks[0]: `connect`, `port` cannot be used in a file check, which only looks for a file on the director (expected only the `file` path and timing keys such as `interval`)
#! 10:48: services.x.checks[0]: cannot probe 10.0.0.2 from 2001:db8::1: the address families differ (expected source and destination addresses of the same family)
--- # invalid DNS names and record types
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  d: { listen: 10.0.0.9:53/udp, mode: dr, checks: [{ dns: a..de }, { dns: .a.de }, { dns: "bücher.de" }, { dns: a.de, type: AAA }, { dns: . }] }
  e: { listen: 10.0.0.9:54/udp, mode: dr, checks: [{ udp: { hex: 303 } }, { udp: { hex: "3031" }, expect: zz }] }
#! 5:59: services.d.checks[0].dns: 'a..de' is not valid here (expected a domain name of at most 253 characters (1 to 63 in each label), or . for the root)
#! 5:75: services.d.checks[1].dns: '.a.de' is not valid here (expected a domain name of at most 253 characters (1 to 63 in each label), or . for the root)
#! 5:91: services.d.checks[2].dns: 'bücher.de' is not valid here (expected a domain name of at most 253 characters (1 to 63 in each label), or . for the root)
#! 5:125: services.d.checks[3].type: 'AAA' is not valid here (expected one of A, AAAA, CNAME, MX, NS, PTR, SOA, SRV, TXT; did you mean 'AAAA'?)
#! 6:66: services.e.checks[0].udp.hex: 303 is not valid here (expected up to 1000 bytes as pairs of hexadecimal digits)
#! 6:107: services.e.checks[1].expect: 'zz' is not valid here (expected up to 1000 bytes as pairs of hexadecimal digits, with x for any digit)
--- # NAT without a return path
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1, eth2: 10.1.0.1 } }, lb2: { dip: { eth1: 10.0.0.2, eth2: 10.1.0.2 } } }
realservers:
  web1: { rip: 10.1.0.21 }
  web2: { rip: 10.1.0.22, gateway: 10.1.0.254 }
  web3: { rip: 10.1.0.23, gateway: 10.1.0.9 }
  web4: { rip: 10.1.0.24, gateway: { via: 10.1.0.1 } }
  web5: { rip: 10.1.0.25, gateway: 10.1.0.8 }
vrrp:
  outside: { vrid: 1, vips: [10.0.0.9], extra_vips: [10.1.0.8], prefer: [lb1, lb2] }
  inside: { vrid: 2, interface: eth2, vips: [10.1.0.9], prefer: [lb1, lb2] }
services: { http: { listen: 10.0.0.9:80, mode: nat } }
#! 5:36: realservers.web2.gateway: NAT replies of service http use the gateway 10.1.0.254, which is not a VIP of any VRRP instance or director (expected a gateway that stays with the VIP of the service: both in one VRRP instance, or both static VIPs of one director; for a router of your own, `gateway: external`)
#! 6:36: realservers.web3.gateway: NAT replies of service http use the gateway 10.1.0.9, which does not fail over together with 10.0.0.9 (expected a sync group that contains the instances outside and inside)
#! 7:36: realservers.web4.gateway: NAT replies of service http use the gateway 10.1.0.1, which is not a VIP of any VRRP instance or director (expected a gateway that stays with the VIP of the service: both in one VRRP instance, or both static VIPs of one director; for a router of your own, `gateway: external`)
#! 12:19: services.http: realserver web1 has no `gateway`, but NAT replies must return through the director (expected gateway: ADDRESS under realservers.web1, where ADDRESS is a VIP that the directors have on the realserver's network; or `gateway: external` if something else routes the replies; or `source_nat: true` in the service)
--- # NAT on a single director, with its own address as the gateway
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1, eth2: 10.1.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.1.0.21, gateway: 10.1.0.1 } }
services: { http: { listen: 10.0.0.9:80, mode: nat } }
--- # NAT to a loopback sorry server
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services: { http: { listen: 10.0.0.9:80, mode: dr, sorry: { address: 127.0.0.1, mode: nat } } }
#! 4:19: warning: services.http: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 4:70: services.http.sorry.address: NAT to the loopback address 127.0.0.1 does not work (expected `sorry: local` for a sorry server that runs on the director)
--- # an error in one service does not hide errors in another
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, mode: drr, persistance: 5m }
  y: { listen: 10.0.0.99:80, mode: dr }
#! 5:35: services.x.mode: 'drr' is not valid here (expected one of dr, nat, tun; did you mean 'dr'?)
#! 5:40: services.x.persistance: unknown key 'persistance' (expected one of listen, fwmark, mode, source_nat, ftp, tunnel, scheduler, one_packet, persistence, realservers, shares, checks, start, on_fail, one_writer, fail_back, slow_start, drain, quorum, fail_open, sorry, notify, only_when_master, per_director; did you mean 'persistence'?)
#! 6:16: services.y.listen: 10.0.0.99 is not a VIP of any VRRP instance or director (expected an address listed under `vips` of an instance, an announcement or a director, or in `external_vips` if something else holds it; did you mean '10.0.0.9'?)
--- # unreachable sorry servers and an unreachable quorum
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2, weight: 2 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, sorry: { address: 10.0.0.2 }, quorum: { weight: 2, hysteresis: 1 } }
  y: { listen: 10.0.0.9:81, mode: dr, sorry: { address: 10.0.0.3, port: 8080 }, quorum: { weight: 3 } }
  z: { listen: 10.0.0.9:82, mode: dr, sorry: { address: 10.0.0.3, port: 82 }, quorum: { weight: 2 } }
  w: { listen: 10.0.0.9:83, mode: dr, sorry: { address: "2001:db8::3", mode: nat } }
  v: { listen: 10.0.0.9:0, mode: dr, persistence: { timeout: 1m }, sorry: { address: 10.0.0.3, checks: [{ tcp: true }, { tcp: 80 }] } }
#! 5:6: warning: services.x: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 5:57: warning: services.x.sorry.address: the sorry server is also the realserver web1 of this service, so it gets connections all the time (expected for a standby, `realservers: [{ name: web1, standby: true }]` and no `sorry`)
#! 5:77: warning: services.x.quorum: a lost quorum can never be regained: regaining the quorum needs a total weight of 2 + 1, but all realservers together have only 2
#! 6:6: warning: services.y: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 6:73: services.y.sorry.port: mode dr cannot translate the port to 8080 (expected mode: nat; alternatively, remove `port` from the sorry server)
#! 6:89: warning: services.y.quorum: a lost quorum can never be regained: regaining the quorum needs a total weight of 3, but all realservers together have only 2
#! 7:6: warning: services.z: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 8:6: warning: services.w: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 8:57: services.w.sorry.address: the sorry server 2001:db8::3 is not in the same address family as 10.0.0.9 (expected a sorry server in the address family of the service)
#! 9:6: warning: services.v: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 9:105: services.v.sorry.checks[0]: the tcp check needs a port, because the service listens on port 0 (any port) (expected `port: NUMBER` in the check)
--- # separate IPv4 and IPv6 services are valid
cluster: a
directors: { lb1: { dip: { eth1: [10.0.0.1, "2001:db8::1"] }, vips: [10.0.0.9, "2001:db8::9"] } }
realservers: { web1: { rip: 10.0.0.2 }, six: { rip: "2001:db8::2", gateway: "2001:db8::9" } }
services:
  four: { listen: 10.0.0.9:80, mode: dr }
  six: { listen: "[2001:db8::9]:80", mode: dr, sorry: local }
  nat: { listen: "[2001:db8::9]:81", mode: nat, persistence: { timeout: 5m, netmask: 64 } }
#! 6:8: warning: services.six: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
--- # mismatched address families
cluster: a
directors: { lb1: { dip: { eth1: [10.0.0.1, "2001:db8::1"] }, vips: [10.0.0.9, "2001:db8::9"] } }
realservers: { web1: { rip: 10.0.0.2 }, six: { rip: "2001:db8::2", gateway: 10.0.0.9 } }
services:
  both: { listen: [10.0.0.9:80, "[2001:db8::9]:80"], mode: dr }
  four: { listen: 10.0.0.9:81, mode: dr, realservers: [six] }
  six: { listen: "[2001:db8::9]:82", mode: dr, realservers: [web1] }
  sorry: { listen: "[2001:db8::9]:83", mode: dr, sorry: { address: 10.0.0.3 } }
  marked: { listen: [10.0.0.9:84, "[2001:db8::9]:84"], mode: dr, fwmark: 7 }
#! 3:77: realservers.six.gateway: the gateway 10.0.0.9 is not in the same address family as 2001:db8::2 (expected a gateway in the same address family as the `rip` of the realserver)
#! 5:33: services.both.listen[1]: the service mixes IPv4 and IPv6 listeners (expected a separate service for each address family)
#! 6:56: services.four.realservers[0]: realserver six (2001:db8::2) is not in the same address family as 10.0.0.9 (expected a realserver address in the address family of the service)
#! 7:62: services.six.realservers[0]: realserver web1 (10.0.0.2) is not in the same address family as 2001:db8::9 (expected a realserver address in the address family of the service)
#! 8:10: warning: services.sorry: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 8:68: services.sorry.sorry.address: the sorry server 10.0.0.3 is not in the same address family as 2001:db8::9 (expected a sorry server in the address family of the service)
#! 9:21: services.marked.listen: a service with `fwmark` cannot mix IPv4 and IPv6 listeners (expected a separate service for each address family)
--- # link-local addresses
cluster: a
directors: { lb1: { dip: { eth1: "2001:db8::1" }, vips: ["fe80::9", "2001:db8::9"] } }
realservers: { web1: { rip: "fe80::2" }, web2: { rip: "2001:db8::3", gateway: "fe80::1" } }
services:
  x: { listen: "[fe80::9]:80", mode: dr, realservers: [web2] }
#! 3:29: realservers.web1.rip: fe80::2 is a link-local address, and IPVS cannot forward to such an address (expected a global or unique local IPv6 address)
#! 3:79: realservers.web2.gateway: the gateway fe80::1 is a link-local address, so lvsctl cannot tell which interface leads to the gateway (expected a global or unique local IPv6 address)
#! 5:16: services.x.listen: fe80::9 is a link-local address, and realservers cannot reply from such an address (expected a global or unique local IPv6 address)
--- # SCTP requires DR or TUN
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2, gateway: 10.0.0.9 } }
services:
  x: { listen: 10.0.0.9:80/sctp, mode: dr }
  y: { listen: [10.0.0.9:81, 10.0.0.9:81/sctp], mode: nat }
#! 6:30: services.y.listen[1]: SCTP does not work with NAT, because SCTP replies bypass the director (expected mode: dr or tun)
--- # a realserver with an IPv4 and an IPv6 address
cluster: a
directors: { lb1: { dip: { eth1: [10.0.0.1, "2001:db8::1"] }, vips: [10.0.0.9, "2001:db8::9"] } }
realservers:
  web1: { rip: [10.0.0.2, "2001:db8::2"], gateway: 10.0.0.9 }
  web2: { rip: [10.0.0.3, "2001:db8::2"] }
  web3: { rip: [10.0.0.4, 10.0.0.5, "fe80::4"] }
services:
  four: { listen: 10.0.0.9:80, mode: dr }
  six: { listen: "[2001:db8::9]:80", mode: dr, realservers: [web1] }
  nat: { listen: 10.0.0.9:81, mode: nat, realservers: [web1] }
  nat6: { listen: "[2001:db8::9]:81", mode: nat, realservers: [web1] }
#! 5:27: realservers.web2.rip[1]: 2001:db8::2 is already the address of web1
#! 6:27: realservers.web3.rip[1]: web3 already has an IPv4 address (expected at most one IPv4 and one IPv6 address)
#! 6:37: realservers.web3.rip[2]: fe80::4 is a link-local address, and IPVS cannot forward to such an address (expected a global or unique local IPv6 address)
#! 11:64: services.nat6.realservers[0]: the gateway 10.0.0.9 of realserver web1 is not in the same address family as 2001:db8::9 (expected mode: dr or tun, or a gateway in the same address family)
--- # tunnel types with IPv6
cluster: a
directors: { lb1: { dip: { eth1: "2001:db8::1" }, vips: ["2001:db8::9"] } }
realservers: { web1: { rip: "2001:db8::2" } }
services:
  x: { listen: "[2001:db8::9]:80", mode: tun }
  y: { listen: "[2001:db8::9]:81", mode: tun, tunnel: { type: gre } }
#! 6:63: services.y.tunnel.type: tunnel type gre is supported only for IPv4 (expected type: ipip)
--- # a DR realserver whose default gateway is the director
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2, gateway: { via: 10.0.0.1, scope: host } } }
services:
  x: { listen: 10.0.0.9:80, mode: dr }
  y: { listen: 10.0.0.9:81, mode: nat }
#! 3:48: warning: realservers.web1.gateway: `scope: host` makes the director the default gateway of web1, but a director drops answers from its own VIP, so clients on other networks get no answer from web1 for the DR service x (expected scope: rip)
