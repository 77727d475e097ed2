/** Schema of the topology sections `ssh`, `directors`, `realservers` and `groups`. */

import { type Address, parseAddress } from '../../address.ts';
import { alternatives, deferredMapping, list, mapped, named, oneOrMore, type Parsed } from '../parser/combinators.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { address, hostAddress, interfaceName, port, sourceAddress } from '../parser/network-values.ts';
import { record } from '../parser/record.ts';
import { flag, integer, name, oneOf, onlyFalse, scalar, text, textOrNumber } from '../parser/scalars.ts';
import { secret } from '../parser/secrets-and-commands.ts';
import { vip } from './vip.ts';

const sshWord = text('text without spaces', /^[^\s-]\S*$/);

export const ssh = record('SSH settings', {
  host: optional(
    sshWord,
    "the HostName in ~/.ssh/config, or the first address in a director's `dip` or a realserver's `rip`",
    'The address, host name or ssh_config alias for SSH connections. It is resolved as in `ssh HOST`.',
    'lb1.mgmt.example.com',
  ),
  user: optional(sshWord, 'the value in ~/.ssh/config, or your local user name', 'The SSH user name.', 'admin'),
  port: optional(port, 'the value in ~/.ssh/config, or 22', 'The SSH port.', '2222'),
  identity: optional(
    text('a path', /./),
    "the key files from ~/.ssh/config or ssh's default key files, and the keys in ssh-agent",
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
    '`ssh2`, and `openssh` for a login that `ssh2` cannot do',
    "The SSH client to use: `ssh2` is built into lvsctl; `openssh` runs the system's ssh, which also supports certificates, FIDO keys, smart cards and GSSAPI. With either value, lvsctl never switches to the other client.",
    'openssh',
  ),
  become: optional(
    oneOf('none', 'sudo', 'doas'),
    '`none` if the SSH user is root, otherwise `sudo`',
    'How lvsctl gets root privileges on the host.',
    'sudo',
  ),
  become_password: optional(
    secret,
    'no password',
    'The password for sudo or doas, usually as a secret reference. The option `-K` overrides it.',
    '"${env:SUDO_PASSWORD}"',
  ),
});

const sysctlName = text('the name of a sysctl such as net.core.somaxconn', /^[a-z0-9][A-Za-z0-9_./-]*$/);

export const sysctls = named(sysctlName, textOrNumber);

const sysctlField = defaulted(
  sysctls,
  '{}',
  'Additional sysctls for this host. They are applied immediately and persist across reboots.',
  'No additional sysctls are set by default, because lvsctl already sets those that LVS needs. Use this key to tune the host for your traffic.',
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
  "SSH settings for all hosts. A host's own `ssh` settings and the inventory override these settings.",
  '{ user: admin, become: sudo }',
);

export const director = record('a director', {
  dip: required(
    named(interfaceName, oneOrMore(hostAddress), 1),
    "The director's own IP addresses (DIPs): one address or a list for each interface. By default, VRRP runs on the first interface listed here, and connection sync runs on the last. VRRP uses its interface's first address in the address family of the VIPs.",
    '{ eth0: [192.0.2.11, "2001:db8::11"], eth1: 198.51.100.11 }',
  ),
  vips: defaulted(
    list(vip),
    '[]',
    'Static VIPs: virtual IP addresses that are always configured on this director and do not fail over with VRRP.',
    'There are no static VIPs by default. With two or more directors, a VIP normally belongs to a VRRP instance so that it can fail over.',
    '[192.0.2.109]',
  ).storedAs('vips'),
  ssh: sshField,
  sysctl: sysctlField,
});

type RawGateway = { readonly via: Address; readonly scope: 'rip' | 'host' } | 'external';

const GATEWAY = 'the address of a gateway, { via: address, scope: rip | host }, or external';

const gateway = alternatives<RawGateway>(GATEWAY, {
  scalar: scalar<RawGateway>(GATEWAY, { type: 'string' }, ({ source }) => {
    if (source.toLowerCase() === 'external') return 'external';
    if (source.includes('/')) return { because: 'has a prefix length; write the address without it' };
    const via = parseAddress(source);
    return via === undefined ? undefined : { via, scope: 'rip' };
  }),
  map: record('{ via: address, scope: rip | host }', {
    via: required(
      address,
      "The address of the gateway through which the realserver sends its replies. Use a VIP that the directors have on the realserver's network.",
      '192.0.2.102',
    ),
    scope: defaulted(
      oneOf('rip', 'host'),
      'rip',
      "Which traffic of the realserver uses the gateway. With `scope: rip`, a policy routing rule selects only the packets sent from the realserver's `rip` address. With `scope: host`, the gateway also becomes the host's default route.",
      "By default lvsctl does not change the host's default route, because that route carries your SSH session and all other traffic.",
      'host',
    ),
  }),
});

