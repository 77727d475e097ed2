# One address for three MariaDB Galera nodes. Each node could take writes, and the directors choose one.
# Needs: Galera on the realservers, and the MariaDB client on the directors. See docs/recipes.md#galera.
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

services:
  write:
    listen: 10.77.1.100:3306
    mode: dr
    realservers: [web1, web2, web3]    # the order in which they become the writer
    checks:
      - script: >-
          mariadb -h "$LVS_ADDRESS" -u lvs --connect-timeout 2 -Nse "SHOW STATUS LIKE 'wsrep_ready'" | grep -qw ON
        timeout: 5s                    # a slow login should not move the writer
    one_writer: true                   # the writer stays until it fails, and its sessions then end
