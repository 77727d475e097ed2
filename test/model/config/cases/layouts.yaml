--- # invalid port ranges
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9, 10.0.0.8], prefer: [lb1, lb2] }, two: { vrid: 2, vips: [10.0.0.7], prefer: [lb1, lb2] } }
realservers: { web1: { rip: [10.0.0.3, "fd00::3"] } }
services:
  a: { listen: 10.0.0.9:90-80, mode: dr }
  b: { listen: 10.0.0.9:0-80, mode: dr }
  c: { listen: 10.0.0.9:80-65536, mode: dr }
#! 6:16: services.a.listen: '10.0.0.9:90-80' has a port range that ends before it starts (expected an address and port such as 192.0.2.100:80, 192.0.2.100:53/udp, 192.0.2.100:30000-30999 or "[2001:db8::1]:80/tcp")
#! 7:16: services.b.listen: '10.0.0.9:0-80' has a port range that starts at 0; start it at 1 (expected an address and port such as 192.0.2.100:80, 192.0.2.100:53/udp, 192.0.2.100:30000-30999 or "[2001:db8::1]:80/tcp")
#! 8:16: services.c.listen: '10.0.0.9:80-65536' is not valid here (expected an address and port such as 192.0.2.100:80, 192.0.2.100:53/udp, 192.0.2.100:30000-30999 or "[2001:db8::1]:80/tcp")
--- # port ranges that overlap other listeners
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9, 10.0.0.8], prefer: [lb1, lb2] }, two: { vrid: 2, vips: [10.0.0.7], prefer: [lb1, lb2] } }
realservers: { web1: { rip: [10.0.0.3, "fd00::3"] } }
services:
  a: { listen: [10.0.0.9:100-199, 10.0.0.9:199, 10.0.0.9:200-299, 10.0.0.9:100-199/udp], mode: dr }
  b: { listen: [10.0.0.9:250-350, 10.0.0.8:250-350], mode: dr }
  c: { listen: 10.0.0.8:0, mode: dr, persistence: 1m }
#! 6:35: services.a.listen[1]: 10.0.0.9:199/tcp overlaps 10.0.0.9:100-199/tcp of this service (expected ports that no other listener uses)
#! 7:17: services.b.listen[0]: 10.0.0.9:250-350/tcp overlaps 10.0.0.9:200-299/tcp of service a (expected ports that no other listener uses)
#! 8:16: services.c.listen: 10.0.0.8:0/tcp overlaps 10.0.0.8:250-350/tcp of service b (expected ports that no other listener uses)
--- # a port range gives no port to checks, and DR cannot translate it
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9, 10.0.0.8], prefer: [lb1, lb2] }, two: { vrid: 2, vips: [10.0.0.7], prefer: [lb1, lb2] } }
realservers: { web1: { rip: [10.0.0.3, "fd00::3"] } }
services:
  a: { listen: 10.0.0.9:100-199, mode: dr, checks: [tcp] }
  b: { listen: 10.0.0.9:200-299, mode: dr, realservers: [{ name: web1, port: 200 }] }
  c: { listen: 10.0.0.9:300-399, mode: dr, checks: [{ tcp: 399, via: vip }, { tcp: 400, via: vip }] }
  d: { listen: 10.0.0.9:400-499, mode: dr, sorry: { address: 10.0.0.4, checks: [tcp] } }
#! 6:53: services.a.checks[0]: the tcp check needs a port, because the service listens on several ports or on port 0 (any port) (expected `port: NUMBER` in the check)
#! 7:78: services.b.realservers[0].port: mode dr cannot translate port 200-299 to 200 (expected mode: nat; alternatively, remove `port` from the realserver)
#! 8:77: services.c.checks[1]: the check has `via: vip`, but the service has no listener for port 400/tcp (expected one of 10.0.0.9:300-399/tcp)
#! 9:6: warning: services.d: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 9:81: services.d.sorry.checks[0]: the tcp check needs a port, because the service listens on a port range (expected `port: NUMBER` in the check)
--- # external marks
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9, 10.0.0.8], prefer: [lb1, lb2] }, two: { vrid: 2, vips: [10.0.0.7], prefer: [lb1, lb2] } }
realservers: { web1: { rip: [10.0.0.3, "fd00::3"] } }
services:
  a: { fwmark: { mark: 5, external: true }, mode: dr, checks: [tcp], only_when_master: true }
  b: { fwmark: { mark: 5, external: true, family: ipv6 }, mode: dr }
  c: { fwmark: { mark: 5, external: true }, mode: dr }
  d: { fwmark: { mark: auto, external: true }, mode: dr }
  e: { fwmark: { mark: 6, external: true, family: ipv6 }, listen: 10.0.0.9:80, mode: dr }
  f: { fwmark: 7, mode: dr }
