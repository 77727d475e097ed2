/** Gives each cause one finding for the operator to read. JSON output keeps all of them. Does no I/O. */

import { type Finding, hasCode } from '../../../model/finding.ts';
import { type FindingCode, SEVERITIES } from '../../../model/finding-table.ts';
import { abbreviateNames } from '../../../model/repeated-lines.ts';

export interface MergedFinding extends Finding {
  /** The findings that say the same about other directors and services, and this one. */
  readonly all: readonly Finding[];
  readonly directors: readonly string[];
  readonly services: readonly string[];
}

type Key = (finding: Finding) => string;
const host: Key = ({ director, realserver }) => `${director ?? realserver}`;
const peer: Key = (finding) => `${finding.peer}`;
const link: Key = (finding) => `${finding.director} ${finding.peer}`;
const service: Key = (finding) => `${finding.director} ${finding.service}`;
const path: Key = (finding) => `${service(finding)} ${finding.realserver}`;
const SILENCE = ['state.peer_not_heard', 'agent.peer_silent'] as const;

/** A cause hides the consequences that have its key. A second key is that of the consequences. */
// biome-ignore format: one row for each cause
const CONSEQUENCES: readonly (readonly [cause: FindingCode, hides: readonly FindingCode[], Key, Key?])[] = [
  ['state.realserver_down', ['path.realserver_unhealthy', 'path.not_listening', 'path.probe_failed'], path],
  ['state.realserver_down', ['host.unreadable'], ({ realserver }) => `${realserver}`],
  ['host.sysctl_drifted', ['host.sysctl_stops_traffic', 'agent.sysctl_drifted'], host],
  ['host.sysctl_stops_traffic', ['path.answer_dropped'], service],
  ['state.no_healthy_realserver', ['agent.quorum_lost'], service],
  ['host.address_missing', [...SILENCE, 'state.fault', 'host.vrrp_fault', 'state.sync_off', 'agent.table_error'], host],
  ['host.address_missing', SILENCE, host, peer],
  ['host.firewall_blocks', ['path.handshakes_failed', 'path.handshakes_stalled'], service],
  ['path.traffic_captured', ['host.traffic_captured'], service],
  ['state.peer_not_heard', ['agent.peer_silent'], link],
  ['state.agent_unreadable', ['agent.peer_silent'], host, peer],
  ['state.table_not_programmed', ['agent.table_error'], host],
  ['state.block_rules_failed', ['agent.rules_failed'], host],
  ['state.vrrp_not_running', ['agent.vrrp_down'], host],
  ['state.address_conflict', ['agent.address_in_use'], host],
  ['state.route_missing', ['agent.route_missing'], host],
  ['state.fault', ['host.vrrp_fault'], host],
];

export function mergeFindings(findings: readonly Finding[]): MergedFinding[] {
  const counts = new Map<string, number>();
  const toKey = (finding: Finding): string => {
    const { code, realserver, message } = finding;
    if (code.startsWith('host.') || (finding.service ?? realserver) === null) return message;
    if (realserver !== null && finding.cause !== undefined) return finding.cause;
    if (realserver !== null) return `${code} ${code === 'state.realserver_down' ? '' : finding.service} ${realserver}`;
    // One director can have several findings with one code about a service.
    const own = `${code} ${service(finding)}`;
    return `${code} ${finding.service} ${counts.set(own, (counts.get(own) ?? 0) + 1).get(own)}`;
  };
  return [...Map.groupBy(hideConsequences(findings), toKey).values()].map((group) => {
    const worst = group.reduce((best, next) => (isWorse(next, best) ? next : best));
    const all = [...new Set([worst, ...group])];
    const list = (field: 'director' | 'service'): string[] => [...new Set(all.flatMap((own) => own[field] ?? []))];
    return { ...worst, all, directors: list('director'), services: list('service') };
  });
}

function isWorse(a: Finding, b: Finding): boolean {
  return SEVERITIES.indexOf(a.severity) < SEVERITIES.indexOf(b.severity);
}

function absorb(cause: Finding, other: Finding): void {
  if (isWorse(other, cause)) cause.severity = other.severity;
  if (cause.hints.length === 0) cause.hints = other.hints;
  // These say more than the failed check does.
  if (hasCode(other, 'path.not_listening', 'host.unreadable'))
    [cause.message, cause.hints] = [`${cause.message}; ${other.message}`, other.hints];
}

function hideConsequences(findings: readonly Finding[]): Finding[] {
  const copies = findings.map((finding) => ({ ...finding }));
  const byCode = Map.groupBy(copies, ({ code }) => code);
  const hidden = new Set<Finding>();
  for (const [code, hides, toKey, toOtherKey = toKey] of CONSEQUENCES) {
    const causes = new Map(byCode.get(code)?.map((cause) => [toKey(cause), cause]));
    for (const other of hides.flatMap((own) => byCode.get(own) ?? [])) {
      const cause = causes.get(toOtherKey(other));
      if (cause === undefined) continue;
      hidden.add(other);
      absorb(cause, other);
    }
  }
  return copies.filter((finding) => !hidden.has(finding));
}

/** Adds the directors and services that the message does not cover. */
export function formatMerged({ message, all, directors, services }: MergedFinding): string {
  if (all.every((own) => own.message === message)) return message;
  const others = [
    ...(directors.length > 1 ? [`on ${abbreviateNames(directors.slice(1))}`] : []),
    ...(services.length > 1 ? [`for service ${abbreviateNames(services.slice(1))}`] : []),
  ];
  return others.length === 0 ? message : `${message} (also ${others.join(', and ')})`;
}
