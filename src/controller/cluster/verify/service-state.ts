/** Verifies that a director has programmed its IPVS table, and that each service has a healthy realserver. Does no I/O. */
import type { Config } from '../../../model/config/config.ts';
import type { AgentState, CheckState } from '../../../model/status/agent-state.ts';
import type { VerificationFinding } from '../../../model/status/verification.ts';
import { createStateFinding } from './state-finding.ts';

/** The number of failing realservers whose cause a message quotes. */
const MAX_QUOTED_CAUSES = 3;

export function verifyServices(config: Config, director: string, state: AgentState): VerificationFinding[] {
  if (config.services.length === 0) return [];
  const { inSync, error } = state.ipvs;
  const checks = Map.groupBy(state.checks, ({ service }) => service);
  const entries = Map.groupBy(state.ipvs.services, ({ name }) => name);
  const policies = new Map(state.policies?.map((policy) => [policy.name, policy]));
  const services = config.services.flatMap(({ name }) => {
    // With `only_when_master`, a BACKUP has no table and runs no checks.
    if (state.waiting?.includes(name)) return [];
    const subject = { director, service: name };
    const inTable = entries.get(name);
    if (inTable === undefined && !policies.has(name)) {
      const message = `${director} does not run service ${name} yet`;
      return [createStateFinding('state.not_applied', subject, message, ['run lvsctl apply'])];
    }
    if (inTable === undefined) {
      const message = `service ${name} is missing from the IPVS table of ${director}`;
      return [createStateFinding('state.table_not_programmed', subject, message, [formatJournalHint(director)])];
    }
    const destinations = inTable.flatMap((entry) => entry.destinations);
    const weighted = new Set(destinations.flatMap((entry) => (entry.weight > 0 ? (entry.name ?? []) : [])));
    const own = (checks.get(name) ?? []).filter(({ realserver }) => realserver !== SORRY_SERVER);
    weighted.delete(SORRY_SERVER);
    const policy = policies.get(name);
    const fallback = policy?.failOpen ? FAIL_OPEN_NOTE : policy?.sorry === 'serves' ? SORRY_NOTE : '';
    return verifyHealth(subject, own, weighted, fallback);
  });
  if (inSync) return services;
  const message = `${director} could not program its IPVS table: ${error ?? 'the agent gives no cause'}`;
  return [
    createStateFinding('state.table_not_programmed', { director }, message, [formatJournalHint(director)]),
    ...services,
  ];
}

/** The name under which an agent reports a sorry server. No realserver can have this name. */
const SORRY_SERVER = 'sorry server';
const FAIL_OPEN_NOTE = '; traffic is still sent to them (fail_open)';
const SORRY_NOTE = '; clients get the sorry server';

/** @param weighted - the realservers to which IPVS gives new connections */
function verifyHealth(
  subject: { readonly director: string; readonly service: string },
  checks: readonly CheckState[],
  weighted: ReadonlySet<string>,
  fallback: string,
): VerificationFinding[] {
  const { director, service } = subject;
  const pending = pickOnePerRealserver(checks.filter(isPending));
  const failing = pickOnePerRealserver(checks.filter((check) => check.verdict === 'down' && !isPending(check)));
  const findings = [
    ...[...failing.values()].map((check) =>
      createStateFinding(
        'state.realserver_down',
        { ...subject, realserver: check.realserver },
        `${check.realserver} fails its check for service ${service} on ${director}: ${describeCause(check)}`,
      ),
    ),
    ...[...pending.values()]
      .filter(({ realserver }) => !failing.has(realserver))
      .map(({ realserver, check }) =>
        createStateFinding(
          'state.check_pending',
          { ...subject, realserver },
          `check ${check} of ${realserver} has no result yet on ${director}`,
        ),
      ),
  ];
  if ([...weighted].some((name) => !failing.has(name))) return findings;
  const causes = [...failing.values()].map((check) => `${check.realserver}: ${describeCause(check)}`);
  const cause =
    causes.slice(0, MAX_QUOTED_CAUSES).join('; ') ||
    (pending.size > 0 ? 'no check has passed yet' : 'all of them are drained or have weight 0');
  const message = `service ${service} has no healthy realserver on ${director} (${cause})${fallback}`;
  return [createStateFinding('state.no_healthy_realserver', subject, message), ...findings];
}

/**
 * Whether the verdict is not yet a result of this check. After a change of the configuration or a restart, a check
 * starts with the verdict that its realserver had before. It has a latency once it has passed, and an error once it has
 * failed.
 */
function isPending({ verdict, latencyMs, lastError }: CheckState): boolean {
  return verdict === 'down' ? lastError === null : verdict === 'unknown' || latencyMs === null;
}

function pickOnePerRealserver(checks: readonly CheckState[]): Map<string, CheckState> {
  return new Map(checks.map((check) => [check.realserver, check]));
}

/** The error of a probe names its target. */
function describeCause({ lastError, check }: CheckState): string {
  return lastError ?? check;
}

function formatJournalHint(director: string): string {
  return `on ${director}: journalctl -u lvs-agent`;
}
