# What new users type first.
--- # a realserver as the sorry server
cluster: mysql
directors:
  lb1: { dip: { eth0: 192.0.2.11 } }
  lb2: { dip: { eth0: 192.0.2.12 } }
vrrp:
  public: { vrid: 51, vips: [192.0.2.100], prefer: [lb1, lb2] }
realservers:
  db1: { rip: 192.0.2.21 }
  db2: { rip: 192.0.2.22 }
services:
  mysql:
    listen: 192.0.2.100:3306
    mode: dr
    sorry: db2
    checks: [{ tcp: 3306 }]
#! 14:12: services.mysql.sorry: 'db2' is not valid here (expected 'local', or { address, port, mode, quiesce, keep, checks }; for example, `sorry: { address: 192.0.2.200, port: 8080, mode: nat }`)
--- # name:port in a list of realservers
cluster: pg
directors:
  lb1: { dip: { eth0: 192.0.2.11 } }
  lb2: { dip: { eth0: 192.0.2.12 } }
vrrp:
  public: { vrid: 51, vips: [192.0.2.100], prefer: [lb1, lb2] }
realservers:
  pg1: { rip: 192.0.2.21 }
  pg2: { rip: 192.0.2.22 }
  pg3: { rip: 192.0.2.23 }
services:
  primary:
    listen: 192.0.2.100:5432
    mode: dr
    checks: [{ http: /primary, port: 8008, status: 200 }]
  replicas:
    listen: 192.0.2.100:5433
    realservers: [pg1:5432, pg2:5432, pg3:5432]
    mode: dr
    checks: [{ http: /replica, port: 8008, status: 200 }]
#! 13:5: warning: services.primary: service primary can have two writers: several PostgreSQL servers can have connections at the same time (expected `one_writer: true`, or `one_writer: false` if that is intended)
#! 13:13: warning: services.primary.listen: IPVS forgets a quiet PostgreSQL session after 15m, but TCP sends its first keepalive after 2h (expected `ipvs: { timeouts: { tcp: 3h } }` at the top level)
#! 18:19: services.replicas.realservers[0]: 'pg1:5432' is not a name; the port has its own key (expected { name: pg1, port: 5432 })
#! 18:29: services.replicas.realservers[1]: 'pg2:5432' is not a name; the port has its own key (expected { name: pg2, port: 5432 })
#! 18:39: services.replicas.realservers[2]: 'pg3:5432' is not a name; the port has its own key (expected { name: pg3, port: 5432 })
--- # a command in place of the name of a script
cluster: web
directors:
  web1: { dip: { eth0: 192.0.2.11 } }
  web2: { dip: { eth0: 192.0.2.12 } }
vrrp:
  public:
    vrid: 51
    vips: [192.0.2.100/24]
    prefer: [web1, web2]
    track: { scripts: [pidof nginx] }
#! 10:24: vrrp.public.track.scripts[0]: a tracker cannot contain its command (expected the name of a script, as in `track: { scripts: [app] }`, with the block `scripts: { app: { run: "pidof nginx" } }` at the top level)
--- # other ways to put a command into a tracker
cluster: c
directors:
  lb1: { dip: { eth0: 192.0.2.11 } }
realservers:
  web1: { rip: 192.0.2.21 }
vrrp:
  public:
    vrid: 51
    vips: [192.0.2.100]
    prefer: [lb1]
    track:
      scripts:
        - /usr/local/bin/check
        - [pidof, nginx]
        - { run: pidof nginx, weight: -20 }
        - curl https://user:secret@example.com/
