# A web site and passive and active FTP through NAT. In the lab, start vsftpd on web1 and web2.
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: 10.77.1.12, eth2: 10.77.2.12 } }

realservers:
  web1: { rip: 10.77.2.21, gateway: 10.77.2.1 }
  web2: { rip: 10.77.2.22, gateway: 10.77.2.1 }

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
  ftp:
    listen: 10.77.1.101:21                # port 21 turns on the kernel's FTP helper; the key `ftp` names other ports
    mode: nat
    scheduler: rr
    checks: [{ tcp: 21 }]
