--- # valid: multicast from the virtual MAC, unicast from the base interface, one VRID for both families
cluster: a
directors: { lb1: { dip: { eth1: [10.0.0.1, "fd00::1"] } }, lb2: { dip: { eth1: [10.0.0.2, "fd00::2"] } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], transport: multicast, virtual_mac: { enabled: true, transmit_from: virtual } }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1, lb2], virtual_mac: { enabled: true } }
  six: { vrid: 1, vips: ["fd00::9"], prefer: [lb1, lb2], virtual_mac: { enabled: true } }
--- # unicast from the virtual MAC, and no gratuitous ARP refresh
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], virtual_mac: { enabled: true, transmit_from: virtual } }
  two: { vrid: 2, vips: [10.0.0.8], prefer: [lb1, lb2], virtual_mac: { enabled: true }, garp: { refresh: 0s } }
  three: { vrid: 3, vips: [10.0.0.7], prefer: [lb1, lb2], virtual_mac: { transmit_from: virtual }, garp: { refresh: 0s } }
#! 4:102: vrrp.one.virtual_mac.transmit_from: unicast advertisements cannot be sent from the virtual MAC (expected transmit_from: base, or transport: multicast)
#! 5:106: warning: vrrp.two.garp.refresh: with `transmit_from: base` and no gratuitous ARP refresh, switches forget the virtual MAC and flood its traffic to all ports (expected refresh: 60s)
--- # virtual MAC interfaces that cannot be created or tracked
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1, eth2: 10.1.0.1, lo: 10.2.0.1 } }, lb2: { dip: { eth1: 10.0.0.2, eth2: 10.1.0.2, lo: 10.2.0.2 } } }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], virtual_mac: { enabled: true } }
  two: { vrid: 1, vips: [10.1.0.9], interface: eth2, prefer: [lb1, lb2], virtual_mac: { enabled: true } }
  three: { vrid: 3, vips: [10.2.0.9], interface: lo, prefer: [lb1, lb2], virtual_mac: { enabled: true } }
  four: { vrid: 4, vips: [10.0.0.6], prefer: [lb1, lb2], track: { interfaces: [vrrp.1, eth2] } }
#! 5:16: vrrp.two.vrid: the virtual MAC interface vrrp.1 on lb1 is already used by instance one (expected another VRID from 1 to 255, or a `virtual_mac.name`)
#! 6:87: vrrp.three.virtual_mac: the loopback interface cannot have a virtual MAC (expected another `interface`)
#! 7:80: vrrp.four.track.interfaces[0]: vrrp.1 cannot be tracked: it is a virtual MAC interface, which is up only on the MASTER (expected a network interface of the director that is not a virtual MAC interface)
--- # an address owner cannot use a virtual MAC
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.1], priority: { lb1: 255, lb2: 100 }, virtual_mac: { enabled: true } } }
#! 3:90: vrrp.one.virtual_mac: 10.0.0.1 cannot use a virtual MAC, because it is a director's own address (expected a VIP that is not the address of any host)
