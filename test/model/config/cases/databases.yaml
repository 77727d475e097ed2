--- # one writer
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 }, db3: { rip: 10.0.0.23 } }
services: { db: { listen: 10.0.0.9:3306, mode: dr, checks: [{ http: /, port: 9200 }], one_writer: true, scheduler: fo, on_fail: { after: 5s } } }
ipvs: { timeouts: { tcp: 3h } }
--- # one writer with the keys that contradict it
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 }, db3: { rip: 10.0.0.23 } }
services: { db: { listen: 10.0.0.9:3306, mode: dr, checks: [{ http: /, port: 9200 }], one_writer: true, realservers: [db1, { name: db2, standby: true }], sorry: local, on_fail: { action: quiesce }, only_when_master: true, per_director: { lb2: { realservers: [db3] } } } }
ipvs: { timeouts: { tcp: 3h } }
#! 5:118: services.db.realservers: `one_writer` cannot be used with standbys (expected no `standby` and no `fail_back`; the order of `realservers` decides who is next)
#! 5:162: services.db.sorry: `one_writer` cannot be used with a sorry server, which would be a second writer (expected no `sorry`)
#! 5:188: services.db.on_fail.action: `one_writer` cannot be used with `quiesce`, which leaves sessions on the old writer (expected `action: reset`, or no `action`)
#! 5:217: services.db.only_when_master: `one_writer` cannot be used with `only_when_master`, because a BACKUP must know the writer before it takes over (expected no `only_when_master`)
#! 5:237: services.db.per_director: `one_writer` cannot be used with realservers that differ between the directors (expected the same `realservers` on all directors)
--- # one writer with clients that stay on weight 0
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 }, db3: { rip: 10.0.0.23 } }
services: { db: { listen: 10.0.0.9:3306, mode: dr, checks: [{ http: /, port: 9200 }], one_writer: true, scheduler: { name: sh, fallback: false }, persistence: 5m, drain: { persistent: wait } } }
ipvs: { timeouts: { tcp: 3h } }
#! 5:116: services.db.scheduler: `one_writer` cannot be used with the scheduler sh without fallback, which refuses the clients of the other realservers (expected the default scheduler)
#! 5:160: warning: services.db.persistence: scheduler sh already keeps a client on one realserver, and all directors compute the same hash; `persistence` only adds a table of clients, which can differ between directors
#! 5:185: services.db.drain.persistent: `one_writer` cannot be used with `wait`, which keeps persistent clients on the old writer (expected `persistent: move`)
--- # one writer without checks
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 }, db3: { rip: 10.0.0.23 } }
services: { db: { listen: 10.0.0.9:3306, mode: dr, one_writer: true } }
ipvs: { timeouts: { tcp: 3h } }
#! 5:64: warning: services.db.one_writer: a realserver has no checks, so it stays the writer when it fails (expected `checks` for the service)
--- # two standbys
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 }, db3: { rip: 10.0.0.23 } }
services: { db: { listen: 10.0.0.9:4000, mode: dr, checks: [{ http: /, port: 9200 }], realservers: [db1, { name: db2, standby: true }, { name: db3, standby: true }], on_fail: { action: reset } } }
#! 5:17: warning: services.db: service db can have two writers: its 2 standbys get connections at the same time (expected `one_writer: true`, or `one_writer: false` if that is intended)
--- # a standby that keeps its sessions
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 }, db3: { rip: 10.0.0.23 } }
services: { db: { listen: 10.0.0.9:3306, mode: dr, checks: [{ http: /, port: 9200 }], realservers: [db1, { name: db2, standby: true }], on_fail: { action: reset } } }
ipvs: { timeouts: { tcp: 3h } }
#! 5:17: warning: services.db: service db can have two writers: the old server keeps its connections when the standby starts or stops serving (expected `one_writer: true`, or `one_writer: false` if that is intended)
--- # a standby that loses its sessions
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 }, db3: { rip: 10.0.0.23 } }
services: { db: { listen: 10.0.0.9:3306, mode: dr, checks: [{ http: /, port: 9200 }], realservers: [db1, { name: db2, standby: true }], on_fail: { action: reset }, fail_back: { connections: reset } } }
ipvs: { timeouts: { tcp: 3h } }
--- # a role without one_writer
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 }, db3: { rip: 10.0.0.23 } }
services: { db: { listen: 10.0.0.9:5432, mode: dr, checks: [{ http: /primary, port: 8008, role: true }] } }
ipvs: { timeouts: { tcp: 3h } }
#! 5:17: warning: services.db: service db can have two writers: if two realservers claim the role, as after the crash of a primary, both get connections (expected `one_writer: true`, or `one_writer: false` if that is intended)
--- # a role for readers
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 }, db3: { rip: 10.0.0.23 } }
services: { db: { listen: 10.0.0.9:5432, mode: dr, checks: [{ http: /replica, port: 8008, role: true }], on_fail: { action: reset } } }
ipvs: { timeouts: { tcp: 3h } }
--- # a short timeout behind NAT
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21, sysctl: { net.ipv4.tcp_keepalive_time: 1800 } }, db2: { rip: 10.0.0.22 }, db3: { rip: 10.0.0.23 } }
services: { db: { listen: 10.0.0.9:5000, mode: nat, source_nat: true, realservers: [{ name: db1, port: 5432 }] } }
ipvs: { timeouts: { tcp: 30m } }
#! 5:27: warning: services.db.listen: IPVS forgets a quiet PostgreSQL session after 30m, but TCP sends its first keepalive after 30m (expected `ipvs: { timeouts: { tcp: 90m } }` at the top level)
--- # an early keepalive
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21, sysctl: { net.ipv4.tcp_keepalive_time: 300 } }, db2: { rip: 10.0.0.22 }, db3: { rip: 10.0.0.23 } }
services: { db: { listen: 10.0.0.9:5432, mode: dr, realservers: [db1] } }
--- # a tracked role
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { leader: { run: [/usr/local/bin/is-leader] } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], track: { scripts: [{ name: leader, role: true }] } } }
--- # a tracked role with a weight and preemption
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { leader: { run: [/usr/local/bin/is-leader] } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [{ name: leader, role: true, weight: -60 }] } } }
#! 4:119: vrrp.one.track.scripts[0].role: script leader has the weight -60, but a role changes no priority (expected `weight: 0` in this entry)
#! 4:119: warning: vrrp.one.track.scripts[0].role: with `preempt`, a former primary that returns and still claims the role takes the VIPs (expected no `preempt`)
--- # a tracked role with a hand-over
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { leader: { run: [/usr/local/bin/is-leader] } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], track: { processes: [{ name: postgres, role: true, on_fail: hand_over }] } } }
#! 3:20: warning: scripts.leader: the script never runs, because nothing tracks it (expected `track: { scripts: [leader] }` in a VRRP instance or an announcement)
#! 4:108: vrrp.one.track.processes[0].role: `hand_over` would leave the VIPs on a director without the role (expected no `on_fail` in this entry)
--- # one writer on a VIP that another program holds
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
external_vips: [10.0.0.9]
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:4000, mode: dr, checks: [{ http: /, port: 9200 }], one_writer: true } }
#! 5:99: services.db.one_writer: `one_writer` cannot be used with a VIP that neither VRRP nor BGP manages, because the directors cannot tell which of them has the clients (expected only VIPs from `vrrp` or `bgp` in `listen`)
--- # a tracked role that starts as up
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { leader: { run: [/usr/local/bin/is-leader], start: up } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], track: { scripts: [{ name: leader, role: true }] } } }
#! 3:62: warning: scripts.leader.start: `start` has no effect on a tracker with `role: true`, which waits for a result (expected no `start`)
--- # a dual-stack database
cluster: a
directors: { lb1: { dip: { eth1: [10.0.0.1, "fd00::1"] } }, lb2: { dip: { eth1: [10.0.0.2, "fd00::2"] } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.8, 10.0.0.9], extra_vips: ["fd00::9"], prefer: [lb1, lb2] } }
realservers: { db1: { rip: [10.0.0.21, "fd00::21"] }, db2: { rip: [10.0.0.22, "fd00::22"] }, db3: { rip: 10.0.0.23 } }
services:
  a: { listen: 10.0.0.9:4000, mode: dr, realservers: [db1, db2], checks: [{ http: /, port: 9200 }], one_writer: true }
  b: { listen: "[fd00::9]:4000", mode: dr, realservers: [db1, db2], checks: [{ http: /, port: 9200 }], one_writer: true }
