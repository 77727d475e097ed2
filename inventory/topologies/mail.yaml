# Mail on four ports, with direct routing. Each client uses one server for all of them.
# Needs: mail servers on the realservers. See docs/recipes.md#mail.
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }

realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22 }

vrrp:
  public:
    vrid: 51
    vips: [10.77.1.100]
    prefer: [lb1, lb2]

ipvs: { timeouts: { tcp: 3h } }

check_defaults: { interval: 5s }

services:
  mail:
    listen: [10.77.1.100:25, 10.77.1.100:465, 10.77.1.100:587, 10.77.1.100:993]
    mode: dr
    fwmark: auto                          # one persistence for all ports
    persistence: 30m
    checks:                               # a server gets clients only while all four pass
      - { smtp: 25 }
      - { tcp: 465 }
      - { smtp: 587 }
      - { tcp: 993 }
