# Made by `lvsctl import` from keepalived.conf. What that leaves out has lvsctl's defaults (`lvsctl explain KEY`):
# failing realservers get weight 0 instead of being removed, new ones wait for their first check, and so on.
# DECIDE: the name of the cluster, which managed files and locks carry.
cluster: imported

# DECIDE: lvsctl reaches hosts by SSH under these names (~/.ssh/config, `ssh: { host, user }`, or an inventory with -i).
directors:
  lb1: { dip: { eth0: 198.51.100.11 } }
  lb2: { dip: { eth0: 198.51.100.12 } }

# DECIDE: lvsctl reaches hosts by SSH under these names (~/.ssh/config, `ssh: { host, user }`, or an inventory with -i).
# Names are made up where none were given (--name ADDRESS=NAME).
realservers:
  # DECIDE: the name of 198.51.100.21.
  rs1: { rip: 198.51.100.21 }
  # DECIDE: the name of 198.51.100.22.
  rs2: { rip: 198.51.100.22 }
  # DECIDE: the name of 2001:db8::53.
  rs3: { rip: "2001:db8::53" }

scripts:
  weak: { run: [/usr/bin/true], weight: -2 }

vrrp:
  V1:
    vrid: 51
    version: 2
    vips: [198.51.100.100, 198.51.100.101, { address: 198.51.100.102, interface: eth0 }]
    advert_interval: 1s
    # DECIDE: as keepalived does without nopreempt. false, the default, spares connections when a director comes back.
    preempt: true
    priority: { lb1: 100, lb2: 90 }
    # DECIDE: speakers that are no director of this topology; with their keepalived.conf they could be.
    peers: [198.51.100.13]

sync:
  interface: eth0

services:
  web:
    listen: [198.51.100.100:80, 198.51.100.101:80, 198.51.100.102:80, 198.51.100.101:443]
    mode: dr
    realservers:
      - { name: rs1, checks: [{ script: [/usr/local/bin/check, "1"], timeout: 5s }] }
      - { name: rs2, checks: [{ tcp: true, port: 8080 }] }
    quorum: { weight: 2 }
    sorry: local
    notify: { up: [/usr/local/bin/rs, up], down: [/usr/local/bin/rs, down], user: root }
