/**
 * Implements {@link Firewall} with nftables if the kernel supports it, and otherwise with iptables-legacy (iptables-nft
 * also needs nftables).
 */

import { readFile } from 'node:fs/promises';
import { type Family, getFamily } from '../../model/address.ts';
import type { SourceNatRule } from '../wire/source-nat-rule.ts';
import {
  buildIptablesBlockScript,
  buildNftBlockScript,
  countIptablesBlockRules,
  countNftBlockRules,
  listIptablesBlockRules,
  NFT_BLOCK_TABLE,
} from './block-scripts.ts';
import { areSameRules, type Firewall, type InputRule, type MarkRule } from './firewall.ts';
import { listWithNft, saveLegacyTable } from './firewall-listings.ts';
import {
  buildIptablesInputScript,
  buildNftInputScript,
  HOLD_FILTER,
  type InputFilter,
  PEER_FILTER,
} from './input-rule-scripts.ts';
import {
  buildIptablesScript,
  filterByFamily,
  type IptablesChain,
  listChainRules,
  parseIptablesRules,
} from './iptables-rules.ts';
import { KernelError } from './kernel-error.ts';
import type { RuleGroup } from './listed-rules.ts';
import { buildNftScript, NFT_TABLE, parseNftRules } from './nftables-rules.ts';
import {
  buildIptablesNotrackScript,
  buildNftNotrackScript,
  IPTABLES_NOTRACK_CHAIN,
  NFT_NOTRACK_TABLE,
} from './notrack-scripts.ts';
import { buildIptablesGuardScript, buildNftGuardScript, countGuardLines, GUARD_PARTS } from './refusal-scripts.ts';
import { type ProgramResult, runProgram } from './run-program.ts';
import { buildIptablesNatScript, buildNftNatScript, getNftNatTable, IPTABLES_NAT_CHAIN } from './source-nat-scripts.ts';
import {
  buildIptablesEchoScript,
  buildNftEchoScript,
  IPTABLES_ECHO_CHAIN,
  NFT_ECHO_TABLE,
} from './sync-echo-scripts.ts';

const MARK_OPERATION = 'manage fwmark rules with';
const NAT_OPERATION = 'manage source NAT rules with';
const ECHO_OPERATION = 'manage the rule for connection sync with';
const PEER_OPERATION = 'limit connection sync to the other directors with';
const HOLD_OPERATION = 'manage the rules that protect source NAT connections with';
const BLOCK_OPERATION = 'manage the rules for blocked clients with';
const NOTRACK_OPERATION = 'exempt DR and TUN services from connection tracking with';
const GUARD_OPERATION = 'manage the rules for a cut-off MASTER with';

interface Backend extends Omit<Firewall, 'apply' | 'read' | 'hasExactly'> {
  apply(rules: readonly MarkRule[]): Promise<KernelError | undefined>;
  /**
   * Returns the rules in order. An undefined item stands for a rule that another program added.
   * @throws KernelError
   */
  read(): Promise<readonly (MarkRule | undefined)[]>;
}

export function openFirewall(): Firewall {
  let chosen: Promise<Backend> | undefined;
  const backend = (): Promise<Backend> => {
    chosen ??= hasNftables().then((isAvailable) => (isAvailable ? nftables : openIptables()));
    return chosen;
  };
  return {
    apply: async (rules) => (await backend()).apply(sortByFamily(rules)),
    read: async () => (await (await backend()).read()).filter((rule) => rule !== undefined),
    hasExactly: async (rules) => areSameRules(await (await backend()).read(), sortByFamily(rules)),
    sourceNat: deferGroup(async () => (await backend()).sourceNat),
    blocks: deferGroup(async () => (await backend()).blocks),
    syncEchoes: deferGroup(async () => (await backend()).syncEchoes),
    peers: deferGroup(async () => (await backend()).peers),
    heldReplies: deferGroup(async () => (await backend()).heldReplies),
    untracked: deferGroup(async () => (await backend()).untracked),
    guard: deferGroup(async () => (await backend()).guard),
  };
}

function deferGroup<Rule>(getGroup: () => Promise<RuleGroup<Rule>>): RuleGroup<Rule> {
  return {
    apply: async (rules) => (await getGroup()).apply(rules),
    list: async () => (await getGroup()).list(),
    count: async (rules) => (await getGroup()).count(rules),
  };
}

/** Puts IPv4 rules before IPv6 rules. iptables has one table per family, so both backends use this order. */
function sortByFamily(rules: readonly MarkRule[]): readonly MarkRule[] {
  return [...filterByFamily(rules, 4), ...filterByFamily(rules, 6)];
}

/**
 * Returns whether the kernel supports nftables. The test is a dry run of `nft` and not a version check, because
 * nf_tables can be built without the inet family.
 */
async function hasNftables(): Promise<boolean> {
  return (await runProgram('nft', ['-c', '-f', '-'], `add table ${NFT_TABLE.join(' ')}\n`)).status === 0;
}

