/** Builds the firewall-cmd(1) commands that add and remove rules. Each rule is both permanent and active at once. */

import type { FirewallAcceptRule } from '../../../../model/firewall/accept-chains.ts';
import { FIREWALLD_PENDING_FILE } from '../../../../model/firewall-constants.ts';
import type { Command } from '../../../transport/shell/command.ts';
import { FIREWALLD_PROGRAM } from '../../desired/firewall-script.ts';
import { FIREWALLD_POLICY } from './firewalld-rules.ts';

/** Exit codes of firewall-cmd (firewall/errors.py) and of the shell. */
const EXIT = { nameConflict: 26, invalidZone: 112, invalidPolicy: 140, notInstalled: 127 } as const;

/**
 * Returns the commands that add rules. lvsctl reads only the active rules, so a file tells the next run to repeat the
 * commands if they were interrupted.
 * @param recording - the commands that record the rules on the host, unless they are already recorded
 */
export function buildAddCommands(
  rules: readonly FirewallAcceptRule[],
  hasPolicy: boolean,
  recording: readonly Command[] = [],
): Command[] {
  if (rules.length === 0) return [];
  return [
    { kind: 'write', path: FIREWALLD_PENDING_FILE, content: '', mode: 0o600 },
    ...recording,
    ...listAdditions(rules, hasPolicy).flat(),
    { kind: 'remove', path: FIREWALLD_PENDING_FILE },
  ];
}

/**
 * Returns groups of commands, each of which must stop at its first failure. A rule becomes permanent only after it has
 * loaded, because firewalld starts without the host's zones if a permanent rule fails.
 * @param hasPolicy - whether lvsctl's firewalld policy is active. firewalld activates a new policy only on a reload.
 */
export function listAdditions(rules: readonly FirewallAcceptRule[], hasPolicy: boolean): Command[][] {
  const policy = [
    [toCommand([FIREWALLD_PROGRAM, '--permanent', `--new-policy=${FIREWALLD_POLICY}`], [0, EXIT.nameConflict])],
    ...['ingress', 'egress'].map((side) => [toPermanent([`--policy=${FIREWALLD_POLICY}`, `--add-${side}-zone=ANY`])]),
    [toRuntime(['--reload'])],
  ];
  return [
    ...(needsReload(rules, hasPolicy) ? policy : []),
    ...listArguments(rules, 'add').map((list) => [toRuntime(list), toPermanent(list)]),
  ];
}

export function needsReload(rules: readonly FirewallAcceptRule[], hasPolicy: boolean): boolean {
  return !hasPolicy && rules.some(isInPolicy);
}

/**
 * Returns the commands that remove rules. lvsctl's firewalld policy is deleted together with its last rule, but stays
 * active and empty until firewalld is reloaded.
 * @param kept - the rules that are not removed
 */
export function buildRemoveCommands(
  rules: readonly FirewallAcceptRule[],
  kept: readonly FirewallAcceptRule[],
  isRunning: boolean,
): Command[] {
  const lists = listArguments(rules, 'remove');
  const deletion = rules.some(isInPolicy) && !kept.some(isInPolicy) ? [[`--delete-policy=${FIREWALLD_POLICY}`]] : [];
  const permanent = isRunning ? [FIREWALLD_PROGRAM, '--permanent'] : ['firewall-offline-cmd'];
  const calls = [
    ...(isRunning ? lists.map((list) => [FIREWALLD_PROGRAM, ...list]) : []),
    ...[...lists, ...deletion].map((list) => [...permanent, ...list]),
  ];
  const allowed = [0, EXIT.invalidZone, EXIT.invalidPolicy, EXIT.notInstalled];
  return [...calls.map((argv) => toCommand(argv, allowed)), ...(deletion.length > 0 ? [REMOVE_POLICY_BACKUP] : [])];
}

/** firewalld deletes a policy by renaming its file. */
const REMOVE_POLICY_BACKUP: Command = { kind: 'remove', path: `/etc/firewalld/policies/${FIREWALLD_POLICY}.xml.old` };

function isInPolicy({ table }: FirewallAcceptRule): boolean {
  return table === 'policy';
}

/** One call takes all rich rules of a zone or policy, but only one direct rule. */
function listArguments(rules: readonly FirewallAcceptRule[], verb: 'add' | 'remove'): string[][] {
  const [direct, rich] = [
    rules.filter(({ table }) => table === 'direct'),
    rules.filter(({ table }) => table !== 'direct'),
  ];
  return [
    ...[...Map.groupBy(rich, ({ table, base }) => `--${table}=${base}`)].map(([place, own]) => [
      place,
      ...own.flatMap(({ rule }) => [`--${verb}-rich-rule`, rule]),
    ]),
    ...direct.map(({ base, rule }) => [
      '--direct',
      `--${verb}-rule`,
      base,
      'raw',
      'PREROUTING',
      '0',
      ...rule.split(' '),
    ]),
  ];
}

function toPermanent(list: readonly string[]): Command {
  return toCommand([FIREWALLD_PROGRAM, '--permanent', ...list]);
}

function toRuntime(list: readonly string[]): Command {
  return toCommand([FIREWALLD_PROGRAM, ...list]);
}

/** Each call starts Python, and each listener needs its own call. Many listeners would exceed a fixed time limit. */
const CALL_TIME_MS = 15_000;

function toCommand(argv: readonly string[], ok: readonly number[] = [0]): Command {
  return { kind: 'run', argv, ok, extraTimeMs: CALL_TIME_MS };
}
