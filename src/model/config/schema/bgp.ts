/** Schema of `bgp`: VIPs that all directors announce at the same time. */

import * as z from 'zod/mini';
import { type Infer, nameSchema, integer as storedInteger, unchecked } from '../field-schemas.ts';
import { alternatives, list, mapped, named, withSchema } from '../parser/combinators.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { hostAddress, interfaceName } from '../parser/network-values.ts';
import { asStored, record, type Stored } from '../parser/record.ts';
import { absolutePath, duration, flag, integer, name, oneOf, onlyFalse, scalar, text } from '../parser/scalars.ts';
import { secret } from '../parser/secrets-and-commands.ts';
import { watchedProcess } from './vrrp-tracked-process.ts';

const asn = integer(1, 0xffff_fffe, 'an AS number from 1 to 4294967294');

/** BIRD allows 64 characters in the name of a protocol. */
const peerName = text('a name of up to 50 characters (letters, digits, . _ -)', /^[A-Za-z0-9][A-Za-z0-9._-]{0,49}$/);

const community = scalar<string>(
  'a community such as "64512:100", or a large community such as "4200000000:1:100"',
  { type: 'string' },
  ({ source }) => {
    const parts = /^\d+(:\d+){1,2}$/.test(source) ? source.split(':').map(Number) : [];
    const limit = parts.length === 2 ? 0xffff : 0xffff_ffff;
    return parts.length > 0 && parts.every((part) => part <= limit) ? parts.join(':') : undefined;
  },
);

const bfdTimers = record('{ interval, multiplier }', {
  interval: defaulted(
    duration({ min: '10ms', max: '10s' }),
    '300ms',
    'The time between two BFD packets. The router can ask for a longer time.',
    'Most routers accept 300ms, and a short pause of a busy director does not end the session.',
    '100ms',
  ).storedAs('intervalMs'),
  multiplier: defaulted(
    integer(2, 255),
    '3',
    'The number of lost BFD packets after which the router stops using a director.',
    'With 3, one or two lost packets move no traffic.',
    '5',
  ).storedAs('multiplier', { schema: storedInteger(1, 255) }),
});

const BFD = 'false, or { interval, multiplier }';
const bfd = alternatives<Stored<typeof bfdTimers.shape> | null>(BFD, {
  scalar: mapped(onlyFalse(BFD), () => null),
  map: asStored(bfdTimers),
});

export const peer = record('a BGP router', {
  address: required(
    hostAddress,
    'The address of the router, in a network of the directors. The session carries the VIPs of the same address family.',
    '192.0.2.1',
  ).storedAs('address'),
  asn: required(asn, 'The AS number of the router.', '64512').storedAs('asn'),
  bfd: defaulted(
    bfd,
    '{}',
    'The BFD settings of the session, or `false`. The router must use BFD too.',
    'BFD is on by default, because without it the router sends traffic to a dead director until `hold_time` ends.',
    '{ interval: 100ms }',
  ).storedAs('bfd', { schema: z.nullable(z.object(bfdTimers.shape)) }),
  hold_time: defaulted(
    duration({ min: '3s', max: '1h', step: '1s' }),
    '9s',
    'How long the session lasts without a BGP message.',
    'The default is short, because it limits the outage after a crash if BFD does not work.',
    '30s',
  ).storedAs('holdTimeMs'),
  password: optional(secret, 'none', 'The TCP MD5 password of the session.', '"${env:BGP_PASSWORD}"').storedAs(
    'password',
    { schema: unchecked() },
  ),
  ttl_security: defaulted(
    flag,
    'false',
    'Whether the session sends with the TTL 255 and accepts no lower one (GTSM, RFC 5082). The router must have the same setting.',
    'A session does not come up if only one end has it.',
    'true',
  ).storedIfSet('ttlSecurity'),
  interface: optional(
    interfaceName,
    "the first interface with a `dip` of the router's address family",
    'The interface whose `dip` is the source address of the session.',
    'eth1',
  ).storedAs('interface'),
  directors: optional(list(name, 1), 'all directors', 'The directors that have a session with this router.', '[lb1]'),
});

const startAfter = record('start conditions', {
  link_up: defaulted(
    duration({ min: '0s', max: '10m' }),
    '2s',
    'How long the link to a router must be up before the director announces.',
    'A switch port does not forward traffic immediately after its link comes up.',
    '10s',
  ).storedAs('linkUpMs'),
  verdicts: defaulted(
    flag,
    'true',
    'Whether a starting director waits up to 10s for the first result of every health check before it announces.',
    'A director should not get traffic before it knows which realservers are healthy.',
    'true',
  ).storedAs('verdicts'),
});