const nftables: Backend = {
  apply: async (rules) => toError('nft', await runProgram('nft', ['-f', '-'], buildNftScript(rules))),
  read: async () => {
    const result = await listWithNft(['-j', 'list', 'table', ...NFT_TABLE]);
    if (result.status !== 0 && /No such file or directory/.test(result.stderr)) return [];
    const error = toError('nft', result);
    if (error !== undefined) throw error;
    return parseNftRules(result.stdout);
  },
  sourceNat: {
    apply: async (rules) => {
      const script = FAMILIES.map(([family]) => buildNftNatScript(family, selectFamily(rules, family))).join('');
      return toError('nft', await runProgram('nft', ['-f', '-'], script), NAT_OPERATION);
    },
    list: async () =>
      (await Promise.all(FAMILIES.map(([family]) => listNftRules(getNftNatTable(family), NAT_OPERATION)))).flat(),
    count: async (rules) => rules.length,
  },
  blocks: {
    apply: async (rules) =>
      toError('nft', await runProgram('nft', ['-f', '-'], buildNftBlockScript(rules)), BLOCK_OPERATION),
    list: () => listNftRules(NFT_BLOCK_TABLE, BLOCK_OPERATION),
    count: async (rules) => countNftBlockRules(rules),
  },
  syncEchoes: createNftGroup(NFT_ECHO_TABLE, ECHO_OPERATION, buildNftEchoScript),
  peers: createNftGroup(PEER_FILTER.table, PEER_OPERATION, (rules) => buildNftInputScript(PEER_FILTER, rules)),
  heldReplies: createNftGroup(HOLD_FILTER.table, HOLD_OPERATION, (rules) => buildNftInputScript(HOLD_FILTER, rules)),
  untracked: createNftGroup(NFT_NOTRACK_TABLE, NOTRACK_OPERATION, buildNftNotrackScript),
  guard: {
    apply: async (rules) =>
      toError('nft', await runProgram('nft', ['-f', '-'], buildNftGuardScript(rules)), GUARD_OPERATION),
    list: async () => (await Promise.all(GUARD_PARTS.map(({ table }) => listNftRules(table, GUARD_OPERATION)))).flat(),
    count: async (rules) => countGuardLines(rules),
  },
};

function createNftGroup<Rule>(
  table: readonly string[],
  operation: string,
  buildScript: (rules: readonly Rule[]) => string,
): RuleGroup<Rule> {
  return {
    apply: async (rules) => toError('nft', await runProgram('nft', ['-f', '-'], buildScript(rules)), operation),
    list: () => listNftRules(table, operation),
    count: async (rules) => rules.length,
  };
}

async function listNftRules(table: readonly string[], operation: string): Promise<string[]> {
  const result = await listWithNft(['-n', 'list', 'table', ...table]);
  if (result.status !== 0 && /No such file or directory/.test(result.stderr)) return [];
  const error = toError('nft', result, operation);
  if (error !== undefined) throw error;
  // Packets change the elements of a named set.
  const withoutSets = result.stdout.replaceAll(/^\tset .*?^\t\}$/gms, '');
  const lines = withoutSets.split('\n').map((line) => line.trim());
  return lines.filter((line) => !/^(table |chain |type |\}?$)/.test(line));
}

function selectFamily(rules: readonly SourceNatRule[], family: Family): SourceNatRule[] {
  return rules.filter((rule) => rule.family === family);
}

const FAMILIES = [
  [4, 'iptables-legacy'],
  [6, 'ip6tables-legacy'],
] as const;

/**
 * The iptables-legacy backend. It skips address families that have no rules, to save time: a planned failover waits for
 * the firewall, and each iptables command takes tenths of a second on a busy director.
 */
function openIptables(): Backend {
  /** The families whose table is known to have none of the agent's rules. */
  const clean = new Set<Family>();
  const trackClean = (family: Family, rules: readonly unknown[]) => {
    if (rules.length === 0) clean.add(family);
    else clean.delete(family);
  };
  return {
    apply: async (rules) => {
      for (const [family, program] of FAMILIES) {
        const desiredRules = filterByFamily(rules, family);
        if (desiredRules.length === 0 && clean.has(family)) continue;
        const error = await replaceRules(family, program, desiredRules);
        if (error !== undefined) return error;
        trackClean(family, desiredRules);
      }
      return undefined;
    },
    read: async () => {
      const found: (MarkRule | undefined)[] = [];
      for (const [family, program] of FAMILIES) {
        if (clean.has(family)) continue;
        const saved = await readUsedTable(family, program, 'mangle', MARK_OPERATION);
        if (!(saved instanceof KernelError)) {
          const rules = parseIptablesRules(saved);
          trackClean(family, rules);
          found.push(...rules);
        } else if (family === 4) throw saved;
      }
      return found;
    },
    sourceNat: createIptablesGroup(IPTABLES_NAT_CHAIN, NAT_OPERATION, buildIptablesNatScript, ({ family }) => family),
    blocks: iptablesBlocks,
    syncEchoes: createIptablesGroup(IPTABLES_ECHO_CHAIN, ECHO_OPERATION, buildIptablesEchoScript, ({ group }) =>
      getFamily(group),
    ),
    peers: createIptablesInputGroup(PEER_FILTER, PEER_OPERATION),
    heldReplies: createIptablesInputGroup(HOLD_FILTER, HOLD_OPERATION),
    untracked: createIptablesGroup(
      IPTABLES_NOTRACK_CHAIN,
      NOTRACK_OPERATION,
      buildIptablesNotrackScript,
      ({ address }) => getFamily(address),
    ),
    guard: iptablesGuard,
  };
}

