/** `lvsctl export bird` and `lvsctl export frr`: print the configuration of a routing daemon that lvsctl does not manage. */

import { Command } from 'commander';
import { getFamily, isLinkLocal, parseAddress } from '../../../model/address.ts';
import { findSessionSource, listAnnouncementsOf } from '../../../model/config/bgp.ts';
import type { Config, DirectorConfig } from '../../../model/config/config.ts';
import type { BgpConfig, BgpPeerConfig } from '../../../model/config/schema/bgp.ts';
import { renderBirdDirector, renderBirdRouter } from '../../convert/routing/bird-lines.ts';
import { renderFrrDirector, renderFrrRouter } from '../../convert/routing/frr-lines.ts';
import { selectDirectorRouting, selectRouterRouting } from '../../convert/routing/routing-subject.ts';
import { readTopology, type TopologyOptions } from '../../load/load-topology.ts';
import { resolvePeerPassword } from '../../load/resolve-secrets.ts';
import { EXIT, toExitCode } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput } from '../../output/output.ts';
import { collectRepeated } from '../context/shared-options.ts';

interface RoutingOptions extends TopologyOptions, SessionOptions {
  readonly director?: string;
  readonly router?: readonly string[];
  readonly secrets?: boolean;
}

const DAEMONS = {
  bird: { title: 'BIRD 2', renderDirector: renderBirdDirector, renderRouter: renderBirdRouter },
  frr: { title: 'FRR', renderDirector: renderFrrDirector, renderRouter: renderFrrRouter },
} as const;
type Daemon = keyof typeof DAEMONS;

function formatExamples(daemon: Daemon): string {
  return `
The sessions come from bgp.peers, or from --peer. Without any, the lines extend the sessions that you have already.

Examples:
  lvsctl export ${daemon} --director lb1
  lvsctl export ${daemon} --director lb1 --asn 64513 --peer 192.0.2.1=64512
  lvsctl export ${daemon} --router 192.0.2.1 --asn 64513 --peer 192.0.2.1=64512
  lvsctl export ${daemon} --router edge1 --secrets      a router of bgp.peers, with its password`;
}

export function exportRoutingCommand(daemon: Daemon): Command {
  return new Command(daemon)
    .description(
      `Prints the ${DAEMONS[daemon].title} configuration for a director with \`daemon: external\`, or for a router.`,
    )
    .argument('[topology]', 'topology file (same as -t)')
    .option('--director <name>', 'print the lines for this director')
    .option(
      '--router <peer>',
      'print the lines for the router with this name or address (repeat the option for its second address)',
      collectRepeated,
    )
    .option('--asn <number>', 'with `daemon: external`: the AS number of the directors')
    .option(
      '--peer <address=asn>',
      'with `daemon: external`: add a session with this router (may be repeated)',
      collectRepeated,
    )
    .option('--ttl-security', 'with --peer: use TTL security on these sessions')
    .option('--secrets', 'include passwords, which are omitted by default (exit code 2)')
    .addHelpText('after', formatExamples(daemon))
    .action(async (topology: string | undefined, _options, command: Command) => {
      const globals = command.optsWithGlobals<RoutingOptions>();
      process.exitCode = await exportRouting(daemon, { ...globals, topology: topology ?? globals.topology });
    });
}

async function exportRouting(daemon: Daemon, options: RoutingOptions): Promise<number> {
  const output = createOutput(options);
  const topology = await readTopology(options);
  if (topology.bgp === undefined)
    throw new Failure(EXIT.badInput, 'the topology has no `bgp` section', ['see: lvsctl explain bgp']);
  const bgp = withSessionOptions(topology, topology.bgp, options);
  const director = selectDirector(topology, bgp, options);
  const selected = director
    ? bgp.peers.filter((peer) => peer.directors.includes(director.name))
    : selectPeers(bgp, options);
  const peers = await Promise.all(selected.map((peer) => withPassword(peer, daemon, options)));
  const config = { ...topology, bgp: { ...bgp, peers } };
  const text = director
    ? DAEMONS[daemon].renderDirector(selectDirectorRouting(config, director))
    : DAEMONS[daemon].renderRouter(selectRouterRouting(config, peers));
  const untold = selected.flatMap(({ name, password }) =>
    password === null || options.secrets ? [] : [{ path: `bgp.peers.${name}.password`, why: 'add --secrets' }],
  );
  if (director) untold.push(...findVipsWithoutSession(config, director.name, peers));
  output.text(text.trimEnd());
  output.document({ schema: 1, text, untold });
  if (director && bgp.daemon === 'bird') output.note('set bgp.daemon to external before you use these lines');
  if (peers.length === 0)
    output.note('the lines have no session, so they only extend yours; for a new one, add --asn and --peer');
  if (untold.length > 0)
    output.note(['Not exported:', ...untold.map(({ path, why }) => `  ${path}: ${why}`)].join('\n'));
  return toExitCode([untold.length > 0 ? 'differences' : 'done']);
}

