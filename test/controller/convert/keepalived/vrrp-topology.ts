/** A topology with routes, process trackers, untracked interfaces, named virtual MAC interfaces and AH. */
export const VRRP_TOPOLOGY = `cluster: c
directors:
  lb1: { dip: { eth0: 192.0.2.11 } }
  lb2: { dip: { eth0: 192.0.2.12 } }
vrrp:
  front:
    vrid: 61
    version: 2
    prefer: [lb1, lb2]
    vips: [192.0.2.100, { address: 198.51.100.1/24, interface: eth1, no_track: true }]
    dont_track_primary: true
    authentication: { pass: s3cret, type: ah }
    virtual_mac: { enabled: true, name: front0 }
    routes:
      - { destination: default, via: 192.0.2.1, source: 192.0.2.100, metric: 5, table: 1000 }
      - { destination: 203.0.113.0/24, blackhole: true }
      - { destination: 10.0.0.1, interface: eth1, scope: link, no_track: true }
      - { destination: 10.1.0.0/16, via: 172.16.0.1, interface: eth1, onlink: true }
      - { destination: default, via: "fe80::1", interface: eth0 }
    track:
      processes:
        - nginx
        - { name: haproxy, quorum: 2, quorum_max: 8, delay: 1500ms, fork_delay: 0s, weight: -20 }
        - { name: /usr/bin/redis-server, full_command: true, weight: 30, reverse: true }
        - { name: python3, args: [a.py, "two words"], args_match: prefix }
        - { name: python3, args: [b.py], args_match: leading }
        - { name: python3, args: [] }
        - { name: backup, quorum_max: 0 }
  six:
    vrid: 61
    prefer: [lb1, lb2]
    vips: ["fe80::100"]
    transport: multicast
    virtual_mac: { enabled: true }
  back: { vrid: 62, prefer: [lb1, lb2], vips: [192.0.2.101] }
  role: { vrid: 63, prefer: [lb1, lb2], vips: [] }
sync_groups:
  both: { members: [six, back, role], track: { interfaces: [eth2], processes: [sshd] } }
`;
