--- # neither prefer nor priority
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9] } }
#! 3:14: vrrp.one: neither `prefer` nor `priority` says which directors take part (expected prefer: [lb1, lb2], or priority: { lb1: 110, lb2: 100 })
--- # both prefer and priority
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], priority: { lb1: 100, lb2: 90 } } }
#! 3:73: vrrp.one.priority: `prefer` and `priority` stand together (expected one of the two)
--- # a director twice
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb1] } }
#! 3:57: vrrp.one.prefer[1]: director 'lb1' stands here twice
--- # a VRID twice on one interface
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1, eth2: 10.1.0.1 } }, lb2: { dip: { eth1: 10.0.0.2, eth2: 10.1.0.2 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] }
  two: { vrid: 1, vips: [10.0.0.8], prefer: [lb2, lb1] }
  three: { vrid: 1, vips: [10.1.0.9], interface: eth2, prefer: [lb1, lb2] }
#! 5:16: vrrp.two.vrid: vrid 1 on eth1 is that of instance one already (expected a number of its own from 1 to 255)
--- # an interface without a dip, and a source that nobody has
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth2: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], interface: eth1, source: 10.0.0.5 } }
#! 3:74: vrrp.one.interface: director 'lb2' has no dip on eth1 (expected one of eth2; did you mean 'eth2'?)
#! 3:88: vrrp.one.source: 10.0.0.5 is no dip of a director that takes part (expected one of the directors' own addresses, such as 10.0.0.1)
--- # an address held twice
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] }
  two: { vrid: 2, vips: [10.0.0.8], extra_vips: [10.0.0.8], prefer: [lb1, lb2] }
#! 4:26: vrrp.one.vips[0]: 10.0.0.9 stands in directors.lb1.vips[0] already
#! 5:50: vrrp.two.extra_vips[0]: 10.0.0.8 stands in vrrp.two.vips[0] already
--- # addresses that are somebody's own
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.1 } } }
realservers: { web1: { rip: 10.0.0.3 }, web2: { rip: 10.0.0.3 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.3, 10.0.0.1], prefer: [lb1, lb2] } }
#! 2:68: directors.lb2.dip.eth1: 10.0.0.1 is the address of lb1 already
#! 3:54: realservers.web2.rip: 10.0.0.3 is the address of web1 already
#! 4:32: vrrp.one.vips[0]: 10.0.0.3 is the own address of realserver web2
#! 4:42: vrrp.one.vips[1]: 10.0.0.1 is the own address of director lb2 (expected an address that no host has by itself, or priority 255 for its owner)
--- # the owner of an address
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.1], priority: { lb1: 255, lb2: 100 } } }
--- # versions
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  one: { vrid: 1, version: 2, vips: [10.0.0.9], prefer: [lb1, lb2], advert_interval: 500ms, checksum: plain }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1, lb2], advert_interval: 60s, authentication: { pass: secret } }
  three: { vrid: 3, version: 2, vips: [10.0.0.7], prefer: [lb1, lb2], authentication: { pass: much-too-long } }
  four: { vrid: 4, version: 4, vips: [10.0.0.6], prefer: [lb1, lb2] }
  five: { vrid: 5, vips: [10.0.0.5], prefer: [lb1, lb2], advert_interval: 105ms }
  six: { vrid: 6, vips: [10.0.0.4], prefer: [lb1, lb2], hmac: { key: short } }
  seven: { vrid: 7, version: 2, vips: [10.0.0.11], prefer: [lb1, lb2], authentication: { pass: secret }, hmac: { key: "300 hex:000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f" } }
