# Two groups of web servers, with direct routing. The new release on green gets a tenth of the connections.
# Needs: nothing else. See docs/recipes.md#blue-green.
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }

realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22 }
  web3: { rip: 10.77.1.23 }

groups:
  blue: [web1, web2]
  green: [web3]

vrrp:
  public:
    vrid: 51
    vips: [10.77.1.100]
    prefer: [lb1, lb2]

check_defaults: { interval: 1s, suspect: true }

services:
  http:
    listen: 10.77.1.100:80
    mode: dr
    shares: { blue: 90%, green: 10% }     # whatever the sizes of the groups
    checks: [{ http: /index.html }]
