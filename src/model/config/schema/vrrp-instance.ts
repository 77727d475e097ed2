/** Schema of the topology sections `vrrp` and `sync_groups`. */

import * as z from 'zod/mini';
import { decimal, nameSchema } from '../field-schemas.ts';
import { hmacKeySchema } from '../hmac-key.ts';
import { alternatives, list, mapped, named, oneOrMore, strictList, type ValueParser } from '../parser/combinators.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { address, interfaceName, virtualInterfaceName } from '../parser/network-values.ts';
import { asStored, parsedBy, record, withDefaults } from '../parser/record.ts';
import { duration, flag, integer, name, oneOf } from '../parser/scalars.ts';
import { secret } from '../parser/secrets-and-commands.ts';
import { garp } from './gratuitous-arp.ts';
import { alertField, notifyField } from './notify.ts';
import { perDirectorRecord } from './per-director.ts';
import { vip } from './vip.ts';
import { route } from './vrrp-route.ts';
import { track } from './vrrp-track.ts';

export const authentication = record('{ pass, type }', {
  pass: required(
    secret,
    'The VRRP version 2 password, at most 8 bytes. Of a longer value from a secret reference, the first 8 bytes are used, as in keepalived. Use this key only for compatibility with other VRRP routers, because `hmac` protects advertisements better.',
    '"${env:VRRP_PASS}"',
  ).storedAs('pass', { schema: z.object({ value: z.string() }) }),
  type: defaulted(
    oneOf('pass', 'ah'),
    'pass',
    "How the password is used. `pass` sends it in plain text. `ah` signs each advertisement with it in an IP Authentication Header, as keepalived's `auth_type AH` does. The advertisements then use IP protocol 51 instead of 112.",
    'The default is `pass`, because more VRRP routers support it.',
    'ah',
  ).storedIfSet('type'),
});

const hmac = record('{ key, mode }', {
  key: required(
    secret,
    'The shared HMAC key, 32 to 64 bytes long. Write a passphrase, or `hex:` followed by hex digits, as in keepalived. A new key becomes active once all directors have it. Each advertisement carries a key ID, which is normally derived from the key. To choose the ID yourself, write the ID before `hex:` (as in `2 hex:00…`).',
    '"${file:secrets/vrrp.key}"',
  ).storedAs('key', { schema: z.object({ value: hmacKeySchema }) }),
  mode: defaulted(
    oneOf('receive', 'permissive', 'enforce'),
    'enforce',
    "Whether the director signs its VRRP advertisements, and whether it accepts unsigned ones. `receive` accepts signed advertisements but sends unsigned ones (keepalived's receive-only). `permissive` sends signed advertisements, and accepts both signed and unsigned ones. `enforce` sends signed advertisements and drops unsigned ones.",
    'The default is `enforce`, because the other modes accept unsigned advertisements. Use those modes only during a migration.',
    'enforce',
  ).storedAs('mode'),
});

export const startAfter = record('{ link_up, verdicts }', {
  link_up: defaulted(
    duration({ min: '0s', max: '10m' }),
    '2s',
    "How long the link of the instance's interface must be up before the instance may become MASTER.",
    'By default the instance waits 2s, because a switch port does not forward traffic immediately after its link comes up. With spanning tree, the port may need 30s.',
    '10s',
  ).storedAs('linkUpMs'),
  verdicts: defaulted(
    flag,
    'true',
    'Whether a starting director waits for the first result of every health check before it becomes MASTER. The director waits for at most 10s.',
    'By default a director waits for the check results, because it should not take the VIPs before it knows which realservers are healthy.',
    'true',
  ).storedAs('verdicts'),
});

export const virtualMac = record('{ enabled, name, transmit_from }', {
  enabled: defaulted(
    flag,
    'false',
    "Puts the VIPs on a macvlan interface with the VRRP virtual MAC address, so that neighbours need no ARP update after a failover. For IPv4, the interface is named vrrp.VRID and has the MAC 00:00:5e:00:01:VRID. For IPv6, it is named vrrp6.VRID and has the MAC 00:00:5e:00:02:VRID. VIPs that are not on the instance's interface do not use the virtual MAC.",
    "The virtual MAC is off by default, because gratuitous ARP is enough for most networks and a virtual MAC can cause problems. Wireless networks drop frames from an unknown MAC address, and hypervisors and cloud networks usually drop them too. Also, client traffic would arrive on the interface vrrp.VRID, so firewall rules for the instance's interface would no longer match.",
    'true',
  ).storedAs('enabled'),
  name: optional(
    virtualInterfaceName,
    'vrrp.VRID, or vrrp6.VRID for IPv6',
    'The name of the interface that has the virtual MAC.',
    'front0',
  ),
  transmit_from: optional(
    oneOf('virtual', 'base'),
    '`virtual` with `transport: multicast`, and `base` with `transport: unicast`',
    "The source MAC address of advertisements: `virtual` is the virtual MAC, and `base` is the real MAC address of the instance's interface.",
    'base',
    "With multicast, the default is the virtual MAC: RFC 9568 section 7.2 requires it, so that switches learn on which port that MAC is. With unicast, the default is the real MAC, because the director sends ARP requests to find its peers. If these requests came from the virtual MAC, the peers would associate the director's own IP address with the virtual MAC.",
  ),
});

