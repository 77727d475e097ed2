# Two machines that are both director and realserver. A host has both roles when both sections use the same name.
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }

realservers:
  lb1: { rip: 10.77.1.11 }
  lb2: { rip: 10.77.1.12 }

vrrp:
  public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] }

check_defaults: { interval: 1s, suspect: true }

services:
  http:
    listen: 10.77.1.100:80
    mode: dr                              # tun works too; nat does not
    scheduler: wrr
    checks:
      - { http: /index.html, status: 200 }
