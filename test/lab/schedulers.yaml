# One service for each scheduler and its flags, for persistence, and for thresholds. The VIP, the realservers and the service `http`
# match dr.yaml; web1 to web3 also listen on ports 8001 to 8029. The next topology does not have to wait for connections to expire.
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }

realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22, weight: 2 }
  web3: { rip: 10.77.1.23, weight: 3 }

groups:
  all: [web1, web2, web3]

vrrp:
  public:
    vrid: 51
    vips: [10.77.1.100, 10.77.1.110, 10.77.1.111, 10.77.1.112, 10.77.1.113, 10.77.1.114, 10.77.1.115]
    prefer: [lb1, lb2]

check_defaults: { interval: 1s, timeout: 2s, retries: 2, retry_delay: 500ms, rise: 1 }
ipvs: { timeouts: { tcp: 20m, tcp_fin: 2s, udp: 40s } }

services:
  http:
    listen: 10.77.1.100:80
    mode: dr
    scheduler: wrr
    realservers: [web1, web2]
    checks: [{ tcp: 80 }]
  rr: { listen: "10.77.1.100:8001", mode: dr, drain: { timeout: 5s }, scheduler: rr, realservers: [all], checks: [{ tcp: 80 }] }
  wrr:
    listen: 10.77.1.100:8002
    mode: dr
    drain: { timeout: 5s }
    scheduler: wrr
    realservers: [{ name: web1, weight: 3 }, { name: web2, weight: 6 }, { name: web3, weight: 9 }]
    checks: [{ tcp: 80 }]
  lc: { listen: "10.77.1.100:8003", mode: dr, drain: { timeout: 5s }, scheduler: lc, realservers: [all], checks: [{ tcp: 80 }] }
  wlc: { listen: "10.77.1.100:8004", mode: dr, drain: { timeout: 5s }, scheduler: wlc, realservers: [all], checks: [{ tcp: 80 }] }
  lblc:
    listen: [10.77.1.100:8005, 10.77.1.110:8005]
    mode: dr
    drain: { timeout: 5s }
    scheduler: lblc
    realservers: [{ name: web1, weight: 4 }, { name: web2, weight: 4 }, { name: web3, weight: 4 }]
    checks: [{ tcp: 80 }]
  lblcr:
    listen: 10.77.1.100:8006
    mode: dr
    drain: { timeout: 5s }
    scheduler: lblcr
    realservers: [{ name: web1, weight: 4 }, { name: web2, weight: 4 }, { name: web3, weight: 4 }]
    checks: [{ tcp: 80 }]
  sh: { listen: "10.77.1.100:8007", mode: dr, drain: { timeout: 5s }, scheduler: sh, realservers: [all], checks: [{ tcp: 80 }] }
  sh-port:
    listen: 10.77.1.100:8008
    mode: dr
    drain: { timeout: 5s }
    scheduler: { name: sh, flags: [port] }
    realservers: [all]
    checks: [{ tcp: 80 }]
  sh-refusing:
    listen: 10.77.1.100:8009
    mode: dr
    drain: { timeout: 5s }
    scheduler: { name: sh, fallback: false }
    on_fail: { action: remove }
    realservers: [all]
    checks: [{ tcp: 80 }]
  dh:
    listen: [10.77.1.100:8010, 10.77.1.110:8010, 10.77.1.111:8010, 10.77.1.112:8010, 10.77.1.113:8010, 10.77.1.114:8010, 10.77.1.115:8010]
    mode: dr
    drain: { timeout: 5s }
    scheduler: dh
    realservers: [all]
    checks: [{ tcp: 80 }]
  sed: { listen: "10.77.1.100:8011", mode: dr, drain: { timeout: 5s }, scheduler: sed, realservers: [all], checks: [{ tcp: 80 }] }
  nq: { listen: "10.77.1.100:8012", mode: dr, drain: { timeout: 5s }, scheduler: nq, realservers: [all], checks: [{ tcp: 80 }] }
  mh: { listen: "10.77.1.100:8013", mode: dr, drain: { timeout: 5s }, scheduler: mh, realservers: [all], checks: [{ tcp: 80 }] }
  mh-port:
    listen: 10.77.1.100:8014
    mode: dr
    drain: { timeout: 5s }
    scheduler: { name: mh, flags: [port] }
    realservers: [all]
    checks: [{ tcp: 80 }]
  mh-refusing:
    listen: 10.77.1.100:8015
    mode: dr
    drain: { timeout: 5s }
    scheduler: { name: mh, fallback: false }
    on_fail: { action: remove }
    realservers: [all]
    checks: [{ tcp: 80 }]
  fo: { listen: "10.77.1.100:8016", mode: dr, drain: { timeout: 5s }, scheduler: fo, realservers: [all], checks: [{ tcp: 80 }] }
  ovf:
    listen: 10.77.1.100:8017
    mode: dr
    drain: { timeout: 5s }
    scheduler: ovf
    realservers: [{ name: web1, weight: 2 }, { name: web2, weight: 4 }, { name: web3, weight: 3 }]
    checks: [{ tcp: 80 }]
  udp: { listen: 10.77.1.100:8018/udp, mode: dr, drain: { timeout: 5s }, scheduler: rr, realservers: [all], checks: [{ tcp: 80 }] }
  one-packet:
    listen: 10.77.1.100:8019/udp
    mode: dr
    drain: { timeout: 5s }
    scheduler: rr
    one_packet: true
    realservers: [all]
    checks: [{ tcp: 80 }]
  persistent:
    listen: 10.77.1.100:8020
    mode: dr
    drain: { timeout: 5s }
    scheduler: rr
    persistence: { timeout: 1m, netmask: 255.255.255.0 }
    realservers: [all]
    checks: [{ tcp: 80 }]
  limited:
    listen: 10.77.1.100:8021
    mode: dr
    drain: { timeout: 5s }
    scheduler: rr
    realservers:
      - { name: web1, upper_threshold: 3, lower_threshold: 2 }
      - { name: web2, upper_threshold: 3, lower_threshold: 2 }
      - { name: web3, upper_threshold: 3, lower_threshold: 2 }
    checks: [{ tcp: 80 }]
  marked:
    listen: [10.77.1.100:8022, 10.77.1.100:8023]
    fwmark: auto
    mode: dr
    drain: { timeout: 5s }
    scheduler: rr
    persistence: { timeout: 1m }
    realservers: [all]
    checks: [{ tcp: 80 }]
