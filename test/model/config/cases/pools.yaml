--- # a role, a standby and resets
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, realservers: [db1, { name: db2, standby: true }], checks: [{ http: /primary, role: true }], on_fail: { action: reset, after: 5s }, fail_back: { after: 1m, connections: reset }, one_writer: false } }
--- # a sorry server that is a realserver too
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, sorry: { address: 10.0.0.22 } } }
#! 5:17: warning: services.db: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 5:68: warning: services.db.sorry.address: the sorry server is also the realserver db2 of this service, so it gets connections all the time (expected for a standby, `realservers: [db1, { name: db2, standby: true }]` and no `sorry`)
--- # a sorry server that is a realserver with weight 0
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, realservers: [db1, { name: db2, weight: 0 }], sorry: { address: 10.0.0.22 } } }
#! 5:17: warning: services.db: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
--- # a sorry server without the VIP
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, realservers: [db1], sorry: { address: 10.0.0.22 } } }
#! 5:17: warning: services.db: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 5:88: warning: services.db.sorry.address: lvsctl does not put the VIP 10.0.0.9 on db2, because it is only the sorry server; without the VIP, it drops the requests (expected for a standby, `realservers: [db1, { name: db2, standby: true }]` and no `sorry`)
--- # a sorry server with a role
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, sorry: { address: 10.0.0.30, checks: [{ tcp: 80, role: true }] } } }
#! 5:17: warning: services.db: the service has no checks, so no sorry server takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 5:105: services.db.sorry.checks[0].role: a sorry server cannot have a role (expected a realserver with `standby: true` in place of the sorry server)
--- # fo with equal weights
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, scheduler: fo } }
#! 5:61: warning: services.db.scheduler: no primary is named: db1 and db2 have the same weight, so the fo scheduler can choose another one on each director (expected a higher `weight` for the primary, a check with `role: true`, or `realservers: [db1, { name: db2, standby: true }]`)
--- # fo with a primary
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, scheduler: fo, realservers: [{ name: db1, weight: 2 }, db2] } }
--- # fo with a role check
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, scheduler: fo, checks: [{ tcp: 80, role: true }] } }
--- # a bare check of MySQL
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, checks: [{ tcp: 3306 }] } }
#! 5:59: warning: services.db.checks[0]: this check connects to port 3306 without logging in, and MySQL blocks a director after 100 such connections in a row (expected a `script` check that logs in, such as `mysqladmin ping`, or an `http` check of a health endpoint)
--- # a check of one realserver that only reads the greeting of MySQL
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, realservers: [db1, { name: db2, checks: [{ tcp: 3306, expect: mysql }] }] } }
#! 5:69: warning: services.db.realservers[1]: this check connects to port 3306 without logging in, and MySQL blocks a director after 100 such connections in a row (expected a `script` check that logs in, such as `mysqladmin ping`, or an `http` check of a health endpoint)
--- # only standbys
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, realservers: [{ name: db1, standby: true }] } }
#! 5:17: warning: services.db: the service has no checks, so no standby takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 5:86: services.db.realservers[0].standby: all realservers of the service are standbys, so they would always serve (expected at least one realserver without `standby`)
--- # fail_back without a standby
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, fail_back: { after: 1m } } }
#! 5:61: warning: services.db.fail_back: `fail_back` has no effect, because the service has no standby (expected a realserver with `standby: true`, or no `fail_back`)
--- # a standby under a scheduler without fallback
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, scheduler: dh, realservers: [db1, { name: db2, standby: true }] } }
#! 5:17: warning: services.db: the service has no checks, so no standby takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 5:106: services.db.realservers[1].standby: scheduler dh without fallback refuses the clients whose hash selects a waiting standby (expected another scheduler)
--- # reset under a scheduler without fallback
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, scheduler: dh, on_fail: { action: reset } } }
#! 5:61: warning: services.db.scheduler: scheduler dh hashes the VIP, so one realserver gets all traffic (expected the scheduler mh, which hashes the client's address)
#! 5:74: warning: services.db.on_fail: `on_fail` has no effect without `checks`
#! 5:84: services.db.on_fail.action: scheduler dh without fallback refuses the clients whose hash selects a failed realserver, because `action: reset` keeps that realserver in the table with weight 0 (expected on_fail: { action: remove })
--- # a standby with clients that stay
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, persistence: 5m, drain: { persistent: wait }, realservers: [db1, { name: db2, standby: true }] } }
#! 5:17: warning: services.db: the service has no checks, so no standby takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 5:88: warning: services.db.drain.persistent: with `drain.persistent: wait`, persistent clients stay on a standby after the fail-back (expected drain: { persistent: move })
--- # resets with clients that stay
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, persistence: 5m, drain: { persistent: wait }, on_fail: { action: reset }, fail_back: { connections: reset }, realservers: [db1, { name: db2, standby: true }] } }
#! 5:17: warning: services.db: the service has no checks, so no standby takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
#! 5:88: services.db.drain.persistent: with `drain.persistent: wait`, persistent clients stay on a standby after the fail-back (expected drain: { persistent: move })
#! 5:115: services.db.on_fail.action: with `drain.persistent: wait`, persistent clients would stay on a failed realserver, because `action: reset` keeps it in the table with weight 0 (expected action: remove, or drain: { persistent: move })
--- # wrong values
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, realservers: [db1, { name: db2, standby: maybe }], checks: [{ tcp: 80, role: primary }], on_fail: { action: rest }, fail_back: { after: never, connections: cut } } }
#! 5:91: services.db.realservers[1].standby: 'maybe' is not valid here (expected true or false)
#! 5:127: services.db.checks[0].role: 'primary' is not valid here (expected true or false)
#! 5:158: services.db.on_fail.action: 'rest' is not valid here (expected one of quiesce, remove, reset; did you mean 'reset'?)
#! 5:186: services.db.fail_back.after: 'never' is not valid here (expected a duration such as 250ms, 1s or 5m, from 0s to 1d)
#! 5:206: services.db.fail_back.connections: 'cut' is not valid here (expected one of keep, reset)
--- # HAProxy's word in a service
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, realservers: [db1, { name: db2, backup: true }] } }
#! 5:82: services.db.realservers[1].backup: unknown key 'backup', which is a word of HAProxy (expected the key `standby`, as in `standby: true`)
--- # HAProxy's word on a host
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22, backup: true } }
services: { db: { listen: 10.0.0.9:80, mode: dr } }
#! 4:64: realservers.db2.backup: unknown key 'backup', which is a word of HAProxy (expected the key `standby` under services.NAME.realservers, as in `realservers: [{ name: NAME, standby: true }]`)
--- # standby on a host
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22, standby: true } }
services: { db: { listen: 10.0.0.9:80, mode: dr } }
#! 4:64: realservers.db2.standby: unknown key 'standby' (expected the key `standby` under services.NAME.realservers, as in `realservers: [{ name: NAME, standby: true }]`)
--- # fail_back for a standby that only one director has
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
realservers: { db1: { rip: 10.0.0.21 }, db2: { rip: 10.0.0.22 } }
services: { db: { listen: 10.0.0.9:80, mode: dr, fail_back: { after: 1m }, per_director: { lb2: { realservers: [db1, { name: db2, standby: true }] } } } }
#! 5:17: warning: services.db: on lb2: the service has no checks, so no standby takes over when a realserver fails (expected `checks`, such as `checks: [tcp]`)
--- # slow start with each kind of scheduler
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1] } }
realservers: { web1: { rip: 10.0.0.21 }, web2: { rip: 10.0.0.22, weight: 100 } }
services:
  wlc: { listen: 10.0.0.9:80, mode: dr, scheduler: wlc, slow_start: 30s }
  wrr: { listen: 10.0.0.9:81, mode: dr, scheduler: wrr, slow_start: 30s }
  sed: { listen: 10.0.0.9:82, mode: dr, scheduler: sed, slow_start: 30s }
  nq: { listen: 10.0.0.9:83, mode: dr, scheduler: nq, slow_start: 30s }
  twos: { listen: 10.0.0.9:84, mode: dr, scheduler: twos, slow_start: 30s }
  rr: { listen: 10.0.0.9:85, mode: dr, scheduler: rr, slow_start: 30s }
  lc: { listen: 10.0.0.9:86, mode: dr, scheduler: lc, slow_start: 30s }
  dh: { listen: 10.0.0.9:87, mode: dr, scheduler: dh, slow_start: 30s }
  fo: { listen: 10.0.0.9:88, mode: dr, scheduler: fo, slow_start: 30s }
  sh: { listen: 10.0.0.9:89, mode: dr, scheduler: sh, slow_start: 30s }
  mh: { listen: 10.0.0.9:90, mode: dr, scheduler: mh, slow_start: 30s }
  ovf: { listen: 10.0.0.9:91, mode: dr, scheduler: ovf, slow_start: 30s }
  lblc: { listen: 10.0.0.9:92, mode: dr, scheduler: lblc, slow_start: 30s }
  heavy: { listen: 10.0.0.9:99, mode: dr, scheduler: mh, slow_start: 30s, realservers: [web2] }
