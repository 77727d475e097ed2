# IPv6: direct routing for one service, NAT for another. The directors do not need IPv4 addresses.
cluster: shop

directors:
  lb1: { dip: { eth1: "fd77:1::11", eth2: "fd77:2::11" } }
  lb2: { dip: { eth1: "fd77:1::12", eth2: "fd77:2::12" } }

realservers:
  web1: { rip: "fd77:1::21" }
  web2: { rip: "fd77:1::22", weight: 2 }
  web3: { rip: "fd77:2::23", gateway: "fd77:2::1" }   # for NAT: replies from the RIP are routed through this gateway

vrrp:
  outside: { vrid: 61, vips: ["fd77:1::100", "fd77:1::101"], prefer: [lb1, lb2] }     # IPv6 needs version 3, the default
  inside:  { vrid: 62, interface: eth2, vips: ["fd77:2::1"], prefer: [lb1, lb2] }

sync_groups:
  both: [outside, inside]               # the inside gateway address fails over together with the outside VIPs

check_defaults: { interval: 1s, suspect: true }

services:
  http:
    listen: "[fd77:1::100]:80"          # an IPv6 address needs brackets, so YAML needs quotes
    mode: dr
    scheduler: wrr
    realservers: [web1, web2]
    checks: [{ http: /index.html }]
  app:
    listen: "[fd77:1::101]:8080"
    mode: nat
    realservers: [{ name: web3, port: 80 }]
    checks: [{ http: / }]
