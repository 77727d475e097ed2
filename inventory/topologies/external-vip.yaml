# A VIP that something else holds, such as Pacemaker. lvsctl programs IPVS on both directors and runs no VRRP.
# To stand in for that program, run on one director:
#   ip address add 10.77.1.120/32 dev eth1 && arping -U -c 1 -I eth1 10.77.1.120
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }

realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22 }

external_vips: [10.77.1.120]

check_defaults: { interval: 1s, suspect: true }

services:
  http:
    listen: 10.77.1.120:80
    mode: dr
    scheduler: rr
    checks:
      - { http: /index.html, status: 200 }
