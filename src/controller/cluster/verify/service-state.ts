/** Verifies that a director has programmed its IPVS table, and that each service has a healthy realserver. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { formatDestinationLabel, getDestinationLabel } from '../../../model/destination-label.ts';
import type { AgentState, CheckState, PolicyState, ServiceState } from '../../../model/status/agent-state.ts';
import type { VerificationFinding } from '../../../model/status/verification.ts';
import { createStateFinding } from './state-finding.ts';

/** The number of failing realservers whose cause a message quotes. */
const MAX_QUOTED_CAUSES = 3;

export function verifyServices(config: Config, director: string, state: AgentState): VerificationFinding[] {
  const checks = Map.groupBy(state.checks, ({ service }) => service);
  const entries = Map.groupBy(state.ipvs.services, ({ name }) => name);
  const policies = new Map(state.policies?.map((policy) => [policy.name, policy]));
  // With `only_when_master`, a BACKUP has no table and runs no checks.
  const active = config.services.filter(({ name }) => !state.waiting?.includes(name));
  const services = active.flatMap((service) =>
    verifyService(director, service, {
      entries: entries.get(service.name) ?? [],
      checks: checks.get(service.name) ?? [],
      policy: policies.get(service.name),
    }),
  );
  const listed = new Set(config.services.map(({ name }) => name));
  const unlisted = state.checks.filter((check) => !listed.has(check.service) && isFailing(check));
  const hasTable = listed.size > 0 || state.ipvs.error !== null;
  return [
    ...(hasTable ? verifyTable(director, state) : []),
    ...services,
    ...unlisted.map((check) => describeFailingCheck(director, check)),
  ];
}

export function verifyTable(director: string, { ipvs: { inSync, error } }: AgentState): VerificationFinding[] {
  const message = `${director} could not program its IPVS table: ${error ?? 'the agent gives no cause'}`;
  return inSync
    ? []
    : [createStateFinding('state.table_not_programmed', { director }, message, [formatJournalHint(director)])];
}

/** The name under which an agent reports a sorry server. No realserver can have this name. */
const SORRY_SERVER = 'sorry server';
const FAIL_OPEN_NOTE = '; traffic is still sent to them (fail_open)';
const SORRY_NOTE = '; clients get the sorry server';

/** What an agent reports about one service. */
interface ServiceReport {
  readonly entries: readonly ServiceState[];
  readonly checks: readonly CheckState[];
  readonly policy: PolicyState | undefined;
}

function verifyService(
  director: string,
  { name, realservers }: ServiceConfig,
  { entries, checks, policy }: ServiceReport,
): VerificationFinding[] {
  const subject = { director, service: name };
  if (entries.length === 0 && policy === undefined)
    return [
      createStateFinding('state.not_applied', subject, `${director} does not run service ${name} yet`, [
        'run lvsctl apply',
      ]),
    ];
  if (entries.length === 0) {
    const message = `service ${name} is missing from the IPVS table of ${director}`;
    return [createStateFinding('state.table_not_programmed', subject, message, [formatJournalHint(director)])];
  }
  const destinations = entries.flatMap((entry) => entry.destinations);
  const weighted = new Set(
    destinations.flatMap(({ name, port, weight }) =>
      weight > 0 && name !== null ? getDestinationLabel({ realservers }, { name, port }) : [],
    ),
  );
  weighted.delete(SORRY_SERVER);
  if (weighted.size === 0 && realservers.every(({ weight }) => weight === 0)) {
    const message = `the topology gives no realserver of service ${name} a weight, so ${director} sends them no clients`;
    return [createStateFinding('state.service_disabled', subject, message)];
  }
  const fallback = policy?.failOpen ? FAIL_OPEN_NOTE : policy?.sorry === 'serves' ? SORRY_NOTE : '';
  return verifyHealth(
    subject,
    checks.filter(({ realserver }) => realserver !== SORRY_SERVER),
    weighted,
    fallback,
  );
}

/** @param weighted - the realservers to which IPVS gives new connections */
function verifyHealth(
  subject: { readonly director: string; readonly service: string },
  checks: readonly CheckState[],
  weighted: ReadonlySet<string>,
  fallback: string,
): VerificationFinding[] {
  const { director, service } = subject;
  const failing = pickOnePerRealserver(checks.filter(isFailing));
  const isServed = [...weighted].some((name) => !failing.has(name));
  // A check that has passed but has not yet reached `rise` is pending only if nothing else serves the service.
  const pending = pickOnePerRealserver(
    checks.filter((check) => isPending(check) && (!isServed || check.latencyMs === null)),
  );
  const findings = [
    ...[...failing.values()].map((check) => describeFailingCheck(director, check)),
    ...[...pending.values()]
      .filter((check) => !failing.has(formatDestinationLabel(check)))
      .map(({ realserver, check }) =>
        createStateFinding(
          'state.check_pending',
          { ...subject, realserver },
          `check ${check} of ${realserver} has no result yet on ${director}`,
        ),
      ),
  ];
  if (isServed) return findings;
  const causes = [...failing.values()].map((check) => `${check.realserver}: ${describeCause(check)}`);
  const cause =
    causes.slice(0, MAX_QUOTED_CAUSES).join('; ') ||
    (pending.size > 0 ? 'no check has passed yet' : 'all of them have weight 0, because of a drain or a lost quorum');
  const message = `service ${service} has no healthy realserver on ${director} (${cause})${fallback}`;
  return [createStateFinding('state.no_healthy_realserver', subject, message), ...findings];
}

/** Whether a check that has inherited the verdict `down` passes, but has not yet reached `rise`. */
export function isComingUp({ verdict, latencyMs, lastError }: CheckState): boolean {
  return verdict === 'down' && lastError === null && latencyMs !== null;
}

export function describeCheckComingUp(
  director: string,
  { service, realserver, check }: CheckState,
): VerificationFinding {
  const message = `check ${check} of ${realserver} has not yet passed often enough on ${director}`;
  return createStateFinding('state.check_pending', { director, service, realserver }, message);
}

function isFailing({ verdict, lastError }: CheckState): boolean {
  return verdict === 'down' && lastError !== null;
}

function describeFailingCheck(director: string, check: CheckState): VerificationFinding {
  const { service, realserver } = check;
  const message = `${formatDestinationLabel(check)} fails its check for service ${service} on ${director}: ${describeCause(check)}`;
  return createStateFinding('state.realserver_down', { director, service, realserver }, message);
}

/**
 * Whether the verdict is not yet a result of this check. After a change of the configuration or a restart, a check
 * starts with the verdict that its realserver had before. It has a latency once it has passed, and an error once it has
 * failed.
 */
function isPending({ verdict, ranAt, latencyMs, lastError }: CheckState): boolean {
  if (ranAt === null) return true;
  return verdict === 'down' ? lastError === null : verdict !== 'up' || latencyMs === null;
}

function pickOnePerRealserver(checks: readonly CheckState[]): Map<string, CheckState> {
  return new Map(checks.map((check) => [formatDestinationLabel(check), check]));
}

/** Returns the last error of a check, which already names the probed target, or else the name of the check. */
function describeCause({ lastError, check }: CheckState): string {
  return lastError ?? check;
}

function formatJournalHint(director: string): string {
  return `on ${director}: journalctl -u lvs-agent`;
}
