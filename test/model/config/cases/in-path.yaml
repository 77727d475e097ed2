--- # checks by the VIP that cannot go that way
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 }, web2: { rip: 10.0.0.3 } }
services:
  p: { listen: 10.0.0.9:80, mode: dr, checks: [{ ping: true, via: vip }, { script: [/a], via: vip }, { file: /a, via: vip }] }
  q: { listen: 10.0.0.9:81, mode: dr, checks: [{ tcp: true, via: vip, connect: { address: 10.0.0.4 }, from: { port: 7 } }, { tcp: true, via: vip, mark: 7 }] }
  r: { listen: 10.0.0.9:82, mode: dr, checks: [{ tcp: 83, via: vip }, { dns: a.de, via: vip }, { tcp: 82, via: vip }] }
  s: { listen: 10.0.0.9:53/udp, mode: dr, checks: [{ http: /, via: vip }, { dns: a.de, via: vip }, { udp: a, via: vip }, { udp: a, expect: b, via: vip }] }
  t: { listen: 10.0.0.9:85, mode: dr, sorry: { address: 10.0.0.1, checks: [{ tcp: true, via: vip }] } }
#! 5:48: services.p.checks[0]: a ping check cannot take the way of clients (expected via: rip, or a check of tcp, http, https, smtp, dns or udp)
#! 5:74: services.p.checks[1]: a script check cannot take the way of clients (expected via: rip, or a check of tcp, http, https, smtp, dns or udp)
#! 5:102: services.p.checks[2]: a file check cannot take the way of clients (expected via: rip, or a check of tcp, http, https, smtp, dns or udp)
#! 6:48: services.q.checks[0]: with `via: vip` the agent chooses address, source and mark itself: `connect.address`, `from` cannot be kept to (expected via: rip)
#! 6:124: services.q.checks[1]: with `via: vip` the agent chooses address, source and mark itself: `mark` cannot be kept to (expected via: rip)
#! 7:48: services.r.checks[0]: clients have no listener of port 83/tcp to ask by (expected one of 10.0.0.9:82/tcp)
#! 7:71: services.r.checks[1]: clients have no listener of udp to ask by (expected one of 10.0.0.9:82/tcp)
#! 8:52: services.s.checks[0]: clients have no listener of tcp to ask by (expected one of 10.0.0.9:53/udp)
#! 8:100: services.s.checks[2]: by the VIP a datagram that nobody takes is silent, and without `expect` silence passes (expected expect: ANSWER)
#! 9:76: services.t.sorry.checks[0]: director lb1 is a realserver of this service: a probe by the VIP would not leave it (expected via: rip)
--- # marks of checks that IPVS would take for its clients'
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
ipvs: { probe_marks: 0x100/24 }
services:
  x: { listen: 10.0.0.9:80, fwmark: 6, mode: dr, checks: [{ tcp: 80, mark: 7 }, { tcp: 80, mark: 6 }] }
  y: { listen: 10.0.0.9:81, mode: dr, checks: [{ ping: true, mark: 0x1ff }, { tcp: true, mark: 0x200 }] }
#! 6:81: services.x.checks[1]: mark 6 is that of service x: IPVS would send the probe to any of its realservers (expected a mark that nothing else uses)
#! 7:48: services.y.checks[0]: mark 511 lies in ipvs.probe_marks (expected a mark that nothing else uses)
--- # a range of marks that is too small
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] }, lb2: { dip: { eth1: 10.0.0.5 } } }
realservers: { web1: { rip: 10.0.0.2 }, web2: { rip: 10.0.0.3 }, web3: { rip: 10.0.0.4 } }
ipvs: { probe_marks: 0x100/31 }
services:
  x: { listen: 10.0.0.9:80, mode: dr, checks: [{ tcp: 80, via: vip }] }
#! 4:22: ipvs.probe_marks: there is room for 2 marks of probes, and checks with `via: vip` need 3 (expected a wider range)
--- # a BACKUP that forwards nothing
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
ipvs: { sysctl: { backup_only: 1 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, checks: [{ tcp: 80, via: vip }] }
#! 6:48: services.x.checks[0]: with ipvs.sysctl.backup_only 1 a BACKUP sends probes by the VIP to the MASTER (expected via: rip)
--- # no address of the family of the VIP
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: ["2001:db8::9"] } }
realservers: { web1: { rip: "2001:db8::2" } }
services:
  x: { listen: "[2001:db8::9]:80", mode: dr, checks: [{ tcp: 80, via: vip }] }
#! 5:55: services.x.checks[0]: director lb1 has no IPv6 address of its own to ask from (expected a dip of that family)
