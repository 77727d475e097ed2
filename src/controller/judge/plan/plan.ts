/**
 * Computes the changes for each host by comparing its desired state with its current state. `lvsctl apply` does this
 * before it changes any host. Does no I/O.
 */

import { type Finding, grade, hostFinding } from '../../../model/finding.ts';
import { getConfirmedConfig } from '../../../model/status/trial.ts';
import type { DesiredHost } from '../../host/desired/desired-host.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import type { ReleaseHashes } from '../../host/operations/agent-release.ts';
import { listBgpWarnings } from '../../host/operations/bgp-preconditions.ts';
import { listCommandWarnings } from '../../host/operations/command-preconditions.ts';
import { listConflictWarnings, listMissingRipWarnings } from '../../host/operations/conflict-warnings.ts';
import { listConnectionTableWarnings } from '../../host/operations/connection-table-size.ts';
import { listFirewallWarnings } from '../../host/operations/firewall/messages.ts';
import { type HostChanges, planHostChanges } from '../../host/operations/host-changes.ts';
import type { OperationContext } from '../../host/operations/host-operation-interface.ts';
import { isKeepalivedRunning } from '../../host/operations/keepalived-service.ts';
import { buildDesiredFiles, type FileChange, listFileChanges } from '../../host/operations/managed-files.ts';
import { checkPreconditions } from '../../host/operations/preconditions.ts';
import { checkPrograms } from '../../host/operations/required-programs.ts';
import { listUnnamedShareWarnings } from '../../host/operations/share-conflicts.ts';
import { checkFileSizes } from '../../host/operations/size-preconditions.ts';
import { listSysctlFileWarnings } from '../../host/operations/sysctl-conflicts.ts';
import { listUnpreparedServices } from '../../host/operations/unprepared-realservers.ts';
import { listVrrpFaultWarnings } from '../../host/operations/vrrp-fault-warnings.ts';
import { listVrrpUnitWarnings } from '../../host/operations/vrrp-service.ts';
import type { HostFailure } from '../../reach/host-failure.ts';
import type { HostSnapshot } from '../../reach/read-hosts.ts';
import { findClockSkewProblems } from './clock-skew.ts';
import { listPinChanges, listPinProblems, type Pin } from './incompatible-vrrp.ts';
import { listPathWarnings } from './path-warnings.ts';
import { listCleanUpChanges, listLeftOverWarnings, type RemovedHosts } from './removed-hosts-plan.ts';

export interface HostPlan {
  readonly host: string;
  readonly role: 'director' | 'realserver';
  readonly changes: HostChanges['changes'];
  /** The shell commands that make the changes. An apply sends them to the host in several stages. */
  readonly steps: HostChanges['steps'];
  /** Current and desired contents of the managed files. */
  readonly files: readonly FileChange[];
  /** For each kind of setting (such as sysctls or VIPs) that is not changed on this host, the reason why not. */
  readonly reasons: HostChanges['reasons'];
  readonly findings: readonly Finding[];
  /** The messages of the findings that block the apply on all hosts. */
  readonly problems: readonly string[];
  /** The messages of the other findings. */
  readonly warnings: readonly string[];
  /** Whether this director still runs keepalived. lvsctl does not change it until it is migrated. */
  readonly unmanaged: boolean;
  /** Whether the host has no file of lvsctl yet. */
  readonly isNew?: boolean;
  /** The reason why the host's state could not be read, or null if it was read. */
  readonly failure: HostFailure | null;
}

export type FirewallMode = 'manage' | 'check' | 'ignore';

/** The same for all hosts. For each architecture, `releases` has the release or why there is none. */
export interface ClusterContext {
  readonly digest: OperationContext['digest'];
  readonly configHash: string;
  readonly configChanges?: OperationContext['configChanges'];
  readonly generation: number;
  readonly exchange: OperationContext['exchange'];
  readonly pins: readonly Pin[];
  readonly isTrial?: OperationContext['isTrial'];
  readonly firewall: FirewallMode;
  /** The hosts that have left the topology. Absent if the run does not look for them. */
  readonly removed?: RemovedHosts;
  readonly releases: Readonly<Record<'x64' | 'arm64', ReleaseHashes | { readonly problem: string }>>;
}

export function planHosts(snapshots: readonly HostSnapshot[], shared: ClusterContext): HostPlan[] {
  const directors = snapshots.flatMap((snapshot) =>
    'facts' in snapshot && snapshot.target.wanted.director ? [snapshot.facts] : [],
  );
  const clocks = findClockSkewProblems(snapshots);
  const directorHosts = snapshots.filter(({ target }) => target.wanted.director !== null);
  const plans = snapshots.map((snapshot) =>
    'failure' in snapshot ? planUnreadableHost(snapshot, directors) : planHost(snapshot, shared, clocks, directorHosts),
  );
  // Every director lists the same removed hosts that could not be cleaned up, so only one director reports them.
  const reporter = plans.find(({ role, failure }) => role === 'director' && failure === null);
  const leftOver = listLeftOverWarnings(shared.removed);
  return plans.map((plan) =>
    plan === reporter ? { ...plan, ...gradeFindings([...plan.findings, ...leftOver]) } : plan,
  );
}

function planUnreadableHost(
  { target, failure }: Extract<HostSnapshot, { failure: unknown }>,
  directors: readonly HostFacts[],
): HostPlan {
  const { wanted } = target;
  const services = listUnpreparedServices(wanted, directors);
  const problems =
    services.length === 0
      ? []
      : [
          hostFinding(
            'host.unreadable',
            `this host cannot be read, but the directors would start sending it traffic for ${services.join(', ')}, so nothing is applied`,
            `make it reachable, or set its weight to 0 for now.`,
          ),
        ];
  return {
    host: wanted.host,
    role: getHostRole(wanted),
    changes: [],
    steps: [],
    files: [],
    reasons: {},
    ...gradeFindings(problems),
    unmanaged: false,
    failure,
  };
}

