--- # an address that nobody holds
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services: { http: { listen: [10.0.0.9:80, 10.0.0.99:80], mode: dr }, https: { listen: 10.0.0.98:443, mode: dr } }
#! 4:43: services.http.listen[1]: no instance and no director holds 10.0.0.99 (expected an address that stands under `vips` of an instance or a director; did you mean '10.0.0.9'?)
#! 4:87: services.https.listen: no instance and no director holds 10.0.0.98 (expected an address that stands under `vips` of an instance or a director; did you mean '10.0.0.9'?)
--- # two services on one listener
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  http: { listen: [10.0.0.9:80, 10.0.0.9:80/tcp], mode: dr }
  other: { listen: 10.0.0.9:80, mode: dr }
  udp: { listen: 10.0.0.9:80/udp, mode: dr }
#! 5:33: services.http.listen[1]: 10.0.0.9:80/tcp stands here twice
#! 6:20: services.other.listen: 10.0.0.9:80/tcp is the listener of service http already
--- # marks
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, fwmark: 6, mode: dr }
  y: { listen: 10.0.0.9:81, fwmark: 6, mode: dr }
  z: { listen: 10.0.0.9:82, fwmark: 0x4c560001, mode: dr }
  w: { listen: 10.0.0.9:83, fwmark: 0, mode: dr }
#! 6:37: services.y.fwmark: mark 6 is that of service x already (expected another mark, or auto)
#! 7:37: services.z.fwmark: mark 1280704513 (0x4c560001) lies in the range of probes 0x4c560000/16 (expected a mark outside ipvs.probe_marks)
#! 8:37: services.w.fwmark: 0 does not fit here (expected a mark from 1 to 4294967295, or auto)
--- # a port that DR and TUN cannot translate
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, realservers: [{ name: web1, port: 8080 }] }
  y: { listen: [10.0.0.9:81, 10.0.0.9:82], mode: tun, realservers: [{ name: web1, port: 81 }] }
  z: { listen: 10.0.0.9:83, mode: dr, realservers: [{ name: web1, port: 83 }] }
#! 5:73: services.x.realservers[0].port: mode dr cannot translate port 80 to 8080 (expected no port, or mode: nat)
#! 6:89: services.y.realservers[0].port: mode tun cannot translate port 82 to 81 (expected no port, or mode: nat)
--- # no realservers, none of the family, none with weight
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: "2001:db8::1" }, web2: { rip: "2001:db8::2" }, web3: { rip: 10.0.0.3, weight: 0 } }
groups: { six: [web1, web2], none: [] }
services:
  x: { listen: 10.0.0.9:80, mode: dr, realservers: [six] }
  y: { listen: 10.0.0.9:81, mode: dr, realservers: [none] }
  z: { listen: 10.0.0.9:82, mode: dr }
#! 6:53: services.x.realservers[0]: realserver web1 (2001:db8::1) is not of the family of 10.0.0.9 (expected one family)
#! 6:53: services.x.realservers[0]: realserver web2 (2001:db8::2) is not of the family of 10.0.0.9 (expected one family)
#! 7:6: services.y: the service has no realserver (expected at least one of its address family)
#! 8:6: warning: services.z: every realserver has weight 0: nobody is served
--- # GRE with and without a checksum on one realserver
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 }, web2: { rip: 10.0.0.3 } }
services:
  x: { listen: 10.0.0.9:80, mode: tun, tunnel: { type: gre }, realservers: [web1] }
  y: { listen: 10.0.0.9:81, mode: tun, tunnel: { type: gre, checksum: false }, realservers: [web2] }
  z: { listen: 10.0.0.9:82, mode: tun, tunnel: { type: gue, checksum: false }, realservers: [web1] }
  w: { listen: 10.0.0.9:83, mode: tun, tunnel: { type: gre }, realservers: [web1, web2] }
