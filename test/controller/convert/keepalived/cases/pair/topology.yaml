# Made by `lvsctl import` from keepalived.conf. What that leaves out has lvsctl's defaults (`lvsctl explain KEY`):
# failing realservers get weight 0 instead of being removed, new ones wait for their first check, and so on.
# DECIDE: the name of the cluster, which managed files and locks carry.
cluster: imported

# DECIDE: lvsctl reaches hosts by SSH under these names (~/.ssh/config, `ssh: { host, user }`, or an inventory with -i).
directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }

# DECIDE: lvsctl reaches hosts by SSH under these names (~/.ssh/config, `ssh: { host, user }`, or an inventory with -i).
# Names are made up where none were given (--name ADDRESS=NAME).
realservers:
  # DECIDE: the name of 10.77.1.21.
  rs1: { rip: 10.77.1.21 }
  # DECIDE: the name of 10.77.1.22.
  rs2: { rip: 10.77.1.22 }

vrrp:
  shop:
    vrid: 51
    version: 2
    vips: [{ address: 10.77.1.100, interface: eth1 }]
    advert_interval: 1s
    # DECIDE: as keepalived does without nopreempt. false, the default, spares connections when a director comes back.
    preempt: true
    priority: { lb1: 110, lb2: 100 }
    # The auth_pass of lb1.conf:18, of which keepalived sends 8 bytes.
    authentication: { pass: "${env:VRRP_PASS_SHOP}" }

sync:
  interface: eth1
  id: 51

services:
  http:
    listen: 10.77.1.100:80
    mode: dr
    scheduler: wrr
    realservers: [rs1, rs2]
    checks: [{ http: /index.html, status: [200], interval: 2s, timeout: 2s, retries: 1, retry_delay: 1s }]
