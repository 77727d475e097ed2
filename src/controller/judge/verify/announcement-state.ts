/** Verifies that the directors announce their VIPs to a router, and choose the same realservers. Does no I/O. */
import { BFD_PORT_RANGE, LEASE_INTERFACE, listBgpSessions } from '../../../model/config/bgp.ts';
import type { Config } from '../../../model/config/config.ts';
import type { AnnouncementConfig } from '../../../model/config/schema/bgp.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { getAnnouncedTraffic } from '../../../model/status/announced-traffic.ts';
import { collectAnnouncedVips, findAnnouncement, isRouted } from '../../../model/status/announcements.ts';
import type { SessionState } from '../../../model/status/bgp-state.ts';
import { type DirectorView, isRead, listReadStates } from '../../../model/status/director-view.ts';

/** With fewer new connections per second, chance alone can leave a director without any. */
const BUSY_CONNECTIONS = 10;
/** The kernel's estimate of a rate starts at 0. */
const WARM_UP_MS = 15_000;

export function verifyAnnouncements(config: Config, views: readonly DirectorView[]): Finding[] {
  const { bgp } = config;
  if (bgp === undefined || views.length === 0) return [];
  const isManaged = bgp.daemon === 'bird';
  const external = `the routes were not verified, because lvsctl does not read an external routing daemon; it must export the addresses of ${LEASE_INTERFACE}`;
  return [
    ...bgp.announcements.flatMap((announcement) => {
      const states = listReadStates(views.filter(({ director }) => announcement.directors.includes(director)));
      return [
        ...verifyDirectorCount(announcement, states, isManaged),
        ...states.flatMap((state) => verifyDirector(config, announcement, state)),
        ...compareShares(announcement, states),
        ...compareTables(announcement, states),
      ];
    }),
    ...views
      .filter(isRead)
      .flatMap(
        ({ director, state }) => state.bgp?.sessions?.flatMap((one) => verifySession(config, director, one)) ?? [],
      ),
    ...(isManaged ? [] : [createFinding('state.routes_unknown', {}, external)]),
  ];
}

function listUnannouncedVips({ vips }: AnnouncementConfig, state: AgentState, isManaged: boolean): string[] {
  return vips.filter((vip) => !collectAnnouncedVips(state, isManaged).has(vip));
}

function verifyDirectorCount(
  announcement: AnnouncementConfig,
  states: readonly AgentState[],
  isManaged: boolean,
): Finding[] {
  const { name, vips, directors, minDirectors } = announcement;
  const missing = states.map((state) => new Set(listUnannouncedVips(announcement, state, isManaged)));
  const lost = vips.find((vip) => missing.every((own) => own.has(vip)));
  if (states.length === 0) {
    const message = `no director of announcement ${name} responds; one whose agent has stopped can still have a last-resort route`;
    return [createFinding('state.announcer_unknown', {}, message)];
  }
  if (lost !== undefined) {
    const subject = states.length < directors.length ? 'no responding director' : 'no director';
    return [
      createFinding('state.not_announced', {}, `${subject} announces ${lost} (announcement ${name}) to a router`),
    ];
  }
  const count = missing.filter((own) => own.size === 0).length;
  if (count >= minDirectors) return [];
  const message = `announcement ${name} needs ${minDirectors} directors (min_directors), but has ${count}`;
  return [createFinding('state.few_announcers', {}, message)];
}

function verifyDirector(config: Config, announcement: AnnouncementConfig, state: AgentState): Finding[] {
  const [{ name }, { director, bgp }] = [announcement, state];
  const own = findAnnouncement(state, name);
  if (own === undefined || announcement.vips.some((vip) => !own.vips.includes(vip))) {
    const message = `${director} does not have the VIPs of announcement ${name} yet`;
    return [createFinding('state.not_applied', { director }, message, ['run lvsctl apply'])];
  }
  if (own.state === 'withdrawn') {
    const message = `${director} has withdrawn ${name}: ${own.reason}`;
    if (bgp?.withdrawal === undefined) return [createFinding('state.withdrawn', { director }, message)];
    const hint = `to return it to service, run lvsctl announce ${director}`;
    return [createFinding('state.withdrawn_on_request', { director }, message, [hint])];
  }
  if (own.state !== 'announced') {
    const code = own.state === 'waiting' ? 'state.announcement_pending' : 'state.route_not_exported';
    return [createFinding(code, { director }, `${director} does not announce ${name}: ${own.reason}`)];
  }
  const [vip] = listUnannouncedVips(announcement, state, config.bgp?.daemon === 'bird');
  if (vip === undefined) return [];
  const [cause, ...hints] = explainMissingRoute(config, state, vip);
  const message = `${director} exports ${vip} to no router: ${cause}`;
  return [createFinding('state.route_not_exported', { director }, message, hints)];
}

function explainMissingRoute(
  config: Config,
  { director, bgp }: AgentState,
  vip: string,
): [cause: string, ...hints: string[]] {
  const repair = 'run lvsctl apply; for details, run on the director: journalctl -u bird';
  if (bgp?.sessions == null) return [`the agent cannot read BIRD (${bgp?.problem ?? 'no answer yet'})`, repair];
  const sessions = bgp.sessions.filter(({ address }) => address.includes(':') === vip.includes(':'));
  if (sessions.length === 0 || sessions.some(({ isEstablished }) => isEstablished))
    return ['BIRD has no route for it on an established session', repair];
  return [sessions.map(describeDownSession).join('; '), ...sessions.map((one) => suggestFix(config, director, one))];
}

