# The scheduler twos, which the kernel of User-Mode Linux lacks. The long timeouts suit emulated machines.
cluster: twos
directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22, weight: 3 }
vrrp:
  public: { vrid: 61, vips: [10.77.1.100], prefer: [lb1] }
check_defaults: { interval: 10s, timeout: 8s }
services:
  http: { listen: 10.77.1.100:80, mode: dr, scheduler: twos, checks: [{ http: / }] }
