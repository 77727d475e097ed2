--- # neither prefer nor priority
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9] } }
#! 3:14: vrrp.one: the instance has no directors: set `prefer` or `priority` (expected prefer: [lb1, lb2], or priority: { lb1: 110, lb2: 100 })
--- # both prefer and priority
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], priority: { lb1: 100, lb2: 90 } } }
#! 3:73: vrrp.one.priority: `prefer` and `priority` cannot be used together (expected only one of the two keys)
--- # duplicate director
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb1] } }
#! 3:57: vrrp.one.prefer[1]: director 'lb1' is listed twice
--- # duplicate VRID on one interface
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1, eth2: 10.1.0.1 } }, lb2: { dip: { eth1: 10.0.0.2, eth2: 10.1.0.2 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] }
  two: { vrid: 1, vips: [10.0.0.8], prefer: [lb2, lb1] }
  three: { vrid: 1, vips: [10.1.0.9], interface: eth2, prefer: [lb1, lb2] }
#! 5:16: vrrp.two.vrid: VRID 1 on eth1 is already used by instance one (expected an unused VRID from 1 to 255)
--- # an interface without a dip, and an unknown source address
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth2: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], interface: eth1, source: 10.0.0.5 } }
#! 3:74: vrrp.one.interface: director 'lb2' has no `dip` on interface eth1 (expected one of eth2; did you mean 'eth2'?)
#! 3:88: vrrp.one.source: 10.0.0.5 is not a `dip` of any director of this instance (expected one of the directors' own addresses, such as 10.0.0.1)
--- # duplicate VIP
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] }
  two: { vrid: 2, vips: [10.0.0.8], extra_vips: [10.0.0.8], prefer: [lb1, lb2] }
#! 4:26: vrrp.one.vips[0]: 10.0.0.9 is already listed in directors.lb1.vips[0]
#! 5:50: vrrp.two.extra_vips[0]: 10.0.0.8 is already listed in vrrp.two.vips[0]
--- # addresses that already belong to a host
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.1 } } }
realservers: { web1: { rip: 10.0.0.3 }, web2: { rip: 10.0.0.3 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.3, 10.0.0.1], prefer: [lb1, lb2] } }
#! 2:68: directors.lb2.dip.eth1: 10.0.0.1 is already the address of lb1
#! 3:54: realservers.web2.rip: 10.0.0.3 is already the address of web1
#! 4:32: vrrp.one.vips[0]: 10.0.0.3 cannot be a VIP: it is the address of realserver web2
#! 4:42: vrrp.one.vips[1]: 10.0.0.1 cannot be a VIP: it is the address of director lb2 (expected an unused address; or `vips: []` if a cloud delivers to each director's own address; or priority 255 (address owner) for this director)
--- # an address owner with priority 255
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.1], priority: { lb1: 255, lb2: 100 } } }
--- # limits of VRRP versions 2 and 3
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
#! 4:86: vrrp.one.advert_interval: VRRP version 2 supports only whole seconds, not 500ms (expected an `advert_interval` in whole seconds, or version: 3)
#! 4:103: vrrp.one.checksum: VRRP version 2 does not support the `checksum` option (expected version: 3)
#! 5:74: vrrp.two.advert_interval: 60000ms is too long for VRRP version 3 (expected at most 40950ms)
#! 5:95: vrrp.two.authentication: VRRP version 3 does not support password authentication (expected version: 2, or `hmac`)
#! 6:87: vrrp.three.authentication: the password is 13 bytes long (expected at most 8 bytes)
#! 7:29: vrrp.four.version: 4 is not valid here (expected 2 or 3)
#! 8:75: vrrp.five.advert_interval: '105ms' is not valid here (expected a duration such as 250ms, 1s or 5m, from 10ms to 255s in steps of 10ms)
#! 9:63: vrrp.six.hmac: the key is 5 bytes long (expected a key of 32 to 64 bytes: a passphrase, or hex:DIGITS, or ID hex:DIGITS with a key ID from 1 to 255)
#! 10:88: vrrp.seven.authentication: `authentication` cannot be used together with `hmac`; the password would add no protection (expected only one of the two keys)
#! 10:112: vrrp.seven.hmac: the key has the invalid ID 300 (expected a key of 32 to 64 bytes: a passphrase, or hex:DIGITS, or ID hex:DIGITS with a key ID from 1 to 255)
--- # mismatched address families
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9, "2001:db8::9"], prefer: [lb1, lb2], peers: ["2001:db8::1", 10.0.0.2] }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1, lb2], transport: multicast, multicast_group: 10.0.0.5 }
#! 4:36: vrrp.one.vips[1]: the instance mixes IPv4 and IPv6 VIPs (expected a separate instance for each address family; only extra_vips may contain addresses of the other family)
#! 4:79: vrrp.one.peers: 2001:db8::1 is not in the same address family as the VIPs
#! 4:79: vrrp.one.peers: 10.0.0.2 is the address of director lb2, which is already a peer (expected only the addresses of VRRP routers that lvsctl does not manage)
#! 5:96: vrrp.two.multicast_group: 10.0.0.5 is not an IPv4 multicast address (expected an address in 224.0.0.0/4)
--- # a negative weight too small to cause a failover
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { nginx: { run: [/bin/true], weight: -5 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [nginx] } } }
#! 4:97: warning: vrrp.one.track.scripts[0].weight: when script nginx fails on lb1, its priority is 110 − 5 = 105, which is not below lb2's priority of 100, so this tracker can never cause a failover (expected a weight of at least ±11, or 0 (a failure then puts the instance into FAULT))
--- # a positive weight too small to cause a failover
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { nginx: { run: [/bin/true], weight: 10 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [nginx] } } }
#! 4:97: warning: vrrp.one.track.scripts[0].weight: when script nginx fails on lb1, its priority is 120 − 10 = 110, which is not below lb2's priority of 110, so this tracker can never cause a failover (expected a weight of at least ±11, or 0 (a failure then puts the instance into FAULT))
--- # two small weights that cause a failover together
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { x: { run: [/bin/true], weight: -6 }, y: { run: [/bin/true], weight: -6 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [x, y] } } }
--- # a weight without preemption
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { nginx: { run: [/bin/true] } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], track: { scripts: [{ name: nginx, weight: -20 }] } } }
#! 4:105: warning: vrrp.one.track.scripts[0].weight: when script nginx fails on lb1, its priority is 110 − 20 = 90, which is below lb2's priority of 100, but there is no failover because `preempt` is false (expected preempt: true, or weight 0 with `on_fail: hand_over`)
--- # weights on an address owner and on a single director
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { nginx: { run: [/bin/true], weight: -50 } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], priority: { lb1: 255, lb2: 100 }, preempt: true, track: { scripts: [nginx] } }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1], preempt: true, track: { scripts: [nginx] } }
#! 5:105: warning: vrrp.one.track.scripts[0].weight: when script nginx fails on lb1, its priority is 255 − 50 = 255, which is not below lb2's priority of 100, so this tracker can never cause a failover (expected a priority below 255)
#! 6:86: warning: vrrp.two.track.scripts[0].weight: the weight of script nginx can never cause a failover, because lb1 is the only director (expected a second director, or weight 0 (a failure then puts the instance into FAULT))
--- # conflicting sync groups
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb2, lb1] }
  three: { vrid: 3, vips: [10.0.0.7], prefer: [lb1] }