--- # a dual-stack database with a host that has only IPv4
cluster: a
directors: { lb1: { dip: { eth1: [10.0.0.1, "fd00::1"] } }, lb2: { dip: { eth1: [10.0.0.2, "fd00::2"] } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.8, 10.0.0.9], extra_vips: ["fd00::9"], prefer: [lb1, lb2] } }
realservers: { db1: { rip: [10.0.0.21, "fd00::21"] }, db2: { rip: [10.0.0.22, "fd00::22"] }, db3: { rip: 10.0.0.23 } }
services:
  a: { listen: 10.0.0.9:4000, mode: dr, checks: [{ http: /, port: 9200 }], one_writer: true }
  b: { listen: "[fd00::9]:4000", mode: dr, checks: [{ http: /, port: 9200 }], one_writer: true }
#! 7:91: services.b.one_writer: services a and b lead to the same database, but each would choose its own writer, because their realservers or ports differ (expected the same ports in both, and the same `realservers` in the same order)
--- # a dual-stack database with two orders
cluster: a
directors: { lb1: { dip: { eth1: [10.0.0.1, "fd00::1"] } }, lb2: { dip: { eth1: [10.0.0.2, "fd00::2"] } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.8, 10.0.0.9], extra_vips: ["fd00::9"], prefer: [lb1, lb2] } }
realservers: { db1: { rip: [10.0.0.21, "fd00::21"] }, db2: { rip: [10.0.0.22, "fd00::22"] }, db3: { rip: 10.0.0.23 } }
services:
  a: { listen: 10.0.0.9:4000, mode: dr, realservers: [db1, db2], checks: [{ http: /, port: 9200 }], one_writer: true }
  b: { listen: "[fd00::9]:4000", mode: dr, realservers: [db2, db1], checks: [{ http: /, port: 9200 }], one_writer: true }
