/**
 * Lists the trackers of a VRRP instance and validates them. For example, it reports trackers that can never change
 * state.
 */
import type { Config } from '../config.ts';
import type { PathStep } from '../parser/yaml-node-tree.ts';
import type { TrackedProcessConfig } from '../schema/vrrp-tracked-process.ts';
import { findOtherGroupMembers } from '../sync-group.ts';
import type { InstanceConfig } from '../vrrp-instance.ts';
import { formatProcessTracker, MAX_PROCESS_NAME_BYTES } from '../vrrp-tracked-process.ts';
import type { Rule, RuleContext } from './rule.ts';

export interface Tracker {
  readonly kind: 'interfaces' | 'scripts' | 'services' | 'files' | 'processes';
  readonly name: string;
  readonly weight: number;
  readonly handsOver: boolean;
  readonly isRole: boolean;
  /** A label for messages, such as `script nginx`. */
  readonly label: string;
  /** The verb that messages use when the tracker goes down, such as `fails`. */
  readonly failureVerb: string;
  readonly steps: readonly PathStep[];
}

const SINGULAR = {
  interfaces: 'interface',
  scripts: 'script',
  services: 'service',
  files: 'file',
  processes: 'process',
} as const;

export function listTrackers({ name: instance, track }: InstanceConfig, context: RuleContext): Tracker[] {
  const { scripts } = context.config;
  const toTrackers = (kind: Tracker['kind'], items: InstanceConfig['track']['scripts']) =>
    items.map(({ name, weight, onFail, role }, index) => ({
      kind,
      name,
      weight,
      handsOver: onFail === 'hand_over',
      isRole: role === true,
      label: `${SINGULAR[kind]} ${name}`,
      failureVerb: describeFailure(kind, scripts.find((script) => script.name === name)?.reverse ?? false),
      steps: locateTracker(instance, kind, index, context),
    }));
  return [
    ...toTrackers('interfaces', track.interfaces),
    ...toTrackers('scripts', track.scripts),
    ...toTrackers('services', track.services),
    ...toTrackers('files', track.files.map((file) => ({ ...file, name: file.path }))), // biome-ignore format: one a line
    ...toTrackers(
      'processes',
      (track.processes ?? []).map((process) => ({ ...process, name: formatProcessTracker(process) })),
    ),
  ];
}

/** Returns the key path of a tracker. The trackers of the sync group follow the instance's own. */
function locateTracker(
  instance: string,
  kind: Tracker['kind'],
  index: number,
  { rawTopology }: RuleContext,
): PathStep[] {
  const ownCount = rawTopology.vrrp.find(([name]) => name === instance)?.[1].track[kind].length ?? 0;
  const [group] = rawTopology.sync_groups.find(([, { members }]) => members.includes(instance)) ?? [];
  return index < ownCount || group === undefined
    ? ['vrrp', instance, 'track', kind, index]
    : ['sync_groups', group, 'track', kind, index - ownCount];
}

/** Every member has the trackers of its sync group. Their problems are reported only for the first member. */
export function reportOnce(check: Rule['check']): Rule['check'] {
  return (context) => {
    const reported = new Set<string>();
    const report: RuleContext['report'] = (steps, message, hint) => {
      const key = [...steps, message.split(';')[0]].join();
      if (!reported.has(key)) context.report(steps, message, hint);
      reported.add(key);
    };
    check({ ...context, report });
  };
}

function checkProcesses(context: RuleContext): void {
  const check = (process: TrackedProcessConfig, steps: readonly PathStep[]): void => {
    for (const [message, expected] of listProcessProblems(process)) context.report(steps, message, { expected });
  };
  for (const { name, track } of context.config.instances) {
    for (const [index, process] of (track.processes ?? []).entries()) {
      check(process, locateTracker(name, 'processes', index, context));
    }
  }
  for (const { name, track } of context.config.bgp?.announcements ?? [])
    for (const [index, process] of (track.processes ?? []).entries())
      check(process, ['bgp', 'announce', name, 'track', 'processes', index]);
}