const iptablesBlocks: Backend['blocks'] = {
  apply: (rules) =>
    rewriteTables('mangle', BLOCK_OPERATION, (family, saved) =>
      buildIptablesBlockScript(
        rules.find((own) => own.family === family),
        saved,
      ),
    ),
  list: () => listTables('mangle', BLOCK_OPERATION, listIptablesBlockRules),
  count: async (rules) => countIptablesBlockRules(rules),
};

const iptablesGuard: Backend['guard'] = {
  apply: (rules) =>
    rewriteTables('mangle', GUARD_OPERATION, (family, saved) =>
      buildIptablesGuardScript(
        rules.filter(({ address }) => getFamily(address) === family),
        saved,
      ),
    ),
  list: () =>
    listTables('mangle', GUARD_OPERATION, (saved) => GUARD_PARTS.flatMap(({ chain }) => listWithJump(chain, saved))),
  count: async (rules) => countGuardLines(rules),
};

function createIptablesInputGroup(filter: InputFilter, operation: string): RuleGroup<InputRule> {
  const build = (rules: readonly InputRule[], saved: string) => buildIptablesInputScript(filter, rules, saved);
  return createIptablesGroup(filter.chain, operation, build, ({ family }) => family);
}

function createIptablesGroup<Rule>(
  chain: IptablesChain,
  operation: string,
  buildScript: (rules: readonly Rule[], saved: string) => string | undefined,
  getRuleFamily: (rule: Rule) => Family,
): RuleGroup<Rule> {
  return {
    apply: (rules) =>
      rewriteTables(chain.table, operation, (family, saved) =>
        buildScript(
          rules.filter((rule) => getRuleFamily(rule) === family),
          saved,
        ),
      ),
    list: () => listTables(chain.table, operation, (saved) => listWithJump(chain, saved)),
    count: async (rules) => rules.length,
  };
}

/**
 * Changes a table of both address families with the script that `build` makes from its saved content. An error in one
 * family does not leave the other without its rules.
 */
async function rewriteTables(
  table: string,
  operation: string,
  build: (family: Family, saved: string) => string | undefined,
): Promise<KernelError | undefined> {
  let firstError: KernelError | undefined;
  for (const [family, program] of FAMILIES) {
    const saved = await readUsedTable(family, program, table, operation);
    const error = saved instanceof KernelError ? saved : await restore(program, build(family, saved), operation);
    firstError ??= error;
  }
  return firstError;
}

async function listTables(table: string, operation: string, list: (saved: string) => string[]): Promise<string[]> {
  const tables = await Promise.all(
    FAMILIES.map(([family, program]) => readUsedTable(family, program, table, operation)),
  );
  return tables.flatMap((saved) => {
    if (saved instanceof KernelError) throw saved;
    return list(saved);
  });
}

function listWithJump(chain: IptablesChain, saved: string): string[] {
  return listChainRules(chain, saved).map((rule) => rule ?? 'no jump to the chain');
}

/** Returns an empty text if the table is not in use, because reading it would create it. */
async function readUsedTable(
  family: Family,
  program: string,
  table: string,
  operation: string,
): Promise<string | KernelError> {
  const names = await readFile(`/proc/net/${family === 4 ? 'ip' : 'ip6'}_tables_names`, 'utf8').catch(() => '');
  if (!names.split('\n').includes(table)) return '';
  const result = await saveLegacyTable(family, program, table);
  return toError(program, result, operation) ?? result.stdout;
}

async function replaceRules(
  family: Family,
  program: string,
  rules: readonly MarkRule[],
): Promise<KernelError | undefined> {
  const saved = await readUsedTable(family, program, 'mangle', MARK_OPERATION);
  return saved instanceof KernelError ? saved : restore(program, buildIptablesScript(rules, saved), MARK_OPERATION);
}

async function restore(
  program: string,
  script: string | undefined,
  operation: string,
): Promise<KernelError | undefined> {
  if (script === undefined) return undefined;
  return toError(program, await runProgram(`${program}-restore`, ['--noflush', '-w', '5'], script), operation);
}

function toError(
  program: string,
  { status, stderr }: ProgramResult,
  operation = MARK_OPERATION,
): KernelError | undefined {
  if (status === 0) return undefined;
  const detail = status === null ? `${program} timed out` : stderr.trim().split('\n')[0] || `exit code ${status}`;
  return new KernelError({ operation, target: program, errno: 0, detail });
}