#! 8:48: services.w.tunnel: realserver web2 also serves y, whose GRE is without a checksum: it can take one kind only (expected the same `checksum` in both, or another `type`)
--- # thresholds, any port, one_packet, netmask
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, realservers: [{ name: web1, upper_threshold: 10, lower_threshold: 10 }] }
  y: { listen: 10.0.0.9:81, mode: dr, realservers: [{ name: web1, lower_threshold: 10 }] }
  z: { listen: 10.0.0.9:0, mode: dr }
  w: { listen: 10.0.0.9:82, mode: dr, one_packet: true, persistence: { netmask: 64 } }
#! 5:105: services.x.realservers[0].lower_threshold: the lower threshold 10 is not below the upper 10
#! 6:84: services.y.realservers[0].lower_threshold: a lower threshold without an upper one
#! 7:16: services.z.listen: port 0 (any port) needs `persistence` (expected a port, or persistence)
#! 8:51: services.w.one_packet: one_packet is for UDP, and this service listens on tcp
#! 8:81: services.w.persistence.netmask: /64 is longer than an IPv4 address (expected at most 32)
--- # schedulers
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, scheduler: { name: mh, fallback: false } }
  y: { listen: 10.0.0.9:81, mode: dr, scheduler: { name: sh, fallback: false }, on_fail: { action: remove } }
  z: { listen: 10.0.0.9:82, mode: dr, scheduler: dh, on_fail: { action: quiesce } }
  w: { listen: 10.0.0.9:83, mode: dr, scheduler: dh }
  v: { listen: 10.0.0.9:84, mode: dr, scheduler: { name: rr, flags: [port], fallback: true } }
#! 5:72: services.x.scheduler.fallback: mh without fallback refuses the clients of a realserver that is quiesced (weight 0) (expected fallback: true, or on_fail: { action: remove })
#! 7:73: services.z.on_fail.action: dh without fallback refuses the clients of a realserver that is quiesced (weight 0) (expected on_fail: { action: remove })
#! 9:69: services.v.scheduler.flags: rr has no flag 'port' (expected sh or mh)
#! 9:87: services.v.scheduler.fallback: rr has no fallback flag (expected sh or mh)
--- # waits before a failed realserver is deleted
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, on_fail: { action: remove, after: 30s } }
  y: { listen: 10.0.0.9:81, mode: dr, on_fail: { after: 30s } }
  z: { listen: 10.0.0.9:82, mode: dr, scheduler: dh, on_fail: { after: 30s } }
  w: { listen: 10.0.0.9:83, mode: dr, scheduler: { name: mh, fallback: false }, on_fail: { action: remove, after: 30s } }
#! 6:57: warning: services.y.on_fail.after: it does nothing: whoever is quiesced gets weight 0 at once (expected action: remove, or more `retries` of the checks)
#! 7:72: services.z.on_fail.after: dh without fallback refuses the clients of a realserver that has weight 0 for so long (expected no `after`)
#! 8:115: services.w.on_fail.after: mh without fallback refuses the clients of a realserver that has weight 0 for so long (expected fallback: true, or no `after`)
--- # persistent clients that are waited for, also on the dead
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, persistence: 5m, drain: { persistent: wait } }
  y: { listen: 10.0.0.9:81, mode: dr, persistence: 5m, drain: { persistent: wait }, on_fail: { action: quiesce } }
  z: { listen: 10.0.0.9:82, mode: dr, persistence: 5m, drain: { persistent: wait }, on_fail: { after: 30s } }
#! 6:104: services.y.on_fail.action: persistent clients that are waited for stay on a realserver that is quiesced, though it has failed (expected remove, or drain: { persistent: move })
#! 7:103: services.z.on_fail.after: persistent clients that are waited for stay on the failed realserver for so long (expected no `after`, or drain: { persistent: move })
--- # persistent drains that differ
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, persistence: 5m }
  y: { listen: 10.0.0.9:81, mode: dr, persistence: 5m, drain: { persistent: wait } }
  z: { listen: 10.0.0.9:82, mode: dr, drain: { persistent: wait } }
