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
--- # a destination with host bits
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, prefer: [lb1, lb2], routes: [{ destination: 10.1.200.3/17, interface: eth1 }] } }
--- # instances without a VIP
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  empty: { vrid: 1, prefer: [lb1, lb2], vips: [] }
  notifies: { vrid: 2, prefer: [lb1, lb2], notify: { master: [/bin/true] } }
  forgotten: { vrid: 3, prefer: [lb1, lb2] }
  three: { vrid: 4, prefer: [lb1, lb2], version: 3, extra_vips: [10.0.0.9] }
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
--- # an unknown script in a sync group
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2] } }
sync_groups: { both: { members: [one], track: { scripts: [nginx] } } }
--- # names of virtual MAC interfaces that are in use
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], virtual_mac: { enabled: true } }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1, lb2], virtual_mac: { enabled: true, name: vrrp.1 } }
  three: { vrid: 3, vips: [10.0.0.7], prefer: [lb1, lb2], virtual_mac: { enabled: true, name: eth1 } }
