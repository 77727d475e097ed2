--- # missing required keys
realservers: {}
#! 1:1: cluster: required key 'cluster' is missing (expected a name (letters, digits, . _ -))
#! 1:1: directors: required key 'directors' is missing (expected a mapping in which each key is a name (letters, digits, . _ -) and each value is a director)
--- # empty mappings that require entries
cluster: a
directors: {}
#! 2:12: directors: the mapping is empty (expected a mapping in which each key is a name (letters, digits, . _ -) and each value is a director)
--- # a director without an address
cluster: a
directors: { lb1: { dip: {} }, lb2: {} }
vrrp: { one: { vrid: 1, vips: [], priority: {} } }
#! 2:26: directors.lb1.dip: the mapping is empty (expected a mapping in which each key is an interface name such as eth1 and each value is an IP address such as 192.0.2.10, or a list of such values)
#! 2:32: directors.lb2.dip: required key 'dip' is missing (expected a mapping in which each key is an interface name such as eth1 and each value is an IP address such as 192.0.2.10, or a list of such values)
--- # sections without a value
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
services:
vrrp:
#! 3:10: services: an empty value is not valid here (expected a mapping in which each key is a name (letters, digits, . _ -) and each value is a virtual service; for example, `services: { http: { listen: 192.0.2.100:80, mode: dr } }`)
#! 4:6: vrrp: an empty value is not valid here (expected a mapping in which each key is a name (letters, digits, . _ -) and each value is a VRRP instance; for example, `vrrp: { public: { vrid: 51, vips: [192.0.2.100], prefer: [lb1, lb2] } }`)
--- # a misspelled section causes no follow-up errors about its names
cluster: a
directrs: { lb1: { dip: { eth1: 10.0.0.1 } } }
relservers: { web1: { rip: 10.0.0.2 } }
vrpp: { public: { vrid: 1, vips: [10.0.0.9], prefer: [lb1] } }
services: { http: { listen: 10.0.0.9:80, mode: dr, realservers: [web1] } }
#! 2:1: directrs: unknown key 'directrs' (expected one of cluster, extends, include, ssh, inventory, firewall, directors, realservers, groups, scripts, vrrp, bgp, external_vips, sync_groups, sync, masquerade, ipvs, alerts, metrics, check_defaults, retry_refused, self_drain, dns, services; did you mean 'directors'?)
#! 3:1: relservers: unknown key 'relservers' (expected one of cluster, extends, include, ssh, inventory, firewall, directors, realservers, groups, scripts, vrrp, bgp, external_vips, sync_groups, sync, masquerade, ipvs, alerts, metrics, check_defaults, retry_refused, self_drain, dns, services; did you mean 'realservers'?)
#! 4:1: vrpp: unknown key 'vrpp' (expected one of cluster, extends, include, ssh, inventory, firewall, directors, realservers, groups, scripts, vrrp, bgp, external_vips, sync_groups, sync, masquerade, ipvs, alerts, metrics, check_defaults, retry_refused, self_drain, dns, services; did you mean 'vrrp'?)
--- # invalid numbers
cluster: 5
directors: { lb1: { dip: { eth1: 10.0.0.1 }, ssh: { port: 70000 } } }
realservers: { web1: { rip: 10.0.0.2, weight: -1 }, web2: { rip: 10.0.0.3, weight: 1.5 }, web3: { rip: 10.0.0.4, weight: "2" } }
#! 2:59: directors.lb1.ssh.port: 70000 is not valid here (expected a port from 1 to 65535)
#! 3:47: realservers.web1.weight: -1 is not valid here (expected a whole number from 0 to 65535)
#! 3:84: realservers.web2.weight: 1.5 is not valid here (expected a whole number from 0 to 65535)
--- # invalid durations
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
check_defaults: { interval: 5, timeout: 2 s, retry_delay: 1.0001s, warmup: -1s }
ipvs: { timeouts: { tcp: 1500ms, udp: 5min } }
#! 3:29: check_defaults.interval: 5 has no unit; write 5s for seconds or 5ms for milliseconds (expected a duration such as 250ms, 1s or 5m, from 100ms to 1d)
#! 3:41: check_defaults.timeout: '2 s' is not valid here (expected a duration such as 250ms, 1s or 5m, from 100ms to 1d)
#! 3:59: check_defaults.retry_delay: '1.0001s' is not valid here (expected a duration such as 250ms, 1s or 5m, from 0s to 1d)
#! 3:76: check_defaults.warmup: '-1s' is not valid here (expected a duration such as 250ms, 1s or 5m, from 0s to 1d)
#! 4:26: ipvs.timeouts.tcp: '1500ms' is not valid here (expected a duration such as 30s or 5m, from 1s to 24d in steps of 1s)
#! 4:39: ipvs.timeouts.udp: '5min' is not valid here (expected a duration such as 30s or 5m, from 1s to 24d in steps of 1s)
--- # invalid addresses
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.256 } }, lb2: { dip: { eth/1: 10.0.0.2 } }, lb3: { dip: { eth1: 10.0.0.3/24 } }, lb4: { dip: 10.0.0.4 }, lb5: { dip: { eth1: [] } }, lb6: { dip: { eth1: [10.0.0.6, "fe80::6%eth1"] } } }
realservers: { web1: { rip: 10.1 }, web2: { rip: web2.example.com }, web3: { rip: "fe80::1%eth0" } }
#! 2:34: directors.lb1.dip.eth1: '10.0.0.256' is not valid here (expected an IP address such as 192.0.2.10)
#! 2:64: directors.lb2.dip.eth/1: 'eth/1' is not valid here (expected an interface name such as eth1)
#! 2:134: directors.lb4.dip: '10.0.0.4' is not valid here (expected a mapping in which each key is an interface name such as eth1 and each value is an IP address such as 192.0.2.10, or a list of such values; for example, `dip: { eth0: [192.0.2.11, "2001:db8::11"], eth1: 198.51.100.11 }`)
#! 2:166: directors.lb5.dip.eth1: the list is empty (expected a list in which each item is an IP address such as 192.0.2.10)
#! 2:205: directors.lb6.dip.eth1[1]: 'fe80::6%eth1' is not valid here (expected an IP address such as 192.0.2.10)
#! 3:29: realservers.web1.rip: 10.1 is not valid here (expected an IP address such as 192.0.2.10)
#! 3:50: realservers.web2.rip: 'web2.example.com' is not valid here (expected an IP address such as 192.0.2.10)
#! 3:83: realservers.web3.rip: 'fe80::1%eth0' is not valid here (expected an IP address such as 192.0.2.10)
--- # invalid listeners
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9, 10.0.0.8/33] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  a: { listen: 10.0.0.9, mode: dr }
  b: { listen: 10.0.0.9:80/icmp, mode: dr }
  c: { listen: 10.0.0.9:65536, mode: dr }
  d: { listen: "2001:db8::1:80", mode: dr }
  e: { listen: [], mode: dr }
  f: { listen: "[10.0.0.9]:80", mode: dr }
