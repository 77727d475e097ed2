/**
 * Computes three things from an instance's trackers and interfaces: the instance's priority, its faults, and whether it
 * may become MASTER yet. The code calls the last one the start gate.
 */

import { computeEffectivePriority } from '../../../model/config/vrrp-priority.ts';
import type { InstanceSetup, Tracker } from './instance-setup.ts';
import type { Instance } from './instance-state.ts';
import type { TrackerKind } from './supervisor-messages.ts';
import { FIRST_RESULTS_TIMEOUT_MS } from './timer-intervals.ts';
import type { Eligibility, InterfaceFacts, InterfaceState, TrackedState, TrackerState } from './tracked-state.ts';
import { listVirtualMacFaults } from './virtual-mac.ts';

export interface TrackerStatus extends Tracker {
  readonly kind: TrackerKind;
  /** The reported state, before the `reverse` setting is applied. A file tracker is down while the file exists. */
  readonly state: TrackerState;
  /** The effective state, after `reverse` is applied. */
  readonly isDown: boolean;
}

export function evaluateTrackers(setup: InstanceSetup, tracked: TrackedState, nowMs: number): Eligibility {
  const trackers = listTrackerStatuses(setup, tracked);
  return {
    priority: computeEffectivePriority(setup.basePriority, trackers),
    faults: [
      ...listInterfaceFaults(setup, tracked, nowMs),
      ...listSocketFaults(setup, tracked),
      ...listVirtualMacFaults(setup, tracked),
      ...trackers.filter(isFault).map(formatTrackerFault),
    ],
    ...(evaluateRoles(trackers) ?? evaluateStartGate(setup, trackers, tracked, nowMs)),
  };
}

/** A role without a result makes no MASTER, and ends none. */
function evaluateRoles(trackers: readonly TrackerStatus[]): Omit<Eligibility, 'priority' | 'faults'> | undefined {
  const denied = trackers.find(({ role, isDown }) => role && isDown);
  const missing = denied ?? trackers.find(({ role, state }) => role && state === 'unknown');
  if (missing === undefined) return undefined;
  const waitingFor = `the role (${missing.kind} ${missing.name})`;
  return { waitingFor, opensAtMs: null, ...(denied && { lostRole: `it no longer has ${waitingFor}` }) };
}

function isFault({ weight, isDown, onFail, role }: TrackerStatus): boolean {
  return weight === 0 && isDown && onFail === undefined && !role;
}

function formatTrackerFault({ kind, name, reverse }: TrackerStatus): string {
  return `tracked ${kind} ${name} ${kind === 'file' ? 'exists' : reverse ? 'is up' : 'is down'}`;
}

/**
 * How long the source address may be missing before this counts as a fault. Network managers briefly remove addresses
 * when they reconfigure an interface. systemd-networkd 252 always does so, for 14 to 115 ms in virtual machines. That
 * may delay an advertisement, but must not cause a failover.
 */
const ADDRESS_LOSS_GRACE_MS = 200;

/**
 * Returns the time at which a missing source address becomes a fault. Returns null if the address is present or the
 * fault has already occurred.
 */
export function getAddressLossDeadlineMs(
  setup: InstanceSetup,
  { interfaces }: TrackedState,
  nowMs: number,
): number | null {
  const { interface: name, source, advertIntervalMs } = setup;
  const lostMs = source === null ? undefined : interfaces[name]?.lostMs?.[source];
  // Wait at most two intervals, so that the fault occurs before the peers' master_down timers expire.
  const deadlineMs = (lostMs ?? Number.NEGATIVE_INFINITY) + Math.min(ADDRESS_LOSS_GRACE_MS, 2 * advertIntervalMs);
  return nowMs < deadlineMs ? deadlineMs : null;
}

function listInterfaceFaults(setup: InstanceSetup, tracked: TrackedState, nowMs: number): string[] {
  const { interface: name, source } = setup;
  const facts = tracked.interfaces[name];
  if (facts === undefined) return [`interface ${name} does not exist`];
  if (facts.upSinceMs === null && !setup.dontTrackPrimary) return [`interface ${name} is down`];
  if (source === null) return [`interface ${name} has no link-local IPv6 address`];
  if (facts.addresses.includes(source) || getAddressLossDeadlineMs(setup, tracked, nowMs) !== null)
    return listVipInterfaceFaults(setup, tracked);
  return [`address ${source} is not on interface ${name}`];
}

