# NAT with a return path that something else manages. lvsctl does not change the routes of the realservers.
# In the lab, run these commands on web1 and web2 first, or the verification of `apply` fails:
#   ip route add default via 10.77.2.1 table 100
#   ip rule add from RIP to 10.77.1.0/24 lookup 100      # RIP is 10.77.2.21 or 10.77.2.22
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: 10.77.1.12, eth2: 10.77.2.12 } }

realservers:
  web1: { rip: 10.77.2.21, gateway: external }
  web2: { rip: 10.77.2.22, gateway: external }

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