/** A session carries only the VIPs of its own address family. */
function findVipsWithoutSession(
  config: Config,
  director: string,
  peers: readonly BgpPeerConfig[],
): { path: string; why: string }[] {
  if (peers.length === 0) return [];
  const families = new Set(peers.map(({ address }) => getFamily(address)));
  return listAnnouncementsOf(config, director).flatMap(({ name, vips }) => {
    const vip = vips.find((own) => !families.has(getFamily(own)));
    if (vip === undefined) return [];
    const why = `none of these sessions carries ${vip}; add a --peer with an IPv${getFamily(vip)} address`;
    return [{ path: `bgp.announce.${name}.vips`, why }];
  });
}

/** Returns undefined if the options select a router. */
function selectDirector(config: Config, bgp: BgpConfig, options: RoutingOptions): DirectorConfig | undefined {
  const announcers = config.directors.filter(({ name }) => listAnnouncementsOf(config, name).length > 0);
  const choices = [
    `for a director, use --director with one of: ${announcers.map(({ name }) => name).join(', ')}`,
    describePeers(bgp),
  ];
  if ((options.director === undefined) === (options.router === undefined))
    throw new Failure(EXIT.badInput, 'expected either --director or --router', choices);
  const found = announcers.find(({ name }) => name === options.director);
  if (found === undefined && options.director !== undefined)
    throw new Failure(EXIT.badInput, `'${options.director}' is no director that announces a VIP`, choices);
  return found;
}

function selectPeers(bgp: BgpConfig, { router = [] }: RoutingOptions): BgpPeerConfig[] {
  const isNamed = ({ name, address }: BgpPeerConfig, text: string): boolean =>
    name === text || address === parseAddress(text);
  const unknown = router.filter((text) => !bgp.peers.some((peer) => isNamed(peer, text)));
  if (unknown.length > 0)
    throw new Failure(EXIT.badInput, `unknown router '${unknown.join("', '")}'`, [describePeers(bgp)]);
  const peers = bgp.peers.filter((peer) => router.some((text) => isNamed(peer, text)));
  if (new Set(peers.map(({ asn }) => asn)).size > 1)
    throw new Failure(EXIT.badInput, `${router.join(' and ')} have different AS numbers, so they are not one router`, [
      'export each router separately',
    ]);
  return peers;
}

function describePeers({ peers }: BgpConfig): string {
  if (peers.length === 0) return 'for a router, use --router ADDRESS with --asn and --peer ADDRESS=ASN';
  return `for a router, use --router with one of: ${peers.map(({ name }) => name).join(', ')}`;
}

async function withPassword(peer: BgpPeerConfig, daemon: Daemon, { secrets }: RoutingOptions): Promise<BgpPeerConfig> {
  if (!secrets) return { ...peer, password: null };
  const resolved = await resolvePeerPassword(peer);
  if (daemon === 'frr' && resolved.password?.value.includes(' '))
    throw new Failure(EXIT.badInput, `bgp.peers.${peer.name}.password: FRR cannot use a password with a space`);
  return resolved;
}

export interface SessionOptions {
  readonly asn?: string;
  readonly peer?: readonly string[];
  readonly ttlSecurity?: boolean;
}

/** The defaults of `bgp.peers`. */
const PEER_DEFAULTS = { bfd: { intervalMs: 300, multiplier: 3 }, holdTimeMs: 9_000, password: null, interface: null };
const MAX_ASN = 0xffff_fffe;

/**
 * Reads --asn and --peer. They stand in for `bgp.asn` and `bgp.peers`, which an external daemon does not have.
 * @throws Failure (bad input), with all problems
 */
function withSessionOptions(
  config: Config,
  bgp: BgpConfig,
  { asn, peer = [], ttlSecurity }: SessionOptions,
): BgpConfig {
  if (ttlSecurity && peer.length === 0)
    throw new Failure(EXIT.badInput, '--ttl-security needs --peer', [
      'for a router of bgp.peers, set its `ttl_security`',
    ]);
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
  return { ...bgp, asn: Number(asn), peers: valid.map((own) => (ttlSecurity ? { ...own, ttlSecurity } : own)) };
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
