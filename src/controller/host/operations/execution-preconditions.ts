/** Checks that a director may run the agent's programs. Each message gives the cause and the fix. */
import { type Finding, hostFinding } from '../../../model/finding.ts';
import { quote } from '../../transport/shell/quote.ts';
import { AGENT_PATHS } from '../desired/agent-units.ts';
import type { ExecutionFacts } from '../facts/execution-policy.ts';

/** The second rule is for the programs with which `lvsctl migrate` tests a host. */
const ALLOW_RULES = [`${AGENT_PATHS.root}/`, '/opt/lvsctl-check.'].map(
  (prefix) => `allow perm=any all : dir=${prefix}`,
);

/** The agent's programs start each other and load a library. They run as root, and no package has installed them. */
const ACCESSES = [
  { perm: 'execute', ftype: 'application/x-executable' },
  { perm: 'open', ftype: 'application/x-sharedlib' },
] as const;

export function findExecutionProblems({ noexecMount, fapolicyd }: ExecutionFacts = {}): Finding[] {
  const problems: Finding[] = [];
  if (noexecMount !== undefined)
    problems.push(
      hostFinding(
        'host.unsupported',
        `the agent runs from ${AGENT_PATHS.root}, but ${noexecMount} is mounted with noexec`,
        [`Remove that option in /etc/fstab, and then run:`, `mount -o remount,exec ${quote(noexecMount)}`],
      ),
    );
  const denial = fapolicyd?.trustsRelease === false ? findDenial(fapolicyd.rules) : undefined;
  if (denial !== undefined) {
    const add = fapolicyd?.hasRulesFolder
      ? `printf '%s\\n' ${ALLOW_RULES.map(quote).join(' ')} >/etc/fapolicyd/rules.d/15-lvs-agent.rules`
      : `sed -i ${ALLOW_RULES.map((rule) => `-e ${quote(`1i ${rule}`)}`).join(' ')} /etc/fapolicyd/fapolicyd.rules`;
    problems.push(
      hostFinding('host.unsupported', `fapolicyd would block the agent with the rule \`${denial}\``, [
        `Allow the agent's folder, which only root can change:`,
        `${add} && systemctl restart fapolicyd`,
      ]),
    );
  }
  return problems;
}

/** The first rule that matches an access decides (fapolicyd.rules(5)). */
function findDenial(rules: readonly string[]): string | undefined {
  const sets = new Map(rules.flatMap((line) => (line.startsWith('%') ? [line.split('=', 2) as [string, string]] : [])));
  const decisions = ACCESSES.map((access) =>
    rules.find((rule) => !rule.startsWith('%') && matches(rule, access, sets)),
  );
  return decisions.find((rule) => rule?.startsWith('deny'));
}

/** A condition on anything else, such as another program or user, is not about the agent. */
function matches(rule: string, { perm, ftype }: (typeof ACCESSES)[number], sets: ReadonlyMap<string, string>): boolean {
  const [, ...conditions] = rule.trim().split(/\s+/);
  const facts: Record<string, readonly string[]> = {
    perm: [perm, 'any'],
    ftype: [ftype, 'any'],
    uid: ['0', 'root'],
    gid: ['0', 'root'],
    trust: ['0'],
  };
  const holds = (condition: string): boolean => {
    const [key = '', text = ''] = condition.split('=');
    const values = (sets.get(text) ?? text).split(',');
    if (key === 'dir')
      return values.some((value) => value === 'untrusted' || `${AGENT_PATHS.releases}/`.startsWith(value));
    return key === ':' || key === 'all' || values.some((value) => facts[key]?.includes(value));
  };
  // A rule without `perm` is about opening.
  return conditions.every(holds) && (perm === 'open' || rule.includes('perm='));
}
