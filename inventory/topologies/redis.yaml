# One address for the primary of three Redis servers. Sentinel elects the primary, and the VIP follows it.
# Needs: Redis and Sentinel on the realservers. See docs/recipes.md#redis.
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }

realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22 }
  web3: { rip: 10.77.1.23 }

vrrp:
  public:
    vrid: 51
    vips: [10.77.1.100]
    prefer: [lb1, lb2]

ipvs: { timeouts: { tcp: 3h } }

check_defaults: { interval: 2s }

services:
  write:
    listen: 10.77.1.100:6379
    mode: dr
    checks:
      - { tcp: 6379, send: "PING\r\nQUIT\r\n", expect: PONG }
      - { tcp: 6379, send: "INFO replication\r\nQUIT\r\n", expect: "role:master", role: true }
    one_writer: true    # a crashed primary that returns gets no writes, although it still claims the role
