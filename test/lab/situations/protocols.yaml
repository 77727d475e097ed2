cluster: protocols
directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: 10.77.1.12, eth2: 10.77.2.12 } }
realservers:
  web2: { rip: 10.77.2.22, gateway: 10.77.2.1 }
  web1: { rip: 10.77.2.21, gateway: 10.77.2.1 }
vrrp:
  outside: { vrid: 61, vips: [10.77.1.100, 10.77.1.101, 10.77.1.102], prefer: [lb1, lb2] }
  inside: { vrid: 62, interface: eth2, vips: [10.77.2.1], prefer: [lb1, lb2] }
sync_groups:
  both: [outside, inside]
check_defaults: { interval: 1s }
services:
  udp-nat: { listen: 10.77.1.101:9000/udp, mode: nat, scheduler: rr, checks: [ping] }
  udp-tun: { listen: 10.77.1.102:9000/udp, mode: tun, scheduler: rr, checks: [ping] }
  sctp-dr: { listen: 10.77.1.100:9000/sctp, mode: dr, scheduler: rr, checks: [ping] }
  sctp-tun: { listen: 10.77.1.102:9000/sctp, mode: tun, scheduler: rr, checks: [ping] }