function gradeFindings(all: readonly Finding[]): Pick<HostPlan, 'findings' | 'problems' | 'warnings'> {
  const findings = [...new Map(all.map((own) => [own.message, own])).values()];
  const list = (effect: string): string[] =>
    findings.flatMap((own) => (grade(own, 'plan') === effect ? own.message : []));
  return { findings, problems: list('stop'), warnings: list('warn') };
}

function getHostRole({ director }: DesiredHost): HostPlan['role'] {
  return director ? 'director' : 'realserver';
}

function planHost(
  snapshot: Extract<HostSnapshot, { facts: unknown }>,
  shared: ClusterContext,
  clocks: ReadonlyMap<string, Finding>,
  directors: readonly HostSnapshot[],
): HostPlan {
  const { wanted } = snapshot.target;
  const context = buildHostContext(snapshot.facts, shared);
  const { changes, steps, reasons } = planHostChanges(wanted, snapshot.facts, context);
  const findings = [
    ...checkPrograms(wanted, snapshot.facts, context.release),
    ...checkFileSizes(buildDesiredFiles(wanted, snapshot.facts, context)),
    ...findReleaseProblem(wanted, snapshot.facts, shared),
    ...(wanted.director ? listPinProblems(shared.pins) : []),
    ...inspectHost(wanted, snapshot.facts, shared.firewall),
    ...[clocks.get(wanted.host) ?? []].flat(),
    ...listVrrpUnitWarnings(wanted, snapshot.facts, context),
    ...listPathWarnings(snapshot, directors),
  ];
  const unmanaged = wanted.director !== null && isKeepalivedRunning(snapshot.facts);
  const cleanUps = wanted.director === null ? [] : listCleanUpChanges(shared.removed);
  const marked = [...listPinChanges(shared.pins, snapshot), ...changes, ...cleanUps];
  return {
    host: wanted.host,
    role: getHostRole(wanted),
    changes: marked,
    steps,
    files: listFileChanges(wanted, snapshot.facts, context),
    reasons,
    ...gradeFindings(findings),
    unmanaged,
    isNew: !Object.values(snapshot.facts.files).some(({ managed }) => managed !== null),
    failure: null,
  };
}

/** Runs the rules that need only the host's facts. They also run before a director gets traffic. */
export function inspectHost(wanted: DesiredHost, facts: HostFacts, firewall: FirewallMode): Finding[] {
  const rules = [
    listConflictWarnings,
    listBgpWarnings,
    listMissingRipWarnings,
    listVrrpFaultWarnings,
    listCommandWarnings,
    listConnectionTableWarnings,
    ...(firewall === 'ignore' ? [] : [listFirewallWarnings]),
    listSysctlFileWarnings,
    listUnnamedShareWarnings,
  ];
  return [...checkPreconditions(wanted, facts, firewall), ...rules.flatMap((rule) => rule(wanted, facts))];
}

export function buildHostContext({ system }: HostFacts, shared: ClusterContext): OperationContext {
  const { digest, configHash, generation, exchange, pins, releases } = shared;
  const release = releases[system.architecture ?? 'x64'];
  const names = 'hash' in release ? release : null;
  return {
    digest,
    configHash,
    configChanges: shared.configChanges,
    generation,
    exchange,
    pinned: pins.length > 0,
    isTrial: shared.isTrial,
    release: names?.hash ?? null,
    vrrpParts: names?.vrrpParts ?? null,
  };
}

function findReleaseProblem(wanted: DesiredHost, { system }: HostFacts, { releases }: ClusterContext): Finding[] {
  if (wanted.director === null || system.architecture === null) return [];
  const release = releases[system.architecture];
  return 'problem' in release ? [hostFinding('host.unsupported', release.problem)] : [];
}

/**
 * Chooses the generation (version number) of a configuration. Agents reject an older generation, so every change gets
 * the highest number on the directors plus one, even a rollback. An unchanged configuration keeps its number. The
 * controller does not store these numbers. A configuration that is on trial does not count.
 *
 * If a director cannot report its generation, the Unix time in seconds is used instead. That number is certain to be
 * higher than the unknown one.
 * @param directors - the number of directors in the topology, including those that were not read
 */
export function chooseGeneration(
  snapshots: readonly HostSnapshot[],
  configHash: string,
  directors: number,
  nowSeconds: number,
): number {
  const known = snapshots.flatMap((snapshot) =>
    'facts' in snapshot && snapshot.facts.agent?.state ? [getConfirmedConfig(snapshot.facts.agent.state)] : [],
  );
  const newest = Math.max(0, ...known.map(({ generation }) => generation));
  const isUnchanged = known.some(({ generation, hash }) => generation === newest && hash === configHash);
  if (isUnchanged) return newest;
  const areAllKnown = snapshots.filter(hasKnownGeneration).length >= directors;
  return areAllKnown ? newest + 1 : Math.max(newest + 1, nowSeconds);
}

/** It is known if the agent responds, or was never installed. */
export function hasKnownGeneration(snapshot: HostSnapshot): boolean {
  if (!('facts' in snapshot) || snapshot.target.wanted.director === null) return false;
  const { agent } = snapshot.facts;
  return agent === null || agent.state !== null || agent.current === null;
}
