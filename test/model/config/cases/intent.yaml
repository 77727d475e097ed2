--- # weights that the scheduler ignores or cannot hold
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: 10.0.0.100 } }
realservers: { s1: { rip: 10.0.0.21 }, s2: { rip: 10.0.0.22 }, s3: { rip: 10.0.0.23 } }
services:
  a: { listen: 10.0.0.100:80, mode: dr, scheduler: rr, realservers: [s1, { name: s2, weight: 9 }] }
  b: { listen: 10.0.0.100:81, mode: dr, scheduler: lc, quorum: { weight: 2 }, realservers: [s1, { name: s2, weight: 9 }] }
  c: { listen: 10.0.0.100:82, mode: dr, scheduler: sh, realservers: [{ name: s1, weight: 200 }, { name: s2, weight: 100 }] }
  d: { listen: 10.0.0.100:83, mode: dr, scheduler: ovf }
  e: { listen: 10.0.0.100:84, mode: dr, scheduler: dh }
#! 5:52: warning: services.a.scheduler: scheduler rr ignores the weights, and treats all above 0 alike (expected the scheduler wrr)
#! 7:52: warning: services.c.scheduler: the weights add up to 300, but scheduler sh has only 256 buckets, so some realservers get few clients or none (expected smaller weights, or the scheduler mh)
#! 8:52: warning: services.d.scheduler: with scheduler ovf, a weight is a number of connections, so weight 1 refuses almost all clients (expected weights such as 1000)
#! 9:52: warning: services.e.scheduler: scheduler dh hashes the VIP, so one realserver gets all traffic (expected the scheduler mh, which hashes the client's address)
--- # persistence on several listeners
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: 10.0.0.100 } }
realservers: { s1: { rip: 10.0.0.21 }, s2: { rip: 10.0.0.22 }, s3: { rip: 10.0.0.23 } }
services:
  a: { listen: [10.0.0.100:25, 10.0.0.100:993], mode: dr, persistence: 30m }
  b: { listen: [10.0.0.100:26, 10.0.0.100:994], mode: dr, persistence: 30m, fwmark: auto }
#! 5:72: warning: services.a.persistence: each listener has its own persistence, so a client can reach another realserver on each (expected `fwmark: auto`, which keeps a client on one realserver for all listeners)
--- # datagrams that are not spread
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: 10.0.0.100 } }
realservers: { s1: { rip: 10.0.0.21 }, s2: { rip: 10.0.0.22 }, s3: { rip: 10.0.0.23 } }
services:
  a: { listen: 10.0.0.100:514/udp, mode: dr, one_packet: true }
  b: { listen: 10.0.0.100:515/udp, mode: dr, one_packet: true, scheduler: wrr, persistence: 1m }
  c: { listen: 10.0.0.100:516/udp, mode: dr, one_packet: true, scheduler: wrr }
#! 5:58: warning: services.a.one_packet: scheduler wlc sends all datagrams to one realserver, because `one_packet` leaves no connections to count (expected `scheduler: wrr`)
#! 6:58: warning: services.b.one_packet: `persistence` sends all datagrams of a client to one realserver (expected only one of the two keys)
--- # keys of a service that need another key
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: 10.0.0.100 } }
realservers: { s1: { rip: 10.0.0.21 }, s2: { rip: 10.0.0.22 }, s3: { rip: 10.0.0.23 } }
services:
  a: { listen: 10.0.0.100:80, mode: dr, tunnel: { type: gue } }
  b: { listen: 10.0.0.100:81, mode: tun, tunnel: { port: 77 } }
  c: { listen: 10.0.0.100:82, mode: dr, drain: { persistent: wait }, quorum: { on_stop: down } }
  d: { listen: 10.0.0.100:83, mode: dr, sorry: local }
  e: { listen: 10.0.0.100:84, mode: dr, on_fail: { action: remove } }
  f: { listen: 10.0.0.100:85, mode: dr, checks: [{ tcp: 80, port: 81 }, { https: /, verify: false, ca: /ca }, { smtp: 587 }] }
