--- # weights too small to cause a failover even together
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { interfaces: [{ name: eth0, weight: -3 }], files: [{ path: /run/x, weight: 4 }] } } }
#! 3:122: warning: vrrp.one.track.interfaces[0].weight: when interface eth0 goes down and file /run/x appears on lb1, its priority is 114 − 3 − 4 = 107, which is not below lb2's priority of 104, so no tracker can cause a failover (expected weights that add up to at least ±11, or 0 (a failure then puts the instance into FAULT))
--- # a weight that matters only after another has caused the failover
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { x: { run: [/bin/true], weight: -20 }, y: { run: [/bin/true], weight: -1 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [x, y] } } }
#! 4:100: warning: vrrp.one.track.scripts[1].weight: when script y fails on lb1, its priority is 110 − 1 = 109, which is not below lb2's priority of 100, so this tracker can never cause a failover, even together with others (expected a weight of at least ±11, or 0 (a failure then puts the instance into FAULT))
--- # a small weight that causes a failover together with another
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { x: { run: [/bin/true], weight: -10 }, y: { run: [/bin/true], weight: -1 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [x, y] } } }
--- # weights that would cause a failover together, but without preemption
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { x: { run: [/bin/true], weight: -6 }, y: { run: [/bin/true], reverse: false, weight: 6 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], track: { scripts: [x, y] } } }
#! 4:82: warning: vrrp.one.track.scripts[0].weight: when script y fails and script x fails on lb1, its priority is 116 − 6 − 6 = 104, which is below lb2's priority of 106, but there is no failover because `preempt` is false (expected preempt: true, or weight 0 with `on_fail: hand_over`)
#! 4:85: warning: vrrp.one.track.scripts[1].weight: when script x fails and script y fails on lb1, its priority is 116 − 6 − 6 = 104, which is below lb2's priority of 106, but there is no failover because `preempt` is false (expected preempt: true, or weight 0 with `on_fail: hand_over`)
--- # a positive weight that gives both healthy directors the maximum priority
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { x: { run: [/usr/bin/check], weight: 100 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], priority: { lb1: 200, lb2: 160 }, preempt: true, track: { scripts: [x] } } }
#! 4:111: warning: vrrp.one.track.scripts[0].weight: while all trackers are up, lb1 has priority 200 + 100 = 300 (limited to 254) and lb2 has priority 160 + 100 = 260 (limited to 254), so neither is preferred (expected priorities that stay below 255 after all positive weights are added)
--- # a positive weight that is partly lost to the limit of 254
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { x: { run: [/usr/bin/check], weight: 60 } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], priority: { lb1: 250, lb2: 180 }, preempt: true, track: { scripts: [x] } }
  two: { vrid: 2, vips: [10.0.0.8], priority: { lb1: 250, lb2: 191 }, preempt: true, track: { scripts: [x] } }
#! 5:105: warning: vrrp.one.track.scripts[0].weight: when script x fails on lb1, its priority is 250 + 60 − 60 = 250, which is not below lb2's priority of 240, so this tracker can never cause a failover (expected a weight of at least ±71, or 0 (a failure then puts the instance into FAULT))
--- # a BACKUP with the minimum priority
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], priority: { lb1: 100, lb2: 1 }, preempt: true, track: { files: [{ path: /run/hold, weight: -200 }] } } }
#! 3:134: warning: vrrp.one.track.files[0].weight: when file /run/hold appears on lb1, its priority is 100 − 200 = −100 (raised to 1), which is not below lb2's priority of 1, so this tracker can never cause a failover (expected a higher priority for lb2)
--- # three directors: the second would never fail over to the third
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } }, lb3: { dip: { eth1: 10.0.0.3 } } }
scripts: { x: { run: [/usr/bin/check], weight: -20 } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2, lb3], preempt: true, track: { scripts: [x] } }
  two: { vrid: 2, vips: [10.0.0.8], priority: { lb1: 110, lb2: 100, lb3: 50 }, preempt: true, track: { scripts: [x] } }
#! 6:114: warning: vrrp.two.track.scripts[0].weight: without lb1: when script x fails on lb2, its priority is 100 − 20 = 80, which is not below lb3's priority of 50, so this tracker can never cause a failover (expected a weight of at least ±51, or 0 (a failure then puts the instance into FAULT))
--- # many trackers
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { files: [{ path: /a, weight: -2 }, { path: /b, weight: -2 }, { path: /c, weight: -2 }, { path: /d, weight: -2 }, { path: /e, weight: -2 }] } }
#! 4:109: warning: vrrp.one.track.files[0].weight: when every tracker fails on lb1, its priority is 110 − 10 = 100, which is not below lb2's priority of 100, so no tracker can cause a failover (expected weights that add up to at least ±11, or 0 (a failure then puts the instance into FAULT))
--- # trackers that are always down
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
realservers: { web1: { rip: 10.0.0.3, weight: 0 } }
scripts:
  t: { run: [/bin/true], reverse: true }
  f: { run: [/usr/bin/false], weight: -20 }
  p: { run: [/usr/bin/false], weight: 20 }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [t, f, p], services: [{ name: http, weight: -30 }] } }
