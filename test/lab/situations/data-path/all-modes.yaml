# One service for each way in which a request can reach a realserver. The tests start the UDP servers themselves.
cluster: shop
directors:
  lb1: { dip: { eth1: [10.77.1.11, "fd77:1::11"], eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: [10.77.1.12, "fd77:1::12"], eth2: 10.77.2.12 } }
realservers:
  web1: { rip: [10.77.1.21, "fd77:1::21"] }
  web2: { rip: 10.77.1.22 }
  web3: { rip: 10.77.2.23, gateway: 10.77.2.1 }
vrrp:
  public:
    vrid: 51
    vips: [10.77.1.100, 10.77.1.101, 10.77.1.102, 10.77.1.105, { address: 10.77.2.1, interface: eth2 }]
    prefer: [lb1, lb2]
  six: { vrid: 52, vips: ["fd77:1::100"], prefer: [lb1, lb2] }
ipvs: { timeouts: { tcp_fin: 5s, udp: 5s } }
check_defaults: { interval: 2s, timeout: 1s, retries: 1, retry_delay: 1s }
services:
  http: { listen: 10.77.1.100:80, mode: dr, realservers: [web1, web2], drain: { timeout: 2s }, checks: [{ http: /index.html }] }
  app: { listen: 10.77.1.101:8080, mode: nat, realservers: [{ name: web3, port: 80 }], checks: [{ http: /index.html }] }
  tunnel: { listen: 10.77.1.102:80, mode: tun, realservers: [web1], checks: [ping] }
  marked: { listen: [10.77.1.105:80, 10.77.1.105:443], fwmark: 6, mode: dr, realservers: [web1], checks: [{ tcp: 80 }] }
  six: { listen: "[fd77:1::100]:80", mode: dr, realservers: [web1], checks: [{ http: /index.html }] }
  echo: { listen: 10.77.1.101:9000/udp, mode: nat, realservers: [web3], checks: [{ udp: hello, expect: web3 }] }
