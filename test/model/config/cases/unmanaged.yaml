--- # external VIPs on two directors without VRRP, one of them as the NAT gateway
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
external_vips: [10.0.0.9, 10.0.0.10]
realservers: { web1: { rip: 10.0.0.3, gateway: 10.0.0.10 } }
services: { x: { listen: 10.0.0.9:80, mode: dr }, y: { listen: 10.0.0.9:81, mode: nat } }
--- # a NAT service on the director's own address
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1, eth2: 10.1.0.1 } } }
external_vips: [10.0.0.1]
realservers: { web1: { rip: 10.1.0.3, gateway: 10.1.0.1 } }
services: { x: { listen: 10.0.0.1:80, mode: nat } }
--- # external VIPs that have another use
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.8] } }
vrrp: { v: { vrid: 1, vips: [10.0.0.9], prefer: [lb1] } }
external_vips: [10.0.0.8, 10.0.0.9, 10.0.0.7, 10.0.0.7, 10.0.0.3, 10.0.0.1]
realservers: { web1: { rip: 10.0.0.3 } }
services: { x: { listen: 10.0.0.1:80, mode: dr } }
#! 4:17: external_vips[0]: 10.0.0.8 cannot be external, because lvsctl manages it as directors.lb1.vips[0] (expected the address in only one of the two places)
#! 4:27: external_vips[1]: 10.0.0.9 cannot be external, because lvsctl manages it as vrrp.v.vips[0] (expected the address in only one of the two places)
#! 4:47: external_vips[3]: 10.0.0.7 is already listed in external_vips
#! 4:57: external_vips[4]: 10.0.0.3 cannot be a VIP: it is the address of realserver web1
#! 4:67: external_vips[5]: 10.0.0.1 is the address of director lb1, but the realservers of the DR service x must also have it, and could then not answer that director (expected an address that is not listed under `dip`, or mode: nat)
--- # a NAT gateway that does not move with the external VIP
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
external_vips: [10.0.0.9]
realservers: { web1: { rip: 10.0.0.3, gateway: 10.0.0.1 } }
services: { x: { listen: 10.0.0.9:80, mode: nat } }
#! 4:48: warning: realservers.web1.gateway: the gateway 10.0.0.1 does not follow the external VIP 10.0.0.9, so NAT replies are lost while the two addresses are on different directors (expected a gateway that is listed in external_vips and moves together with 10.0.0.9)
--- # both spellings of an unmanaged realserver
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.3, managed: false }, web2: { rip: 10.0.0.4, ssh: false } }
services: { x: { listen: 10.0.0.9:80, mode: dr } }
--- # keys that need a login on an unmanaged realserver
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers:
  web1: { rip: 10.0.0.3, managed: false, ssh: { user: admin }, sysctl: { net.core.somaxconn: 4096 } }
  web2: { rip: 10.0.0.4, ssh: false, managed: true }
  web3: { rip: 10.0.0.5, ssh: true }
  lb1: { rip: 10.0.0.1, managed: false }
#! 4:47: realservers.web1.ssh: `ssh` has no effect, because lvsctl never logs in to the unmanaged realserver web1 (expected no `ssh`, or a managed realserver)
#! 4:72: realservers.web1.sysctl: `sysctl` has no effect, because lvsctl never logs in to the unmanaged realserver web1 (expected no `sysctl`, or a managed realserver)
#! 5:31: realservers.web2.ssh: `ssh: false` means `managed: false`, which contradicts `managed: true` (expected only one of the two keys)
#! 6:31: realservers.web3.ssh: true is not valid here (expected SSH settings, or false)
#! 7:34: realservers.lb1.managed: lb1 cannot be unmanaged, because it is also a director (expected a managed realserver)
--- # settings that need VRRP on an external VIP
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
external_vips: [10.0.0.9]
realservers: { lb2: { rip: 10.0.0.2 } }
services: { x: { listen: 10.0.0.9:80, mode: dr, only_when_master: true } }
#! 5:16: services.x: director lb2 cannot be a realserver for the external VIP 10.0.0.9: it would need that address at all times, but lvsctl never adds an external VIP to a director (expected a VIP of a VRRP instance, or realservers that are not directors)
#! 5:67: services.x.only_when_master: the service would never be active, because the external VIP 10.0.0.9 has no MASTER (expected no `only_when_master`)
--- # the only director as a realserver for an external VIP
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
external_vips: [10.0.0.9]
realservers: { lb1: { rip: 10.0.0.1 } }
services: { x: { listen: 10.0.0.9:80, mode: dr } }
