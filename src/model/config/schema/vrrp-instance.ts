/** Schema of `vrrp` and `sync_groups`. */

import {
  alternatives,
  defaulted,
  list,
  mapped,
  named,
  optional,
  record,
  required,
  type ValueParser,
} from '../parser/combinators.ts';
import { address, interfaceName, vip } from '../parser/network-values.ts';
import { duration, flag, integer, name, oneOf, scalar } from '../parser/scalars.ts';
import { secret } from '../parser/secrets-and-commands.ts';
import { garp } from './gratuitous-arp.ts';
import { alertField, notifyField } from './notify.ts';
import { track } from './vrrp-track.ts';

const authentication = record('{ pass: … }', {
  pass: required(
    secret,
    'The VRRP version 2 password, at most 8 bytes. It is sent in plain text, so use it only for compatibility with other VRRP routers.',
    '"${env:VRRP_PASS}"',
  ),
});

const hmac = record('{ key, mode }', {
  key: required(
    secret,
    'The shared HMAC key, 32 to 64 bytes: a passphrase, or `hex:` followed by hex digits, as in keepalived. A new key becomes active once all directors have it. The key ID in advertisements is derived from the key. To choose the ID yourself, write it before `hex:` (as in `2 hex:00…`).',
    '"${file:secrets/vrrp.key}"',
  ),
  mode: defaulted(
    oneOf('receive', 'permissive', 'enforce'),
    'enforce',
    "How signatures are used. `receive` accepts signed advertisements but sends unsigned ones (keepalived's receive-only). `permissive` sends signed advertisements, and accepts both signed and unsigned ones. `enforce` sends signed advertisements and drops unsigned ones.",
    'The other modes accept unsigned advertisements and are meant only for migrations.',
    'enforce',
  ),
});

const startAfter = record('{ link_up, verdicts }', {
  link_up: defaulted(
    duration({ min: '0s', max: '10m' }),
    '2s',
    "How long the interface's link must be up before the instance may become MASTER.",
    'Switch ports do not forward traffic immediately (spanning tree may take 30s).',
    '10s',
  ),
  verdicts: defaulted(
    flag,
    'true',
    'Whether to wait for the first result of every health check, for at most 10s, before becoming MASTER.',
    'A director should not take the VIPs before it knows which realservers are healthy.',
    'true',
  ),
});

const version: ValueParser<2 | 3> = scalar('2 or 3', { enum: [2, 3] }, ({ value }) =>
  value === 2 || value === 3 ? value : undefined,
);

