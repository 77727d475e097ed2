/**
 * Finds the faults that a new configuration has caused on a director, as opposed to those that were there before. Does
 * no I/O.
 */

import type { Config } from '../../../model/config/config.ts';
import { findPreviousService, indexServices } from '../../../model/config/find-service.ts';
import { checksEveryListener } from '../../../model/config/listener-checks.ts';
import { findOtherGroupMembers } from '../../../model/config/sync-group.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { createFinding, type Finding, hasCode } from '../../../model/finding.ts';
import { memoize } from '../../../model/memoize.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { findReadState, isRead } from '../../../model/status/director-view.ts';
import { findStandbys, isListed } from '../../../model/status/roles-and-standbys.ts';
import { isComingUp } from './service-state.ts';
import type { Verification } from './state-verification.ts';
import { showsMissingApplication } from './verdict.ts';

/** The verification before a change. */
export interface Baseline extends Verification {
  /** The configuration that served the clients. */
  readonly config: Config;
  /**
   * The directors that ran this configuration. The faults of any other director prove nothing, because they may come
   * from an apply that was interrupted before it could restore that director.
   */
  readonly directors: readonly string[];
}

export interface UpdatedDirector {
  readonly director: string;
  /** The new configuration. */
  readonly config: Config;
  /** The directors that still run the previous configuration. A fault that they all have too has another cause. */
  readonly unchanged: readonly string[];
  /** The state of all directors after the update. */
  readonly views: Verification['views'];
  /** The instances that are not expected to hear their MASTER yet. */
  readonly heldInstances: readonly string[];
}

/** @param findings - all findings after the update of the director */
export function findRegressions(baseline: Baseline, update: UpdatedDirector, findings: readonly Finding[]): Finding[] {
  const faults = new Set(findings.map((finding) => toFaultKey(finding.director, finding)));
  const isUnrelated = (finding: Finding): boolean =>
    isSharedByUnchanged(update, finding.service, (director) => faults.has(toFaultKey(director, finding)));
  return findings.filter((finding) => {
    if (finding.director !== null && finding.director !== update.director) return false;
    if (finding.severity !== 'failure' && !hasCode(finding, 'state.realserver_down')) return false;
    // A new announcement may belong to directors that have not been updated yet.
    if (hasCode(finding, 'state.not_announced') && update.unchanged.length > 0) return false;
    // Peer sync may need both directors to be updated, for example for a new address.
    if (hasCode(finding, 'state.peer_not_heard') || isUnrelated(finding)) return false;
    return finding.service === null
      ? isNewDirectorFault(baseline, update, finding)
      : isNewServiceFault(baseline, update, finding);
  });
}

/**
 * Finds the services whose traffic the change has sent to the standbys, because no other realserver has the role. A
 * denied role is no fault, so the verification has no finding for it.
 */
export function findLostRoles(baseline: Baseline, update: UpdatedDirector): Finding[] {
  const { director, config, views } = update;
  const state = findReadState(views, director);
  const usesStandbys = (own: AgentState | null, service: string): boolean =>
    own !== null && findStandbys(own, service)?.since != null;
  return config.services.flatMap((service) => {
    const previous = service.failBack && findPreviousService(baseline.config, service);
    if (previous === undefined || state === null || !usesStandbys(state, service.name)) return [];
    const isUsing = (all: Verification['views']) => (name: string) =>
      usesStandbys(findReadState(all, name), previous.name);
    const isUnrelated =
      findReferenceDirectors(baseline, director, previous.name).some(isUsing(baseline.views)) ||
      isSharedByUnchanged(update, previous.name, isUsing(views));
    const denied = state.checks.find(
      ({ service: name, verdict, realserver }) =>
        name === service.name && verdict === 'no-role' && !isListed(findStandbys(state, name)?.realservers, realserver),
    );
    if (denied === undefined || isUnrelated) return [];
    const { realserver, lastError, check } = denied;
    const message = `service ${service.name} uses its standbys on ${director}, because ${realserver} does not have the role: ${lastError ?? check}`;
    return createFinding('state.role_lost', { director, service: service.name, realserver }, message);
  });
}

