/**
 * Checks that tracker weights are large enough to cause a failover. A weight that is too small is a very common mistake
 * in keepalived configurations. This rule simulates all tracker failures and shows the priority calculation in the
 * warning. It is not an error, because a tracked script still runs, and such scripts often repair things.
 */
import type { RawPerDirector } from '../schema/per-director.ts';
import { applySyncGroupSettings } from '../sync-group.ts';
import type { InstanceConfig } from '../vrrp-instance.ts';
import { OWNER_PRIORITY } from '../vrrp-priority.ts';
import {
  type Candidate,
  type Election,
  findFailoverCombination,
  isTiedByClamping,
  simulateElection,
  sumPositiveWeights,
} from './election-simulation.ts';
import type { Rule, RuleContext } from './rule.ts';
import { explainAlwaysDown, listTrackers, type Tracker } from './tracker-rules.ts';
import { PriorityFormatter } from './vrrp-priority-messages.ts';

/** VRRP instances that fail over together, with their trackers. This is either a sync group or a single instance. */
interface FailoverUnit {
  readonly members: readonly InstanceConfig[];
  /** The sync group name, or null for an ungrouped instance. */
  readonly group: string | null;
  /** The directors, highest priority first. */
  readonly candidates: readonly Candidate[];
  /** The trackers with a non-zero weight, without duplicates. Trackers that are always down are left out. */
  readonly trackers: readonly Tracker[];
  readonly preempt: boolean;
}

function listFailoverUnits(context: RuleContext): FailoverUnit[] {
  const { config } = context;
  const groups = config.syncGroups.map(({ name, members }) =>
    buildFailoverUnit(
      config.instances.filter((instance) => members.includes(instance.name)),
      name,
      context,
    ),
  );
  const ungrouped = config.instances.filter(
    (instance) => !config.syncGroups.some(({ members }) => members.includes(instance.name)),
  );
  return [...ungrouped.map((instance) => buildFailoverUnit([instance], null, context)), ...groups];
}

function buildFailoverUnit(
  members: readonly InstanceConfig[],
  group: string | null,
  context: RuleContext,
): FailoverUnit {
  const { config } = context;
  const [first] = members;
  const trackers = new Map<string, Tracker>();
  for (const tracker of members.flatMap((member) => listTrackers(member, context))) {
    const counts = tracker.weight !== 0 && explainAlwaysDown(tracker, config) === undefined;
    if (counts && !trackers.has(tracker.label)) trackers.set(tracker.label, tracker);
  }
  return {
    members,
    group,
    candidates: (first?.speakers ?? []).map(({ director }) => ({
      director,
      priorities: members.map(
        ({ speakers }) => speakers.find((speaker) => speaker.director === director)?.priority ?? 0,
      ),
    })),
    trackers: [...trackers.values()],
    preempt: first !== undefined && applySyncGroupSettings(config, first).preempt,
  };
}

/** The simulation assumes that all directors have the same trackers, weights and preemption. */
function differsPerDirector({ rawTopology }: RuleContext, members: readonly InstanceConfig[]): boolean {
  const names = members.map(({ name }) => name);
  const scripts = members.flatMap(({ track }) => track.scripts.map(({ name }) => name));
  const sets = (values: RawPerDirector, ...keys: string[]): boolean =>
    values.some(([, own]) => keys.some((key) => own[key] !== undefined));
  return (
    rawTopology.vrrp.some(([name, raw]) => names.includes(name) && sets(raw.per_director, 'track', 'preempt')) ||
    rawTopology.scripts.some(([name, raw]) => scripts.includes(name) && sets(raw.per_director, 'weight', 'reverse'))
  );
}

function checkTrackerWeights(context: RuleContext): void {
  const { report } = context;
  for (const unit of listFailoverUnits(context)) {
    const { candidates, trackers, members } = unit;
    const [preferred] = candidates;
    // Skip elections that cannot be simulated. If a director's only VRRP peers are not managed by lvsctl, such as
    // keepalived hosts, their priorities are unknown. A sync group whose instances run on different directors, or
    // prefer different ones, is invalid, and another validation rule reports it.
    if (differsPerDirector(context, members)) continue;
    if (preferred === undefined || members.some(hasOnlyUnmanagedPeers) || !haveSameDirectors(members)) continue;
    if (candidates.length === 1) {
      for (const { label, steps } of trackers) {
        report(
          [...steps, 'weight'],
          members.some(({ transport }) => transport === 'multicast')
            ? `the weight of ${label} matters only to VRRP routers outside this topology, because ${preferred.director} is the only director`
            : `the weight of ${label} can never cause a failover, because ${preferred.director} is the only director`,
          {
            expected: 'a second director, or weight 0 (a failure then puts the instance into FAULT)',
            severity: 'warning',
          },
        );
      }
      continue;
    }
    checkElections(unit, report);
  }
}

