# Source NAT (full NAT): the realservers reply to the director's address, so they keep their own gateway.
# They do not see the client's address, and a failover resets the open connections.
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: 10.77.1.12, eth2: 10.77.2.12 } }

realservers:
  web1: { rip: 10.77.2.21 }
  web2: { rip: 10.77.2.22 }

vrrp:
  outside: { vrid: 61, vips: [10.77.1.101], prefer: [lb1, lb2] }

check_defaults: { interval: 1s, suspect: true }

services:
  http:
    listen: 10.77.1.101:80
    mode: nat
    source_nat: true                      # a VIP on the realservers' network would keep the connections
    scheduler: rr
    checks: [{ http: /index.html }]