#! 7:116: services.b.one_writer: services a and b lead to the same database, but each would choose its own writer, because their realservers or ports differ (expected the same ports in both, and the same `realservers` in the same order)
--- # a dual-stack database with two orders and a role
cluster: a
directors: { lb1: { dip: { eth1: [10.0.0.1, "fd00::1"] } }, lb2: { dip: { eth1: [10.0.0.2, "fd00::2"] } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.8, 10.0.0.9], extra_vips: ["fd00::9"], prefer: [lb1, lb2] } }
realservers: { db1: { rip: [10.0.0.21, "fd00::21"] }, db2: { rip: [10.0.0.22, "fd00::22"] }, db3: { rip: 10.0.0.23 } }
services:
  a: { listen: 10.0.0.9:4000, mode: dr, realservers: [db1, db2], checks: [{ tcp: 4000 }, { http: /primary, port: 8008, role: true }], one_writer: true }
  b: { listen: "[fd00::9]:4000", mode: dr, realservers: [db2, db1], checks: [{ tcp: 4000 }, { http: /primary, port: 8008, role: true }], one_writer: true }
--- # a writer for each application
cluster: a
directors: { lb1: { dip: { eth1: [10.0.0.1, "fd00::1"] } }, lb2: { dip: { eth1: [10.0.0.2, "fd00::2"] } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.8, 10.0.0.9], extra_vips: ["fd00::9"], prefer: [lb1, lb2] } }
realservers: { db1: { rip: [10.0.0.21, "fd00::21"] }, db2: { rip: [10.0.0.22, "fd00::22"] }, db3: { rip: 10.0.0.23 } }
services:
  a: { listen: 10.0.0.9:4000, mode: dr, realservers: [db1, db2], checks: [{ http: /, port: 9200 }], one_writer: true }
  b: { listen: 10.0.0.8:4000, mode: dr, realservers: [db2, db1], checks: [{ http: /, port: 9200 }], one_writer: true }
--- # two lists that begin alike
cluster: a
directors: { lb1: { dip: { eth1: [10.0.0.1, "fd00::1"] } }, lb2: { dip: { eth1: [10.0.0.2, "fd00::2"] } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.8, 10.0.0.9], extra_vips: ["fd00::9"], prefer: [lb1, lb2] } }
realservers: { db1: { rip: [10.0.0.21, "fd00::21"] }, db2: { rip: [10.0.0.22, "fd00::22"] }, db3: { rip: 10.0.0.23 } }
services:
  a: { listen: 10.0.0.9:4000, mode: dr, realservers: [db1, db2, db3], checks: [{ http: /, port: 9200 }], one_writer: true }
  b: { listen: 10.0.0.8:4000, mode: dr, realservers: [db1, db3, db2], checks: [{ http: /, port: 9200 }], one_writer: true }
#! 7:118: warning: services.b.one_writer: services a and b lead to the same database, but each would choose its own writer, because their realservers or ports differ (expected the same ports in both, and the same `realservers` in the same order)
--- # two databases on the same hosts
cluster: a
directors: { lb1: { dip: { eth1: [10.0.0.1, "fd00::1"] } }, lb2: { dip: { eth1: [10.0.0.2, "fd00::2"] } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.8, 10.0.0.9], extra_vips: ["fd00::9"], prefer: [lb1, lb2] } }
realservers: { db1: { rip: [10.0.0.21, "fd00::21"] }, db2: { rip: [10.0.0.22, "fd00::22"] }, db3: { rip: 10.0.0.23 } }
services:
  a: { listen: 10.0.0.9:4000, mode: dr, realservers: [db1, db2, db3], checks: [{ http: /, port: 9200 }], one_writer: true }
  b: { listen: 10.0.0.9:4001, mode: dr, realservers: [db1, db2], checks: [{ http: /, port: 9200 }], one_writer: true }
--- # a dual-stack database with a further port for IPv4
cluster: a
directors: { lb1: { dip: { eth1: [10.0.0.1, "fd00::1"] } }, lb2: { dip: { eth1: [10.0.0.2, "fd00::2"] } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.8, 10.0.0.9], extra_vips: ["fd00::9"], prefer: [lb1, lb2] } }
realservers: { db1: { rip: [10.0.0.21, "fd00::21"] }, db2: { rip: [10.0.0.22, "fd00::22"] }, db3: { rip: 10.0.0.23 } }
services:
  a: { listen: [10.0.0.9:4000, 10.0.0.9:4001], mode: dr, realservers: [db1, db2], checks: [{ http: /, port: 9200 }], one_writer: true }
  b: { listen: "[fd00::9]:4000", mode: dr, realservers: [db1, db2], checks: [{ http: /, port: 9200 }], one_writer: true }
#! 7:116: services.b.one_writer: services a and b lead to the same database, but each would choose its own writer, because their realservers or ports differ (expected the same ports in both, and the same `realservers` in the same order)
