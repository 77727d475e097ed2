# DR, NAT and TUN over IPv4, and DR over IPv6, with the default `firewall: check`. The timeouts suit emulated machines.
cluster: stock
directors:
  lb1: { dip: { eth1: [10.77.1.11, 'fd77:1::11'], eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: [10.77.1.12, 'fd77:1::12'], eth2: 10.77.2.12 } }
realservers:
  web1: { rip: [10.77.2.21, 'fd77:1::21'], gateway: 10.77.2.1 }
vrrp:
  outside:
    { vrid: 61, advert_interval: 3s, vips: [10.77.1.100, 10.77.1.101, 10.77.1.102, 10.77.1.105], prefer: [lb1, lb2] }
  inside: { vrid: 62, advert_interval: 3s, interface: eth2, vips: [10.77.2.1], prefer: [lb1, lb2] }
  six: { vrid: 63, advert_interval: 3s, vips: ['fd77:1::100'], prefer: [lb1, lb2] }
sync_groups: { all: [outside, inside, six] }
check_defaults: { interval: 10s, timeout: 8s }
services:
  dr: { listen: 10.77.1.100:80, mode: dr, checks: [{ http: / }] }
  nat: { listen: 10.77.1.101:8080, mode: nat, realservers: [{ name: web1, port: 80 }], checks: [{ http: / }] }
  tun: { listen: 10.77.1.102:80, mode: tun, checks: [{ http: / }] }
  marked: { listen: [10.77.1.105:80, 10.77.1.105:443], fwmark: 6, mode: dr, checks: [{ http: /, port: 80 }] }
  six: { listen: '[fd77:1::100]:80', mode: dr, checks: [{ http: / }] }
