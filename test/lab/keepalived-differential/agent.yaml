# Installs the agent and the units for unconfined commands. Each test then sends the agent another configuration.
cluster: differential
directors:
  lb2: { dip: { front: 192.0.2.11 } }
vrrp:
  first:
    vrid: 200
    version: 3
    advert_interval: 200ms
    vips: [192.0.2.200/24]
    priority: { lb2: 100 }
    notify: { master: [/bin/true], user: root, unconfined: true }