const version = { ...integer(2, 3, '2 or 3'), json: { enum: [2, 3, '2', '3'] } } as ValueParser<2 | 3>;

export const instance = perDirectorRecord('a VRRP instance', '{ lb2: { interface: ens4 } }', {
  vrid: required(
    integer(1, 255),
    'The virtual router ID (VRID). No other VRRP instance on the same network may use this ID.',
    '51',
  ).storedAs('vrid'),
  version: optional(
    version,
    '3, or 2 for an instance without `vips`',
    'The VRRP protocol version.',
    '2',
    'The default is version 3, because it supports IPv6 and sub-second intervals. Use version 2 beside older routers. Only version 2 can send an advertisement without an address.',
  ),
  interface: optional(
    interfaceName,
    "the first interface listed under each director's `dip`",
    'The interface on which the instance sends and receives VRRP advertisements.',
    'eth1',
  ).perDirector(),
  vips: optional(
    list(vip),
    'none; write `vips: []` if the instance also has no `extra_vips`, `routes` or `notify`',
    'The VIPs of the instance. The MASTER adds these addresses to its interfaces and lists them in its advertisements. An instance without VIPs still elects a MASTER, which has the routes and runs the notify commands.',
    '[192.0.2.100]',
  ).perDirector(),
  extra_vips: defaulted(
    list(vip),
    '[]',
    'Additional VIPs that fail over with the instance but are not listed in advertisements.',
    'There are no extra VIPs by default. Use this key only for VIPs that do not fit in an advertisement, or whose address family differs from that of `vips`.',
    '[192.0.2.102]',
  )
    .storedAs('extraVips')
    .perDirector(),
  routes: defaulted(
    list(route),
    '[]',
    'Routes that exist only on the MASTER. The director adds them after the VIPs, and removes them when it leaves the MASTER state.',
    "There are no routes by default. A route that every director needs all the time belongs in the host's network configuration.",
    '[{ destination: 198.51.100.0/24, via: 192.0.2.1 }]',
  )
    .storedIfSet('routes')
    .perDirector(),
  dont_track_primary: defaulted(
    flag,
    'false',
    'Whether the instance keeps running while the link of its own interface is down. Set this key if the advertisements use a direct cable between two directors, whose link goes down when the other director is switched off. If the cable itself fails, both directors become MASTER.',
    'By default the instance goes to FAULT while its link is down, because it cannot hear the other directors then.',
    'true',
  )
    .storedIfSet('dontTrackPrimary')
    .perDirector(),
  prefer: optional(
    list(name, 1),
    'none; you must set either `prefer` or `priority`',
    'The directors that run the instance, with the preferred MASTER first. In this order, the directors get the VRRP priorities 110, 100, 90 and so on.',
    '[lb1, lb2]',
  ),
  priority: optional(
    named(name, integer(1, 255)),
    'derived from `prefer`',
    "The VRRP priority of each director, as an alternative to `prefer`. Priority 255 means that the VIP is that director's own address (the VRRP address owner).",
    '{ lb1: 110, lb2: 100 }',
  ),
  advert_interval: defaulted(
    duration({ min: '10ms', max: '255s', step: '10ms' }),
    '1s',
    'The time between VRRP advertisements. A BACKUP takes over after three missed advertisements plus a short delay that depends on its priority (the skew time). Version 3 allows 10ms to 40950ms; version 2 allows only whole seconds.',
    'The default is 1s, because a BACKUP then waits about 3s before it takes over. That is long enough for the agent on the MASTER to restart without a failover. A shorter interval makes failovers faster: with 100ms, a failover takes about 0.4s.',
    '100ms',
  ).storedAs('advertIntervalMs', { schema: decimal(10, 255_000) }),
  source: optional(
    oneOrMore(address),
    "the director's first `dip` address that is on the instance's interface and in the address family of `vips`; for IPv6 multicast, the link-local address of the interface",
    'The source address of VRRP advertisements, or a list with one address for each director. Each address must be in the `dip` of a director. The other directors keep their default source address.',
    '198.51.100.11',
  ),
  garp: defaulted(
    garp,
    '{}',
    'Settings for the gratuitous ARP that a new MASTER sends to update the ARP caches of its neighbours.',
    'By default a new MASTER sends 5 gratuitous ARP packets immediately, 5 more after 5s, and then one every 60s. The repeats ensure that every switch is reached and that outdated ARP caches are corrected.',
    '{ count: 3, refresh: 120s }',
  )
    .storedAs('garp')
    .perDirector(),
  answer_lower_priority: defaulted(
    flag,
    'true',
    'Whether a MASTER sends an advertisement immediately when it hears another MASTER with a lower priority. If this key is false, the other MASTER steps down only at the next regular advertisement.',
    'By default the MASTER answers, as RFC 9568 requires, so that a split brain ends sooner.',
    'false',
  )
    .storedIfSet('answerLowerPriority')
    .perDirector(),
  hmac: optional(
    asStored(hmac),
    'off',
    "Signs advertisements with a 28-byte HMAC-SHA256 trailer, as keepalived 2.4.2 does, so that forged and replayed advertisements are rejected. The directors' clocks may differ by at most three times `advert_interval` or 5s, whichever is longer.",
    '{ key: "${file:secrets/vrrp.key}", mode: enforce }',
  ).storedAs('hmac'),
  preempt: defaulted(
    flag,
    'false',
    'Whether a director with a higher priority takes over from a running MASTER. A sync group preempts if this key is true for any instance in the group.',
    'Preemption is off by default, because every change of MASTER puts connections at risk. A director that returns preempts only after its resync has ended or failed.',
    'true',
  )
    .storedAs('preempt')
    .perDirector(),
  preempt_delay: defaulted(
    duration({ min: '0s', max: '1d' }),
    '0s',
    "How long a director waits before it takes over from a MASTER with a lower priority. The delay starts when the director first sees such a MASTER. The delay also applies if the MASTER's priority was lowered by a failed `track` entry.",
    'There is no delay by default, because an operator who enables `preempt` usually wants the takeover to happen immediately.',
    '30s',
  )
    .storedAs('preemptDelayMs')
    .perDirector(),
  virtual_mac: defaulted(
    virtualMac,
    '{}',
    'Settings for the VRRP virtual MAC address (RFC 9568).',
    'The virtual MAC is disabled by default. For the reasons, run `lvsctl explain virtual_mac.enabled`.',
    '{ enabled: true, transmit_from: base }',
  ),
  track: defaulted(
    track,
    '{}',
    "The interfaces, scripts, services, files and processes that the VRRP instance monitors. Each entry is called a tracker. When a tracker is down, the director's priority is lowered or the instance goes to FAULT.",
    'This section is optional, because the instance always tracks its own interface and the interfaces of its VIPs and routes.',
    '{ scripts: [{ name: nginx, weight: -30 }] }',
  ).perDirector(),
  start_after: defaulted(
    asStored(startAfter),
    '{}',
    'Conditions that must be met after start-up before the instance may become MASTER.',
    'By default a booting director waits until its link works and its IPVS table is ready, because it cannot serve clients before then.',
    '{ link_up: 10s, verdicts: true }',
  )
    .storedAs('startAfter')
    .perDirector(),
  notify: notifyField,
  alert: alertField,
  transport: defaulted(
    oneOf('unicast', 'multicast'),
    'unicast',
    'Whether advertisements are sent by unicast or by multicast.',
    'The default is unicast, because it also works in cloud networks, which usually do not support multicast. Unicast needs no extra settings, because the topology lists the addresses of all directors.',
    'multicast',
  ).storedAs('transport'),
  multicast_group: optional(
    address,
    '224.0.0.18, or ff02::12 for IPv6',
    'The multicast group to which VRRP advertisements are sent. This key applies only with `transport: multicast`.',
    '224.0.0.118',
  ),
  authentication: optional(
    asStored(authentication),
    'none',
    'Password authentication for VRRP version 2.',
    '{ pass: "${env:VRRP_PASS}" }',
  ).storedAs('authentication'),
  peers: defaulted(
    list(address),
    '[]',
    'The addresses of other VRRP routers in this instance that lvsctl does not manage, such as a host that still runs keepalived during a migration.',
    'The list is empty by default, because the directors in the topology are already VRRP peers of each other.',
    '[192.0.2.14]',
  ).storedAs('foreignPeers'),
  checksum: defaulted(
    oneOf('pseudo-header', 'plain'),
    'pseudo-header',
    'Whether the checksum of VRRP version 3 over IPv4 includes the IP pseudo-header (`pseudo-header`) or not (`plain`).',
    'By default the checksum includes the pseudo-header, as in RFC 5798. keepalived and FRR discard packets whose checksum omits it. RFC 9568 and some routers omit the pseudo-header.',
    'plain',
  ).storedAs('checksum'),
});

const groupTrack = defaulted(
  track,
  '{}',
  'Trackers that apply to every instance of the sync group, in addition to its own.',
  'A sync group has no trackers of its own by default. The trackers of one instance already affect the whole group.',
  '{ processes: [nginx] }',
).perDirector();

const groupFields = perDirectorRecord('{ members, track, notify, alert }', '{ lb2: { alert: false } }', {
  members: required(
    list(name, 1),
    'The VRRP instances that become MASTER and BACKUP together.',
    '[public, plain]',
  ).storedAs('members', { schema: z.array(nameSchema) }),
  track: groupTrack,
  notify: notifyField,
  alert: alertField,
});

export const syncGroup = parsedBy(
  groupFields,
  alternatives('a list of instance names, or { members, track, notify, alert }', {
    scalar: mapped(name, (member) => withDefaults(groupFields.keys, { members: [member] })),
    list: mapped(strictList(name, 1), (members) => withDefaults(groupFields.keys, { members })),
    map: groupFields,
  }),
);
