# dr.yaml with a third realserver, so that all five machines of the lab take part.
cluster: bench

directors:
  lb1: { dip: { eth1: 10.77.1.11 } }      # interface: address; VRRP uses the first interface by default
  lb2: { dip: { eth1: 10.77.1.12 } }

realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22, weight: 2 }
  web3: { rip: 10.77.1.23 }

vrrp:
  public:
    vrid: 51
    vips: [10.77.1.100]
    prefer: [lb1, lb2]                    # MASTER order at a cold start; no preemption unless `preempt: true`

services:
  http:
    listen: 10.77.1.100:80
    mode: dr
    scheduler: wrr
    checks:
      - { http: /index.html, status: 200 }