#! 6:77: services.y.drain.persistent: 'wait' here and 'move' in service x (expected one choice for all persistent services: the kernel has one switch for both)
--- # checks that cannot be made
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 }, lb1: { rip: 10.0.0.1 }, same: { rip: 10.0.0.3 } }
services:
  x: { listen: [10.0.0.9:80, 10.0.0.9:443], fwmark: 5, mode: dr, realservers: [web1, same], checks: [{ http: / }, { http: /, port: 80 }] }
  y: { listen: 10.0.0.9:81, mode: dr, realservers: [web1, lb1], checks: [{ http: /, via: vip }] }
  z: { listen: 10.0.0.9:82, mode: dr, realservers: [{ name: web1, checks: [{ http: /, method: HEAD, body: ok }] }] }
#! 5:102: services.x.checks[0]: which port the http check probes cannot be known: the service has several or any (expected port: NUMBER)
#! 6:74: services.y.checks[0]: director lb1 is a realserver of this service: a probe by the VIP would not leave it (expected via: rip)
#! 7:76: services.z.realservers[0].checks[0]: the answer to HEAD has no body, and `body` looks at one (expected method: GET)
--- # checks whose options do not fit their kind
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
#! 5:52: services.d.checks[0]: a record of type A never holds '2001:db8::1' (expected an IPv4 address, or type: AAAA)
#! 5:90: services.d.checks[1]: a record of type AAAA never holds '10.0.0.2' (expected an IPv6 address, or type: A)
#! 6:52: services.e.checks[0]: a record of type A never holds 'a.de' (expected an IPv4 address)
#! 7:48: services.p.checks[0]: an echo request has no port (expected no port)
#! 7:73: services.p.checks[1]: an echo request has no port (expected no port)
#! 8:48: services.s.checks[0]: a script makes its own connections: `port`, `from` would do nothing (expected arguments of the command)
#! 9:48: services.f.checks[0]: a file is looked at on the director: `connect`, `port` would do nothing (expected the path and the timing)
#! 10:48: services.x.checks[0]: 10.0.0.2 cannot be probed from 2001:db8::1: it is of the other family (expected addresses of one family)
--- # names and types that DNS does not have
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  d: { listen: 10.0.0.9:53/udp, mode: dr, checks: [{ dns: a..de }, { dns: .a.de }, { dns: "bücher.de" }, { dns: a.de, type: AAA }, { dns: . }] }
  e: { listen: 10.0.0.9:54/udp, mode: dr, checks: [{ udp: { hex: 303 } }, { udp: { hex: "3031" }, expect: xx }] }
#! 5:59: services.d.checks[0].dns: 'a..de' does not fit here (expected a domain name as DNS carries it: labels of 1 to 63 characters, 253 together; . is the root)
#! 5:75: services.d.checks[1].dns: '.a.de' does not fit here (expected a domain name as DNS carries it: labels of 1 to 63 characters, 253 together; . is the root)
#! 5:91: services.d.checks[2].dns: 'bücher.de' does not fit here (expected a domain name as DNS carries it: labels of 1 to 63 characters, 253 together; . is the root)
#! 5:125: services.d.checks[3].type: 'AAA' does not fit here (expected one of A, AAAA, CNAME, MX, NS, PTR, SOA, SRV, TXT; did you mean 'AAAA'?)
#! 6:66: services.e.checks[0].udp.hex: 303 is not text; write "303" in quotes (expected up to 1000 bytes as pairs of hexadecimal digits)
#! 6:107: services.e.checks[1].expect: 'xx' does not fit here (expected up to 1000 bytes as pairs of hexadecimal digits)
--- # NAT without a way back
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
#! 5:36: realservers.web2.gateway: answers to service http leave by 10.1.0.254, which no instance and no director holds (expected an address held by the same director or instance as the listener)
#! 6:36: realservers.web3.gateway: answers to service http leave by 10.1.0.9, which does not move with 10.0.0.9 (expected instances outside and inside in one sync group)
#! 7:36: realservers.web4.gateway: answers to service http leave by 10.1.0.1, which no instance and no director holds (expected an address held by the same director or instance as the listener)
#! 12:19: services.http: realserver web1 has no `gateway`: with NAT its answers must pass the director (expected gateway: ADDRESS under realservers.web1, an inside address that the directors hold)
--- # NAT on one director, by its own address
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1, eth2: 10.1.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.1.0.21, gateway: 10.1.0.1 } }
services: { http: { listen: 10.0.0.9:80, mode: nat } }
--- # NAT to a loopback sorry server
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services: { http: { listen: 10.0.0.9:80, mode: dr, sorry: { address: 127.0.0.1, mode: nat } } }
#! 4:70: services.http.sorry.address: NAT to 127.0.0.1 is never answered (expected sorry: local)
--- # an error in one service hides nothing about another
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  x: { listen: 10.0.0.9:80, mode: drr, persistance: 5m }
  y: { listen: 10.0.0.99:80, mode: dr }
