--- # checks that do not support `via: vip`
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 }, web2: { rip: 10.0.0.3 } }
services:
  p: { listen: 10.0.0.9:80, mode: dr, checks: [{ ping: true, via: vip }, { script: [/a], via: vip }, { file: /a, via: vip }] }
  q: { listen: 10.0.0.9:81, mode: dr, checks: [{ tcp: true, via: vip, connect: { address: 10.0.0.4 }, from: { port: 7 } }, { tcp: true, via: vip, mark: 7 }] }
  r: { listen: 10.0.0.9:82, mode: dr, checks: [{ tcp: 83, via: vip }, { dns: a.de, via: vip }, { tcp: 82, via: vip }] }
  s: { listen: 10.0.0.9:53/udp, mode: dr, checks: [{ http: /, via: vip }, { dns: a.de, via: vip }, { udp: a, via: vip }, { udp: a, expect: b, via: vip }] }
  t: { listen: 10.0.0.9:85, mode: dr, sorry: { address: 10.0.0.1, checks: [{ tcp: true, via: vip }] } }
#! 5:48: services.p.checks[0]: a ping check does not support `via: vip` (expected via: rip, or a tcp, http, https, smtp, dns or udp check)
#! 5:74: services.p.checks[1]: a script check does not support `via: vip` (expected via: rip, or a tcp, http, https, smtp, dns or udp check)
#! 5:102: services.p.checks[2]: a file check does not support `via: vip` (expected via: rip, or a tcp, http, https, smtp, dns or udp check)
#! 6:48: services.q.checks[0]: `connect.address`, `from` cannot be used with `via: vip`, because the agent chooses the destination, the source and the firewall mark of the probe (expected via: rip)
#! 6:124: services.q.checks[1]: `mark` cannot be used with `via: vip`, because the agent chooses the destination, the source and the firewall mark of the probe (expected via: rip)
#! 7:48: services.r.checks[0]: the check has `via: vip`, but the service has no listener for port 83/tcp (expected one of 10.0.0.9:82/tcp)
#! 7:71: services.r.checks[1]: the check has `via: vip`, but the service has no listener for udp (expected one of 10.0.0.9:82/tcp)
#! 8:52: services.s.checks[0]: the check has `via: vip`, but the service has no listener for tcp (expected one of 10.0.0.9:53/udp)
#! 8:100: services.s.checks[2]: a UDP check with `via: vip` requires `expect` or `require_reply`: otherwise the check passes even when nothing is listening (expected `expect: REPLY`, where REPLY is the start of the expected reply, or `require_reply: true`)
#! 9:6: warning: services.t: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 9:76: services.t.sorry.checks[0]: `via: vip` cannot be used: director lb1 is the sorry server or a NAT realserver of this service (expected via: rip)
--- # check marks that IPVS would treat as client traffic
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
ipvs: { probe_marks: 0x100/24 }
services:
  x: { listen: 10.0.0.9:80, fwmark: 6, mode: dr, checks: [{ tcp: 80, mark: 7 }, { tcp: 80, mark: 6 }] }
  y: { listen: 10.0.0.9:81, mode: dr, checks: [{ ping: true, mark: 0x1ff }, { tcp: true, mark: 0x200 }] }
#! 6:81: services.x.checks[1]: mark 6 is used by service x, so IPVS would send the probe to any realserver of that service (expected a firewall mark that is outside ipvs.probe_marks and that no service uses)
#! 7:48: services.y.checks[0]: mark 511 is in the reserved range ipvs.probe_marks (expected a firewall mark that is outside ipvs.probe_marks and that no service uses)
--- # probe mark range is too small
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] }, lb2: { dip: { eth1: 10.0.0.5 } } }
realservers: { web1: { rip: 10.0.0.2 }, web2: { rip: 10.0.0.3 }, web3: { rip: 10.0.0.4 } }
ipvs: { probe_marks: 0x100/31 }
services:
  x: { listen: 10.0.0.9:80, mode: dr, checks: [{ tcp: 80, via: vip }] }
#! 4:22: ipvs.probe_marks: checks with `via: vip` need 3 firewall marks, but the range has only 2 available (expected a larger range of firewall marks in ipvs.probe_marks)
--- # `via: vip` with backup_only
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
ipvs: { sysctl: { backup_only: 1 } }
services:
  x: { listen: 10.0.0.9:80, mode: dr, checks: [{ tcp: 80, via: vip }] }
#! 6:48: services.x.checks[0]: `via: vip` cannot be used with ipvs.sysctl.backup_only 1, because a BACKUP would send its probes to the MASTER (expected via: rip)
--- # director has no address in the family of the VIP
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: ["2001:db8::9"] } }
realservers: { web1: { rip: "2001:db8::2" } }
services:
  x: { listen: "[2001:db8::9]:80", mode: dr, checks: [{ tcp: 80, via: vip }] }
#! 5:55: services.x.checks[0]: director lb1 has no IPv6 `dip` to send `via: vip` probes from (expected an address of that family in the director's `dip`)
