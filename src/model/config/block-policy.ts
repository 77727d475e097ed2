/** Decides which client networks may be blocked. lvsctl and the agent apply the same rules. */

import { type Address, getFamily, getHostPrefix, isInNetwork } from '../address.ts';
import { listFirst } from '../repeated-lines.ts';
import { listAnnouncedVips } from './bgp.ts';
import { type ClientNetwork, formatClientNetwork } from './client-network.ts';
import type { Config } from './config.ts';
import { selectDirectorConfig } from './per-director.ts';

/** With iptables, the kernel compares each incoming packet with every block in turn. */
export const MAX_BLOCKS = 1_000;

/**
 * The shortest prefixes that can be blocked with and without `--force`. A provider usually has at most an IPv4 /16 or
 * an IPv6 /32 in one piece.
 */
const SHORTEST_PREFIXES = { 4: { forced: 8, plain: 16 }, 6: { forced: 16, plain: 32 } } as const;

const MAX_NAMED_HOSTS = 3;

export interface BlockObjection {
  readonly message: string;
  /** Whether `--force` overrides the objection. */
  readonly isForceable: boolean;
}

interface OwnAddress {
  readonly address: Address;
  readonly label: string;
  /** Whether the rules let this address pass even if a block contains it. */
  readonly isExempt: boolean;
}

export function findBlockObjections(config: Config | null, networks: readonly ClientNetwork[]): BlockObjection[] {
  const own = config === null ? [] : listOwnAddresses(config);
  return networks.flatMap((network) => findSizeObjection(network) ?? findOwnAddressObjection(network, own) ?? []);
}

/** Returns why the networks cannot be added to the existing blocks, or null. */
export function findBlockLimitProblem(existing: readonly string[], added: readonly string[]): string | null {
  const known = new Set(existing);
  const total = new Set([...known, ...added]).size;
  if (total <= Math.max(MAX_BLOCKS, known.size)) return null;
  return `there would be ${total} blocks, but the limit is ${MAX_BLOCKS}; remove some, or block networks instead of single addresses`;
}

/** Lists the sources that are never blocked. Health checks with `via: vip` use the addresses of the directors. */
export function listExemptAddresses(config: Config): Address[] {
  return [...new Set(listOwnAddresses(config).flatMap(({ address, isExempt }) => (isExempt ? address : [])))];
}

function findSizeObjection(network: ClientNetwork): BlockObjection | undefined {
  const { address, prefixLength } = network;
  const family = getFamily(address);
  const { forced, plain } = SHORTEST_PREFIXES[family];
  const text = formatClientNetwork(network);
  if (prefixLength < forced) {
    const size = prefixLength === 0 ? `every IPv${family} client` : 'a large part of the internet';
    return { message: `${text} contains ${size}; the largest possible block is a /${forced}`, isForceable: false };
  }
  if (text === '0.0.0.0' || text === '::')
    return { message: `${text} is not the address of a client`, isForceable: false };
  return prefixLength < plain ? { message: `${text} is larger than a /${plain}`, isForceable: true } : undefined;
}

function findOwnAddressObjection(network: ClientNetwork, own: readonly OwnAddress[]): BlockObjection | undefined {
  const inside = own.filter(({ address }) => isInNetwork(address, network.address, network.prefixLength));
  const [first] = inside;
  if (first === undefined) return undefined;
  const text = formatClientNetwork(network);
  if (network.prefixLength === getHostPrefix(network.address))
    return { message: `${text} is ${first.label}`, isForceable: !first.isExempt };
  const labels = [...new Set(inside.map(({ label }) => label))];
  const named = listFirst(labels, MAX_NAMED_HOSTS);
  return { message: `${text} contains addresses of the cluster itself: ${named}`, isForceable: true };
}

/** The exempt addresses come first, because a director can also be a realserver. */
function listOwnAddresses(config: Config): OwnAddress[] {
  const describe = (label: string, isExempt: boolean) => (address: Address) => ({ address, label, isExempt });
  const variants = config.directors.map(({ name }) => selectDirectorConfig(config, name));
  const vips = [
    ...variants.flatMap(({ instances }) => instances.flatMap(({ vips, extraVips }) => [...vips, ...extraVips])),
    ...config.directors.flatMap((director) => director.vips),
  ];
  const sorryServers = config.services.flatMap(({ sorry }) => (sorry?.kind === 'host' ? sorry.address : []));
  return [
    ...config.directors.flatMap(({ name, dips }) =>
      dips.map(({ address }) => address).map(describe(`director ${name}`, true)),
    ),
    ...[...vips.map(({ address }) => address), ...(config.externalVips ?? []), ...listAnnouncedVips(config)].map(
      describe('a VIP', true),
    ),
    ...(config.bgp?.peers ?? []).map(({ name, address }) => describe(`BGP router ${name}`, true)(address)),
    ...config.realservers.flatMap(({ name, rips }) => rips.map(describe(`realserver ${name}`, false))),
    ...sorryServers.map(describe('a sorry server', false)),
  ];
}
