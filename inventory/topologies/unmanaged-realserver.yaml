# A realserver that lvsctl never logs in to. Its owner configures it before the first apply:
#   lvsctl export realserver web2 -t unmanaged-realserver.yaml > web2.sh    # on web2, as root: sh web2.sh enable
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }

realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22, managed: false }   # balanced, checked and drained like web1

vrrp:
  public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] }

check_defaults: { interval: 1s, suspect: true }

services:
  http:
    listen: 10.77.1.100:80
    mode: dr
    scheduler: rr
    checks:
      - { http: /index.html, status: 200, via: vip }   # through the VIP, so the check also fails if web2 loses the VIP
