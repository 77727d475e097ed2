# Each director has a realserver of its own and tracks that realserver with a script.
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }

realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22 }

scripts:
  backend:
    run: </dev/tcp/10.77.1.21/80
    per_director:
      lb2: { run: </dev/tcp/10.77.1.22/80 }

vrrp:
  public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2], track: { scripts: [backend] } }

check_defaults: { interval: 1s, suspect: true }

services:
  http:
    listen: 10.77.1.100:80
    mode: dr
    realservers: [web1]
    checks: [{ http: /index.html }]
    per_director:
      lb2: { realservers: [web2] }
