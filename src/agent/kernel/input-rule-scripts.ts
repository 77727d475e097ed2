/** Formats the rules that filter what a director itself receives. They run before IPVS. Does no I/O. */
import { formatPorts } from '../../model/address.ts';
import type { InputRule } from './firewall.ts';
import { buildChainScript, type IptablesChain } from './iptables-rules.ts';
import { buildNftTableScript } from './nftables-rules.ts';

export interface InputFilter {
  readonly table: readonly string[];
  readonly chain: IptablesChain;
}

export const PEER_FILTER = defineFilter('peers');
export const HOLD_FILTER = defineFilter('hold');

function defineFilter(name: string): InputFilter {
  const chain = { table: 'mangle', hook: 'INPUT', name: `LVS-AGENT-${name.toUpperCase()}` };
  return { table: ['inet', `lvs_agent_${name}`], chain };
}

export function buildNftInputScript({ table }: InputFilter, rules: readonly InputRule[]): string {
  return buildNftTableScript(table, { type: 'filter', hook: 'input', priority: -150 }, rules.map(formatNftRule));
}

function formatNftRule(rule: InputRule): string {
  const { family, device, source, destination, protocol, sourcePorts, port, isUnknown, verdict } = rule;
  const ip = family === 4 ? 'ip' : 'ip6';
  return [
    `meta nfproto ipv${family}`,
    device && `iifname "${device}"`,
    source && `${ip} saddr ${source}`,
    destination && `${ip} daddr ${destination}`,
    protocol && `meta l4proto ${protocol}`,
    sourcePorts && `${protocol} sport ${formatPorts(sourcePorts)}`,
    port && `${protocol} dport ${port}`,
    isUnknown && protocol === 'tcp' && 'tcp flags & (syn | ack) != syn',
    isUnknown && 'ct state new,invalid',
    verdict,
  ]
    .filter(Boolean)
    .join(' ');
}

/**
 * @param saved - the output of `iptables-legacy-save -t mangle` for the address family
 * @returns undefined if there is nothing to write or remove
 */
export function buildIptablesInputScript(
  { chain }: InputFilter,
  rules: readonly InputRule[],
  saved: string,
): string | undefined {
  return buildChainScript(chain, rules.map(formatIptablesRule), saved);
}

function formatIptablesRule(rule: InputRule): string {
  const { device, source, destination, protocol, sourcePorts, port, isUnknown, verdict } = rule;
  return [
    device && `-i ${device}`,
    source && `-s ${source}`,
    destination && `-d ${destination}`,
    protocol && `-p ${protocol}`,
    sourcePorts && `--sport ${formatPorts(sourcePorts, ':')}`,
    port && `--dport ${port}`,
    isUnknown && protocol === 'tcp' && '! --syn',
    isUnknown && '-m conntrack --ctstate NEW,INVALID',
    `-j ${verdict.toUpperCase()}`,
  ]
    .filter(Boolean)
    .join(' ');
}
