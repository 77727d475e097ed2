--- # weights that do not suffice even together
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { interfaces: [{ name: eth0, weight: -3 }], files: [{ path: /run/x, weight: 4 }] } } }
#! 3:122: vrrp.one.track.interfaces[0].weight: when interface eth0 goes down and file /run/x appears on lb1: 114 − 3 − 4 = 107, not below lb2 with 104: no failure changes the order (expected weights of ±11 or more together, or 0 (down means FAULT))
--- # a weight that only matters when the order has changed already
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { x: { run: [/bin/true], weight: -20 }, y: { run: [/bin/true], weight: -1 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [x, y] } } }
#! 4:100: vrrp.one.track.scripts[1].weight: when script y fails on lb1: 110 − 1 = 109, not below lb2 with 100: it never changes the order, whatever else fails (expected a weight of at least ±11, or 0 (down means FAULT))
--- # a small weight that tips the scale together with another
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { x: { run: [/bin/true], weight: -10 }, y: { run: [/bin/true], weight: -1 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [x, y] } } }
--- # weights without pre-emption that turn the order only together
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { x: { run: [/bin/true], weight: -6 }, y: { run: [/bin/true], reverse: false, weight: 6 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], track: { scripts: [x, y] } } }
#! 4:82: vrrp.one.track.scripts[0].weight: when script y fails and script x fails on lb1: 116 − 6 − 6 = 104, below lb2 with 106, but `preempt` is false: a living MASTER stays (expected preempt: true, or weight 0 (down means FAULT))
#! 4:85: vrrp.one.track.scripts[1].weight: when script x fails and script y fails on lb1: 116 − 6 − 6 = 104, below lb2 with 106, but `preempt` is false: a living MASTER stays (expected preempt: true, or weight 0 (down means FAULT))
--- # a positive weight that lifts the backup to the MASTER when all is well
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { x: { run: [/usr/bin/check], weight: 100 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], priority: { lb1: 200, lb2: 160 }, preempt: true, track: { scripts: [x] } } }
#! 4:111: vrrp.one.track.scripts[0].weight: with all well lb1 has 200 + 100 = 300, at most 254, and lb2 has 160 + 100 = 260, at most 254: neither is preferred (expected priorities that stay below 255 with all positive weights)
--- # a positive weight of which only a part counts
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { x: { run: [/usr/bin/check], weight: 60 } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], priority: { lb1: 250, lb2: 180 }, preempt: true, track: { scripts: [x] } }
  two: { vrid: 2, vips: [10.0.0.8], priority: { lb1: 250, lb2: 191 }, preempt: true, track: { scripts: [x] } }
#! 5:105: vrrp.one.track.scripts[0].weight: when script x fails on lb1: 250 + 60 − 60 = 250, not below lb2 with 240: the order never changes (expected a weight of at least ±71, or 0 (down means FAULT))
--- # a rival at the lower end
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], priority: { lb1: 100, lb2: 1 }, preempt: true, track: { files: [{ path: /run/hold, weight: -200 }] } } }
#! 3:134: vrrp.one.track.files[0].weight: when file /run/hold appears on lb1: 100 − 200 = −100, at least 1, not below lb2 with 1: the order never changes (expected a higher priority of lb2)
--- # three directors: what the second would keep
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } }, lb3: { dip: { eth1: 10.0.0.3 } } }
scripts: { x: { run: [/usr/bin/check], weight: -20 } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2, lb3], preempt: true, track: { scripts: [x] } }
  two: { vrid: 2, vips: [10.0.0.8], priority: { lb1: 110, lb2: 100, lb3: 50 }, preempt: true, track: { scripts: [x] } }
#! 6:114: warning: vrrp.two.track.scripts[0].weight: with lb1 gone, when script x fails on lb2: 100 − 20 = 80, not below lb3 with 50: the order never changes (expected a weight of at least ±51, or 0 (down means FAULT))
--- # many trackers
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { files: [{ path: /a, weight: -2 }, { path: /b, weight: -2 }, { path: /c, weight: -2 }, { path: /d, weight: -2 }, { path: /e, weight: -2 }] } }
#! 4:109: vrrp.one.track.files[0].weight: when all that is tracked fails on lb1: 110 − 10 = 100, not below lb2 with 100: no failure changes the order (expected weights of ±11 or more together, or 0 (down means FAULT))
--- # trackers that are down whatever happens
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
#! 9:66: warning: vrrp.one.preempt: pre-emption with connection sync: a returning director knows few of the connections, and taking over cuts the others
#! 9:91: vrrp.one.track.scripts[0]: script t is always down: /bin/true always succeeds, and `reverse` makes that down; lb1 is in FAULT for ever
#! 9:94: vrrp.one.track.scripts[1]: script f is always down: /usr/bin/false always fails; lb1 is at 110 − 20 = 90 even when all is well
#! 9:97: vrrp.one.track.scripts[2]: script p is always down: /usr/bin/false always fails; lb1 is at 110 even when all is well, never at 110 + 20
#! 9:112: vrrp.one.track.services[0]: service http is always down: all its realservers together weigh 0, and it needs 1; lb1 is at 110 − 30 = 80 even when all is well
#! 10:19: warning: services.http: every realserver has weight 0: nobody is served
--- # services that are never down, and services whose fault is everybody's
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
realservers: { web1: { rip: 10.0.0.3, weight: 2 }, web2: { rip: 10.0.0.4 } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], track: { services: [open, http] } }
services:
  open: { listen: 10.0.0.9:81, mode: dr, realservers: [{ name: web1, checks: [{ tcp: 81 }] }, web2] }
  http: { listen: 10.0.0.9:80, mode: dr, checks: [{ tcp: 80 }] }
