/** Reads --asn and --peer. They stand in for `bgp.asn` and `bgp.peers`, which an external daemon does not have. */
import { getFamily, isLinkLocal, parseAddress } from '../../../model/address.ts';
import { findSessionSource } from '../../../model/config/bgp.ts';
import type { BgpConfig, BgpPeerConfig } from '../../../model/config/bgp-schema.ts';
import type { Config } from '../../../model/config/config.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';

export interface SessionOptions {
  readonly asn?: string;
  readonly peer?: readonly string[];
}

/** The defaults of `bgp.peers`. */
const PEER_DEFAULTS = { bfd: { intervalMs: 300, multiplier: 3 }, holdTimeMs: 9_000, password: null, interface: null };
const MAX_ASN = 0xffff_fffe;

/** @throws Failure (bad input), with all problems */
export function withSessionOptions(config: Config, bgp: BgpConfig, { asn, peer = [] }: SessionOptions): BgpConfig {
  if (asn === undefined && peer.length === 0) return bgp;
  if (bgp.daemon === 'bird')
    throw new Failure(EXIT.badInput, '--asn and --peer are only for `daemon: external`', [
      'leave them out: this topology has bgp.asn and bgp.peers',
    ]);
  const peers = peer.map((text) => parsePeer(text, config, bgp));
  const problems = [
    ...(asn === undefined ? ['--peer needs --asn, the AS number of the directors'] : []),
    ...(asn === undefined || isAsn(asn) ? [] : [`--asn ${asn}: expected an AS number from 1 to ${MAX_ASN}`]),
    ...peers.filter((found) => typeof found === 'string'),
  ];
  const valid = peers.filter((found) => typeof found !== 'string');
  if (new Set(valid.map(({ address }) => address)).size < valid.length) problems.push('--peer names an address twice');
  if (problems.length > 0) throw new Failure(EXIT.badInput, problems.join('; '));
  return { ...bgp, asn: Number(asn), peers: valid };
}

function isAsn(text: string): boolean {
  return /^[1-9]\d*$/.test(text) && Number(text) <= MAX_ASN;
}

/** @returns the peer, or the problem */
function parsePeer(text: string, config: Config, { announcements }: BgpConfig): BgpPeerConfig | string {
  const [, host = '', asn = ''] = /^(.*)=(.*)$/.exec(text) ?? [];
  const address = parseAddress(host);
  if (address === undefined || isLinkLocal(address) || !isAsn(asn))
    return `--peer ${text}: expected the router's global address and AS number, such as 192.0.2.1=64512`;
  const directors = [...new Set(announcements.flatMap((own) => own.directors))];
  const peer = { ...PEER_DEFAULTS, name: address, address, asn: Number(asn), directors };
  const unable = config.directors.find((one) => directors.includes(one.name) && !findSessionSource(one, peer));
  return unable ? `--peer ${text}: ${unable.name} has no IPv${getFamily(address)} \`dip\` for the session` : peer;
}
