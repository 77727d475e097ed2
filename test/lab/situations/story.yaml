# The cluster of story.test.ts: all three forwarding modes, with default timers and the realservers out of address order.
cluster: story
directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: 10.77.1.12, eth2: 10.77.2.12 } }
realservers:
  web2: { rip: 10.77.2.22, gateway: 10.77.2.1, weight: 2 }
  web1: { rip: 10.77.2.21, gateway: 10.77.2.1 }
vrrp:
  outside: { vrid: 61, vips: [10.77.1.100, 10.77.1.101, 10.77.1.102], prefer: [lb1, lb2] }
  inside: { vrid: 62, interface: eth2, vips: [10.77.2.1], prefer: [lb1, lb2] }
sync_groups:
  both: [outside, inside]
check_defaults: { interval: 1s }
services:
  direct: { listen: 10.77.1.100:80, mode: dr, scheduler: wrr, checks: [{ http: /index.html }] }
  translated: { listen: 10.77.1.101:80, mode: nat, scheduler: wrr, checks: [{ http: /index.html }] }
  tunnelled: { listen: 10.77.1.102:80, mode: tun, scheduler: wrr, checks: [{ http: /index.html }] }