/**
 * Returns a fault if the instance's VRRP socket cannot be opened. Such an instance receives no advertisements, so it
 * would become a second MASTER.
 */
function listSocketFaults({ name }: InstanceSetup, { socketProblems = {} }: TrackedState): string[] {
  return Object.hasOwn(socketProblems, name) ? [socketProblems[name] ?? ''] : [];
}

/**
 * Returns a fault for each interface of a VIP or a route that is down. Extension, as in keepalived: this is a fault even if
 * advertisements use another interface. If the interface is tracked explicitly, its tracker weight applies instead.
 */
function listVipInterfaceFaults(setup: InstanceSetup, { interfaces }: TrackedState): string[] {
  const { interface: own, addresses, routes = [], track, virtualMac } = setup;
  if (routes.length === 0 && addresses.every((vip) => vip.interface === own)) return [];
  const covered = new Set([own, 'lo', virtualMac?.interface, ...track.interfaces.map(({ name }) => name)]);
  const listDown = (
    users: readonly { readonly interface?: string | undefined; readonly noTrack?: true | undefined }[],
  ): string[] => {
    const names = new Set(users.flatMap((user) => (user.noTrack ? [] : (user.interface ?? []))));
    return [...names].filter((name) => !covered.has(name) && interfaces[name]?.upSinceMs == null);
  };
  const ofVips = listDown(addresses);
  return [
    ...ofVips.map((name) => `VIP interface ${name} is down`),
    ...listDown(routes).flatMap((name) => (ofVips.includes(name) ? [] : `route interface ${name} is down`)),
  ];
}

export function listTrackerStatuses({ track }: InstanceSetup, tracked: TrackedState): TrackerStatus[] {
  const links = Object.fromEntries(
    track.interfaces.map(({ name }): [string, TrackerState] => {
      const { upSinceMs = null } = tracked.interfaces[name] ?? {};
      return [name, upSinceMs === null ? 'down' : 'up'];
    }),
  );
  return [
    ...track.interfaces.map((tracker) => getTrackerStatus('interface', tracker, links)),
    ...track.scripts.map((script) => getTrackerStatus('script', script, tracked.scripts)),
    ...track.services.map((service) => getTrackerStatus('service', service, tracked.services)),
    ...track.files.map((file) => getTrackerStatus('file', file, tracked.files)),
    ...(track.processes ?? []).map((process) => getTrackerStatus('process', process, tracked.processes ?? {})),
  ];
}

/**
 * Returns the current status of one tracker. A tracker without a result does not count as down, so that a supervisor
 * restart causes no failover.
 */
function getTrackerStatus(
  kind: TrackerKind,
  tracker: Tracker,
  states: Readonly<Record<string, TrackerState>>,
): TrackerStatus {
  const reported = states[tracker.name] ?? 'unknown';
  const state = reported === 'unknown' ? (tracker.start ?? 'unknown') : reported;
  return { ...tracker, kind, state, isDown: state !== 'unknown' && (state === 'down') !== tracker.reverse };
}

/**
 * Decides whether an instance may become MASTER yet (an extension to the RFC). Its link must have been up long enough
 * for the spanning tree protocol to enable the switch port. The instance also waits for the first health check and
 * tracker results, but only for a limited time after the process starts.
 *
 * The instance waits for all script, file and process trackers, whatever their weight. Without their results, its
 * priority could be too high. It would then preempt the MASTER, only to lose the role again.
 */