#! 5:35: services.x.mode: 'drr' does not fit here (expected one of dr, nat, tun; did you mean 'dr'?)
#! 5:40: services.x.persistance: unknown key 'persistance' (expected one of listen, fwmark, mode, tunnel, scheduler, one_packet, persistence, realservers, checks, start, on_fail, slow_start, drain, quorum, fail_open, sorry, notify, only_when_master; did you mean 'persistence'?)
#! 6:16: services.y.listen: no instance and no director holds 10.0.0.99 (expected an address that stands under `vips` of an instance or a director; did you mean '10.0.0.9'?)
--- # sorry servers that nobody reaches, and a quorum that nobody has
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2, weight: 2 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, sorry: { address: 10.0.0.2 }, quorum: { weight: 2, hysteresis: 1 } }
  y: { listen: 10.0.0.9:81, mode: dr, sorry: { address: 10.0.0.3, port: 8080 }, quorum: { weight: 3 } }
  z: { listen: 10.0.0.9:82, mode: dr, sorry: { address: 10.0.0.3, port: 82 }, quorum: { weight: 2 } }
  w: { listen: 10.0.0.9:83, mode: dr, sorry: { address: "2001:db8::3", mode: nat } }
  v: { listen: 10.0.0.9:0, mode: dr, persistence: { timeout: 1m }, sorry: { address: 10.0.0.3, checks: [{ tcp: true }, { tcp: 80 }] } }
#! 5:57: services.x.sorry.address: 10.0.0.2 is realserver web1 of this service (expected a host that is none of them)
#! 5:77: warning: services.x.quorum: all realservers together weigh 2: a quorum that is lost is regained from 2 + 1 on, which is never
#! 6:73: services.y.sorry.port: mode dr cannot translate a port to 8080 (expected no port, or mode: nat)
#! 6:89: warning: services.y.quorum: all realservers together weigh 2: a quorum that is lost is regained from 3 on, which is never
#! 8:57: services.w.sorry.address: 2001:db8::3 is not of the family of 10.0.0.9 (expected one family)
#! 9:105: services.v.sorry.checks[0]: which port the tcp check probes cannot be known: the service has any (expected port: NUMBER)
--- # IPv6 beside IPv4, each for itself
cluster: a
directors: { lb1: { dip: { eth1: [10.0.0.1, "2001:db8::1"] }, vips: [10.0.0.9, "2001:db8::9"] } }
realservers: { web1: { rip: 10.0.0.2 }, six: { rip: "2001:db8::2", gateway: "2001:db8::9" } }
services:
  four: { listen: 10.0.0.9:80, mode: dr }
  six: { listen: "[2001:db8::9]:80", mode: dr, sorry: local }
  nat: { listen: "[2001:db8::9]:81", mode: nat, persistence: { timeout: 5m, netmask: 64 } }
