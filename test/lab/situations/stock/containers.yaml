# Docker runs on web1 and Podman on web2. The long timeouts suit emulated machines.
cluster: stock
directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 } }
realservers:
  web1: { rip: 10.77.2.21, gateway: 10.77.2.1 }
  web2: { rip: 10.77.2.22, gateway: 10.77.2.1 }
vrrp:
  outside: { vrid: 61, vips: [10.77.1.100, 10.77.1.101, { address: 10.77.2.1, interface: eth2 }], prefer: [lb1] }
check_defaults: { interval: 10s, timeout: 8s }
services:
  dr: { listen: 10.77.1.100:80, mode: dr, scheduler: rr, checks: [{ http: / }] }
  nat: { listen: 10.77.1.101:8080, mode: nat, scheduler: rr, realservers: [{ name: web1, port: 80 }, { name: web2, port: 80 }], checks: [{ http: / }] }
