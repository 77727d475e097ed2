# A service on a firewall mark that another program sets. In the lab, run this command on lb1 and lb2:
#   iptables-legacy -t mangle -A PREROUTING -d 10.77.1.100 -p tcp --dport 80 -j MARK --set-mark 5
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }

realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22 }

vrrp:
  public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] }

check_defaults: { interval: 1s, suspect: true }

services:
  http:
    fwmark: { mark: 5, external: true }
    listen: 10.77.1.100:80                # optional; lets lvsctl add the VIP to the realservers and verify the path
    mode: dr
    scheduler: rr
    checks: [{ http: /index.html }]