#! 5:77: vrrp.one.track.services[0]: service open is never down: realservers without checks are always up, and web2 weigh 1 of the 1 that it needs (expected checks for its realservers)
#! 5:77: warning: vrrp.one.track.services[0]: when service open fails it mostly does for every director: all are in FAULT then, and nobody holds 10.0.0.9 (expected a weight: where all are lowered alike, the order stays)
#! 5:83: warning: vrrp.one.track.services[1]: when service http fails it mostly does for every director: all are in FAULT then, and nobody holds 10.0.0.9 (expected a weight: where all are lowered alike, the order stays)
--- # the interface on which the instance speaks
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1, eth0: 10.1.0.1 } }, lb2: { dip: { eth0: 10.1.0.2, eth1: 10.0.0.2 } } }
vrrp:
  one: { vrid: 1, interface: eth1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { interfaces: [{ name: eth1, weight: -20 }, eth0] } }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1, lb2], preempt: true, track: { interfaces: [eth1, { name: eth0, weight: -20 }] } }
  three: { vrid: 3, interface: eth1, vips: [10.0.0.7], prefer: [lb1, lb2], track: { interfaces: [eth1] } }
#! 4:133: vrrp.one.track.interfaces[0].weight: interface eth1, on which one speaks, is always tracked: down it means FAULT, and a weight never counts (expected weight 0, or an interface on which it does not speak)
--- # a tracker twice
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { x: { run: [/usr/bin/check], weight: -20 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [x, x] } } }
#! 4:100: vrrp.one.track.scripts[1]: script x stands here twice: its weight would count twice
--- # a peer that is not ours, of a priority that is not known
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
scripts: { x: { run: [/usr/bin/check], weight: -20 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1], peers: [10.0.0.2], track: { scripts: [x] } } }
--- # a sync group moves as a whole: the weight of one member must move the others, too
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1, eth2: 10.1.0.1 } }, lb2: { dip: { eth1: 10.0.0.2, eth2: 10.1.0.2 } } }
scripts: { x: { run: [/usr/bin/check], weight: -20 }, y: { run: [/usr/bin/check], weight: -60 } }
vrrp:
  out: { vrid: 1, vips: [10.0.0.9], priority: { lb1: 110, lb2: 100 }, preempt: true, track: { scripts: [x, y] } }
  in: { vrid: 2, interface: eth2, vips: [10.1.0.9], priority: { lb1: 150, lb2: 100 }, preempt: true }
sync_groups: { g: [out, in] }
#! 5:105: vrrp.out.track.scripts[0].weight: when script x fails on lb1: 150 − 20 = 130, not below lb2 with 100 in in: it never changes the order, whatever else fails (expected a weight of at least ±51, or 0 (down means FAULT))
--- # a sync group whose members do not say the same
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1, eth2: 10.1.0.1 } }, lb2: { dip: { eth1: 10.0.0.2, eth2: 10.1.0.2 } } }
scripts: { x: { run: [/usr/bin/check], weight: -20 } }
vrrp:
  out: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [x], interfaces: [{ name: eth2, weight: -20 }] } }
  in: { vrid: 2, interface: eth2, vips: [10.1.0.9], prefer: [lb1, lb2], track: { scripts: [{ name: x, weight: -30 }] } }
sync_groups: { g: [out, in] }
#! 5:130: warning: vrrp.out.track.interfaces[0].weight: interface eth2, on which in of the same sync group speaks, is always tracked: down it means FAULT, and a weight never counts
#! 6:111: vrrp.in.track.scripts[0].weight: script x has weight -30 here and -20 in out of the same sync group (expected one weight: it counts for the whole group)
#! 7:19: warning: sync_groups.g: out pre-empts and in does not: as they move together, the whole group pre-empts (expected the same `preempt` in each)
--- # a service that only the MASTER checks
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
realservers: { web1: { rip: 10.0.0.3 } }
vrrp:
  x: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { services: [{ name: http, weight: -20 }] } }
services:
  http: { listen: 10.0.0.9:80, mode: dr, checks: [{ tcp: 80 }], only_when_master: true }
#! 5:64: warning: vrrp.x.preempt: pre-emption with connection sync: a returning director knows few of the connections, and taking over cuts the others
#! 5:90: warning: vrrp.x.track.services[0]: service http is checked by the MASTER alone (only_when_master): on a BACKUP it stays as it was last known there