#! 4:86: vrrp.one.advert_interval: version 2 counts whole seconds, not 500ms (expected whole seconds, or version: 3)
#! 4:103: vrrp.one.checksum: version 2 knows one checksum only (expected version: 3)
#! 5:74: vrrp.two.advert_interval: 60000ms does not fit version 3 (expected at most 40950ms)
#! 5:95: vrrp.two.authentication: version 3 has no authentication (expected version: 2, or `hmac`)
#! 6:87: vrrp.three.authentication: the password has 13 bytes (expected at most 8 bytes)
#! 7:29: vrrp.four.version: 4 does not fit here (expected 2 or 3)
#! 8:75: vrrp.five.advert_interval: '105ms' does not fit here (expected a duration such as 250ms, 1s or 5m, from 10ms to 255s in steps of 10ms)
#! 9:63: vrrp.six.hmac: the key has 5 bytes (expected 32 to 64 bytes: hex:… with or without a number from 1 to 255 before it, or a passphrase)
#! 10:88: vrrp.seven.authentication: a password beside `hmac` protects nothing (expected one of the two)
#! 10:112: vrrp.seven.hmac: the key has number 300 (expected 32 to 64 bytes: hex:… with or without a number from 1 to 255 before it, or a passphrase)
--- # families
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9, "2001:db8::9"], prefer: [lb1, lb2], peers: ["2001:db8::1", 10.0.0.2] }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1, lb2], transport: multicast, multicast_group: 10.0.0.5 }
#! 4:36: vrrp.one.vips[1]: IPv4 and IPv6 stand in one instance (expected an instance for each family (extra_vips may mix))
#! 4:79: vrrp.one.peers: 2001:db8::1 is not of the family of the virtual addresses
#! 4:79: vrrp.one.peers: 10.0.0.2 is director lb2 itself (expected foreign speakers only)
#! 5:96: vrrp.two.multicast_group: 10.0.0.5 is no IPv4 multicast address (expected an address in 224.0.0.0/4)
--- # a weight that never changes the order, with the sums
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { nginx: { run: [/bin/true], weight: -5 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [nginx] } } }
#! 4:97: vrrp.one.track.scripts[0].weight: when script nginx fails on lb1: 110 − 5 = 105, not below lb2 with 100: the order never changes (expected a weight of at least ±11, or 0 (down means FAULT))
--- # a positive weight that never changes the order
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { nginx: { run: [/bin/true], weight: 10 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [nginx] } } }
#! 4:97: vrrp.one.track.scripts[0].weight: when script nginx fails on lb1: 120 − 10 = 110, not below lb2 with 110: the order never changes (expected a weight of at least ±11, or 0 (down means FAULT))
--- # two small weights that do it together
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { x: { run: [/bin/true], weight: -6 }, y: { run: [/bin/true], weight: -6 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [x, y] } } }
--- # a weight without pre-emption
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { nginx: { run: [/bin/true] } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], track: { scripts: [{ name: nginx, weight: -20 }] } } }
#! 4:105: vrrp.one.track.scripts[0].weight: when script nginx fails on lb1: 110 − 20 = 90, below lb2 with 100, but `preempt` is false: a living MASTER stays (expected preempt: true, or weight 0 (down means FAULT))
--- # a weight of the owner, and a weight of one alone
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { nginx: { run: [/bin/true], weight: -50 } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], priority: { lb1: 255, lb2: 100 }, preempt: true, track: { scripts: [nginx] } }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1], preempt: true, track: { scripts: [nginx] } }
#! 5:105: vrrp.one.track.scripts[0].weight: when script nginx fails on lb1: 255 − 50 = 255, not below lb2 with 100: the order never changes (expected a priority below 255)
#! 6:86: vrrp.two.track.scripts[0].weight: only lb1 takes part: the weight of script nginx never changes the order (expected a second director, or weight 0 (down means FAULT))
--- # sync groups that cannot agree
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb2, lb1] }
  three: { vrid: 3, vips: [10.0.0.7], prefer: [lb1] }
sync_groups: { g: [one, two], h: [one, three] }
#! 7:19: sync_groups.g: the members prefer different directors: one has lb1, lb2; two has lb2, lb1 (expected the same one first: all members are MASTER on one director)
#! 7:34: sync_groups.h: instance one is in group g already
#! 7:34: sync_groups.h: the members have different directors: one has lb1, lb2; three has lb1 (expected the same directors in each: all members are MASTER on one of them)
--- # what is warned of
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
realservers: { web1: { rip: 10.0.0.3 } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1, lb2], preempt_delay: 5s }
services: { http: { listen: 10.0.0.9:80, mode: dr, scheduler: sh, persistence: 5m } }
#! 5:66: warning: vrrp.one.preempt: pre-emption with connection sync: a returning director knows few of the connections, and taking over cuts the others
#! 6:72: warning: vrrp.two.preempt_delay: without `preempt: true` there is nothing to delay
#! 7:80: warning: services.http.persistence: persistence together with sh: both keep a client on its realserver, and the table of persistence is not shared like the hash
--- # IPv6 virtual routers: what has no address to speak from, and settings that only IPv4 knows
cluster: a
directors:
  lb1: { dip: { eth1: 10.0.0.1, eth2: [10.1.0.1, "2001:db8::1"] }, vips: [{ address: "2001:db8::8", scope: link }] }
  lb2: { dip: { eth1: 10.0.0.2, eth2: [10.1.0.2, "2001:db8::1"] } }
vrrp:
  one: { vrid: 1, vips: ["2001:db8::9"], prefer: [lb1, lb2] }
  two: { vrid: 2, interface: eth2, vips: ["2001:db8::10"], prefer: [lb1, lb2], transport: multicast, source: "2001:db8::1" }
  three: { vrid: 3, interface: eth2, vips: [{ address: "2001:db8::11", label: "eth2:x", broadcast: 10.0.0.255 }], prefer: [lb1, lb2], version: 2, checksum: plain }
  four: { vrid: 4, vips: ["fe80::12", "2001:db8::12"], prefer: [lb1], transport: multicast, source: "2001:db8::5" }
  five: { vrid: 5, interface: eth2, vips: ["2001:db8::13"], prefer: [lb1, lb2] }
#! 3:108: directors.lb1.vips[0].scope: the scope of an IPv6 address follows from the address (expected no `scope`)
#! 4:50: directors.lb2.dip.eth2[1]: 2001:db8::1 is the address of lb1 already
#! 6:8: vrrp.one.interface: director lb1 has no IPv6 dip to speak from (10.0.0.1)
#! 7:110: vrrp.two.source: IPv6 multicast is sent from a link-local address, which 2001:db8::1 is not (expected no `source` (the link-local address is found on the director), or transport: unicast)
#! 8:79: vrrp.three.vips[0].label: an IPv6 address has no label (expected no `label`)
#! 8:100: vrrp.three.vips[0].broadcast: IPv6 has no broadcast (expected no `broadcast`)
#! 8:144: vrrp.three.version: version 2 carries IPv4 only (expected version: 3)
#! 8:157: vrrp.three.checksum: version 2 knows one checksum only (expected version: 3)
#! 8:157: vrrp.three.checksum: over IPv6 the checksum always covers the pseudo-header (expected pseudo-header)
#! 9:101: vrrp.four.source: 2001:db8::5 is no dip of a director that takes part (expected one of the directors' own addresses)
