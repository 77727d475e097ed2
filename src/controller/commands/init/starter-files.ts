/** The files that `lvsctl init` writes. They are short, and valid without changes. */

export const STARTER_TOPOLOGY = `# yaml-language-server: $schema=topology.schema.json
# The topology of one Linux Virtual Server cluster. \`lvsctl explain KEY\` describes any key and its default.
# \`lvsctl validate\` checks this file, \`lvsctl plan\` shows the changes, and \`lvsctl apply\` applies them.
cluster: my-cluster

# The inventory contains the SSH addresses and users of the hosts.
inventory: inventory.yaml

directors:                                # the load balancers, which hold the virtual IP addresses (VIPs)
  lb1: { dip: { eth0: 192.0.2.11 } }      # the director's own address on each interface
  lb2: { dip: { eth0: 192.0.2.12 } }

realservers:                              # the backend servers
  web1: { rip: 192.0.2.21 }
  web2: { rip: 192.0.2.22, weight: 2 }    # gets twice as many connections as web1

vrrp:
  public:
    vrid: 51                              # 1 to 255; must be unique on this network
    vips: [192.0.2.100]                   # the address that clients connect to
    prefer: [lb1, lb2]                    # MASTER order at a cold start; a running MASTER is not preempted
    # advert_interval: 1s                 # failover takes about three intervals

check_defaults:
  interval: 1s                            # default: 5s
  suspect: true                           # one failed or late probe stops new connections until the next one passes

services:
  http:
    listen: 192.0.2.100:80
    mode: dr                              # dr (same network, replies go directly to clients), nat or tun
    scheduler: wrr                        # default: wlc
    # persistence: 10m                    # keeps a client on the same realserver for this long
    checks:
      - { http: /, status: 200 }          # a realserver that fails this check gets no new connections
      # - { http: /, via: vip }           # checks through IPVS like a client; detects a VIP missing on the realserver
`;

export const STARTER_INVENTORY = `# An Ansible YAML inventory. It provides the SSH settings for the topology's hosts of the same name.
# lvsctl also reads ~/.ssh/config and verifies host keys against known_hosts.
all:
  vars:
    ansible_user: admin                   # needs sudo on the hosts
    # ansible_private_key_file: ~/.ssh/id_ed25519
    # ansible_ssh_common_args: -o ProxyJump=bastion.example.com
  children:
    directors:
      hosts:
        lb1: { ansible_host: 192.0.2.11 }
        lb2: { ansible_host: 192.0.2.12 }
    realservers:
      hosts:
        web1: { ansible_host: 192.0.2.21 }
        web2: { ansible_host: 192.0.2.22 }
`;