function hasOnlyUnmanagedPeers({ speakers, foreignPeers }: InstanceConfig): boolean {
  return speakers.length === 1 && foreignPeers.length > 0;
}

function haveSameDirectors(members: readonly InstanceConfig[]): boolean {
  const orders = members.map(({ speakers }) => speakers.map(({ director }) => director));
  const sets = new Set(orders.map((order) => order.toSorted().join('\n')));
  return sets.size === 1 && new Set(orders.map(([first]) => first)).size === 1;
}

/**
 * Simulates failovers with the preferred director as MASTER. If that finds no problem, simulates each of the other
 * directors as MASTER, with all higher-priority directors down.
 */
function checkElections(unit: FailoverUnit, report: RuleContext['report']): void {
  const { candidates, trackers } = unit;
  const bonus = sumPositiveWeights(trackers);
  const [preferred, ...others] = candidates;
  const election = preferred === undefined ? undefined : simulateElection(preferred, others, bonus);
  const problems = election === undefined ? [] : findWeightProblems(election, unit);
  for (const { tracker, message, expected } of problems)
    report([...tracker.steps, 'weight'], message, { expected, severity: 'warning' });
  if (problems.length > 0) return;
  for (const [index, master] of others.entries()) {
    const next = simulateElection(master, others.slice(index + 1), bonus);
    const [first] = next === undefined ? [] : findWeightProblems(next, unit);
    if (first === undefined) continue;
    const unavailable = candidates.slice(0, index + 1).map(({ director }) => director);
    const message = `without ${unavailable.join(' and ')}: ${first.message}`;
    report([...first.tracker.steps, 'weight'], message, { expected: first.expected, severity: 'warning' });
  }
}

interface WeightProblem {
  readonly tracker: Tracker;
  readonly message: string;
  readonly expected: string;
}

const FAULT_INSTEAD = '0 (a failure then puts the instance into FAULT)';
const HAND_OVER_INSTEAD = 'weight 0 with `on_fail: hand_over`';

/** Without preemption, no weight is large enough. */
function suggestWeight(weight: string, preempt: boolean): string {
  return preempt ? `${weight}, or ${FAULT_INSTEAD}` : `${HAND_OVER_INSTEAD}, or \`preempt: true\` and ${weight}`;
}

function findWeightProblems(election: Election, { trackers, members, group, preempt }: FailoverUnit): WeightProblem[] {
  const formatter = new PriorityFormatter(
    election,
    sumPositiveWeights(trackers),
    group === null ? null : (members[election.member]?.name ?? null),
  );
  const [first] = trackers;
  if (first === undefined) return [];
  if (isTiedByClamping(election, trackers)) {
    return [
      {
        tracker: first,
        message: formatter.tie,
        expected: 'priorities that stay below 255 after all positive weights are added',
      },
    ];
  }
  const maxLoss = trackers.reduce((sum, { weight }) => sum + Math.abs(weight), 0);
  if (trackers.length > 1 && maxLoss <= election.margin && Number.isFinite(election.margin)) {
    const message = `${formatter.formatFailure(trackers)}, which is not below ${formatter.challenger}, so no tracker can cause a failover`;
    return [
      {
        tracker: first,
        message,
        expected: suggestWeight(`weights that add up to at least ±${election.margin + 1}`, preempt),
      },
    ];
  }
  return trackers.flatMap((tracker): WeightProblem[] => {
    const others = trackers.filter((other) => other !== tracker);
    const combination = findFailoverCombination(tracker, others, election.margin);
    if (combination === undefined) {
      const conclusion =
        others.length === 0
          ? 'so this tracker can never cause a failover'
          : 'so this tracker can never cause a failover, even together with others';
      const message = `${formatter.formatFailure([tracker])}, which is not below ${formatter.challenger}, ${conclusion}`;
      return [{ tracker, message, expected: suggestFix(election, preempt) }];
    }
    if (preempt) return [];
    const message = `${formatter.formatFailure([...combination, tracker])}, which is below ${formatter.challenger}, but there is no failover because \`preempt\` is false`;
    return [{ tracker, message, expected: `preempt: true, or ${HAND_OVER_INSTEAD}` }];
  });
}

/** Suggests a change that would let a single tracker cause a failover. */
function suggestFix({ master, challenger, member, margin }: Election, preempt: boolean): string {
  if (Number.isFinite(margin)) return suggestWeight(`a weight of at least ±${margin + 1}`, preempt);
  return master.priorities[member] === OWNER_PRIORITY
    ? 'a priority below 255'
    : `a higher priority for ${challenger.director}`;
}

export const TRACKER_WEIGHT_RULES: readonly Rule[] = [
  { requires: ['directors', 'scripts', 'sync_groups'], requiresValidNames: true, check: checkTrackerWeights },
];
