# Syslog over UDP and TCP, with direct routing. The datagrams of one sender are spread over all servers.
# Needs: a syslog server on the realservers. See docs/recipes.md#syslog.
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
  syslog-udp:
    listen: 10.77.1.100:514/udp
    mode: dr
    scheduler: wrr
    one_packet: true                      # balances each datagram, although a sender keeps its source port
    checks: [{ tcp: 514 }]                # a syslog server never answers over UDP
  syslog-tcp:
    listen: 10.77.1.100:514
    mode: dr
    checks: [tcp]