sync_groups: { g: [one, two], h: [one, three] }
#! 7:19: sync_groups.g: the members of the sync group prefer different directors: one has lb1, lb2; two has lb2, lb1 (expected the same preferred director in all instances of the sync group, because these instances fail over together)
#! 7:34: sync_groups.h: instance one is already in sync group g
#! 7:34: sync_groups.h: the members of the sync group have different directors: one has lb1, lb2; three has lb1 (expected the same directors in all instances of the sync group, because these instances fail over together)
--- # a sync group with two orders of BACKUPs
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } }, lb3: { dip: { eth1: 10.0.0.3 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2, lb3] }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1, lb3, lb2] }
sync_groups: { g: [one, two] }
#! 6:19: warning: sync_groups.g: two has another order of directors than one, so both use the order lb1, lb2, lb3 (expected the same order in all instances of the sync group, because these instances fail over together)
--- # a sync group whose first member has equal priorities, so it gives no order
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } }, lb3: { dip: { eth1: 10.0.0.3 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], priority: { lb1: 200, lb2: 100, lb3: 100 } }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1, lb3, lb2] }
sync_groups: { g: [one, two] }
--- # warnings
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
realservers: { web1: { rip: 10.0.0.3 } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1, lb2], preempt_delay: 5s }
services: { http: { listen: 10.0.0.9:80, mode: dr, scheduler: sh, persistence: 5m } }
#! 5:66: warning: vrrp.one.preempt: preemption can drop connections: a director that returns becomes MASTER even if its resync has failed, and the connections that it does not know are lost
#! 6:72: warning: vrrp.two.preempt_delay: `preempt_delay` has no effect without `preempt: true`
#! 7:80: warning: services.http.persistence: scheduler sh already keeps a client on one realserver, and all directors compute the same hash; `persistence` only adds a table of clients, which can differ between directors
--- # IPv6 instances: missing source addresses and IPv4-only settings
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
#! 3:108: directors.lb1.vips[0].scope: the scope of an IPv6 address cannot be set; the kernel derives it from the address (expected no `scope`)
#! 4:50: directors.lb2.dip.eth2[1]: 2001:db8::1 is already the address of lb1
#! 6:8: vrrp.one.interface: director lb1 has no IPv6 `dip` to send advertisements from (found 10.0.0.1)
#! 7:110: vrrp.two.source: 2001:db8::1 is not link-local, but IPv6 multicast advertisements must have a link-local source (expected transport: unicast; alternatively, remove `source`, so that the director uses its link-local address)
#! 8:79: vrrp.three.vips[0].label: an IPv6 address cannot have a label (expected no `label`)
#! 8:100: vrrp.three.vips[0].broadcast: an IPv6 address cannot have a broadcast address (expected no `broadcast`)
#! 8:144: vrrp.three.version: VRRP version 2 supports only IPv4 (expected version: 3)
#! 8:157: vrrp.three.checksum: VRRP version 2 does not support the `checksum` option (expected version: 3)
#! 8:157: vrrp.three.checksum: with IPv6 the VRRP checksum must include the pseudo-header (expected pseudo-header)
#! 9:101: vrrp.four.source: 2001:db8::5 is not a `dip` of any director of this instance (expected one of the directors' own addresses)
