import { parseIptablesNat } from './iptables-nat-rules.ts';
import { parseIptablesFilter } from './iptables-rules.ts';
import { type MarkRule, parseIptablesMarks, parseNftablesMarks } from './mark-rules.ts';
import type { NatTable } from './nat-rule.ts';
import { parseNftablesNat } from './nftables-nat-rules.ts';
import { parseNftablesFilter } from './nftables-rules.ts';
import type { PacketFilter } from './packet-filter.ts';

export interface FirewallFacts {
  /**
   * The host's firewall filters, one per base chain. Traffic passes only if every filter on the same netfilter hook
   * accepts the traffic.
   */
  readonly filters: readonly PacketFilter[];
  /** The filter tables that are in use but could not be read, each with the program that should have listed it. */
  readonly unreadable: readonly { readonly program: string; readonly table: string }[];
}

export interface FirewallRules {
  readonly firewall: FirewallFacts;
  /** The rules that can change the destination of an incoming packet before IPVS or an application sees it. */
  readonly natTables: readonly NatTable[];
  readonly markRules: readonly MarkRule[];
}

/** The result is complete only for the kinds of rules that were listed. */
export function parseFirewallListing(printed: string): FirewallRules {
  const sections = splitSections(printed.split('\n').filter((line) => line !== ''));
  const tables = sections.filter(({ kind }) => kind === 'table');
  const listings = sections.filter(({ kind }) => kind === 'json').map(readListing);
  return {
    firewall: parseFirewall(sections),
    natTables: [
      ...tables.flatMap(({ owner, table, lines }) => (table === 'nat' ? parseIptablesNat(owner, lines) : [])),
      ...listings.flatMap(({ text, hasElements }) => parseNftablesNat(text, hasElements)),
    ],
    markRules: [
      ...tables.flatMap(({ table, lines }) => (table === 'mangle' ? parseIptablesMarks(lines) : [])),
      ...listings.flatMap(({ text, hasElements }) => parseNftablesMarks(text, hasElements)),
    ],
  };
}

/** A heading of the listing, with the lines that follow it. */
interface Section {
  readonly kind: string;
  /** The iptables program, or the nftables family. */
  readonly owner: string;
  readonly table: string;
  readonly chain: string;
  readonly lines: string[];
}

function splitSections(lines: readonly string[]): Section[] {
  const found: Section[] = [];
  for (const line of lines) {
    const [, kind, owner = '', table = '', chain = ''] = /^(table|json|chain) (\S+) (\S+) ?(.*)/.exec(line) ?? [];
    if (kind === undefined) found.at(-1)?.lines.push(line);
    else found.push({ kind, owner, table, chain, lines: [] });
  }
  return found;
}

function readListing({ lines }: Pick<Section, 'lines'>): { readonly text: string; readonly hasElements: boolean } {
  const hasElements = lines[0] !== 'terse';
  return { text: lines.slice(hasElements ? 0 : 1).join('\n'), hasElements };
}

function parseFirewall(sections: readonly Section[]): FirewallFacts {
  const results = sections
    .filter(({ kind, table }) => kind === 'chain' || (kind === 'table' && table !== 'nat' && table !== 'mangle'))
    .map((section) => ({ ...describeTable(section), found: parseFilters(section, sections) }));
  const failed = results.filter(({ found }) => found.length === 0);
  return {
    filters: results.flatMap(({ found }) => found),
    unreadable: [...new Map(failed.map(({ program, table }) => [`${program} ${table}`, { program, table }])).values()],
  };
}

function describeTable({ kind, owner, table }: Section): FirewallFacts['unreadable'][number] {
  return kind === 'table' ? { program: owner, table } : { program: 'nft', table: `${owner} ${table}` };
}

function parseFilters({ kind, owner, table, chain, lines }: Section, all: readonly Section[]): PacketFilter[] {
  if (kind === 'table') {
    const chains = table === 'raw' ? (['PREROUTING'] as const) : (['INPUT', 'FORWARD'] as const);
    return chains.flatMap((base) => parseIptablesFilter(owner, lines, base) ?? []);
  }
  const listing = all.find((other) => other.kind === 'json' && other.owner === owner && other.table === table);
  const { text, hasElements } = readListing(listing ?? { lines: [] });
  return [parseNftablesFilter(owner, table, chain, text, hasElements) ?? []].flat();
}
