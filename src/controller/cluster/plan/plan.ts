/** From wanted and read to what would change on each host: pure, the first half of an apply. */
import type { DesiredHost } from '../../host/desired/desired-host.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import type { ReleaseHashes } from '../../host/operations/agent-release.ts';
import { listConflictWarnings } from '../../host/operations/conflict-warnings.ts';
import { listConnectionTableWarnings } from '../../host/operations/connection-table-warnings.ts';
import { listFirewallWarnings } from '../../host/operations/firewall.ts';
import { type HostChanges, planHostChanges } from '../../host/operations/host-changes.ts';
import { isKeepalivedRunning } from '../../host/operations/keepalived-service.ts';
import { type FileChange, listFileChanges } from '../../host/operations/managed-files.ts';
import type { OperationContext } from '../../host/operations/operation.ts';
import { checkPreconditions } from '../../host/operations/preconditions.ts';
import { listUnpreparedServices } from '../../host/operations/unprepared-realservers.ts';
import { listVrrpFaultWarnings } from '../../host/operations/vrrp-fault-warnings.ts';
import type { HostFailure } from '../failure.ts';
import type { HostSnapshot } from '../hosts.ts';
import { findClockSkewProblems } from './clock-skew.ts';
import { listPinChanges, listPinProblems, type Pin } from './incompatible-vrrp.ts';

export interface HostPlan {
  readonly host: string;
  readonly role: 'director' | 'realserver';
  readonly changes: HostChanges['changes'];
  /** What would be sent to make them; the phases of an apply send it in parts. */
  readonly steps: HostChanges['steps'];
  /** Managed files as they are and as they shall be. */
  readonly files: readonly FileChange[];
  /** Operation → why it has nothing to do. */
  readonly reasons: HostChanges['reasons'];
  /** What stands in the way: nothing is done on any host while there is one. */
  readonly problems: readonly string[];
  /** What an operator should know; nothing waits for it. */
  readonly warnings: readonly string[];
  /** A director on which keepalived still runs: lvsctl does not touch it before it is migrated. */
  readonly unmanaged: boolean;
  /** Not null: the host could not be read. */
  readonly failure: HostFailure | null;
}

export type FirewallMode = 'manage' | 'check' | 'ignore';

/** What all hosts share: the release differs by the hosts' architecture, `problem` says why there is none for it. */
export interface ClusterContext {
  readonly digest: OperationContext['digest'];
  readonly configHash: string;
  readonly generation: number;
  readonly exchange: OperationContext['exchange'];
  readonly pins: readonly Pin[];
  readonly firewall: FirewallMode;
  readonly releases: Readonly<Record<'x64' | 'arm64', ReleaseHashes | { readonly problem: string }>>;
}

export function planHosts(snapshots: readonly HostSnapshot[], shared: ClusterContext): HostPlan[] {
  const directors = snapshots.flatMap((snapshot) =>
    'facts' in snapshot && snapshot.target.wanted.director ? [snapshot.facts] : [],
  );
  const clocks = findClockSkewProblems(snapshots);
  return snapshots.map((snapshot) =>
    'failure' in snapshot ? planUnreadableHost(snapshot, directors) : planHost(snapshot, shared, clocks),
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
          `the directors would send it requests of ${services.join(', ')}, for which it is not prepared, so nothing is applied; bring it back, or give it weight 0 until it is.`,
        ];
  return {
    host: wanted.host,
    role: getHostRole(wanted),
    changes: [],
    steps: [],
    files: [],
    reasons: {},
    problems,
    warnings: [],
    unmanaged: false,
    failure,
  };
}

function getHostRole({ director }: DesiredHost): HostPlan['role'] {
  return director ? 'director' : 'realserver';
}

function planHost(
  snapshot: Extract<HostSnapshot, { facts: unknown }>,
  shared: ClusterContext,
  clocks: ReadonlyMap<string, string>,
): HostPlan {
  const { wanted } = snapshot.target;
  const context = buildHostContext(snapshot.facts, shared);
  const { changes, steps, reasons } = planHostChanges(wanted, snapshot.facts, context);
  const problems = [
    ...checkPreconditions(wanted, snapshot.facts, shared.firewall),
    ...findReleaseProblem(wanted, snapshot.facts, shared),
    ...(wanted.director ? listPinProblems(shared.pins) : []),
    ...[clocks.get(wanted.host) ?? []].flat(),
  ];
  const warnings = [
    listConflictWarnings,
    listVrrpFaultWarnings,
    listConnectionTableWarnings,
    listFirewallWarnings,
  ].flatMap((findWarnings) => findWarnings(wanted, snapshot.facts));
  const unmanaged = wanted.director !== null && isKeepalivedRunning(snapshot.facts);
  const marked = [...listPinChanges(shared.pins, snapshot), ...changes];
  return {
    host: wanted.host,
    role: getHostRole(wanted),
    changes: marked,
    steps,
    files: listFileChanges(wanted, snapshot.facts, context),
    reasons,
    problems,
    warnings,
    unmanaged,
    failure: null,
  };
}

export function buildHostContext({ system }: HostFacts, shared: ClusterContext): OperationContext {
  const { digest, configHash, generation, exchange, pins, releases } = shared;
  const release = releases[system.architecture ?? 'x64'];
  const names = 'hash' in release ? release : null;
  return {
    digest,
    configHash,
    generation,
    exchange,
    pinned: pins.length > 0,
    release: names?.hash ?? null,
    vrrpParts: names?.vrrpParts ?? null,
  };
}

function findReleaseProblem(wanted: DesiredHost, { system }: HostFacts, { releases }: ClusterContext): string[] {
  if (wanted.director === null || system.architecture === null) return [];
  const release = releases[system.architecture];
  return 'problem' in release ? [release.problem] : [];
}

/**
 * The generation of a configuration: the newest one that any director has, if that is this configuration, else one more: an
 * agent takes nothing older than what it has, and one that went back to an earlier topology has it under a new number.
 * Counting up from what the hosts say needs no state here. Where a director cannot say, the clock counts (seconds since 1970):
 * whatever that one has is older, and must not be taken for newer when it comes back.
 * @param directors how many the topology has, whoever was asked
 */
export function chooseGeneration(
  snapshots: readonly HostSnapshot[],
  configHash: string,
  directors: number,
  nowSeconds: number,
): number {
  const known = snapshots.flatMap((snapshot) =>
    'facts' in snapshot && snapshot.facts.agent?.state ? [snapshot.facts.agent.state.config] : [],
  );
  const newest = Math.max(0, ...known.map(({ generation }) => generation));
  const isUnchanged = known.some(({ generation, hash }) => generation === newest && hash === configHash);
  if (isUnchanged) return newest;
  const areAllKnown = snapshots.filter(hasKnownGeneration).length >= directors;
  return areAllKnown ? newest + 1 : Math.max(newest + 1, nowSeconds);
}

/** A director whose generation is known: its agent answers, or none was ever there. */
function hasKnownGeneration(snapshot: HostSnapshot): boolean {
  if (!('facts' in snapshot) || snapshot.target.wanted.director === null) return false;
  const { agent } = snapshot.facts;
  return agent === null || agent.state !== null || agent.current === null;
}
