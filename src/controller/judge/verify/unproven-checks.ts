/**
 * Finds the changed health checks that cannot be verified, because the realservers failed before the change too. A wrong
 * check would keep the service down after they have recovered. Does no I/O.
 */

import { toCanonicalJson } from '../../../model/config/canonical-json.ts';
import { findPreviousService } from '../../../model/config/find-service.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { formatDestinationLabel, getDestinationLabel } from '../../../model/destination-label.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import type { AgentState, CheckState } from '../../../model/status/agent-state.ts';
import { findReadState } from '../../../model/status/director-view.ts';
import { findShareGroup } from '../../../model/status/share-notes.ts';
import type { Baseline, UpdatedDirector } from './regressions.ts';
import { listServiceChecks } from './service-lookup.ts';

/** A replica never passes the role check, so each kind needs its own proof. */
const KINDS = [
  { isRole: false, noun: 'check', condition: 'works' },
  { isRole: true, noun: 'role check', condition: 'has the role' },
] as const;

export function findUnprovenChecks(baseline: Baseline, update: UpdatedDirector): Finding[] {
  const { director, views, unchanged } = update;
  const state = findReadState(views, director);
  if (state === null) return [];
  const before = selectDirectorConfig(baseline.config, director);
  const earlierStates = baseline.directors.flatMap((name) =>
    [baseline.views, unchanged.includes(name) ? views : []].flatMap((all) => findReadState(all, name) ?? []),
  );
  return selectDirectorConfig(update.config, director).services.flatMap((service) =>
    KINDS.flatMap(({ isRole, noun, condition }) => {
      const failure = findCommonFailure(listMemberChecks(state, service), isRole);
      const previous = failure && findPreviousService(before, service);
      if (failure === undefined || previous === undefined || !changesRequests(previous, service, isRole)) return [];
      // If the previous checks have never passed either, the change may be their repair.
      if (!earlierStates.some((earlier) => listMemberChecks(earlier, previous).some(haveWorked))) return [];
      const { realserver, lastError } = failure;
      const message = `no realserver of service ${service.name} passes its changed ${noun} on ${director} (${realserver}: ${lastError})`;
      const hint = `correct the ${noun}, or apply again when a realserver ${condition}`;
      return createFinding('state.check_unproven', { director, service: service.name, realserver }, message, [hint]);
    }),
  );
}

/** Lists the checks of each realserver that normally serves. */
function listMemberChecks(state: AgentState, service: ServiceConfig): CheckState[][] {
  const checks = Map.groupBy(listServiceChecks(state, service.name), formatDestinationLabel);
  return service.realservers
    .filter(
      ({ name, standby, weight }) => !standby && weight > 0 && findShareGroup(state, service.name, name)?.percent !== 0,
    )
    .map((own) => checks.get(getDestinationLabel(service, own)) ?? []);
}

/** Returns one of the failures if each realserver has a check of this kind that has only ever failed. */
function findCommonFailure(members: readonly CheckState[][], isRole: boolean): CheckState | undefined {
  const failures = members.map((checks) =>
    checks.find(
      ({ role = false, latencyMs, lastError }) => role === isRole && latencyMs === null && lastError !== null,
    ),
  );
  return failures.includes(undefined) ? undefined : failures[0];
}

/** A check keeps the latency of its last success when it fails. */
function haveWorked(checks: readonly CheckState[]): boolean {
  return checks.length > 0 && checks.every(({ latencyMs }) => latencyMs !== null);
}

/** Whether a check of this kind is new, or has changed in more than its timing. */
function changesRequests(previous: ServiceConfig, service: ServiceConfig, isRole: boolean): boolean {
  const listRequests = ({ realservers }: ServiceConfig): string[] =>
    realservers
      .flatMap(({ checks }) => checks.filter(({ role = false }) => role === isRole))
      .map(({ timing: _timing, ...request }) => toCanonicalJson(request));
  const known = new Set(listRequests(previous));
  return listRequests(service).some((request) => !known.has(request));
}