#! 2:63: directors.lb1.vips[1]: '10.0.0.8/33' is not valid here (expected an address such as 192.0.2.100 or 192.0.2.100/24)
#! 5:16: services.a.listen: '10.0.0.9' has no port (expected an address and port such as 192.0.2.100:80, 192.0.2.100:53/udp, 192.0.2.100:30000-30999 or "[2001:db8::1]:80/tcp")
#! 6:16: services.b.listen: '10.0.0.9:80/icmp' is not valid here (expected an address and port such as 192.0.2.100:80, 192.0.2.100:53/udp, 192.0.2.100:30000-30999 or "[2001:db8::1]:80/tcp")
#! 7:16: services.c.listen: '10.0.0.9:65536' is not valid here (expected an address and port such as 192.0.2.100:80, 192.0.2.100:53/udp, 192.0.2.100:30000-30999 or "[2001:db8::1]:80/tcp")
#! 8:16: services.d.listen: '2001:db8::1:80' has no port (expected an address and port such as 192.0.2.100:80, 192.0.2.100:53/udp, 192.0.2.100:30000-30999 or "[2001:db8::1]:80/tcp")
#! 9:16: services.e.listen: the list is empty (expected a list in which each item is an address and port such as 192.0.2.100:80, 192.0.2.100:53/udp, 192.0.2.100:30000-30999 or "[2001:db8::1]:80/tcp")
#! 10:16: services.f.listen: '[10.0.0.9]:80' is not valid here (expected an address and port such as 192.0.2.100:80, 192.0.2.100:53/udp, 192.0.2.100:30000-30999 or "[2001:db8::1]:80/tcp")
--- # invalid keywords
cluster: a
firewall: manged
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  a: { listen: 10.0.0.9:80, mode: DR, scheduler: wlcc }
  b: { listen: 10.0.0.9:81, mode: dr, scheduler: { nme: sh, flags: [prt] }, persistence: { timeout: 5m, netmask: 255.0.255.0 } }
  c: { listen: 10.0.0.9:82, mode: dr, drain: { persistent: stay }, fail_open: { share: 0.5 } }
