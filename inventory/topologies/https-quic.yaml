# HTTPS and QUIC (HTTP/3) over IPv4 and IPv6, with direct routing.
# Needs: web servers with TLS on the realservers. See docs/recipes.md#https-quic.
cluster: shop

directors:
  lb1: { dip: { eth1: [10.77.1.11, "fd77:1::11"] } }
  lb2: { dip: { eth1: [10.77.1.12, "fd77:1::12"] } }

realservers:
  web1: { rip: [10.77.1.21, "fd77:1::21"] }
  web2: { rip: [10.77.1.22, "fd77:1::22"] }

vrrp:
  public:
    vrid: 51
    vips: [10.77.1.100]
    extra_vips: ["fd77:1::100"]
    prefer: [lb1, lb2]

check_defaults: { interval: 1s }

services:
  https4:
    listen: [10.77.1.100:443, 10.77.1.100:443/udp]
    mode: dr
    scheduler: mh                         # a QUIC client keeps its server when its source port changes
    checks: [{ https: /index.html, verify: false }]
  https6:
    listen: ["[fd77:1::100]:443", "[fd77:1::100]:443/udp"]
    mode: dr
    scheduler: mh
    checks: [{ https: /index.html, verify: false }]