const SSH_OR_FALSE = 'SSH settings, or false';

const sshOrFalse = alternatives<Parsed<typeof ssh> | false>(SSH_OR_FALSE, {
  scalar: onlyFalse(SSH_OR_FALSE),
  map: ssh,
});

export const realserver = record('a realserver', {
  rip: required(
    oneOrMore(hostAddress),
    "The realserver's own IP address (RIP), to which the directors forward traffic. You can list one IPv4 and one IPv6 address. Each service then uses the address that has the same family as the VIPs of the service.",
    '[192.0.2.21, "2001:db8::21"]',
  ).storedAs('rips'),
  weight: defaulted(
    integer(0, 65535),
    '1',
    "The realserver's scheduling weight. A service can set a different weight for this realserver. A realserver with weight 0 gets no new connections.",
    'By default all realservers have the same weight, so they get equal shares of the traffic.',
    '4',
  ).storedAs('weight'),
  gateway: optional(
    gateway,
    'none; a realserver of a NAT service must set this key, unless the service sets `source_nat`',
    "The gateway through which the realserver sends its replies in NAT mode. Use a VIP that the directors have on the realserver's network. With `gateway: external`, something else routes the replies through the MASTER, and lvsctl does not change the realserver's routes.",
    '{ via: 192.0.2.102, scope: host }',
  ),
  masquerade: defaulted(
    sourceAddress,
    'false',
    "Whether the directors translate the source address of the connections that this realserver opens through them. With `true`, the new source is the director's address on the outgoing interface. You can also give a VIP. These connections survive a failover only with a VIP and `sync.conntrackd`.",
    'Masquerading is off by default, because it gives the realserver access to other networks.',
    'true',
  ).storedIfSet('masquerade'),
  managed: defaulted(
    flag,
    'true',
    'Whether lvsctl logs in to the realserver and configures it. An unmanaged realserver, such as a Windows host or an appliance, is still balanced, checked and drained, but its owner must configure it.',
    'Realservers are managed by default, because a missing VIP or ARP setting makes clients fail.',
    'false',
  ),
  retry_refused: defaulted(
    flag,
    'true',
    'With `false`, the top-level `retry_refused` does not apply to this realserver.',
    'By default the top-level key applies to every managed realserver.',
    'false',
  ).storedIfSet('retryRefused'),
  self_drain: defaulted(
    flag,
    'true',
    'With `false`, the top-level `self_drain` does not apply to this realserver.',
    'By default the top-level key applies to every managed realserver.',
    'false',
  ).storedIfSet('selfDrain'),
  ssh: optional(
    sshOrFalse,
    'the top-level `ssh` settings',
    'SSH settings for this host only. `ssh: false` is another way to write `managed: false`.',
    '{ host: web1.mgmt.example.com }',
  ),
  sysctl: sysctlField,
});

const variableName = text('the name of a variable', /^[A-Za-z_]\w*$/);

export const inventoryGroup = record('{ inventory, rip_from, weight_from, defaults }', {
  inventory: required(
    text('a group or a host pattern', /\S/),
    "The group or host pattern of the inventory whose hosts become realservers. They are read with the topology. An entry with a host's name in `realservers` replaces single keys of that host.",
    '"web,!web3"',
  ),
  rip_from: defaulted(
    list(variableName, 1),
    'ansible_host',
    "The host variables that hold a realserver's `rip`. Name two for IPv4 and IPv6. Every host must have each of them.",
    'By default traffic goes to the address for SSH. Name another variable if the hosts have a separate network for management.',
    '[lan_ipv4, lan_ipv6]',
  ),
  weight_from: optional(
    variableName,
    'none',
    "The host variable that holds a realserver's `weight`. A host without it has the weight in `defaults`, or 1.",
    'lvs_weight',
  ),
  defaults: optional(
    deferredMapping('the keys of a realserver'),
    'none',
    'Keys of `realservers` that apply to every host of the group.',
    '{ gateway: 192.0.2.102 }',
  ),
});

const members = list(name);

/** `expandInventoryGroups` replaces each mapping with a list before the topology is parsed. */
export const groups = named(
  name,
  alternatives<readonly string[]>(`a list of realservers, or ${inventoryGroup.expected}`, {
    scalar: members,
    list: members,
    map: mapped(inventoryGroup, () => []),
  }),
);
