--- # hand_over on every kind of tracker
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { proxy: { run: [/usr/bin/check] } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], track: { scripts: [{ name: proxy, on_fail: hand_over }], processes: [{ name: nginx, on_fail: hand_over }], files: [{ path: /run/x, on_fail: hand_over }], interfaces: [{ name: eth0, on_fail: hand_over }] } } }
--- # a misspelt on_fail
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { proxy: { run: [/usr/bin/check] } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], track: { scripts: [{ name: proxy, on_fail: handovr }] } } }
#! 4:106: vrrp.one.track.scripts[0].on_fail: 'handovr' is not valid here (expected one of fault, hand_over; did you mean 'hand_over'?)
--- # hand_over with the weight of the script
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { proxy: { run: [/usr/bin/check], weight: -20 } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], preempt: true, track: { scripts: [{ name: proxy, on_fail: hand_over }] } } }
#! 4:121: vrrp.one.track.scripts[0].on_fail: script proxy has the weight -20, but `hand_over` changes no priority (expected `weight: 0` in this entry, or no `on_fail`)
--- # hand_over beside peers
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { proxy: { run: [/usr/bin/check] } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], peers: [10.0.0.3], track: { scripts: [{ name: proxy, on_fail: hand_over }] } } }
#! 4:125: vrrp.one.track.scripts[0].on_fail: `hand_over` cannot be used with `peers`, because only lvsctl directors tell each other whether their trackers are up (expected `on_fail: fault`, or a weight with `preempt: true`, until all routers are directors)
--- # hand_over on the interface of VRRP
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], track: { interfaces: [{ name: eth1, on_fail: hand_over }] } } }
#! 3:108: warning: vrrp.one.track.interfaces[0].on_fail: VRRP runs on interface eth1, so its failure always means FAULT (expected another interface)
--- # wrong retries and confirm
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], notify: { master: [up], retries: -1, confirm: { interval: 0s } } } }
#! 3:96: vrrp.one.notify.retries: -1 is not valid here (expected a whole number from 0 to 100)
#! 3:100: vrrp.one.notify.confirm.run: required key 'run' is missing (expected a command: a list of a program and its arguments, or a string that a shell runs)
#! 3:121: vrrp.one.notify.confirm.interval: '0s' is not valid here (expected a duration such as 250ms, 1s or 5m, from 1s to 1d)
--- # retries without a command for MASTER
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], notify: { backup: [down], retries: 2 } } }
#! 3:98: vrrp.one.notify.retries: `retries` has no command to repeat (expected a `master` or an `any` command; the commands for other states run only once)
--- # wrong variables
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9], prefer: [lb1, lb2], notify: { master: [up], env: { PATH: /opt, LVS_STATE: x, A-B: c, TOKEN: "Bearer ${env:T}", OTHER: "${T}" } } } }
#! 3:94: vrrp.one.notify.env.PATH: 'PATH' is not valid here (expected the name of an environment variable other than PATH, USER, LOGNAME and LVS_*)
#! 3:106: vrrp.one.notify.env.LVS_STATE: 'LVS_STATE' is not valid here (expected the name of an environment variable other than PATH, USER, LOGNAME and LVS_*)
#! 3:120: vrrp.one.notify.env.A-B: 'A-B' is not valid here (expected the name of an environment variable other than PATH, USER, LOGNAME and LVS_*)
#! 3:135: vrrp.one.notify.env.TOKEN: the value mixes a secret reference with other text; a reference such as ${env:NAME} must be the whole value (expected a secret: ${env:NAME}, ${file:path}, ${cmd:command} or a literal string)
#! 3:161: vrrp.one.notify.env.OTHER: the value does not name its source; for an environment variable, write ${env:NAME} (expected a secret: ${env:NAME}, ${file:path}, ${cmd:command} or a literal string)
--- # an announcement with an unknown script and a weight
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
scripts: { proxy: { run: [/usr/bin/check] } }
bgp: { daemon: external, announce: { dns: { vips: [10.9.0.1], track: { scripts: [prxy], processes: [{ name: unbound, weight: 5 }] } } } }
#! 4:82: bgp.announce.dns.track.scripts[0]: unknown script 'prxy' (expected one of proxy; did you mean 'proxy'?)
#! 4:118: bgp.announce.dns.track.processes[0].weight: unknown key 'weight' (expected one of name, full_command, args, args_match, quorum, quorum_max, delay, fork_delay, reverse)
--- # an announcement with an impossible process
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
bgp: { daemon: external, announce: { dns: { vips: [10.9.0.1], track: { processes: [/usr/sbin/unbound] } } } }
#! 3:84: bgp.announce.dns.track.processes[0]: no process can have the name /usr/sbin/unbound (expected at most the first 15 bytes of the program's file name, or `full_command: true`)
--- # trackers of the only director of an announcement
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
bgp: { daemon: external, announce: { dns: { vips: [10.9.0.1], directors: [lb1], track: { processes: [unbound] } } } }
#! 3:88: warning: bgp.announce.dns.track: the trackers never withdraw the VIPs, because lb1 is the last director and keeps them (expected `on_quorum_loss: withdraw`, or a second director)
