/** Verifies that a director has programmed its IPVS table, and that each service has a healthy realserver. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { listRoleAndStandbyKeys } from '../../../model/config/roles-and-standbys.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { formatDestinationLabel, getDestinationLabel, SORRY_SERVER_NAME } from '../../../model/destination-label.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import type { AgentState, CheckState, PolicyState, ServiceState } from '../../../model/status/agent-state.ts';
import { hasCapability } from '../../../model/status/capabilities.ts';
import { describeShares } from '../../../model/status/share-notes.ts';
import type { ShareState } from '../../../model/status/shares.ts';

/** The number of failing realservers whose cause a message quotes. */
const MAX_QUOTED_CAUSES = 3;

export function verifyServices(config: Config, director: string, state: AgentState): Finding[] {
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
    ...config.services.flatMap((service) => verifyKeys(director, service, state)),
    ...services,
    ...(state.shares ?? []).flatMap(verifyShares),
    ...unlisted.map((check) => describeFailingCheck(director, check)),
  ];
}

export function verifyTable(director: string, { ipvs: { inSync, error } }: AgentState): Finding[] {
  const message = `${director} could not program its IPVS table: ${error ?? 'the agent gives no cause'}`;
  return inSync
    ? []
    : [createFinding('state.table_not_programmed', { director }, message, [formatJournalHint(director)])];
}

/** A shift outlasts `apply`, so an edit of `shares` would seem to have no effect. */
function verifyShares(shares: ShareState): Finding[] {
  const shifted = shares.groups.find(({ percent, configured }) => percent !== configured);
  if (shifted === undefined) return [];
  const hint = `to use the shares of the topology, run lvsctl weight ${shifted.name} --reset --service ${shares.service}`;
  return [createFinding('state.shares_shifted', { service: shares.service }, describeShares(shares), [hint])];
}

/** An older agent treats a standby as a normal realserver, and a role check as an ordinary one, and uses all writers and groups. */
function verifyKeys(director: string, service: ServiceConfig, state: AgentState): Finding[] {
  const keys = [
    ...(hasCapability(state, 'roles_and_standbys') ? [] : listRoleAndStandbyKeys(service)),
    ...(service.oneWriter && !hasCapability(state, 'one_writer') ? ['one_writer: true'] : []),
    ...(service.shares && !hasCapability(state, 'shares') ? ['shares'] : []),
  ];
  if (keys.length === 0) return [];
  const message = `lvs-agent ${state.version} on ${director} does not know \`${keys.join('` and `')}\` of service ${service.name}`;
  const hints = ['run lvsctl apply, which upgrades the agent'];
  return [createFinding('state.keys_unsupported', { director, service: service.name }, message, hints)];
}

const FAIL_OPEN_NOTE = '; traffic is still sent to them (fail_open)';
const SORRY_NOTE = '; clients get the sorry server';

interface ServiceReport {
  readonly entries: readonly ServiceState[];
  readonly checks: readonly CheckState[];
  readonly policy: PolicyState | undefined;
}

