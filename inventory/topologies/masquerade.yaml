# NAT with outbound masquerading: the MASTER is the realservers' default gateway, and the connections that they open
# leave with the VIP as their source. `masquerade: true` uses the MASTER's own address instead.
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: 10.77.1.12, eth2: 10.77.2.12 } }

realservers:
  web1: { rip: 10.77.2.21, gateway: { via: 10.77.2.1, scope: host }, masquerade: 10.77.1.101 }
  web2: { rip: 10.77.2.22, gateway: { via: 10.77.2.1, scope: host }, masquerade: 10.77.1.101 }

vrrp:
  outside: { vrid: 61, vips: [10.77.1.101], prefer: [lb1, lb2] }
  inside:  { vrid: 62, interface: eth2, vips: [10.77.2.1], prefer: [lb1, lb2] }

sync_groups:
  both: [outside, inside]

check_defaults: { interval: 1s, suspect: true }

services:
  http:
    listen: 10.77.1.101:80
    mode: nat
    scheduler: rr
    checks: [{ http: /index.html }]