#! 6:64: services.a.checks[0]: the tcp check needs a port, because the service has no `listen` (expected `port: NUMBER` in the check)
#! 6:88: services.a.only_when_master: `only_when_master` needs the VIP of the service (expected `listen` with the VIP and port of the marked packets)
#! 8:16: services.c.fwmark: mark 5 is already used by service a (expected another firewall mark, or `fwmark: auto`)
#! 9:24: services.d.fwmark.mark: lvsctl cannot choose a mark that another program sets (expected the number that the other program sets)
#! 10:51: services.e.fwmark.family: the addresses in `listen` are not ipv6 addresses (expected ipv4)
#! 11:3: services.f.listen: required key 'listen' is missing (expected an address and port such as 192.0.2.100:80, 192.0.2.100:53/udp, 192.0.2.100:30000-30999 or "[2001:db8::1]:80/tcp", or a list of such values; or `external: true` in `fwmark`, if your own rules set the mark)
--- # source NAT
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9, 10.0.0.8], prefer: [lb1, lb2] }, two: { vrid: 2, vips: [10.0.0.7], prefer: [lb1, lb2] } }
realservers: { web1: { rip: [10.0.0.3, "fd00::3"] } }
services:
  a: { listen: 10.0.0.9:80, mode: dr, source_nat: true }
  b: { listen: 10.0.0.9:81, mode: nat, source_nat: 10.0.0.1 }
  c: { listen: 10.0.0.9:82, mode: nat, source_nat: 10.0.0.7 }
  d: { listen: 10.0.0.9:83, mode: nat, source_nat: "fd00::1" }
  e: { listen: 10.0.0.9:84, mode: nat, source_nat: 10.0.0.8 }
  f: { listen: 10.0.0.9:85, mode: nat, source_nat: false }
ipvs: { sysctl: { conntrack: 0 } }
#! 6:51: services.a.source_nat: source NAT works only in NAT mode, but this service has mode dr (expected mode: nat)
#! 7:52: services.b.source_nat: replies go to 10.0.0.1, which is not a VIP of any VRRP instance or director (expected `true`, or an address that stays with the VIP of the service: both in one VRRP instance, or both static VIPs of one director)
#! 8:52: services.c.source_nat: replies go to 10.0.0.7, which does not fail over together with 10.0.0.9 (expected a sync group that contains the instances one and two)
#! 9:52: services.d.source_nat: fd00::1 is not in the address family of the service (expected true, or a VIP in the same address family)
#! 11:6: services.f: realserver web1 has no `gateway`, but NAT replies must return through the director (expected gateway: ADDRESS under realservers.web1, where ADDRESS is a VIP that the directors have on the realserver's network; or `gateway: external` if something else routes the replies; or `source_nat: true` in the service)
#! 12:30: ipvs.sysctl.conntrack: source NAT in service a needs connection tracking (expected 1)
--- # masquerading
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9, 10.0.0.8], prefer: [lb1, lb2] }, two: { vrid: 2, vips: [10.0.0.7], prefer: [lb1, lb2] } }
realservers:
  web1: { rip: 10.0.0.3, gateway: 10.0.0.8, masquerade: true }
  web2: { rip: 10.0.0.4, gateway: { via: 10.0.0.8, scope: host }, masquerade: 10.0.0.7 }
  web3: { rip: 10.0.0.5, gateway: external, masquerade: 10.0.0.1 }
  web4: { rip: 10.0.0.6, gateway: external, masquerade: true }
