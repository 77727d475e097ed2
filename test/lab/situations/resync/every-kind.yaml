# One service for each kind of connection entry, with every timeout at its default.
cluster: reports
directors:
  lb1: { dip: { eth1: [10.77.1.11, "fd77:1::11"], eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: [10.77.1.12, "fd77:1::12"], eth2: 10.77.2.12 } }
realservers:
  web1: { rip: [10.77.2.21, "fd77:1::21"], gateway: 10.77.2.1 }
  web2: { rip: [10.77.2.22, "fd77:1::22"], gateway: 10.77.2.1 }
vrrp:
  front: { vrid: 81, vips: [10.77.1.140, 10.77.1.141, 10.77.1.142, 10.77.1.143], prefer: [lb1, lb2] }
  back: { vrid: 82, interface: eth2, vips: [10.77.2.1], prefer: [lb1, lb2] }
  six: { vrid: 83, vips: ["fd77:1::140", "fd77:1::143"], prefer: [lb1, lb2] }
sync_groups: { both: [front, back, six] }
services:
  site: { listen: 10.77.1.140:80, mode: dr, scheduler: rr, checks: [{ http: /index.html }] }
  shop: { listen: 10.77.1.141:80, mode: nat, scheduler: rr, checks: [{ http: /index.html }] }
  sticky: { listen: 10.77.1.142:80, mode: nat, scheduler: rr, persistence: 10m, checks: [{ http: /index.html }] }
  marked:
    { listen: [10.77.1.143:80, 10.77.1.143:443], fwmark: auto, mode: dr, scheduler: rr, persistence: 10m, checks: [{ tcp: 80 }] }
  echo: { listen: 10.77.1.141:9000/udp, mode: nat, scheduler: rr, checks: [ping] }
  site6: { listen: "[fd77:1::140]:80", mode: dr, scheduler: rr, checks: [{ http: /index.html }] }
  marked6: { listen: "[fd77:1::143]:80", fwmark: auto, mode: dr, scheduler: rr, persistence: 10m, checks: [{ tcp: 80 }] }
