# One address for two DNS servers, over UDP and TCP, with direct routing.
# Needs: a DNS server on the realservers. See docs/recipes.md#dns.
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

check_defaults: { interval: 1s, suspect: true }

services:
  dns-udp:
    listen: 10.77.1.100:53/udp
    mode: dr
    scheduler: wrr
    one_packet: true                      # balances each query, and keeps no connection entry for it
    checks:
      - { dns: example.com }              # a name that your servers can answer without the internet
  dns-tcp:
    listen: 10.77.1.100:53
    mode: dr
    checks:
      - tcp
      - { dns: example.com }