function listProcessProblems(process: TrackedProcessConfig): (readonly [message: string, expected: string])[] {
  const { name, fullCommand, args = [], argsMatch, quorum, quorumMax } = process;
  const isName = !name.startsWith('/') && new TextEncoder().encode(name).length <= MAX_PROCESS_NAME_BYTES;
  const problems = [
    [
      !fullCommand && !isName,
      `no process can have the name ${name}`,
      `at most the first ${MAX_PROCESS_NAME_BYTES} bytes of the program's file name, or \`full_command: true\``,
    ],
    [argsMatch !== undefined && args.length === 0, '`args_match` has no effect without arguments', 'a list of `args`'],
    [
      quorum > (quorumMax ?? quorum),
      `process ${name} is always down, because \`quorum\` is above \`quorum_max\``,
      `a \`quorum_max\` of at least ${quorum}`,
    ],
    [
      quorum === 0 && quorumMax === undefined,
      `process ${name} can never be down, because its \`quorum\` is 0`,
      'a `quorum` of at least 1, or a `quorum_max`',
    ],
  ] as const;
  return problems.flatMap(([applies, message, expected]) => (applies ? [[message, expected] as const] : []));
}

function describeFailure(kind: Tracker['kind'], isReversed: boolean): string {
  if (kind === 'interfaces') return 'goes down';
  if (kind === 'files') return 'appears';
  return isReversed && kind === 'scripts' ? 'passes' : 'fails';
}

/** Returns the reason why the tracker is always down, or undefined if it can be up. */
export function explainAlwaysDown(tracker: Tracker, { scripts, services }: Config): string | undefined {
  const script = tracker.kind === 'scripts' ? scripts.find(({ name }) => name === tracker.name) : undefined;
  const program = script?.run[0] ?? '';
  if (script?.reverse && program.endsWith('/true'))
    return `${program} always succeeds, and \`reverse\` turns that into a failure`;
  if (script?.reverse === false && program.endsWith('/false')) return `${program} always fails`;
  const service = tracker.kind === 'services' ? services.find(({ name }) => name === tracker.name) : undefined;
  const weight = service?.realservers.reduce((sum, config) => sum + config.weight, 0) ?? 0;
  if (service === undefined || weight >= service.quorum.weight) return undefined;
  return `its realservers have a total weight of ${weight}, but its quorum is ${service.quorum.weight}`;
}

function checkTrackers(context: RuleContext): void {
  const { config, report } = context;
  for (const instance of config.instances) {
    const seen = new Set<string>();
    for (const tracker of listTrackers(instance, context)) {
      if (seen.has(tracker.label))
        report(tracker.steps, `${tracker.label} is listed twice, so its weight would count twice`);
      seen.add(tracker.label);
      const [preferred] = instance.speakers;
      const reason = explainAlwaysDown(tracker, config);
      if (reason !== undefined) {
        const outcome = describeOutcome(tracker, preferred?.priority ?? 0);
        report(
          tracker.steps,
          `${tracker.label} is always down: ${reason}; ${preferred?.director ?? 'every director'} is ${outcome}`,
        );
      }
      checkNeverDown(tracker, { config, report });
      warnAboutMasterOnlyService(tracker, { config, report });
    }
  }
}

function describeOutcome({ weight, handsOver, isRole }: Tracker, priority: number): string {
  if (isRole) return 'never MASTER';
  if (weight === 0) return handsOver ? 'never healthy' : 'permanently in FAULT';
  if (weight > 0) return `always at priority ${priority} and never reaches ${priority} + ${weight}`;
  return `always at priority ${priority} − ${-weight} = ${Math.max(1, priority + weight)}`;
}

/**
 * Reports a tracker that can never go down. For example, a realserver without checks is always up, so a tracked service
 * with such realservers may never lose its quorum.
 */