/** One director that is well with the previous configuration shows that the fault may come from the change. */
function isSharedByUnchanged(
  { unchanged, views }: UpdatedDirector,
  service: string | null,
  hasFault: (director: string) => boolean,
): boolean {
  if (service === null || !unchanged.some(hasFault)) return false;
  return unchanged.every((director) => {
    const state = findReadState(views, director);
    return hasFault(director) || state === null || !listChecked(state).has(service);
  });
}

const listChecked = memoize(({ checks }: AgentState) => new Set(checks.map(({ service }) => service)));

function toFaultKey(director: string | null, { code, service, realserver }: Finding): string {
  return JSON.stringify([director, code, service, realserver]);
}

function isNewDirectorFault(baseline: Baseline, update: UpdatedDirector, finding: Finding): boolean {
  const { director, config, heldInstances } = update;
  const responding = baseline.views.filter(isRead).map((view) => view.director);
  const isAboutHearing = hasCode(finding, 'state.master_not_heard', 'state.no_master', 'state.multiple_masters');
  if (isAboutHearing && heldInstances.includes(finding.instance ?? '')) return false;
  if (hasCode(finding, 'state.no_master') && awaitsGroupMaster(baseline, update, finding.instance)) return false;
  // Nothing is known about the trackers and links of a director whose agent did not run.
  if (!responding.includes(director) && !hasCode(finding, 'state.address_conflict')) return false;
  const instance = finding.instance === null ? null : findPreviousInstance(baseline.config, config, finding.instance);
  const references = baseline.directors.includes(director) ? [director] : baseline.directors;
  const wasUniform = responding.every((name) => baseline.directors.includes(name));
  return !baseline.findings.some(
    (before) =>
      before.code === finding.code &&
      before.instance === instance &&
      (before.director === null ? wasUniform : references.includes(before.director)),
  );
}

/** Whether the instance is a new member of a sync group whose MASTER may not have been updated yet. */
function awaitsGroupMaster(
  { config: before }: Baseline,
  { config, unchanged }: UpdatedDirector,
  name: string | null,
): boolean {
  const instance = config.instances.find((candidate) => candidate.name === name);
  if (instance === undefined || unchanged.length === 0 || findOtherGroupMembers(config, instance).length === 0)
    return false;
  const running = new Set(before.instances.flatMap(({ vips }) => vips.map(({ address }) => address)));
  return instance.vips.every(({ address }) => !running.has(address));
}

const groupByService = memoize((findings: readonly Finding[]) => Map.groupBy(findings, ({ service }) => service));

function isNewServiceFault(baseline: Baseline, update: UpdatedDirector, finding: Finding): boolean {
  const service = indexServices(update.config.services).get(finding.service ?? '');
  if (service === undefined) return false;
  const previous = findPreviousService(baseline.config, service);
  if (hasCode(finding, 'state.external_vip_missing', 'state.external_gateway_elsewhere'))
    return previous !== undefined && losesAddress(baseline, previous, service);
  if (previous === undefined) return isFaultOfNewService(service, finding);
  const references = findReferenceDirectors(baseline, update.director, previous.name);
  const listEarlier = (name: string | null): Finding[] =>
    (groupByService(baseline.findings).get(name) ?? []).filter(({ director }) => references.includes(director ?? ''));
  const inService = listEarlier(previous.name);
  const wasUnusable = inService.some((earlier) =>
    hasCode(earlier, 'state.no_healthy_realserver', 'state.table_not_programmed'),
  );
  const realserver = findPreviousRealserver(previous, service, finding.realserver);
  const wasPassing = hasCode(finding, 'state.realserver_down') && passedChecks(inService, realserver);
  const isOldOutage = wasUnusable && !wasPassing && !wasRecovering(baseline, references, previous.name);
  if (references.length === 0 || isOldOutage) return false;
  if (hasCode(finding, 'state.no_healthy_realserver', 'state.table_not_programmed')) return !wasUnusable;
  const ofRealserver = inService.filter((earlier) => earlier.realserver === null || earlier.realserver === realserver);
  // A new realserver that fails its check gets no traffic, so it makes nothing worse.
  if (hasCode(finding, 'state.realserver_down'))
    return realserver !== undefined && !ofRealserver.some((earlier) => hasCode(earlier, 'state.realserver_down'));
  if (ofRealserver.some(({ code, severity }) => code.startsWith('path.') && severity === 'failure')) return false;
  // If the path could not be probed before and has not changed, the new configuration is not the cause.
  const wasUntested =
    wasUnusable ||
    listEarlier(null).some(({ code }) => code === 'path.probe_unsupported' || code === 'path.not_tested') ||
    ofRealserver.some(({ code }) => code === 'path.probe_skipped');
  return !wasUntested || describePath(previous, realserver) !== describePath(service, finding.realserver);
}

