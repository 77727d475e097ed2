# One address for the primary of three PostgreSQL servers. Patroni elects the primary, and the VIP follows it.
# Needs: Patroni on the realservers. See docs/recipes.md#postgres.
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
    listen: 10.77.1.100:5432
    mode: dr
    checks:
      - { http: /health, port: 8008 }                 # a failure is a fault
      - { http: /primary, port: 8008, role: true }    # a failure only means that this server is not the primary
    one_writer: true                                  # ends the sessions of the old primary