#! 2:11: firewall: 'manged' is not valid here (expected one of manage, check, ignore; did you mean 'manage'?)
#! 6:50: services.a.scheduler: 'wlcc' is not valid here (expected one of rr, wrr, lc, wlc, lblc, lblcr, sh, dh, sed, nq, mh, fo, ovf, twos; did you mean 'wlc'?)
#! 7:52: services.b.scheduler.nme: unknown key 'nme' (expected one of name, flags, fallback; did you mean 'name'?)
#! 7:69: services.b.scheduler.flags[0]: 'prt' is not valid here (expected 'port'; did you mean 'port'?)
#! 7:114: services.b.persistence.netmask: '255.0.255.0' is not valid here (expected a netmask such as 255.255.255.0, or a prefix length from 1 to 128)
#! 8:60: services.c.drain.persistent: 'stay' is not valid here (expected one of move, wait)
#! 8:88: services.c.fail_open.share: 0.5 is not valid here (expected a percentage such as 60%, from 1% to 100%)
--- # invalid names
cluster: my cluster
directors: { "lb 1": { dip: { eth1: 10.0.0.1 } } }
realservers: { __proto__: { rip: 10.0.0.2 }, constructor: { rip: 10.0.0.3 } }
#! 1:10: cluster: 'my cluster' is not valid here (expected a name (letters, digits, . _ -))
#! 2:14: directors.lb 1: 'lb 1' is not valid here (expected a name (letters, digits, . _ -))
#! 3:16: realservers.__proto__: '__proto__' is not valid here (expected a name (letters, digits, . _ -))
--- # secret references and dollar signs
cluster: a
ssh: { identity: "${env:KEY}", user: "a$${b" }
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
scripts:
  s: { run: [/bin/sh, -c, "echo ${HOME}"] }
  t: { run: [/bin/sh, -c, "echo $${HOME}"] }
alerts: { webhook: { url: "https://x.example", headers: { authorization: "Bearer ${env:T}" } } }
#! 2:18: ssh.identity: '${env:KEY}' contains a secret reference, which this key does not support; if you mean the literal text ${, write $${ (expected a path)
#! 5:27: scripts.s.run[2]: 'echo ${HOME}' contains a secret reference, which this key does not support; if you mean the literal text ${, write $${ (expected a string or a number)
#! 6:6: warning: scripts.t: the script never runs, because nothing tracks it (expected `track: { scripts: [t] }` in a VRRP instance or an announcement)
#! 7:74: alerts.webhook.headers.authorization: the value mixes a secret reference with other text; a reference such as ${env:NAME} must be the whole value (expected a secret: ${env:NAME}, ${file:path}, ${cmd:command} or a literal string)
--- # invalid commands
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
scripts:
  a: { run: [pgrep nginx] }
  b: { run: [bin/pgrep, nginx] }
  c: { run: [] }
  d: { run: [/usr/bin/pgrep, 5, true] }
#! 4:14: scripts.a.run[0]: 'pgrep nginx' is not the name of a program (expected each argument as its own list item, or the whole command as a string)
#! 5:14: scripts.b.run[0]: 'bin/pgrep' is not an absolute path (expected an absolute path, or the name of a program in the PATH)
#! 6:13: scripts.c.run: a list is not valid here (expected a command: a list of a program and its arguments, or a string that a shell runs; for example, `run: [/usr/bin/pgrep, nginx]`)
#! 7:6: warning: scripts.d: the script never runs, because nothing tracks it (expected `track: { scripts: [d] }` in a VRRP instance or an announcement)
--- # invalid checks
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  a:
    listen: 10.0.0.9:80
    mode: dr
    checks:
      - pong
      - tcp
      - http: /a
        https: /b
      - { http: a, status: 700 }
      - { http: /a, statsu: 200 }
      - { tcp: 0 }
      - { status: 200 }
      - { http: /a, body: "(" }
      - { script: 5 }
      - { udp: { hex: "303" } }
      -
      - [http, /a]
      - { ping: true, sni: x }
