/**
 * Formats the agent's iptables chain as input for `iptables-legacy-restore --noflush`, and parses the chain from the
 * output of `iptables-legacy-save`. Does no I/O.
 */

import { formatPorts, getFamily, getHostPrefix, parseAddress } from '../../model/address.ts';
import type { MarkRule } from './firewall.ts';

export interface IptablesChain {
  readonly table: string;
  readonly hook: string;
  readonly name: string;
}

const MARK_CHAIN: IptablesChain = { table: 'mangle', hook: 'PREROUTING', name: 'LVS-AGENT' };

/**
 * @param saved - the output of `iptables-legacy-save -t mangle`
 * @returns undefined if there is nothing to write or remove
 */
export function buildIptablesScript(rules: readonly MarkRule[], saved: string): string | undefined {
  return buildChainScript(MARK_CHAIN, rules.map(formatIptablesRule), saved);
}

/**
 * Builds an iptables-restore script that changes a table in one atomic transaction. The script rewrites the agent's
 * chain, and adds the jump to that chain if the jump is missing. With no rules, the script removes the chain and the
 * jump.
 * @param saved - the table as `iptables-legacy-save` prints it
 * @param innerChains - the rules of further chains to which `rules` jump, by chain name
 * @returns undefined if there is nothing to write or remove
 */
export function buildChainScript(
  { table, hook, name }: IptablesChain,
  rules: readonly string[],
  saved: string,
  innerChains: Readonly<Record<string, readonly string[]>> = {},
): string | undefined {
  const chains = Object.entries({ [name]: rules, ...innerChains });
  const jump = `${hook} -j ${name}`;
  const lines = saved.split('\n');
  const hasChain = chains.some(([chain]) => lines.some((line) => line.startsWith(`:${chain} `)));
  const jumps = lines.filter((line) => line === `-A ${jump}`).length;
  if (rules.length === 0 && !hasChain) return undefined;
  const removals = rules.length === 0 ? jumps : Math.max(0, jumps - 1);
  return [
    `*${table}`,
    // With --noflush, declaring an existing chain empties it.
    ...chains.map(([chain]) => `:${chain} - [0:0]`),
    ...chains.flatMap(([chain, own]) => own.map((rule) => `-A ${chain} ${rule}`)),
    ...Array.from({ length: removals }, () => `-D ${jump}`),
    ...(rules.length > 0 && jumps === 0 ? [`-A ${jump}`] : []),
    ...(rules.length === 0 ? chains.map(([chain]) => `-X ${chain}`) : []),
    'COMMIT',
    '',
  ].join('\n');
}

/** Returns the rules of a chain in order. An undefined first item stands for a missing jump to the chain. */
export function listChainRules({ hook, name }: IptablesChain, saved: string): (string | undefined)[] {
  const lines = saved.split('\n');
  const prefix = `-A ${name} `;
  const rules = lines.filter((line) => line.startsWith(prefix)).map((line) => line.slice(prefix.length));
  return rules.length > 0 && !lines.includes(`-A ${hook} -j ${name}`) ? [undefined, ...rules] : rules;
}

/** Formats a rule in the same notation as iptables-save, so that wanted and installed rules can be compared as text. */
function formatIptablesRule(rule: MarkRule): string {
  const { address, protocol, port, mark, midstream, sourceMac, inputDevice } = rule;
  const options = [...(port === 0 ? [] : [`--dport ${formatPorts(rule, ':')}`]), ...(midstream ? [MIDSTREAM] : [])];
  const match = options.length === 0 ? '' : ` -m ${protocol} ${options.join(' ')}`;
  const device = inputDevice === undefined ? '' : ` -i ${inputDevice}`;
  const mac = sourceMac === undefined ? '' : ` -m mac --mac-source ${sourceMac}`;
  return `-d ${address}/${getHostPrefix(address)}${device} -p ${protocol}${match}${mac} -j MARK --set-xmark 0x${mark.toString(16)}/0xffffffff`;
}

/** The form in which iptables-save prints `! --syn`. */
const MIDSTREAM = '! --tcp-flags FIN,SYN,RST,ACK SYN';
/** Depending on its version, iptables-save prints a MAC address in upper case, or without the space before it. */
const SOURCE_MAC = '-m mac --mac-source ?([0-9a-fA-F:]{17})';
const RULE = new RegExp(
  String.raw`^-d ([0-9a-f.:]+)/(\d+)(?: -i (\S+))? -p (tcp|udp|sctp)(?: -m \4(?: --dport (\d+)(?::(\d+))?)?( ${MIDSTREAM})?)?(?: ${SOURCE_MAC})? -j MARK --set-xmark 0x([0-9a-f]+)/0xffffffff$`,
);

/**
 * Returns the rules of the agent's chain in order. An undefined item stands for a rule that another program added, or
 * for a missing jump to the chain.
 */
export function parseIptablesRules(saved: string): (MarkRule | undefined)[] {
  return listChainRules(MARK_CHAIN, saved).map((rule) => (rule === undefined ? undefined : parseRule(rule)));
}

function parseRule(text: string): MarkRule | undefined {
  const [, addressText = '', prefix, inputDevice, protocolText, port = '0', lastPort, flags, mac, mark = ''] =
    RULE.exec(text) ?? [];
  const address = parseAddress(addressText);
  const protocol = (['tcp', 'udp', 'sctp'] as const).find((candidate) => candidate === protocolText);
  if (address === undefined || protocol === undefined || Number(prefix) !== getHostPrefix(address)) return undefined;
  return {
    address,
    protocol,
    port: Number(port),
    ...(lastPort === undefined ? {} : { lastPort: Number(lastPort) }),
    mark: Number.parseInt(mark, 16),
    ...(flags === undefined ? {} : { midstream: true }),
    ...(mac === undefined ? {} : { sourceMac: mac.toLowerCase() }),
    ...(inputDevice === undefined ? {} : { inputDevice }),
  };
}

export function filterByFamily(rules: readonly MarkRule[], family: 4 | 6): readonly MarkRule[] {
  return rules.filter(({ address }) => getFamily(address) === family);
}
