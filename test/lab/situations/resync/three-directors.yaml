# Three directors that sync over IPv6, with a tunnel and SCTP. web2 is the SCTP client.
cluster: reports
directors:
  lb1: { dip: { eth1: [10.77.1.11, "fd77:1::11"] } }
  lb2: { dip: { eth1: [10.77.1.12, "fd77:1::12"] } }
  web3: { dip: { eth1: [10.77.1.23, "fd77:1::23"] } }
realservers:
  web1: { rip: 10.77.1.21 }
vrrp:
  front: { vrid: 81, vips: [10.77.1.140], prefer: [lb1, lb2, web3] }
sync: { group: "ff02::81" }
services:
  site: { listen: 10.77.1.140:80, mode: tun, checks: [{ http: /index.html }] }
  signal: { listen: 10.77.1.140:9000/sctp, mode: dr, checks: [ping] }