function checkNeverDown(
  { kind, name, label, steps }: Tracker,
  { config, report }: Pick<RuleContext, 'config' | 'report'>,
): void {
  const service = kind === 'services' ? config.services.find((candidate) => candidate.name === name) : undefined;
  if (service === undefined) return;
  const unchecked = service.realservers.filter(({ checks }) => checks.length === 0);
  const weight = unchecked.reduce((sum, realserver) => sum + realserver.weight, 0);
  if (weight < service.quorum.weight) return;
  const message = `${label} can never be down: its realservers without checks (${unchecked.map((realserver) => realserver.name).join(', ')}) always count as up, and their weight of ${weight} meets the quorum of ${service.quorum.weight}`;
  report(steps, message, { expected: 'health checks for the realservers of the tracked service' });
}

/**
 * Warns about tracking a service that has `only_when_master`. A director that is no longer MASTER stops checking such a
 * service, so the tracker's state becomes outdated.
 */
function warnAboutMasterOnlyService(
  { kind, name, label, steps }: Tracker,
  { config, report }: Pick<RuleContext, 'config' | 'report'>,
): void {
  const service = kind === 'services' ? config.services.find((candidate) => candidate.name === name) : undefined;
  if (service?.onlyWhenMaster !== true) return;
  const message = `${label} is checked only on the MASTER (only_when_master), so on a BACKUP the tracker keeps its last known state`;
  report(steps, message, { severity: 'warning' });
}

/**
 * Warns about a non-zero weight on a tracked interface that the VRRP instance itself runs on. The weight has no effect,
 * because a failure of that interface always puts the instance into FAULT. The same applies to the interfaces of the
 * other members of a sync group.
 */
function checkTrackedVrrpInterfaces(context: RuleContext): void {
  const { config, report } = context;
  for (const instance of config.instances) {
    for (const { kind, name, weight, label, steps } of listTrackers(instance, context)) {
      if (kind !== 'interfaces' || weight === 0) continue;
      const fault =
        'so that interface is always tracked: if it goes down, the instance goes to FAULT and the weight has no effect';
      const expected = 'weight 0; alternatively, track an interface that the instance does not run on';
      if (runsOnInterface(instance, name)) {
        report([...steps, 'weight'], `instance ${instance.name} runs on ${label}, ${fault}`, {
          expected,
          severity: 'warning',
        });
        continue;
      }
      const other = findOtherGroupMembers(config, instance).find((candidate) => runsOnInterface(candidate, name));
      if (other === undefined) continue;
      const message = `instance ${other.name} of the same sync group runs on ${label}, ${fault}`;
      report([...steps, 'weight'], message, { severity: 'warning' });
    }
  }
}

/** Whether every director runs the instance on this interface, and tracks it for that reason. */
export function runsOnInterface({ speakers, dontTrackPrimary }: InstanceConfig, name: string): boolean {
  return !dontTrackPrimary && speakers.length > 0 && speakers.every((speaker) => speaker.interface === name);
}

/**
 * Warns about a service tracker with weight 0. All directors check the same realservers, so a failure of the service
 * usually puts all directors into FAULT at once.
 */
function warnAboutClusterWideFault(context: RuleContext): void {
  const { config, report } = context;
  for (const instance of config.instances) {
    for (const { kind, weight, handsOver, label, steps } of listTrackers(instance, context)) {
      if (kind !== 'services' || weight !== 0 || handsOver) continue;
      const message = `${label} usually fails on all directors at once; with weight 0 they all go to FAULT, and no director ${instance.vips.length > 0 ? `has ${instance.vips.map(({ address }) => address).join(', ')}` : 'is MASTER'}`;
      const hint =
        'a non-zero weight, so that a failure on all directors lowers their priorities equally and one director stays MASTER';
      report(steps, message, { severity: 'warning', expected: hint });
    }
  }
}

export const TRACKER_RULES: readonly Rule[] = [
  {
    requires: ['scripts', 'services', 'realservers', 'groups'],
    requiresValidNames: true,
    check: reportOnce(checkTrackers),
  },
  { requires: ['directors', 'sync_groups'], requiresValidNames: true, check: checkTrackedVrrpInterfaces },
  { requires: [], requiresValidNames: true, check: reportOnce(warnAboutClusterWideFault) },
  { requires: [], check: reportOnce(checkProcesses) },
];