#! 5:49: warning: services.a.tunnel: `tunnel` has no effect without `mode: tun`
#! 6:58: warning: services.b.tunnel.port: `tunnel.port` has no effect without `type: gue`
#! 7:62: warning: services.c.drain.persistent: `drain.persistent` has no effect without `persistence`
#! 7:89: warning: services.c.quorum.on_stop: `quorum.on_stop` has no effect without a `down` command
#! 8:6: warning: services.d: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 9:50: warning: services.e.on_fail: `on_fail` has no effect without `checks`
#! 10:50: warning: services.f.checks[0]: the check has the ports 80 and 81, and uses only 80
#! 10:73: warning: services.f.checks[1]: `ca` has no effect with `verify: false`
--- # keys of the cluster that need another key
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: 10.0.0.100 } }
realservers: { s1: { rip: 10.0.0.21 }, s2: { rip: 10.0.0.22 }, s3: { rip: 10.0.0.23 } }
metrics: { interface: eth1 }
scripts: { idle: { run: [/bin/true] } }
vrrp: { one: { vrid: 1, vips: 10.0.0.101, alert: true, prefer: lb1 } }
#! 4:23: warning: metrics.interface: `metrics.interface` has no effect without `metrics.port`
#! 5:18: warning: scripts.idle: the script never runs, because nothing tracks it (expected `track: { scripts: [idle] }` in a VRRP instance or an announcement)
#! 6:50: warning: vrrp.one.alert: `alert` has no effect without the top-level section `alerts`
--- # a protocol beside the listener
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: 10.0.0.100 } }
realservers: { s1: { rip: 10.0.0.21 }, s2: { rip: 10.0.0.22 }, s3: { rip: 10.0.0.23 } }
services:
  a: { listen: 10.0.0.100:80, mode: dr, protocol: udp }
#! 5:41: services.a.protocol: unknown key 'protocol', which is a word of keepalived (expected the key `listen`, as in `listen: 192.0.2.100:53/udp`)
--- # shares that do not fit the groups
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: 10.0.0.100 } }
realservers: { s1: { rip: 10.0.0.21 }, s2: { rip: 10.0.0.22 }, s3: { rip: 10.0.0.23 } }
groups: { blue: [s1, s2], both: [s2, s3], none: [] }
services:
  a: { listen: 10.0.0.100:80, mode: dr, shares: { blue: 90%, s3: 5% } }
  b: { listen: 10.0.0.100:81, mode: dr, shares: { blue: 50%, both: 50% } }
  c: { listen: 10.0.0.100:82, mode: dr, shares: { blue: 100% }, realservers: [blue, s3] }
  d: { listen: 10.0.0.100:83, mode: dr, shares: { blue: 90%, none: 10% } }
  e: { listen: 10.0.0.100:84, mode: dr, shares: { blue: 90%, s3: 10% }, scheduler: rr }
  f: { listen: 10.0.0.100:85, mode: dr, shares: { blue: 90%, s3: 10% }, one_writer: true, checks: tcp }
  g: { listen: 10.0.0.100:86, mode: dr, shares: { blue: 95%, s1: 5% } }
#! 6:49: services.a.shares: the shares add up to 95% (expected 100%)
#! 7:57: services.b.shares.blue: another group with a share also has s2 (expected groups without a common realserver)
#! 8:49: services.c.shares: there is no share for s3 (expected a share for each realserver of the service that is not a standby, by its name or its group)
#! 9:68: warning: services.d.shares.none: none has no realserver with a weight in this service, so it cannot get 10%
#! 10:49: warning: services.e.shares: scheduler rr keeps no share other than 0% and 100% (expected the scheduler wrr, or mh to keep each client on one realserver)
#! 11:49: services.f.shares: a service with `one_writer` cannot divide its traffic
#! 11:85: services.f.one_writer: `one_writer` cannot be used with a VIP that neither VRRP nor BGP manages, because the directors cannot tell which of them has the clients (expected only VIPs from `vrrp` or `bgp` in `listen`)
--- # invalid shares
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: 10.0.0.100 } }
realservers: { s1: { rip: 10.0.0.21 }, s2: { rip: 10.0.0.22 }, s3: { rip: 10.0.0.23 } }
groups: { blue: [s1] }
services:
  a: { listen: 10.0.0.100:80, mode: dr, shares: { bleu: 100% } }
  b: { listen: 10.0.0.100:81, mode: dr, shares: { blue: 100 } }
  c: { listen: 10.0.0.100:82, mode: dr, shares: {} }
#! 6:51: services.a.shares.bleu: unknown realserver or group 'bleu' (expected one of s1, s2, s3, blue; did you mean 'blue'?)
#! 7:57: services.b.shares.blue: 100 is not valid here (expected a percentage such as 60%, from 0% to 100%)
#! 8:49: services.c.shares: the mapping is empty (expected a mapping in which each key is a name (letters, digits, . _ -) and each value is a percentage such as 60%, from 0% to 100%)
--- # a line break in a key
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: 10.0.0.100 } }
realservers: { s1: { rip: 10.0.0.21 }, s2: { rip: 10.0.0.22 }, s3: { rip: 10.0.0.23 } }
"a\nb is valid": 1
#! 4:1: a\nb is valid: unknown key 'a\nb is valid' (expected one of cluster, extends, include, ssh, inventory, firewall, directors, realservers, groups, scripts, vrrp, bgp, external_vips, sync_groups, sync, masquerade, ipvs, alerts, metrics, check_defaults, retry_refused, self_drain, dns, services)