#! 13:11: vrrp.public.track.scripts[0]: a tracker cannot contain its command (expected the name of a script, as in `track: { scripts: [app] }`, with the block `scripts: { app: { run: "/usr/local/bin/check" } }` at the top level)
#! 14:11: vrrp.public.track.scripts[1]: a tracker cannot contain its command (expected the name of a script, as in `track: { scripts: [app] }`, with the block `scripts: { app: { run: COMMAND } }` at the top level)
#! 15:11: vrrp.public.track.scripts[2]: a tracker cannot contain its command (expected the name of a script, as in `track: { scripts: [app] }`, with the block `scripts: { app: { run: COMMAND } }` at the top level)
#! 16:11: vrrp.public.track.scripts[3]: a tracker cannot contain its command (expected the name of a script, as in `track: { scripts: [app] }`, with the block `scripts: { app: { run: COMMAND } }` at the top level)
--- # an address and port in a list of realservers
cluster: c
directors:
  lb1: { dip: { eth0: 192.0.2.11 } }
realservers:
  web1: { rip: 192.0.2.21 }
vrrp:
  public: { vrid: 51, vips: [192.0.2.100], prefer: [lb1] }
services:
  http:
    listen: 192.0.2.100:80
    mode: dr
    realservers: [192.0.2.22:8080, web1 8080]
#! 12:19: services.http.realservers[0]: '192.0.2.22:8080' is not a name; the port has its own key (expected { name: NAME, port: 8080 }, with `NAME: { rip: 192.0.2.22 }` in the top-level `realservers`)
#! 12:36: services.http.realservers[1]: 'web1 8080' is not a name; the port has its own key (expected { name: web1, port: 8080 })
--- # keepalived words in an instance
cluster: c
directors:
  lb1: { dip: { eth0: 192.0.2.11 } }
realservers:
  web1: { rip: 192.0.2.21 }
vrrp:
  public:
    virtual_router_id: 51
    virtual_ipaddress: [192.0.2.100]
    state: MASTER
    nopreempt: true
    garp_master_delay: 5
    auth_pass: 1111
    track_script: [nginx]
    notify_master: /bin/true
    advert_int: 1
#! 8:5: vrrp.public.virtual_router_id: unknown key 'virtual_router_id', which is a word of keepalived (expected the key `vrid`, as in `vrid: 51`)
#! 9:5: vrrp.public.virtual_ipaddress: unknown key 'virtual_ipaddress', which is a word of keepalived (expected the key `vips`, as in `vips: [192.0.2.100]`)
#! 10:5: vrrp.public.state: unknown key 'state', which is a word of keepalived (expected the key `prefer`, as in `prefer: [lb1, lb2]`)
#! 11:5: vrrp.public.nopreempt: unknown key 'nopreempt', which is a word of keepalived (expected the key `preempt`, as in `preempt: false`)
#! 12:5: vrrp.public.garp_master_delay: unknown key 'garp_master_delay', which is a word of keepalived (expected the key `again_after` under vrrp.public.garp, as in `again_after: 2s`)
#! 13:5: vrrp.public.auth_pass: unknown key 'auth_pass', which is a word of keepalived (expected the key `pass` under vrrp.public.authentication, as in `pass: "${env:VRRP_PASS}"`)
#! 14:5: vrrp.public.track_script: unknown key 'track_script', which is a word of keepalived (expected the key `scripts` under vrrp.public.track, as in `scripts: [{ name: nginx, weight: -30 }]`)
#! 15:5: vrrp.public.notify_master: unknown key 'notify_master', which is a word of keepalived (expected the key `master` under vrrp.public.notify, as in `master: [/usr/local/bin/announce, up]`)
#! 16:5: vrrp.public.advert_int: unknown key 'advert_int', which is a word of keepalived (expected the key `advert_interval`, as in `advert_interval: 100ms`)
--- # keepalived words in a service
cluster: c
directors:
  lb1: { dip: { eth0: 192.0.2.11 } }
realservers:
  web1: { rip: 192.0.2.21 }
vrrp:
  public: { vrid: 51, vips: [192.0.2.100], prefer: [lb1] }
services:
  http:
    listen: 192.0.2.100:80
    lb_kind: DR
    lb_algo: rr
    delay_loop: 6
    persistence_timeout: 50
    sorry_server: 192.0.2.200
    realservers: [{ name: web1, uthreshold: 100 }]
    checks: [TCP_CHECK, { HTTP_GET: / }, { http: /, status_code: 200, connect_timeout: 3 }]