--- # families that do not go together
cluster: a
directors: { lb1: { dip: { eth1: [10.0.0.1, "2001:db8::1"] }, vips: [10.0.0.9, "2001:db8::9"] } }
realservers: { web1: { rip: 10.0.0.2 }, six: { rip: "2001:db8::2", gateway: 10.0.0.9 } }
services:
  both: { listen: [10.0.0.9:80, "[2001:db8::9]:80"], mode: dr }
  four: { listen: 10.0.0.9:81, mode: dr, realservers: [six] }
  six: { listen: "[2001:db8::9]:82", mode: dr, realservers: [web1] }
  sorry: { listen: "[2001:db8::9]:83", mode: dr, sorry: { address: 10.0.0.3 } }
  marked: { listen: [10.0.0.9:84, "[2001:db8::9]:84"], mode: dr, fwmark: 7 }
#! 3:77: realservers.six.gateway: 10.0.0.9 is not of the family of 2001:db8::2 (expected one family)
#! 5:33: services.both.listen[1]: IPv4 and IPv6 stand in one service (expected a service for each)
#! 6:56: services.four.realservers[0]: realserver six (2001:db8::2) is not of the family of 10.0.0.9 (expected one family)
#! 7:62: services.six.realservers[0]: realserver web1 (10.0.0.2) is not of the family of 2001:db8::9 (expected one family)
#! 8:68: services.sorry.sorry.address: 10.0.0.3 is not of the family of 2001:db8::9 (expected one family)
#! 9:21: services.marked.listen: one mark cannot stand for IPv4 and IPv6 (expected a service for each)
--- # link-local addresses
cluster: a
directors: { lb1: { dip: { eth1: "2001:db8::1" }, vips: ["fe80::9", "2001:db8::9"] } }
realservers: { web1: { rip: "fe80::2" }, web2: { rip: "2001:db8::3", gateway: "fe80::1" } }
services:
  x: { listen: "[fe80::9]:80", mode: dr, realservers: [web2] }
#! 3:29: realservers.web1.rip: fe80::2 is link-local: IPVS sends nothing there (expected a global or unique local address)
#! 3:79: realservers.web2.gateway: fe80::1 is link-local: on which interface is not said (expected a global or unique local address)
#! 5:16: services.x.listen: fe80::9 is link-local: realservers cannot answer from it (expected a global or unique local address)
--- # SCTP goes by DR and TUN
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2, gateway: 10.0.0.9 } }
services:
  x: { listen: 10.0.0.9:80/sctp, mode: dr }
  y: { listen: [10.0.0.9:81, 10.0.0.9:81/sctp], mode: nat }
#! 6:30: services.y.listen[1]: answers of SCTP do not keep to the return route of NAT (expected mode: dr or tun)
--- # one realserver with an address of each family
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
#! 5:27: realservers.web2.rip[1]: 2001:db8::2 is the address of web1 already
#! 6:27: realservers.web3.rip[1]: web3 has an IPv4 address already (expected one address of a family)
#! 6:37: realservers.web3.rip[2]: fe80::4 is link-local: IPVS sends nothing there (expected a global or unique local address)
#! 11:64: services.nat6.realservers[0]: 10.0.0.9, the gateway of realserver web1, is not of the family of 2001:db8::9 (expected mode: dr or tun, or a gateway of that family)
--- # tunnels of IPv6
cluster: a
directors: { lb1: { dip: { eth1: "2001:db8::1" }, vips: ["2001:db8::9"] } }
realservers: { web1: { rip: "2001:db8::2" } }
services:
  x: { listen: "[2001:db8::9]:80", mode: tun }
  y: { listen: "[2001:db8::9]:81", mode: tun, tunnel: { type: gre } }
#! 6:63: services.y.tunnel.type: gre carries IPv4 only (expected type: ipip)