const track = record('tracking settings', {
  files: defaulted(
    list(absolutePath),
    '[]',
    'A director withdraws the VIPs while one of these files exists on it, even if it is the last director.',
    'There is no standard path for such a file.',
    '[/run/lvs-hold]',
  ).storedAs('files'),
  scripts: defaulted(
    list(withSchema(name, nameSchema)),
    '[]',
    'The scripts to track, by their names in the top-level `scripts` section. A director withdraws the VIPs while one is down. The last director follows `on_quorum_loss`.',
    'By default the announcement tracks no scripts, even if the top-level `scripts` section defines some.',
    '[dns]',
  ).storedIfSet('scripts'),
  processes: defaulted(
    list(watchedProcess),
    '[]',
    'The processes to track. They act like `scripts`. By default, a tracker is down while no process of that name runs.',
    'By default the announcement tracks no processes, because IPVS forwards packets without one.',
    '[unbound]',
  ).storedIfSet('processes'),
});

export const announcement = record('an announcement', {
  vips: required(list(hostAddress, 1), 'The VIPs. Each is announced as a host route.', '[198.51.100.100]').storedAs(
    'vips',
  ),
  directors: optional(list(name, 1), 'all directors', 'The directors that announce the VIPs.', '[lb1, lb2]'),
  standby: defaulted(
    list(name),
    '[]',
    'The directors in reserve, which announce with a worse MED and a longer AS path. They get traffic only when no other director announces, and need not be in `directors`.',
    'By default all directors share the traffic.',
    '[lb2]',
  ).storedAs('standby'),
  min_directors: defaulted(
    integer(1, 1_000),
    '1',
    'The number of directors that the traffic needs. With fewer, `status` warns. `withdraw`, `maintain` and `apply` take out no director if fewer would remain.',
    'One director is enough to keep the VIPs reachable.',
    '2',
  ).storedAs('minDirectors'),
  lease: defaulted(
    duration({ min: '3s', max: '1h', step: '1s' }),
    '10s',
    'How long the announcement outlives a dead or hung agent.',
    'The default is longer than a restart of the agent, so that a restart moves no traffic.',
    '30s',
  ).storedAs('leaseMs', { schema: storedInteger(1_000, 3_600_000) }),
  last_resort: optional(
    flag,
    'true with `daemon: bird`',
    'Whether a director whose lease has expired keeps a route with the worst preference, so that the VIPs work when all agents have stopped.',
    'false',
  ),
  on_quorum_loss: defaulted(
    oneOf('keep', 'withdraw'),
    'keep',
    'What the directors do when a service on these VIPs has lost its quorum or is in fail-open, or when a tracked script or process is down, and no director is better. Use `withdraw` for anycast.',
    'A withdrawal by all directors helps only if another site announces the same VIPs.',
    'withdraw',
  ).storedAs('onQuorumLoss'),
  communities: defaulted(
    list(withSchema(community, z.string())),
    '[]',
    'The BGP communities of the routes.',
    'Communities have a meaning only in the policy of your routers.',
    '["64512:100"]',
  ).storedAs('communities'),
  start_after: defaulted(
    asStored(startAfter),
    '{}',
    'Conditions that a starting director must meet before it announces.',
    'This section is optional, because each of its keys has its own default.',
    '{ link_up: 10s }',
  ).storedAs('startAfter'),
  track: defaulted(
    asStored(track),
    '{}',
    'Conditions under which a director withdraws the VIPs.',
    'By default only a fault of the director withdraws them.',
    '{ files: [/run/lvs-hold] }',
  ).storedAs('track'),
});

export const bgp = record('BGP settings', {
  daemon: defaulted(
    oneOf('bird', 'external'),
    'bird',
    "With `bird`, lvsctl configures the distribution's BIRD 2. With `external`, your own routing daemon exports the addresses of the interface lvs0; `lvsctl export bird` and `lvsctl export frr` print its lines.",
    'With its own BIRD configuration, lvsctl can verify the sessions and the routes.',
    'bird',
  ).storedAs('daemon'),
  asn: optional(asn, 'none; required with `daemon: bird`', 'The AS number of all directors.', '64513').storedAs('asn'),
  peers: defaulted(
    named(peerName, peer),
    '{}',
    'The routers to which the directors announce the VIPs. Required with `daemon: bird`.',
    'An external daemon has its own list of routers.',
    '{ router: { address: 192.0.2.1, asn: 64512 } }',
  ),
  announce: required(
    named(name, announcement, 1),
    'The announcements. Each is a set of VIPs that a director announces and withdraws together.',
    '{ wide: { vips: [198.51.100.100] } }',
    [],
  ),
});

const names = z.array(nameSchema);

const peerSchema = z.object({ name: nameSchema, ...peer.shape, directors: names });
export type BgpPeerConfig = Infer<typeof peerSchema>;

const announcementSchema = z.object({
  name: nameSchema,
  ...announcement.shape,
  /** Includes the directors in `standby`. */
  directors: names,
  lastResort: z.boolean(),
});
/** VIPs that the directors announce and withdraw together. */
export type AnnouncementConfig = Infer<typeof announcementSchema>;

export const bgpSchema = z.object({
  ...bgp.shape,
  peers: z.array(peerSchema),
  announcements: z.array(announcementSchema),
});
export type BgpConfig = Infer<typeof bgpSchema>;
