--- # routes that the kernel refuses
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  one:
    vrid: 1
    prefer: [lb1, lb2]
    routes:
      - { destination: 10.1.0.0/16 }
      - { destination: 10.1.0.0/16, via: "fd00::1" }
      - { destination: 10.2.0.0/16, via: 10.0.0.9, blackhole: true }
      - { destination: 10.3.0.0/16, via: 10.0.0.9, onlink: true }
      - { destination: default, via: "fe80::1", scope: link }
      - { destination: 10.4.0.1, interface: eth1 }
      - { destination: 10.4.0.1/32, interface: eth1, table: 254 }
#! 8:9: vrrp.one.routes[0]: the route has no next hop (expected `via`, `interface` or `blackhole: true`)
#! 9:42: vrrp.one.routes[1].via: fd00::1 is not in the address family of 10.1.0.0/16 (expected an IPv4 address)
#! 10:63: vrrp.one.routes[2].blackhole: a blackhole route has no next hop (expected no `via`, `interface` or `onlink`)
#! 11:60: vrrp.one.routes[3].onlink: `onlink` needs a gateway and its interface (expected both `via` and `interface`)
#! 12:38: vrrp.one.routes[4].via: the gateway fe80::1 is link-local, so it does not identify an interface (expected an `interface`)
#! 12:56: vrrp.one.routes[4].scope: an IPv6 route has no scope (expected no `scope`)
#! 14:9: vrrp.one.routes[6]: the route 10.4.0.1/32 dev eth1 is listed twice
--- # a destination with host bits
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, prefer: [lb1, lb2], routes: [{ destination: 10.1.200.3/17, interface: eth1 }] } }
#! 3:69: vrrp.one.routes[0].destination: '10.1.200.3/17' has bits set outside its prefix; write 10.1.128.0/17 (expected a network such as 198.51.100.0/24, an address, or default)
--- # instances without a VIP
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  empty: { vrid: 1, prefer: [lb1, lb2], vips: [] }
  notifies: { vrid: 2, prefer: [lb1, lb2], notify: { master: [/bin/true] } }
  forgotten: { vrid: 3, prefer: [lb1, lb2] }
  three: { vrid: 4, prefer: [lb1, lb2], version: 3, extra_vips: [10.0.0.9] }
#! 6:14: vrrp.forgotten.vips: required key 'vips' is missing (expected a list of virtual addresses such as [192.0.2.100], or [] for an instance without a VIP)
#! 7:50: vrrp.three.version: VRRP version 3 cannot send an advertisement without a VIP (expected version: 2, or an address in `vips`)
--- # process trackers that can never change
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  one:
    vrid: 1
    vips: [10.0.0.9]
    prefer: [lb1, lb2]
    track:
      processes:
        - /usr/sbin/nginx
        - systemd-timesyncd
        - { name: a, quorum: 3, quorum_max: 2 }
        - { name: b, quorum: 0 }
        - { name: c, args_match: leading }
#! 10:11: vrrp.one.track.processes[0]: no process can have the name /usr/sbin/nginx (expected at most the first 15 bytes of the program's file name, or `full_command: true`)
#! 11:11: vrrp.one.track.processes[1]: no process can have the name systemd-timesyncd (expected at most the first 15 bytes of the program's file name, or `full_command: true`)
#! 12:11: vrrp.one.track.processes[2]: process a is always down, because `quorum` is above `quorum_max` (expected a `quorum_max` of at least 3)
#! 13:11: vrrp.one.track.processes[3]: process b can never be down, because its `quorum` is 0 (expected a `quorum` of at least 1, or a `quorum_max`)
#! 14:11: vrrp.one.track.processes[4]: `args_match` has no effect without arguments (expected a list of `args`)
--- # the problems of a sync group's trackers are reported once, in the group
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], track: { interfaces: [eth2] } }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1, lb2] }
sync_groups:
  both:
    members: [one, two]
    track:
      interfaces: [eth2]
      processes: [/bin/a, { name: b, weight: -1 }]
#! 10:20: sync_groups.both.track.interfaces[0]: interface eth2 is listed twice, so its weight would count twice
#! 11:19: sync_groups.both.track.processes[0]: no process can have the name /bin/a (expected at most the first 15 bytes of the program's file name, or `full_command: true`)
#! 11:46: warning: sync_groups.both.track.processes[1].weight: when process b fails on lb1, its priority is 110 − 1 = 109, which is not below lb2's priority of 100 in instance one, so this tracker can never cause a failover (expected weight 0 with `on_fail: hand_over`, or `preempt: true` and a weight of at least ±11)
--- # an unknown script in a sync group
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
sync_groups: { both: { members: [one], track: { scripts: [nginx] } } }
#! 4:59: sync_groups.both.track.scripts[0]: unknown script 'nginx' (expected a defined script, but the topology defines none)
--- # names of virtual MAC interfaces that are in use
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], virtual_mac: { enabled: true } }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1, lb2], virtual_mac: { enabled: true, name: vrrp.1 } }
  three: { vrid: 3, vips: [10.0.0.7], prefer: [lb1, lb2], virtual_mac: { enabled: true, name: eth1 } }
#! 5:93: vrrp.two.virtual_mac.name: the virtual MAC interface vrrp.1 on lb1 is already used by instance one (expected another name)
#! 6:95: vrrp.three.virtual_mac.name: eth1 is already an interface of director lb1 (expected an unused name)
