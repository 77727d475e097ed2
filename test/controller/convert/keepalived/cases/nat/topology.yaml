# Made by `lvsctl import` from keepalived.conf. What that leaves out has lvsctl's defaults (`lvsctl explain KEY`):
# failing realservers get weight 0 instead of being removed, new ones wait for their first check, and so on.
# DECIDE: the name of the cluster, which managed files and locks carry.
cluster: imported

# DECIDE: lvsctl reaches hosts by SSH under these names (~/.ssh/config, `ssh: { host, user }`, or an inventory with -i).
directors:
  # DECIDE: director's own addresses; those that begin with 192.0.2. or 2001:db8:: are placeholders.
  director: { dip: { eth0: 192.0.2.11, eth1: 192.0.2.12 } }

# DECIDE: lvsctl reaches hosts by SSH under these names (~/.ssh/config, `ssh: { host, user }`, or an inventory with -i).
# Names are made up where none were given (--name ADDRESS=NAME).
realservers:
  # DECIDE: the name of 10.0.0.21.
  # DECIDE: whether 10.0.0.1 is the gateway of rs1.
  rs1: { rip: 10.0.0.21, gateway: 10.0.0.1 }
  # DECIDE: the name of 10.0.0.22.
  # DECIDE: whether 10.0.0.1 is the gateway of rs2.
  rs2: { rip: 10.0.0.22, gateway: 10.0.0.1 }

scripts:
  proxy: { run: [/usr/bin/pgrep, "-x", "nginx master"], interval: 2s, fall: 3, user: nobody }

vrrp:
  outside:
    vrid: 61
    vips: [198.51.100.100]
    advert_interval: 500ms
    transport: multicast
    garp: { refresh: 2m }
    track: { scripts: [proxy] }
    notify: { master: [/usr/local/bin/announce, up], any: [/usr/local/bin/announce], user: nobody }
    priority: { director: 150 }
  inside:
    vrid: 62
    interface: eth1
    vips: [{ address: 10.0.0.1/24, broadcast: 10.0.0.255, label: "eth1:gw" }]
    advert_interval: 500ms
    transport: multicast
    garp: { refresh: 2m }
    priority: { director: 150 }

sync_groups:
  both: { members: [outside, inside], notify: { backup: [/usr/local/bin/announce, group] } }

ipvs:
  timeouts: { tcp: 20m, udp: 2m }

services:
  https:
    listen: 198.51.100.100:443
    mode: nat
    scheduler: { name: mh, flags: [port], fallback: true }
    persistence: { timeout: 10m }
    realservers:
      - name: rs1
        port: 8443
        weight: 3
        checks:
          - https: /healthz
            host: www.example.com
            sni: www.example.com
            verify: false
            md5: 640205b7b0fc66c1ea91c463fac6334d
            interval: 5s
            timeout: 3s
          - https: /other
            host: www.example.com
            sni: www.example.com
            verify: false
            interval: 5s
            timeout: 3s
      - name: rs2
        port: 8443
        upper_threshold: 100
        checks: [{ tcp: true, port: 8080, interval: 5s, timeout: 3s }]
