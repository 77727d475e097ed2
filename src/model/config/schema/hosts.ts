/** Schema of `ssh`, `directors`, `realservers` and `groups`. */

import {
  alternatives,
  defaulted,
  list,
  mapped,
  named,
  oneOrMore,
  optional,
  record,
  required,
} from '../parser/combinators.ts';
import { address, interfaceName, port, vip } from '../parser/network-values.ts';
import { integer, name, oneOf, text, textOrNumber } from '../parser/scalars.ts';

const sshWord = text('text without spaces', /^[^\s-]\S*$/);

export const ssh = record('SSH settings', {
  host: optional(
    sshWord,
    'the first `dip` of a director, or the first `rip` of a realserver',
    'The address or host name for SSH connections.',
    'lb1.mgmt.example.com',
  ),
  user: optional(sshWord, 'the value in ~/.ssh/config, or your local user name', 'The SSH user name.', 'admin'),
  port: optional(port, 'the value in ~/.ssh/config, or 22', 'The SSH port.', '2222'),
  identity: optional(
    text('a path', /./),
    "the keys in ssh-agent, then those in ~/.ssh/config, then ssh's default key files",
    'The SSH private key file. `~` is your home folder; a relative path is relative to the topology file.',
    '~/.ssh/id_ed25519',
  ),
  jump: optional(
    sshWord,
    'the value in ~/.ssh/config, or none',
    'The SSH jump host, as in `ssh -J`: [user@]host[:port].',
    'bastion.example.com',
  ),
  transport: optional(
    oneOf('ssh2', 'openssh'),
    'ssh2, or openssh if ssh_config sets CertificateFile or a KEY-cert.pub file is next to the key',
    "The SSH client to use: `ssh2` is built into lvsctl; `openssh` runs the system's ssh, which also supports certificates, FIDO keys and smart cards.",
    'openssh',
  ),
  become: optional(
    oneOf('none', 'sudo', 'doas'),
    'none if the user is root, otherwise sudo',
    'How lvsctl gets root privileges on the host.',
    'sudo',
  ),
});

const sysctlName = text('the name of a sysctl such as net.core.somaxconn', /^[a-z0-9][A-Za-z0-9_./-]*$/);

export const sysctls = named(sysctlName, textOrNumber);

const sysctlField = defaulted(
  sysctls,
  '{}',
  'Additional sysctls for this host. They are applied immediately and persist across reboots.',
  'lvsctl already sets the sysctls that LVS needs. Use this key to tune the host for your traffic.',
  '{ net.core.netdev_max_backlog: 10000 }',
);

const sshField = optional(
  ssh,
  'the top-level `ssh` settings',
  'SSH settings for this host only.',
  '{ host: lb1.mgmt.example.com }',
);

export const sshDefaults = optional(
  ssh,
  'the settings in ~/.ssh/config and the inventory',
  "SSH settings for all hosts. A host's own `ssh` settings and the inventory override them.",
  '{ user: admin, become: sudo }',
);

export const director = record('a director', {
  dip: required(
    named(interfaceName, oneOrMore(address), 1),
    "The director's own IP addresses (DIPs): one address or a list for each interface. By default, VRRP runs on the first interface. It uses the first address of that interface that is in the same address family as the VIPs. Connection sync uses the last interface.",
    '{ eth0: [192.0.2.11, "2001:db8::11"], eth1: 198.51.100.11 }',
  ),
  vips: defaulted(
    list(vip),
    '[]',
    'Static VIPs, which this director always holds, without VRRP.',
    'With two or more directors, a VIP normally belongs to a VRRP instance so that it can fail over.',
    '[192.0.2.109]',
  ),
  ssh: sshField,
  sysctl: sysctlField,
});

const gateway = alternatives('the address of a gateway, or { via: address, scope: rip | host }', {
  scalar: mapped(address, (via) => ({ via, scope: 'rip' as 'rip' | 'host' })),
  map: record('{ via: address, scope: rip | host }', {
    via: required(
      address,
      "The VIP that the directors hold on the realserver's network. The realserver sends its replies through this gateway.",
      '192.0.2.102',
    ),
    scope: defaulted(
      oneOf('rip', 'host'),
      'rip',
      "Which traffic uses the gateway. `rip` adds a policy rule only for packets from the realserver's `rip`; `host` also changes the host's default route.",
      'The default route carries your SSH session and all other traffic, so lvsctl changes it only if you set `scope: host`.',
      'host',
    ),
  }),
});

export const realserver = record('a realserver', {
  rip: required(
    oneOrMore(address),
    "The realserver's own IP address (RIP), to which the directors forward traffic. You can list one IPv4 and one IPv6 address; each service uses the address that is in the same address family as its listeners.",
    '[192.0.2.21, "2001:db8::21"]',
  ),
  weight: defaulted(
    integer(0, 65535),
    '1',
    "The realserver's weight in every service that does not override it. With weight 0 it gets no new connections.",
    'All realservers get an equal share of the traffic.',
    '4',
  ),
  gateway: optional(
    gateway,
    'none; required for NAT',
    "For NAT: the VIP that the directors hold on the realserver's network. The realserver sends its replies through this gateway.",
    '{ via: 192.0.2.102, scope: host }',
  ),
  ssh: sshField,
  sysctl: sysctlField,
});

export const groups = named(name, list(name));