/** A realserver can pass its checks while its service is unusable, because it is drained or lacks the role. */
function passedChecks(ofService: readonly Finding[], realserver: string | undefined): boolean {
  return !ofService.some((own) => own.realserver === realserver || hasCode(own, 'state.table_not_programmed'));
}

/** Whether checks of the service were passing again, so that a new failure is not the old fault. */
function wasRecovering({ views }: Baseline, directors: readonly string[], service: string): boolean {
  return views
    .filter(isRead)
    .some(({ director, state }) => directors.includes(director) && listRecovering(state).has(service));
}

const listRecovering = memoize(
  ({ checks }: AgentState) => new Set(checks.filter(isComingUp).map(({ service }) => service)),
);

/**
 * Whether a service that had its addresses before the change has lost one. An address that the change introduces does
 * not count, because its owner normally adds it only after the directors are ready for its traffic.
 */
function losesAddress({ findings }: Baseline, previous: ServiceConfig, { listen }: ServiceConfig): boolean {
  const wasMissing = findings.some(
    (before) =>
      before.service === previous.name &&
      hasCode(before, 'state.external_vip_missing', 'state.external_vip_unknown', 'state.external_gateway_elsewhere'),
  );
  return !wasMissing && listen.every(({ address }) => previous.listen.some((old) => old.address === address));
}

/**
 * Whether a finding about a new service counts as a fault. It does not if the application may simply not be running
 * yet. A passing health check of the service's port shows that the application is running.
 */
function isFaultOfNewService(service: ServiceConfig, finding: Finding): boolean {
  if (hasCode(finding, 'state.no_healthy_realserver', 'state.realserver_down')) return false;
  return !showsMissingApplication(finding) || checksEveryListener(service);
}

/** The director itself is preferred. With `only_when_master`, only the MASTER has results. */
function findReferenceDirectors({ directors, views }: Baseline, director: string, service: string): string[] {
  const active = directors.filter((name) => !findReadState(views, name)?.waiting?.includes(service));
  return active.includes(director) ? [director] : active;
}

function findPreviousRealserver(
  previous: ServiceConfig,
  service: ServiceConfig,
  name: string | null,
): string | undefined {
  const address = service.realservers.find((realserver) => realserver.name === name)?.address;
  const found =
    previous.realservers.find((realserver) => realserver.name === name) ??
    previous.realservers.find((realserver) => realserver.address === address);
  return found?.name;
}

function findPreviousInstance(previous: Config, { instances }: Config, name: string): string {
  const vips = instances.find((instance) => instance.name === name)?.vips.map(({ address }) => address) ?? [];
  return (
    previous.instances.find((instance) => instance.vips.some(({ address }) => vips.includes(address)))?.name ?? name
  );
}

function describePath({ mode, listen, realservers }: ServiceConfig, realserver: string | null | undefined): string {
  const destinations = realservers.filter(({ name }) => name === realserver);
  return JSON.stringify([
    mode,
    listen.map(({ protocol, address, port }) => [protocol, address, port]),
    destinations.map(({ address, port }) => [address, port]),
  ]);
}
