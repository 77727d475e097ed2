# Made by `lvsctl import` from keepalived.conf. What that leaves out has lvsctl's defaults (`lvsctl explain KEY`):
# failing realservers get weight 0 instead of being removed, new ones wait for their first check, and so on.
# DECIDE: the name of the cluster, which managed files and locks carry.
cluster: imported

# DECIDE: lvsctl reaches hosts by SSH under these names (~/.ssh/config, `ssh: { host, user }`, or an inventory with -i).
directors:
  # DECIDE: lb1's own addresses; those that begin with 192.0.2. or 2001:db8:: are placeholders.
  lb1: { dip: { eth1: "2001:db8::11", eth2: "2001:db8::12" } }
  # DECIDE: lb2's own addresses; those that begin with 192.0.2. or 2001:db8:: are placeholders.
  lb2: { dip: { eth1: "2001:db8::13", eth2: "2001:db8::14" } }

# DECIDE: lvsctl reaches hosts by SSH under these names (~/.ssh/config, `ssh: { host, user }`, or an inventory with -i).
# Names are made up where none were given (--name ADDRESS=NAME).
realservers:
  # DECIDE: the name of 2001:db8:1::21.
  rs1: { rip: "2001:db8:1::21" }
  # DECIDE: the name of 2001:db8:1::22.
  rs2: { rip: "2001:db8:1::22" }
  # DECIDE: the name of 2001:db8:2::23.
  # DECIDE: whether 2001:db8:2::1 is the gateway of rs3.
  rs3: { rip: "2001:db8:2::23", gateway: "2001:db8:2::1" }

vrrp:
  outside:
    vrid: 61
    vips: ["2001:db8:1::100"]
    advert_interval: 1s
    transport: multicast
    # DECIDE: as keepalived does without nopreempt. false, the default, spares connections when a director comes back.
    preempt: true
    priority: { lb1: 110, lb2: 100 }
  inside:
    vrid: 62
    interface: eth2
    vips: ["2001:db8:2::1"]
    advert_interval: 1s
    transport: multicast
    # DECIDE: as keepalived does without nopreempt. false, the default, spares connections when a director comes back.
    preempt: true
    priority: { lb1: 110, lb2: 100 }

sync_groups:
  both: [outside, inside]

services:
  http:
    listen: "[2001:db8:1::100]:80"
    mode: dr
    scheduler: rr
    persistence: { timeout: 5m, netmask: 64 }
    realservers: [rs1, rs2]
    checks: [{ tcp: true, timeout: 3s }]
  http-alt:
    listen: "[2001:db8:1::100]:8080"
    mode: nat
    realservers: [{ name: rs3, port: 80 }]
    checks: [{ tcp: true, timeout: 3s }]
  sctp-9000:
    listen: "[2001:db8:1::100]:9000/sctp"
    mode: tun
    realservers: [rs1]
    checks: [{ ping: true }]