#! 11:5: services.http.lb_kind: unknown key 'lb_kind', which is a word of keepalived (expected the key `mode`, as in `mode: dr`)
#! 12:5: services.http.lb_algo: unknown key 'lb_algo', which is a word of keepalived (expected the key `scheduler`, as in `scheduler: wrr`)
#! 13:5: services.http.delay_loop: unknown key 'delay_loop', which is a word of keepalived (expected the key `interval` under services.http.checks, as in `interval: 10s`)
#! 14:5: services.http.persistence_timeout: unknown key 'persistence_timeout', which is a word of keepalived (expected the key `persistence`, as in `persistence: 6m`)
#! 15:5: services.http.sorry_server: unknown key 'sorry_server', which is a word of keepalived (expected the key `sorry`, as in `sorry: { address: 192.0.2.200, port: 8080, mode: nat }`)
#! 16:33: services.http.realservers[0].uthreshold: unknown key 'uthreshold', which is a word of keepalived (expected the key `upper_threshold`, as in `upper_threshold: 5000`)
#! 17:14: services.http.checks[0]: 'TCP_CHECK' is not valid here; `TCP_CHECK` is a word of keepalived (expected the key `tcp`, as in `tcp: 80`)
#! 17:25: services.http.checks[1]: the check has no kind: none of its keys (HTTP_GET) is a kind of check; `HTTP_GET` is a word of keepalived (expected the key `http`, as in `http: /healthz`)
#! 17:53: services.http.checks[2].status_code: unknown key 'status_code', which is a word of keepalived (expected the key `status`, as in `status: [200-204, 301]`)
#! 17:71: services.http.checks[2].connect_timeout: unknown key 'connect_timeout', which is a word of keepalived (expected the key `timeout`, as in `timeout: 1s`)
--- # keepalived words at the top level
cluster: c
directors:
  lb1: { dip: { eth0: 192.0.2.11 } }
realservers:
  web1: { rip: 192.0.2.21 }
vrrp_instance: { VI_1: { vrid: 51 } }
virtual_server: {}
lvs_sync_daemon: eth1
delay_loop: 6
#! 6:1: vrrp_instance: unknown key 'vrrp_instance', which is a word of keepalived (expected the key `vrrp`, as in `vrrp: { public: { vrid: 51, vips: [192.0.2.100], prefer: [lb1, lb2] } }`)
#! 7:1: virtual_server: unknown key 'virtual_server', which is a word of keepalived (expected the key `services`, as in `services: { http: { listen: 192.0.2.100:80, mode: dr } }`)
#! 8:1: lvs_sync_daemon: unknown key 'lvs_sync_daemon', which is a word of keepalived (expected the key `sync`, as in `sync: { interface: eth1 }`)
#! 9:1: delay_loop: unknown key 'delay_loop', which is a word of keepalived (expected the key `interval` under check_defaults, as in `interval: 10s`)
--- # HAProxy words
cluster: c
directors:
  lb1: { dip: { eth0: 192.0.2.11 } }
realservers:
  web1: { rip: 192.0.2.21 }
vrrp:
  public: { vrid: 51, vips: [192.0.2.100], prefer: [lb1] }
services:
  http:
    bind: 192.0.2.100:80
    mode: dr
    balance: roundrobin
    scheduler: leastconn
    slowstart: 30s
    realservers: [{ name: web1, maxconn: 100 }]
    checks: [{ httpchk: /healthz }, { tcp: 80, inter: 2s, fall: 3 }]
