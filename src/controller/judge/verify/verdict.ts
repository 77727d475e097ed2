/**
 * Decides whether a command may report success after a verification. It may not if clients fail, if the directors do
 * not hear each other, or if one exports no route. A fault of a director that serves no clients is a warning. Does no
 * I/O.
 */

import type { Config } from '../../../model/config/config.ts';
import { indexServices } from '../../../model/config/find-service.ts';
import { checksEveryListener } from '../../../model/config/listener-checks.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { type Finding, grade, hasCode, type VerificationReport } from '../../../model/finding.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { type DirectorView, findReadState, isUnread, listReadStates } from '../../../model/status/director-view.ts';
import { listSickTrackers } from '../../../model/status/vrrp-tracker-status.ts';
import { listServedAddresses } from './external-vip-state.ts';
import { listServiceChecks } from './service-lookup.ts';
import type { Verification } from './state-verification.ts';

/** What a command knows about the time before its change. */
export interface ChangeHistory {
  /** The states of the directors before the change. */
  readonly viewsBefore?: readonly DirectorView[];
  /** The services that the change has added. */
  readonly newServices?: ReadonlySet<string>;
  /** The directors on which the result depends. The command fails if one of them does not answer. */
  readonly required?: readonly string[];
}

/** Returns the report of a command. Only the findings that fail the command keep the severity `failure`. */
export function judgeVerification(
  config: Config,
  verification: Verification,
  history: ChangeHistory = {},
): VerificationReport {
  const findings = verification.findings.map((finding): Finding => {
    if (isUnanswered(finding) && history.required?.includes(finding.director ?? ''))
      return { ...finding, severity: 'failure' };
    const isTolerated = finding.severity === 'failure' && !failsCommand(config, finding, verification.views, history);
    return isTolerated ? { ...finding, severity: 'warning' } : finding;
  });
  return toReport(findings);
}

/** Whether a test is missing because its director did not answer. */
export function isUnanswered(finding: Finding): boolean {
  return finding.unread === true || hasCode(finding, 'state.agent_unreadable');
}

export function toReport(findings: readonly Finding[]): VerificationReport {
  return { passed: findings.every(({ severity }) => severity !== 'failure'), findings: [...findings] };
}

/** Whether to wait for a finding to disappear: always for a pending result, and for a failure that fails the command. */
export function isWorthWaitingFor(
  config: Config,
  finding: Finding,
  views: readonly DirectorView[],
  history: ChangeHistory,
): boolean {
  return finding.severity !== 'failure' || failsCommand(config, finding, views, history);
}

function failsCommand(
  config: Config,
  finding: Finding,
  views: readonly DirectorView[],
  history: ChangeHistory,
): boolean {
  return grade(finding, 'verify', () => affectsClients(config, finding, views, history)) === 'stop';
}

/** @param history - if given, a service whose application has not started yet has no clients */
export function affectsClients(
  config: Config,
  finding: Finding,
  views: readonly DirectorView[],
  history?: ChangeHistory,
): boolean {
  if (finding.director === null) return true;
  const state = findReadState(views, finding.director);
  if (state == null) return false;
  if (hasCode(finding, 'state.tracker_down'))
    return listSickTrackers(state).some((own) => own.isServing && own.instance === finding.instance);
  // If a fault in an instance leaves its VIPs without a director, a finding about the whole cluster says so.
  if (finding.service === null && finding.instance !== null) return false;
  const services =
    finding.service === null ? config.services : [indexServices(config.services).get(finding.service) ?? []].flat();
  return services.some(
    (service) => servesClients(config, state, service) && !(history && isNotStarted(service, finding, views, history)),
  );
}

/**
 * Whether clients of the service reach this director, because it holds one of the service's VIPs. The addresses of a
 * service on an external mark are unknown, so its clients may reach any director that is not a pure BACKUP.
 */
function servesClients(config: Config, state: AgentState, { listen }: ServiceConfig): boolean {
  const held = listServedAddresses(config, state);
  if (listen.length === 0) return held.length > 0 || state.vrrp.instances.length === 0;
  return listen.some(({ address }) => held.includes(address));
}

/**
 * Whether the finding only shows that the application of a service is not running yet. A service counts as not started
 * in later runs too, until a check has passed or a client has connected.
 */
function isNotStarted(
  config: ServiceConfig,
  finding: Finding,
  views: readonly DirectorView[],
  { viewsBefore = [], newServices }: ChangeHistory,
): boolean {
  const { name } = config;
  const isNew = newServices?.has(name) ?? false;
  // On a port that no check tests, only the path verification notices a missing application.
  if (showsMissingApplication(finding)) return isNew && !checksEveryListener(config);
  if (!hasCode(finding, 'state.no_healthy_realserver')) return false;
  const checks = listReadStates(views).flatMap((state) => listServiceChecks(state, name));
  const failing = new Set(
    checks.flatMap(({ realserver, verdict }) => (verdict === 'down' || verdict === 'no-role' ? [realserver] : [])),
  );
  if (failing.size === 0 || listReadStates(views).some((state) => hasHealthyRealserver(state, name))) return false;
  // Agents that did not answer before the change look like a first apply, but they remember what has served.
  if (viewsBefore.every(isUnread) && listReadStates(views).some((state) => remembersServing(state, name))) return false;
  return isNew || !listReadStates([...viewsBefore, ...views]).some((state) => hasEverServed(state, name));
}

/** Whether a path finding may only mean that the application is not running. */
export function showsMissingApplication({ code }: Finding): boolean {
  return code === 'path.probe_failed' || code === 'path.not_listening';
}

function hasHealthyRealserver(state: AgentState, name: string): boolean {
  const own = listServiceChecks(state, name);
  const byRealserver = Map.groupBy(own, ({ realserver }) => realserver);
  return [...byRealserver.values()].some((all) => all.every(({ verdict }) => verdict === 'up'));
}

function remembersServing(state: AgentState, name: string): boolean {
  return listServiceChecks(state, name).length > 0 && state.neverServed?.includes(name) === false;
}

/**
 * Whether the service has ever worked on this director. An agent of release 0.1.0 does not report `neverServed`, so the
 * check results and connection counters are used too. They are also needed just after such an agent is upgraded.
 */
function hasEverServed(state: AgentState, name: string): boolean {
  const { policies = [], ipvs } = state;
  const own = listServiceChecks(state, name);
  const byRealserver = Map.groupBy(own, ({ realserver }) => realserver);
  const destinations = ipvs.services.flatMap((service) => (service.name === name ? service.destinations : []));
  return (
    remembersServing(state, name) ||
    [...byRealserver.values()].some((all) => all.every(({ latencyMs }) => latencyMs !== null)) ||
    policies.some((policy) => policy.name === name && policy.failOpen !== null) ||
    destinations.some(({ connections }) => connections > 0)
  );
}
