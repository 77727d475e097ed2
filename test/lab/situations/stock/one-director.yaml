# Every forwarding mode and a script on one director. The long timeouts suit emulated machines.
cluster: stock
directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 } }
realservers:
  web1: { rip: 10.77.2.21, gateway: 10.77.2.1 }
vrrp:
  outside: { vrid: 61, vips: [10.77.1.100, 10.77.1.101, 10.77.1.102, 10.77.1.105], prefer: [lb1] }
  inside: { vrid: 62, interface: eth2, vips: [10.77.2.1], prefer: [lb1] }
sync_groups: { both: [outside, inside] }
check_defaults: { interval: 10s, timeout: 8s }
services:
  dr: { listen: 10.77.1.100:80, mode: dr, checks: [{ http: / }, { script: [/bin/true] }, { script: test -w /etc, user: root, unconfined: true }] }
  nat: { listen: 10.77.1.101:8080, mode: nat, realservers: [{ name: web1, port: 80 }], checks: [{ http: / }] }
  tun: { listen: 10.77.1.102:80, mode: tun, checks: [{ http: / }] }
  marked: { listen: [10.77.1.105:80, 10.77.1.105:443], fwmark: 6, mode: dr, checks: [{ http: /, port: 80 }] }