services: { http: { listen: 10.0.0.9:80, mode: dr, checks: [{ tcp: 80 }] } }
#! 9:66: warning: vrrp.one.preempt: preemption can drop connections: a director that returns becomes MASTER even if its resync has failed, and the connections that it does not know are lost
#! 9:91: vrrp.one.track.scripts[0]: script t is always down: /bin/true always succeeds, and `reverse` turns that into a failure; lb1 is permanently in FAULT
#! 9:94: vrrp.one.track.scripts[1]: script f is always down: /usr/bin/false always fails; lb1 is always at priority 110 − 20 = 90
#! 9:97: vrrp.one.track.scripts[2]: script p is always down: /usr/bin/false always fails; lb1 is always at priority 110 and never reaches 110 + 20
#! 9:112: vrrp.one.track.services[0]: service http is always down: its realservers have a total weight of 0, but its quorum is 1; lb1 is always at priority 110 − 30 = 80
#! 10:19: warning: services.http: all realservers have weight 0, so the service accepts no connections
--- # tracked services that are never down, or that put all directors into FAULT
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
realservers: { web1: { rip: 10.0.0.3, weight: 2 }, web2: { rip: 10.0.0.4 } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], track: { services: [open, http] } }
services:
  open: { listen: 10.0.0.9:81, mode: dr, realservers: [{ name: web1, checks: [{ tcp: 81 }] }, web2] }
  http: { listen: 10.0.0.9:80, mode: dr, checks: [{ tcp: 80 }] }
#! 5:77: vrrp.one.track.services[0]: service open can never be down: its realservers without checks (web2) always count as up, and their weight of 1 meets the quorum of 1 (expected health checks for the realservers of the tracked service)
#! 5:77: warning: vrrp.one.track.services[0]: service open usually fails on all directors at once; with weight 0 they all go to FAULT, and no director has 10.0.0.9 (expected a non-zero weight, so that a failure on all directors lowers their priorities equally and one director stays MASTER)
#! 5:83: warning: vrrp.one.track.services[1]: service http usually fails on all directors at once; with weight 0 they all go to FAULT, and no director has 10.0.0.9 (expected a non-zero weight, so that a failure on all directors lowers their priorities equally and one director stays MASTER)
--- # a weight on the instance's own interface
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1, eth0: 10.1.0.1 } }, lb2: { dip: { eth0: 10.1.0.2, eth1: 10.0.0.2 } } }
vrrp:
  one: { vrid: 1, interface: eth1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { interfaces: [{ name: eth1, weight: -20 }, eth0] } }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1, lb2], preempt: true, track: { interfaces: [eth1, { name: eth0, weight: -20 }] } }
  three: { vrid: 3, interface: eth1, vips: [10.0.0.7], prefer: [lb1, lb2], track: { interfaces: [eth1] } }
#! 4:133: warning: vrrp.one.track.interfaces[0].weight: instance one runs on interface eth1, so that interface is always tracked: if it goes down, the instance goes to FAULT and the weight has no effect (expected weight 0; alternatively, track an interface that the instance does not run on)
--- # duplicate tracker
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { x: { run: [/usr/bin/check], weight: -20 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [x, x] } } }
#! 4:100: vrrp.one.track.scripts[1]: script x is listed twice, so its weight would count twice
--- # an unmanaged peer with an unknown priority
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
scripts: { x: { run: [/usr/bin/check], weight: -20 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1], peers: [10.0.0.2], track: { scripts: [x] } } }
--- # in a sync group, a weight must be large enough for all members
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1, eth2: 10.1.0.1 } }, lb2: { dip: { eth1: 10.0.0.2, eth2: 10.1.0.2 } } }
scripts: { x: { run: [/usr/bin/check], weight: -20 }, y: { run: [/usr/bin/check], weight: -60 } }
vrrp:
  out: { vrid: 1, vips: [10.0.0.9], priority: { lb1: 110, lb2: 100 }, preempt: true, track: { scripts: [x, y] } }
  in: { vrid: 2, interface: eth2, vips: [10.1.0.9], priority: { lb1: 150, lb2: 100 }, preempt: true }
sync_groups: { g: [out, in] }
#! 5:105: warning: vrrp.out.track.scripts[0].weight: when script x fails on lb1, its priority is 150 − 20 = 130, which is not below lb2's priority of 100 in instance in, so this tracker can never cause a failover, even together with others (expected a weight of at least ±51, or 0 (a failure then puts the instance into FAULT))
--- # sync group members with conflicting settings
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1, eth2: 10.1.0.1 } }, lb2: { dip: { eth1: 10.0.0.2, eth2: 10.1.0.2 } } }
scripts: { x: { run: [/usr/bin/check], weight: -20 } }
vrrp:
  out: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [x], interfaces: [{ name: eth2, weight: -20 }] } }
  in: { vrid: 2, interface: eth2, vips: [10.1.0.9], prefer: [lb1, lb2], track: { scripts: [{ name: x, weight: -30 }] } }
sync_groups: { g: [out, in] }
#! 5:130: warning: vrrp.out.track.interfaces[0].weight: instance in of the same sync group runs on interface eth2, so that interface is always tracked: if it goes down, the instance goes to FAULT and the weight has no effect
#! 6:111: vrrp.in.track.scripts[0].weight: script x has weight -30 here but -20 in instance out of the same sync group (expected the same weight in all instances of the sync group, because the weight applies to the whole group)
#! 7:19: warning: sync_groups.g: out preempts but in does not; members fail over together, so the whole group will preempt (expected the same `preempt` value in all instances of the sync group)
--- # a tracked service that only the MASTER checks
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
realservers: { web1: { rip: 10.0.0.3 } }
vrrp:
  x: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { services: [{ name: http, weight: -20 }] } }
services:
  http: { listen: 10.0.0.9:80, mode: dr, checks: [{ tcp: 80 }], only_when_master: true }
#! 5:64: warning: vrrp.x.preempt: preemption can drop connections: a director that returns becomes MASTER even if its resync has failed, and the connections that it does not know are lost
#! 5:90: warning: vrrp.x.track.services[0]: service http is checked only on the MASTER (only_when_master), so on a BACKUP the tracker keeps its last known state