function verifyService(
  director: string,
  { name, realservers }: ServiceConfig,
  { entries, checks, policy }: ServiceReport,
): Finding[] {
  const subject = { director, service: name };
  if (entries.length === 0 && policy === undefined)
    return [
      createFinding('state.not_applied', subject, `${director} does not run service ${name} yet`, ['run lvsctl apply']),
    ];
  if (entries.length === 0) {
    const message = `service ${name} is missing from the IPVS table of ${director}`;
    return [createFinding('state.table_not_programmed', subject, message, [formatJournalHint(director)])];
  }
  const destinations = entries.flatMap((entry) => entry.destinations);
  const weighted = new Set(
    destinations.flatMap(({ name, port, weight }) =>
      weight > 0 && name !== null ? getDestinationLabel({ realservers }, { name, port }) : [],
    ),
  );
  weighted.delete(SORRY_SERVER_NAME);
  if (weighted.size === 0 && realservers.every(({ weight }) => weight === 0)) {
    const message = `the topology gives no realserver of service ${name} a weight, so ${director} sends them no clients`;
    return [createFinding('state.service_disabled', subject, message)];
  }
  const fallback = policy?.failOpen ? FAIL_OPEN_NOTE : policy?.sorry === 'serves' ? SORRY_NOTE : '';
  return verifyHealth(
    subject,
    checks.filter(({ realserver }) => realserver !== SORRY_SERVER_NAME),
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
): Finding[] {
  const { director, service } = subject;
  const failing = pickOnePerRealserver(checks.filter(isFailing));
  const withoutRole = pickOnePerRealserver(checks.filter(({ verdict }) => verdict === 'no-role'));
  const away = pickOnePerRealserver(checks.filter(({ verdict }) => verdict === 'away'));
  const isServed = [...weighted].some((name) => [failing, withoutRole, away].every((own) => !own.has(name)));
  // A check that has passed but has not yet reached `rise` is pending only if nothing else serves the service.
  const pending = pickOnePerRealserver(
    checks.filter((check) => isPending(check) && (!isServed || check.latencyMs === null)),
  );
  const roleHints = createRoleHints(checks);
  const findings = [
    ...[...failing.values()].map((check) => describeFailingCheck(director, check, roleHints(check))),
    ...[...pending.values()]
      .filter((check) => !failing.has(formatDestinationLabel(check)))
      .map(({ realserver, check }) =>
        createFinding(
          'state.check_pending',
          { ...subject, realserver },
          `check ${check} of ${realserver} has no result yet on ${director}`,
        ),
      ),
  ];
  if (isServed) return findings;
  const causes = [...new Map([...withoutRole, ...away, ...failing]).values()].map(
    (check) => `${check.realserver}${check.role ? ' does not have the role' : ''}: ${describeCause(check)}`,
  );
  const cause =
    causes.slice(0, MAX_QUOTED_CAUSES).join('; ') ||
    (pending.size > 0 ? 'no check has passed yet' : 'all of them have weight 0, because of a drain or a lost quorum');
  const message = `service ${service} has no healthy realserver on ${director} (${cause})${fallback}`;
  return [createFinding('state.no_healthy_realserver', subject, message), ...findings];
}

/** Returns a function that suggests `role: true` for a check that fails on all realservers but one. */
function createRoleHints(checks: readonly CheckState[]): (check: CheckState) => string[] {
  const members = checks.some(isFailing) ? [...Map.groupBy(checks, formatDestinationLabel).values()] : [];
  // The checks of a service come first in each realserver's list.
  const columns = (members[0] ?? []).map((_check, index) => members.flatMap((own) => own[index] ?? []));
  const likeRoles = columns.filter((all) => all.filter(isFailing).length === members.length - 1);
  return (check) => {
    const holder = likeRoles.find((all) => all.includes(check))?.find(({ verdict }) => verdict === 'up');
    if (holder === undefined || holder.role) return [];
    return [
      `only ${holder.realserver} passes this check; if it asks for a role, such as database primary, add \`role: true\` to it`,
      `lvsctl events --realserver ${check.realserver}`,
    ];
  };
}

/** Whether a check that has inherited the verdict `down` passes, but has not yet reached `rise`. */
export function isComingUp({ verdict, latencyMs, lastError }: CheckState): boolean {
  return verdict === 'down' && lastError === null && latencyMs !== null;
}

/**
 * Lists the checks that the verdict about a change must wait for. The findings of a realserver that fails one check say
 * nothing about its other checks, which may have changed.
 */
export function listUnsettledChecks(director: string, { checks }: AgentState): Finding[] {
  return checks
    .filter((own) => own.ranAt === null || isComingUp(own))
    .map(({ service, realserver, check, ranAt }) => {
      const message = `check ${check} of ${realserver} has ${ranAt === null ? 'no result yet' : 'not yet passed often enough'} on ${director}`;
      return createFinding('state.check_pending', { director, service, realserver }, message);
    });
}

function isFailing({ verdict, lastError }: CheckState): boolean {
  return verdict === 'down' && lastError !== null;
}

function describeFailingCheck(director: string, check: CheckState, hints: readonly string[] = []): Finding {
  const { service, realserver } = check;
  const message = `${formatDestinationLabel(check)} fails its check for service ${service} on ${director}: ${describeCause(check)}`;
  return createFinding(
    'state.realserver_down',
    { director, service, realserver, evidence: describeCause(check) },
    message,
    hints,
  );
}

/**
 * Whether the verdict is not yet a result of this check. After a change of the configuration or a restart, a check
 * starts with the verdict that its realserver had before. It has a latency once it has passed, and an error once it has
 * failed.
 */
function isPending({ verdict, ranAt, latencyMs, lastError }: CheckState): boolean {
  if (verdict === 'away') return false;
  if (ranAt === null) return true;
  return verdict === 'down' || verdict === 'no-role' ? lastError === null : verdict !== 'up' || latencyMs === null;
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