#! 8:69: warning: services.sed.slow_start: `slow_start` is not gradual, because scheduler sed sends short connections to the highest weight (expected the scheduler wlc or wrr; alternatively, remove `slow_start`)
#! 9:67: warning: services.nq.slow_start: `slow_start` is not gradual, because scheduler nq sends short connections to the first idle realserver, whatever its weight (expected the scheduler wlc or wrr; alternatively, remove `slow_start`)
#! 10:71: warning: services.twos.slow_start: `slow_start` is not gradual, because scheduler twos gives up to twice its share to a realserver that has no closed connections (expected the scheduler wlc or wrr; alternatively, remove `slow_start`)
#! 11:51: warning: services.rr.scheduler: scheduler rr ignores the weights, and treats all above 0 alike (expected the scheduler wrr)
#! 11:67: warning: services.rr.slow_start: `slow_start` has no effect, because scheduler rr treats all weights above 0 alike (expected the scheduler wlc or wrr; alternatively, remove `slow_start`)
#! 12:51: warning: services.lc.scheduler: scheduler lc ignores the weights, and treats all above 0 alike (expected the scheduler wlc)
#! 12:67: warning: services.lc.slow_start: `slow_start` has no effect, because scheduler lc treats all weights above 0 alike (expected the scheduler wlc or wrr; alternatively, remove `slow_start`)
#! 13:51: warning: services.dh.scheduler: scheduler dh ignores the weights, and treats all above 0 alike (expected the scheduler mh)
#! 13:51: warning: services.dh.scheduler: scheduler dh hashes the VIP, so one realserver gets all traffic (expected the scheduler mh, which hashes the client's address)
#! 13:67: warning: services.dh.slow_start: `slow_start` has no effect, because scheduler dh treats all weights above 0 alike (expected the scheduler wlc or wrr; alternatively, remove `slow_start`)
#! 14:67: warning: services.fo.slow_start: `slow_start` is not gradual, because scheduler fo sends all connections to the highest weight (expected the scheduler wlc or wrr; alternatively, remove `slow_start`)
#! 15:67: warning: services.sh.slow_start: `slow_start` is not gradual with scheduler sh, because a weight rises in steps of 1, and web1 has weight 1 (expected weights of at least 10, or the scheduler wlc or wrr; alternatively, remove `slow_start`)
#! 16:67: warning: services.mh.slow_start: `slow_start` is not gradual with scheduler mh, because a weight rises in steps of 1, and web1 has weight 1 (expected weights of at least 10, or the scheduler wlc or wrr; alternatively, remove `slow_start`)
#! 17:69: warning: services.ovf.slow_start: `slow_start` is not gradual, because scheduler ovf fills the realserver with the highest weight first (expected the scheduler wlc or wrr; alternatively, remove `slow_start`)
#! 18:71: warning: services.lblc.slow_start: `slow_start` is not gradual, because scheduler lblc keeps the connections of a VIP on one realserver (expected the scheduler wlc or wrr; alternatively, remove `slow_start`)
--- # suspects in no service
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1] } }
realservers: { web1: { rip: 10.0.0.21 }, web2: { rip: 10.0.0.22, weight: 100 } }
check_defaults: { suspect: true }
services: { a: { listen: 10.0.0.9:80, mode: dr, persistence: 5m, checks: tcp } }
#! 5:28: warning: check_defaults.suspect: `suspect` has no effect in service a, because `persistence` keeps each client on one realserver (expected no `suspect`; a shorter `interval` still finds a failed realserver sooner)
--- # suspects in some services
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1] } }
realservers: { web1: { rip: 10.0.0.21 }, web2: { rip: 10.0.0.22, weight: 100 } }
check_defaults: { suspect: true }
services: { a: { listen: 10.0.0.9:80, mode: dr, persistence: 5m, checks: tcp }, b: { listen: 10.0.0.9:81, mode: dr, checks: tcp } }
--- # a check that asks for suspects in vain
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1] } }
realservers: { web1: { rip: 10.0.0.21 }, web2: { rip: 10.0.0.22, weight: 100 } }
services: { a: { listen: 10.0.0.9:80, mode: dr, scheduler: fo, checks: [{ tcp: 80, suspect: true }] } }
#! 5:72: warning: services.a.checks: `suspect` has no effect in service a, because scheduler fo would send the connections to a spare realserver (expected no `suspect`; a shorter `interval` still finds a failed realserver sooner)
