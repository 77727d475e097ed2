# Three active directors. Each announces the VIP by BGP, and the router spreads the connections over them (ECMP).
# Needs: lvsctl lab up --scale-out, and the inventory lab-scale-out.yaml. See docs/scale-out.md.
cluster: wide

directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: 10.77.1.12, eth2: 10.77.2.12 } }
  lb3: { dip: { eth1: 10.77.1.13, eth2: 10.77.2.13 } }

realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22, weight: 2 }
  web3: { rip: 10.77.1.23 }

bgp:
  asn: 64513
  peers:
    router: { address: 10.77.1.254, asn: 64512 }
  announce:
    public: { vips: [10.77.9.100] }

sync: { interface: eth2, id: 7 }

check_defaults: { interval: 1s }          # `suspect` has no effect with the scheduler mh

services:
  http:
    listen: 10.77.9.100:80
    mode: dr
    checks:
      - { http: /index.html, status: 200 }