services: { a: { listen: 10.0.0.9:80, mode: nat, realservers: [web1, web2, web3] } }
#! 5:57: warning: realservers.web1.masquerade: lvsctl does not route the connections that web1 opens through the directors (expected `gateway: { via: ADDRESS, scope: host }`, or `gateway: external` if something else sets the route)
#! 6:79: realservers.web2.masquerade: replies go to 10.0.0.7, which does not fail over together with the gateway 10.0.0.8 (expected true, or a VIP in the VRRP instance or sync group of the gateway)
#! 7:57: realservers.web3.masquerade: replies go to 10.0.0.1, which is not a VIP of any VRRP instance or director (expected true, or a VIP in the same address family)
#! 8:57: realservers.web4.masquerade: realserver web4 cannot be masqueraded, because it belongs to no service
--- # the FTP helper
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9, 10.0.0.8], prefer: [lb1, lb2] }, two: { vrid: 2, vips: [10.0.0.7], prefer: [lb1, lb2] } }
realservers: { web1: { rip: [10.0.0.3, "fd00::3"] } }
services:
  a: { listen: 10.0.0.9:21, mode: nat, source_nat: true }
  b: { listen: 10.0.0.8:21, mode: nat, source_nat: true, ftp: false }
  c: { listen: 10.0.0.9:22, mode: nat, source_nat: true, ftp: 23 }
  d: { listen: 10.0.0.9:24, mode: dr, ftp: true }
  e: { listen: 10.0.0.9:30-39, mode: nat, source_nat: true, ftp: true }
  f: { listen: 10.0.0.9:40-49, mode: nat, source_nat: true, ftp: [40, 41, 42, 43, 44, 45] }
#! 7:63: services.b.ftp: the FTP helper cannot be off for port 21, because service a uses it on that port and it applies to all VIPs (expected the same `ftp` setting in all NAT services on port 21)
#! 8:63: services.c.ftp: the service does not listen on TCP port 23 (expected a TCP port from `listen`)
#! 9:44: services.d.ftp: the FTP helper works only in NAT mode, but this service has mode dr (expected mode: nat; alternatively, remove `ftp`, and add the passive port range to `listen` and `persistence`)
#! 10:66: services.e.ftp: `ftp: true` needs a TCP listener with a single port (expected ftp: PORT)
#! 11:66: services.f.ftp: the services use the FTP helper on 9 ports (expected at most 8 different ports, which is the kernel's limit)
--- # mistakes that would fail only with real clients
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 }, web2: { rip: 10.0.0.3 } }
services:
  ftp: { listen: [10.0.0.9:21, 10.0.0.9:30000-30999], mode: dr }
  cache: { listen: 10.0.0.9:6379, mode: dr, checks: [{ tcp: true, send: 'PING\r\n', expect: PONG }] }
  web: { listen: 10.0.0.9:80, mode: dr, checks: [{ http: /, not_body: "" }], notify: { timeout: never } }
  full: { listen: 10.0.0.9:81, mode: fullnat }
#! 5:18: warning: services.ftp.listen: FTP data connections can reach another realserver than their session (expected `persistence`, for example 5m)
#! 6:10: warning: services.cache: service cache can have two writers: several Redis servers can have connections at the same time (expected `one_writer: true`, or `one_writer: false` if that is intended)
#! 6:20: warning: services.cache.listen: IPVS forgets a quiet Redis session after 15m, but TCP sends its first keepalive after 2h (expected `ipvs: { timeouts: { tcp: 3h } }` at the top level)
#! 6:73: warning: services.cache.checks[0].send: the text ends with a backslash and a letter instead of a line break (expected double quotes, as in "PING\r\n")
#! 7:71: services.web.checks[0].not_body: '' is not valid here (expected a regular expression that is not empty)
#! 7:97: services.web.notify.timeout: 'never' is not valid here (expected a duration such as 250ms, 1s or 5m, from 1s to 1d, or none)
#! 8:38: services.full.mode: 'fullnat' is not valid here (expected mode: nat with source_nat: true)
