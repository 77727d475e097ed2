# FTP with direct routing. In the lab, start vsftpd on web1 and web2 with pasv_min_port=30000 and pasv_max_port=30999.
cluster: shop

directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }

realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22 }

vrrp:
  public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] }

check_defaults: { interval: 1s }          # `suspect` has no effect with persistence

services:
  ftp:
    listen: [10.77.1.100:20-21, 10.77.1.100:30000-30999]   # active data, control, and passive data
    mode: dr
    scheduler: rr
    persistence: 5m                       # sends a data connection to the realserver that has the control connection
    checks: [{ tcp: 21 }]
