/** Explains why a BGP or BFD session of the managed BIRD is down. Does no I/O. */
import { listBgpSessions } from '../../../model/config/bgp.ts';
import type { Config } from '../../../model/config/config.ts';
import type { SessionState } from '../../../model/status/bgp-state.ts';
import type { VerificationFinding } from '../../../model/status/verification.ts';
import { createStateFinding } from './state-finding.ts';

export function verifySession(config: Config, director: string, session: SessionState): VerificationFinding[] {
  const { peer, address, isEstablished, bfd } = session;
  if (!isEstablished) {
    const message = `${director}: ${describeDownSession(session)}`;
    return [createStateFinding('state.session_down', { director }, message, [suggestFix(config, director, session)])];
  }
  if (bfd !== 'down') return [];
  const message = `${director}: BFD with ${peer} (${address}) is down, so the router notices a crash only after the hold time`;
  const hint = `check that UDP port 3784 is open in both directions between ${director} and ${address}, and that the router uses BFD for this neighbour; or set bgp.peers.${peer}.bfd to false`;
  return [createStateFinding('state.bfd_down', { director }, message, [hint])];
}

/** In the state Connect, the error that BIRD shows is that of an earlier attempt, and can have another cause. */
function isUnanswered(detail: string): boolean {
  return detail.startsWith('Connect');
}

export function describeDownSession({ peer, address, detail }: SessionState): string {
  const cause = isUnanswered(detail) ? 'the TCP connection gets no answer' : detail;
  return `the BGP session with ${peer} (${address}) is down (${cause})`;
}

/** BIRD's last error starts with `Received:` if the router has sent it. */
export function suggestFix(config: Config, director: string, { peer: name, address, detail }: SessionState): string {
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
  if (/Received:|refused|reset|closed/i.test(error))
    return `the router rejects the session: check that it runs BGP and has ${neighbour}, and read its log`;
  // TCP drops a segment with a wrong MD5 signature silently (RFC 2385), so it looks like a firewall.
  const password =
    session.peer.password === null
      ? `whether the router needs a password (${key}.password is not set)`
      : `that ${key}.password is the router's password for ${own}`;
  return `the router does not answer: check ${password}, that TCP port 179 is open, and ${key}.address`;
}