/** Only the traffic shows whether the router uses a route. */
function compareShares({ name, standby }: AnnouncementConfig, states: readonly AgentState[]): Finding[] {
  const busy = states.find((state) => {
    const { connections } = getAnnouncedTraffic(state, name);
    return findAnnouncement(state, name)?.state === 'announced' && connections >= BUSY_CONNECTIONS;
  });
  if (busy === undefined) return [];
  return states.flatMap((state) => {
    const [own, { director, at }] = [findAnnouncement(state, name), state];
    if (own === undefined || !isRouted(state, own) || standby.includes(director)) return [];
    if (at - own.since < WARM_UP_MS || getAnnouncedTraffic(state, name).packets > 0) return [];
    const message = `${director} announces ${name}, but gets none of the traffic that reaches ${busy.director}`;
    const hint = `check that the router accepts the route of ${director}, uses multipath, and includes the ports in its hash`;
    return [createFinding('state.no_share', { director }, message, [hint])];
  });
}

/** Directors with different configurations have their own alarm. */
function compareTables({ name }: AnnouncementConfig, states: readonly AgentState[]): Finding[] {
  const having = states.filter((state) => findAnnouncement(state, name) !== undefined);
  const byDigest = Map.groupBy(having, (state) => findAnnouncement(state, name)?.tableDigest);
  if (byDigest.size < 2 || new Set(having.map(({ config }) => config.hash)).size > 1) return [];
  const groups = [...byDigest].map(([digest, own]) => `${digest} on ${own.map(({ director }) => director).join(', ')}`);
  const message = `the mh tables of announcement ${name} differ (${groups.join('; ')}), so a connection that moves before it is synced can be reset`;
  const hint = 'compare the realservers in lvsctl status; a realserver that is being removed counts until it is gone';
  return [createFinding('state.tables_differ', {}, message, [hint])];
}

function verifySession(config: Config, director: string, session: SessionState): Finding[] {
  const { peer, address, isEstablished, bfd } = session;
  if (!isEstablished) {
    const message = `${director}: ${describeDownSession(session)}`;
    return [createFinding('state.session_down', { director }, message, [suggestFix(config, director, session)])];
  }
  if (bfd !== 'down') return [];
  const message = `${director}: BFD with ${peer} (${address}) is down, so the router notices a crash only after the hold time`;
  const hint = `check that UDP port 3784 is open in both directions between ${director} and ${address}, and that the router uses BFD for this neighbour; or set bgp.peers.${peer}.bfd to false`;
  const portHint = `some routers drop BFD packets from source ports below ${BFD_PORT_RANGE.first}; lvsctl plan shows whether BIRD uses such a port`;
  return [createFinding('state.bfd_down', { director }, message, [hint, portHint])];
}

/** In the state Connect, the error that BIRD shows is that of an earlier attempt, and can have another cause. */
function isUnanswered(detail: string): boolean {
  return detail.startsWith('Connect');
}

function describeDownSession({ peer, address, detail }: SessionState): string {
  const cause = isUnanswered(detail) ? 'the TCP connection gets no answer' : detail;
  return `the BGP session with ${peer} (${address}) is down (${cause})`;
}

/** BIRD's last error starts with `Received:` if the router has sent it. */
function suggestFix(config: Config, director: string, { peer: name, address, detail }: SessionState): string {
  const session = listBgpSessions(config, director).find(({ peer }) => peer.name === name);
  if (session === undefined || detail.includes('does not have this session')) return 'run lvsctl apply';
  const [key, own] = [`bgp.peers.${name}`, session.source.address];
  const neighbour = `the neighbour ${own} with AS ${config.bgp?.asn}`;
  const error = isUnanswered(detail) ? '' : detail;
  if (/Received: Bad peer AS/i.test(error))
    return `the router expects another AS number: check bgp.asn, and that the router has ${neighbour}`;
  if (/Bad peer AS/i.test(error))
    return `the router is not in AS ${session.peer.asn}: check ${key}.asn against the router's own AS number`;
  if (/BFD session down/i.test(error))
    return `check that UDP port 3784 (BFD) is open in both directions between ${own} and ${address}`;
  // If only one end has TTL security, the TCP connection can open in one direction, and then fail in any way.
  const ttl = session.peer.ttlSecurity
    ? `that the router uses TTL security too (${key}.ttl_security is set)`
    : `whether the router uses TTL security (${key}.ttl_security is not set)`;
  if (/Received:|refused|reset|closed/i.test(error))
    return `the router rejects the session: check that it runs BGP and has ${neighbour}, check ${ttl}, and read its log`;
  // TCP silently drops a segment with a wrong MD5 signature (RFC 2385) or TTL (RFC 5082), so it looks like a firewall.
  const password =
    session.peer.password === null
      ? `whether the router needs a password (${key}.password is not set)`
      : `that ${key}.password is the router's password for ${own}`;
  return `the router does not answer: check ${password}, ${ttl}, that TCP port 179 is open, and ${key}.address`;
}