export const instance = record('a VRRP instance', {
  vrid: required(integer(1, 255), 'The virtual router ID (VRID). It must be unique on its network segment.', '51'),
  version: defaulted(
    version,
    '3',
    'The VRRP protocol version.',
    'Version 3 supports IPv6 and sub-second intervals. Use version 2 only for older peers.',
    '2',
  ),
  interface: optional(
    interfaceName,
    "the interface of each director's first `dip`",
    'The interface on which the instance sends and receives VRRP advertisements.',
    'eth1',
  ),
  vips: required(
    list(vip, 1),
    'The VIPs of the instance. The MASTER holds them and lists them in its advertisements.',
    '[192.0.2.100]',
  ),
  extra_vips: defaulted(
    list(vip),
    '[]',
    'Additional VIPs that fail over with the instance but are not listed in advertisements.',
    'This key is needed only for VIPs that do not fit in an advertisement or are in the other address family.',
    '[192.0.2.102]',
  ),
  prefer: optional(
    list(name, 1),
    'none; you must set either `prefer` or `priority`',
    'The directors that run the instance, most preferred first. They get the priorities 110, 100, 90 and so on.',
    '[lb1, lb2]',
  ),
  priority: optional(
    named(name, integer(1, 255)),
    'derived from `prefer`',
    'The VRRP priority of each director, as an alternative to `prefer`. 255 marks the address owner.',
    '{ lb1: 110, lb2: 100 }',
  ),
  advert_interval: defaulted(
    duration({ min: '10ms', max: '255s', step: '10ms' }),
    '1s',
    'The time between VRRP advertisements. A BACKUP takes over after three missed advertisements plus a skew time. Version 3 allows 10ms to 40950ms; version 2 allows only whole seconds.',
    'With 1s or more, an agent can restart without causing a failover. With 100ms, a failover takes about 0.4s.',
    '100ms',
  ),
  source: optional(
    address,
    'the first `dip` on the interface that is in the same address family as `vips`; for IPv6 multicast, the link-local address of the interface',
    'The source address of advertisements. It applies to the director that has this address as a `dip`.',
    '198.51.100.11',
  ),
  garp: defaulted(
    garp,
    '{}',
    'Gratuitous ARP, which a new MASTER sends to update the ARP caches of its neighbours.',
    'A new MASTER sends 5 packets immediately, 5 more after 5s, and then one every 60s. This reaches every switch and corrects ARP caches that are out of date.',
    '{ count: 3, refresh: 120s }',
  ),
  hmac: optional(
    hmac,
    'off',
    "Signs advertisements with a 28-byte HMAC-SHA256 trailer, as keepalived 2.4.2 does, so that forged and replayed advertisements are rejected. The directors' clocks may differ by at most three times `advert_interval` or 5s, whichever is longer.",
    '{ key: "${file:secrets/vrrp.key}", mode: enforce }',
  ),
  preempt: defaulted(
    flag,
    'false',
    'Whether a director with a higher priority takes over from a running MASTER. A sync group preempts if any of its members does.',
    'A director that has just come back knows only some of the open connections, so a takeover would drop the others.',
    'true',
  ),
  preempt_delay: defaulted(
    duration({ min: '0s', max: '1d' }),
    '0s',
    'How long a director waits before it preempts. The delay starts when the director first sees a MASTER with a lower priority. It also applies when a tracker has lowered the priority of the MASTER.',
    'If preemption is enabled, it is usually wanted immediately.',
    '30s',
  ),
  virtual_mac: defaulted(
    record('{ enabled, transmit_from }', {
      enabled: defaulted(
        flag,
        'false',
        "Puts the VIPs on a macvlan interface with the VRRP virtual MAC address, so that neighbours need no ARP update after a failover. The interface is vrrp.VRID with MAC 00:00:5e:00:01:VRID, or vrrp6.VRID with 00:00:5e:00:02:VRID for IPv6. VIPs on an interface other than the instance's are not affected.",
        "Gratuitous ARP is enough for most networks. Wireless networks drop frames from an unknown MAC address. By default, hypervisors and cloud networks drop them too. Also, client traffic would arrive on vrrp.VRID, so firewall rules for the instance's interface would no longer match.",
        'true',
      ),
      transmit_from: optional(
        oneOf('virtual', 'base'),
        'virtual for multicast, base for unicast',
        "The source MAC address of advertisements: `virtual` is the virtual MAC, and `base` is the real MAC address of the instance's interface.",
        'base',
        "RFC 9568 section 7.2 requires the virtual MAC, so that switches learn its port. Unicast cannot use the virtual MAC: the director sends ARP requests to find its peers, and the peers would then associate the director's own IP address with the virtual MAC.",
      ),
    }),
    '{}',
    'Settings for the VRRP virtual MAC address (RFC 9568).',
    'The virtual MAC is disabled by default. For the reasons, run `lvsctl explain virtual_mac.enabled`.',
    '{ enabled: true, transmit_from: base }',
  ),
  track: defaulted(
    track,
    '{}',
    "The interfaces, scripts, services and files that the instance tracks. A failure lowers the director's priority or puts the instance into FAULT.",
    "The instance's own interface and the interfaces of its VIPs are always tracked.",
    '{ scripts: [{ name: nginx, weight: -30 }] }',
  ),
  start_after: defaulted(
    startAfter,
    '{}',
    'Conditions that must be met after start-up before the instance may become MASTER.',
    'A booting director must not become MASTER before its link works and its IPVS table is ready.',
    '{ link_up: 10s, verdicts: true }',
  ),
  notify: notifyField,
  alert: alertField,
  transport: defaulted(
    oneOf('unicast', 'multicast'),
    'unicast',
    'Whether advertisements are sent by unicast or by multicast.',
    'Unicast also works in cloud networks, which usually do not support multicast. It needs no extra settings, because the topology lists the addresses of all directors.',
    'multicast',
  ),
  multicast_group: optional(
    address,
    '224.0.0.18, or ff02::12 for IPv6',
    'The multicast group for advertisements with `transport: multicast`.',
    '224.0.0.118',
  ),
  authentication: optional(
    authentication,
    'none',
    'Password authentication for VRRP version 2.',
    '{ pass: "${env:VRRP_PASS}" }',
  ),
  peers: defaulted(
    list(address),
    '[]',
    'The addresses of VRRP routers that lvsctl does not manage, such as keepalived during a migration.',
    'The directors in the topology are peers automatically.',
    '[192.0.2.14]',
  ),
  checksum: defaulted(
    oneOf('pseudo-header', 'plain'),
    'pseudo-header',
    'Whether the checksum of VRRP version 3 over IPv4 includes the IP pseudo-header (`pseudo-header`) or not (`plain`).',
    'RFC 5798, keepalived and FRR include the pseudo-header and discard packets without it. RFC 9568 and some routers omit it.',
    'plain',
  ),
});

export const syncGroup = alternatives('a list of instances, or { members, notify, alert }', {
  list: mapped(list(name, 1), (members) => ({ members, notify: notifyField.fallback(), alert: true })),
  map: record('{ members, notify, alert }', {
    members: required(list(name, 1), 'The VRRP instances that become MASTER and BACKUP together.', '[public, plain]'),
    notify: notifyField,
    alert: alertField,
  }),
});