#! 10:5: services.http.bind: unknown key 'bind', which is a word of HAProxy (expected the key `listen`, as in `listen: [192.0.2.100:80, 192.0.2.101:80]`)
#! 12:5: services.http.balance: unknown key 'balance', which is a word of HAProxy (expected the key `scheduler`, as in `scheduler: wrr`)
#! 13:16: services.http.scheduler: 'leastconn' is not valid here; `leastconn` is a word of HAProxy (expected the key `scheduler`, as in `scheduler: wlc`)
#! 14:5: services.http.slowstart: unknown key 'slowstart', which is a word of HAProxy (expected the key `slow_start`, as in `slow_start: 30s`)
#! 15:33: services.http.realservers[0].maxconn: unknown key 'maxconn', which is a word of HAProxy (expected the key `upper_threshold`, as in `upper_threshold: 5000`)
#! 16:14: services.http.checks[0]: the check has no kind: none of its keys (httpchk) is a kind of check; `httpchk` is a word of HAProxy (expected the key `http`, as in `http: /healthz`)
#! 16:48: services.http.checks[1].inter: unknown key 'inter', which is a word of HAProxy (expected the key `interval`, as in `interval: 10s`)
#! 16:59: services.http.checks[1].fall: unknown key 'fall', which is a word of HAProxy (expected the key `retries`, as in `retries: 1`)
--- # a key of ours in the wrong place
cluster: c
directors:
  lb1: { dip: { eth0: 192.0.2.11 } }
realservers:
  web1: { rip: 192.0.2.21 }
vrrp:
  public: { vrid: 51, vips: [192.0.2.100], prefer: [lb1] }
services:
  http:
    listen: 192.0.2.100:80
    mode: dr
    weight: 3
    interval: 2s
#! 12:5: services.http.weight: unknown key 'weight' (expected the key `weight` under services.http.realservers, as in `realservers: [{ name: NAME, weight: 10 }]`)
#! 13:5: services.http.interval: unknown key 'interval' (expected one of listen, fwmark, mode, source_nat, ftp, tunnel, scheduler, one_packet, persistence, realservers, shares, checks, start, on_fail, one_writer, fail_back, slow_start, drain, quorum, fail_open, sorry, notify, only_when_master, per_director)
--- # a typing error that is also a word of keepalived keeps its suggestion
cluster: c
directors:
  lb1: { dip: { eth0: 192.0.2.11 } }
realservers:
  web1: { rip: 192.0.2.21 }
group: {}
#! 6:1: group: unknown key 'group' (expected one of cluster, extends, include, ssh, inventory, firewall, directors, realservers, groups, scripts, vrrp, bgp, external_vips, sync_groups, sync, masquerade, ipvs, alerts, metrics, check_defaults, retry_refused, self_drain, dns, services; did you mean 'groups'?)
--- # the example of a shape is shown once
cluster: c
directors:
  lb1: { dip: { eth0: 192.0.2.11 } }
realservers:
  web1: { rip: 192.0.2.21 }
  web2: 192.0.2.22
  web3: 192.0.2.23
#! 6:9: realservers.web2: '192.0.2.22' is not valid here (expected a realserver; for example, `realservers: { web1: { rip: 192.0.2.21 } }`)
#! 7:9: realservers.web3: '192.0.2.23' is not valid here (expected a realserver)
--- # a word for a key of another kind of check is not explained
cluster: c
directors:
  lb1: { dip: { eth0: 192.0.2.11 } }
realservers:
  web1: { rip: 192.0.2.21 }
vrrp:
  public: { vrid: 51, vips: [192.0.2.100], prefer: [lb1] }
services:
  http:
    listen: 192.0.2.100:80
    mode: dr
    checks: [{ tcp: 80, type: A, virtualhost: www }]
#! 12:25: services.http.checks[0].type: unknown key 'type' (expected one of tcp, send, tls, sni, verify, expires_within, ca, client_certificate, expect, interval, timeout, retries, retry_delay, rise, flap_damping, suspect, warmup, port, connect, from, mark, via, role; did you mean 'tcp'?)
#! 12:34: services.http.checks[0].virtualhost: unknown key 'virtualhost' (expected one of tcp, send, tls, sni, verify, expires_within, ca, client_certificate, expect, interval, timeout, retries, retry_delay, rise, flap_damping, suspect, warmup, port, connect, from, mark, via, role)