function evaluateStartGate(
  setup: InstanceSetup,
  trackers: readonly TrackerStatus[],
  tracked: TrackedState,
  nowMs: number,
): Pick<Eligibility, 'waitingFor' | 'opensAtMs'> {
  const { linkUpMs, verdicts } = setup.startAfter;
  const upSinceMs = tracked.interfaces[setup.interface]?.upSinceMs ?? null;
  if (upSinceMs !== null && nowMs < upSinceMs + linkUpMs)
    return { waitingFor: `interface ${setup.interface} to be up for ${linkUpMs} ms`, opensAtMs: upSinceMs + linkUpMs };
  const getDeadline = (waitMs = FIRST_RESULTS_TIMEOUT_MS): number => tracked.startedAtMs + waitMs;
  const pending = trackers.find(
    ({ kind, state, firstResultMs }) => kind !== 'service' && state === 'unknown' && nowMs < getDeadline(firstResultMs),
  );
  if (pending !== undefined)
    return {
      waitingFor: `the first result of ${pending.kind} ${pending.name}`,
      opensAtMs: getDeadline(pending.firstResultMs),
    };
  if (verdicts && !tracked.ready && nowMs < getDeadline())
    return { waitingFor: 'the first health check results', opensAtMs: getDeadline() };
  return { waitingFor: null, opensAtMs: null };
}

/**
 * Keeps a director whose IPVS table is not programmed from taking the role of a MASTER that still advertises. The wait
 * ends three intervals after the last advertisement, which is before master_down. A takeover from a dead MASTER is
 * therefore not delayed, and a lone director still gets the VIPs.
 */
export function waitForTable(
  eligibility: Eligibility,
  { setup, state, heardAtMs, masterAdvertMs }: Instance,
  { ready }: TrackedState,
  nowMs: number,
): Eligibility {
  if (ready || !setup.needsTable || state !== 'BACKUP' || heardAtMs === null) return eligibility;
  const opensAtMs = heardAtMs + 3 * masterAdvertMs;
  if (eligibility.waitingFor !== null || nowMs >= opensAtMs) return eligibility;
  return { ...eligibility, waitingFor: 'lvs-agent to program the IPVS table', opensAtMs };
}

/** Merges the current interface states with their history: up time and recently lost addresses. */
export function updateInterfaceFacts(
  before: TrackedState['interfaces'],
  after: Readonly<Record<string, InterfaceState>>,
  nowMs: number,
): Record<string, InterfaceFacts> {
  return Object.fromEntries(
    Object.entries(after).map(([name, now]) => {
      const { up, ...rest } = now;
      const sinceMs = before[name]?.upSinceMs ?? null;
      const lostMs = up && sinceMs !== null ? trackLostAddresses(before[name], now, nowMs) : {};
      const upSinceMs = up ? (sinceMs ?? nowMs) : null;
      return [name, { upSinceMs, ...rest, ...(Object.keys(lostMs).length > 0 ? { lostMs } : {}) }];
    }),
  );
}

/** Returns the addresses that the interface has lost recently. Losses older than the grace period are forgotten. */
function trackLostAddresses(before: InterfaceFacts | undefined, { addresses }: InterfaceState, nowMs: number) {
  const lost = (before?.addresses ?? []).map((address) => [address, nowMs] as const);
  const earlier = Object.entries(before?.lostMs ?? {}).filter(([, atMs]) => nowMs < atMs + ADDRESS_LOSS_GRACE_MS);
  const present = new Set<string>(addresses);
  return Object.fromEntries([...lost, ...earlier].filter(([address]) => !present.has(address)));
}

/**
 * Returns a healthy initial state for the tracked scripts of instances that stay MASTER across a process restart. This
 * overrides each script's configured initial state (`start`), which could be unhealthy and cause a failover.
 */
export function assumeScriptsHealthy(setups: readonly InstanceSetup[]): Readonly<Record<string, TrackerState>> {
  const scripts = setups.flatMap(({ track }) => track.scripts).filter(({ start }) => start !== undefined);
  return Object.fromEntries(scripts.map(({ name, reverse }) => [name, reverse ? 'down' : 'up']));
}

/**
 * Merges new tracker states into the previous ones. `unknown` does not overwrite a known state, because a restarted
 * supervisor first reports every tracker as `unknown`.
 */
export function mergeTrackerStates(
  before: Readonly<Record<string, TrackerState>>,
  after: Readonly<Record<string, TrackerState>>,
): Readonly<Record<string, TrackerState>> {
  return Object.fromEntries(
    Object.entries(after).map(([name, state]) => [name, state === 'unknown' ? (before[name] ?? state) : state]),
  );
}
