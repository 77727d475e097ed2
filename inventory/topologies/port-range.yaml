# One service for a port and two port ranges. A range needs a firewall mark, which lvsctl chooses and sets.
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }

realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22 }

vrrp:
  public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] }

check_defaults: { interval: 1s, suspect: true }

services:
  media:
    listen: [10.77.1.100:80, 10.77.1.100:30000-30999, 10.77.1.100:30000-30999/udp]
    mode: dr
    scheduler: rr
    on_fail: { action: remove }           # moves the UDP flows of a failed realserver
    checks: [{ http: /index.html, port: 80 }]