#! 9:9: services.a.checks[0]: 'pong' is not valid here (expected a check: { KIND: argument, … }, where KIND is one of tcp, http, https, smtp, dns, udp, ping, script, file; or just one of the words tcp, ping, smtp; did you mean 'ping'?)
#! 11:9: services.a.checks[2]: the check has more than one kind: http and https (expected a separate check for each kind)
#! 13:17: services.a.checks[3].http: 'a' is not valid here (expected a path such as /healthz)
#! 13:28: services.a.checks[3].status: 700 is not valid here (expected an HTTP status such as 200 or a range such as 200-204, from 100 to 599)
#! 14:21: services.a.checks[4].statsu: unknown key 'statsu' (expected one of http, host, method, headers, status, draining_status, md5, sha256, body, not_body, interval, timeout, retries, retry_delay, rise, flap_damping, suspect, warmup, port, connect, from, mark, via, role; did you mean 'status'?)
#! 15:16: services.a.checks[5].tcp: 0 is not valid here (expected a port from 1 to 65535, or true)
#! 16:9: services.a.checks[6]: the check has no kind: none of its keys (status) is a kind of check (expected a check: { KIND: argument, … }, where KIND is one of tcp, http, https, smtp, dns, udp, ping, script, file; or just one of the words tcp, ping, smtp; for example, `checks: [{ http: /healthz }]`)
#! 17:27: services.a.checks[7].body: '(' is not a valid regular expression: Invalid regular expression: /(/: Unterminated group (expected a regular expression)
#! 18:19: services.a.checks[8].script: 5 is not valid here (expected a command: a list of a program and its arguments, or a string that a shell runs)
#! 19:23: services.a.checks[9].udp.hex: '303' is not valid here (expected up to 1000 bytes as pairs of hexadecimal digits)
#! 20:8: services.a.checks[10]: an empty value is not valid here (expected a check: { KIND: argument, … }, where KIND is one of tcp, http, https, smtp, dns, udp, ping, script, file; or just one of the words tcp, ping, smtp)
#! 21:9: services.a.checks[11]: a list is not valid here (expected a check: { KIND: argument, … }, where KIND is one of tcp, http, https, smtp, dns, udp, ping, script, file; or just one of the words tcp, ping, smtp)
#! 22:23: services.a.checks[12].sni: unknown key 'sni' (expected one of ping, interval, timeout, retries, retry_delay, rise, flap_damping, suspect, warmup, port, connect, from, mark, via, role)
--- # undefined names
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
realservers: { web1: { rip: 10.0.0.2 }, web2: { rip: 10.0.0.3 } }
groups: { all: [web1, wev2], web2: [web1] }
vrrp:
  one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], track: { scripts: [ngnix, { name: x, weight: 3 }], services: [htp] } }
  two: { vrid: 2, vips: [10.0.0.8], priority: { lb1: 100, lb0: 90 } }
sync_groups: { g: [one, tow], h: { members: [three] } }
services:
  http: { listen: 10.0.0.9:80, mode: dr, realservers: [al, { name: web3 }] }
#! 4:23: groups.all[1]: unknown realserver 'wev2' (expected one of web1, web2; did you mean 'web2'?)
#! 4:30: groups.web2: the group name 'web2' is already used by a realserver (expected a group name that no realserver has)
#! 6:51: vrrp.one.prefer[1]: unknown director 'lb2' (expected one of lb1; did you mean 'lb1'?)
#! 6:76: vrrp.one.track.scripts[0]: unknown script 'ngnix' (expected a defined script, but the topology defines none)
#! 6:91: vrrp.one.track.scripts[1].name: unknown script 'x' (expected a defined script, but the topology defines none)
#! 6:119: vrrp.one.track.services[0]: unknown service 'htp' (expected one of http; did you mean 'http'?)
#! 7:59: vrrp.two.priority.lb0: unknown director 'lb0' (expected one of lb1; did you mean 'lb1'?)
#! 8:25: sync_groups.g[1]: unknown instance 'tow' (expected one of one, two; did you mean 'two'?)
#! 8:46: sync_groups.h.members[0]: unknown instance 'three' (expected one of one, two)
#! 10:56: services.http.realservers[0]: unknown realserver or group 'al' (expected one of web1, web2, all; did you mean 'all'?)
#! 10:68: services.http.realservers[1].name: unknown realserver or group 'web3' (expected one of web1, web2, all; did you mean 'web1'?)
--- # secrets that look like environment variables, and an invisible character
cluster: a
ssh: { become_password: $SUDO_PW }
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: 10.0.0.9, ssh: { become_password: "${SUDO_PW}" } } }
realservers: { web1: { rip: 10.0.0.21 } }
services: { x: { listen: 10.0.0.9:80, mode: dr, checks: { http: /index.html​ } } }
#! 2:25: warning: ssh.become_password: the value looks like an environment variable, but the text itself is used as the secret (expected ${env:NAME} to read a variable)
#! 3:86: directors.lb1.ssh.become_password: the value does not name its source; for an environment variable, write ${env:NAME} (expected a secret: ${env:NAME}, ${file:path}, ${cmd:command} or a literal string)
#! 5:76: warning: the character U+200B is invisible, and is read as part of a value; remove it
--- # a full-width colon
cluster: a
services:
  x:
    mode：dr
    listen: 10.0.0.9:80
#! 4:9: the full-width colon U+FF1A is not a colon in YAML; write `: `
