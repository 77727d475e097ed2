/** What an instance watches, turned into its priority, its faults and whether it may become MASTER yet. */

import type { Address } from '../../../model/address.ts';
import { computeEffectivePriority } from '../../../model/config/vrrp-priority.ts';
import type { InstanceSetup, Tracker } from './instance-setup.ts';
import type { TrackerKind, TrackerState } from './supervisor-messages.ts';
import { FIRST_RESULTS_TIMEOUT_MS } from './timer-intervals.ts';
import { listVirtualMacFaults } from './virtual-mac.ts';

/** One interface as far as VRRP cares. */
export interface InterfaceFacts {
  /** Up and with a carrier since, monotonic ms; null: down or not there. */
  readonly upSinceMs: number | null;
  readonly addresses: readonly Address[];
  /** Why it cannot be used although it may be up, one sentence. */
  readonly problem?: string;
  /** Addresses that it has lost while it stayed up, and when, monotonic ms. */
  readonly lostMs?: Readonly<Record<Address, number>>;
}

/** An interface as the kernel has it now; how long it is up is kept here. */
export interface InterfaceState {
  readonly up: boolean;
  readonly addresses: readonly Address[];
  readonly problem?: string;
}

/** Everything that is watched, by name. */
export interface TrackedState {
  readonly interfaces: Readonly<Record<string, InterfaceFacts>>;
  readonly scripts: Readonly<Record<string, TrackerState>>;
  readonly services: Readonly<Record<string, TrackerState>>;
  readonly files: Readonly<Record<string, TrackerState>>;
  /** IPVS is programmed and the first verdicts are in, or there is nothing to wait for. */
  readonly ready: boolean;
  readonly startedAtMs: number;
}

export interface Eligibility {
  readonly priority: number;
  readonly faults: readonly string[];
  readonly waitingFor: string | null;
  /** When the gate opens by itself, or null. */
  readonly opensAtMs: number | null;
}

export interface TrackerStatus extends Tracker {
  readonly kind: TrackerKind;
  /** As it was told: of a file, down while it exists. */
  readonly state: TrackerState;
  /** As it counts, with `reverse`. */
  readonly isDown: boolean;
}

export function evaluateTrackers(setup: InstanceSetup, tracked: TrackedState, nowMs: number): Eligibility {
  const trackers = listTrackerStatuses(setup, tracked);
  return {
    priority: computeEffectivePriority(setup.basePriority, trackers),
    faults: [
      ...listInterfaceFaults(setup, tracked, nowMs),
      ...listVirtualMacFaults(setup, tracked),
      ...trackers.filter(isFault).map(formatTrackerFault),
    ],
    ...evaluateStartGate(setup, trackers, tracked, nowMs),
  };
}

function isFault({ weight, isDown }: TrackerStatus): boolean {
  return weight === 0 && isDown;
}

function formatTrackerFault({ kind, name, reverse }: TrackerStatus): string {
  return `tracked ${kind} ${name} ${kind === 'file' ? 'exists' : reverse ? 'is up' : 'is down'}`;
}

/**
 * Managers of interfaces take addresses off and put them back when they configure an interface anew (systemd-networkd 252, each
 * time: 14 to 115 ms in virtual machines); an advertisement may be late for it, but nobody else should take over.
 */
const ADDRESS_LOSS_GRACE_MS = 200;

/** When the loss of the instance's own address counts as a fault; null: it is there, or its loss counts already. */
export function getAddressLossDeadlineMs(
  setup: InstanceSetup,
  { interfaces }: TrackedState,
  nowMs: number,
): number | null {
  const { interface: name, source, advertIntervalMs } = setup;
  const lostMs = source === null ? undefined : interfaces[name]?.lostMs?.[source];
  // well before the others miss us
  const deadlineMs = (lostMs ?? Number.NEGATIVE_INFINITY) + Math.min(ADDRESS_LOSS_GRACE_MS, 2 * advertIntervalMs);
  return nowMs < deadlineMs ? deadlineMs : null;
}

function listInterfaceFaults(setup: InstanceSetup, tracked: TrackedState, nowMs: number): string[] {
  const { interface: name, source } = setup;
  const facts = tracked.interfaces[name];
  if (facts === undefined) return [`interface ${name} is not there`];
  if (facts.upSinceMs === null) return [`interface ${name} is down`];
  if (source === null) return [`interface ${name} has no link-local IPv6 address`];
  if (facts.addresses.includes(source) || getAddressLossDeadlineMs(setup, tracked, nowMs) !== null)
    return listVipInterfaceFaults(setup, tracked);
  return [`address ${source} is not on interface ${name}`];
}

/** Ours, as keepalived's: addresses may be on other interfaces than advertisements. Whoever tracks such a one says what it is worth. */
function listVipInterfaceFaults(setup: InstanceSetup, { interfaces }: TrackedState): string[] {
  const { interface: own, addresses, track, virtualMac } = setup;
  const covered = new Set([own, 'lo', virtualMac?.interface, ...track.interfaces.map(({ name }) => name)]);
  const names = new Set(addresses.map((address) => address.interface).filter((name) => !covered.has(name)));
  return [...names].flatMap((name) =>
    interfaces[name]?.upSinceMs == null ? [`interface ${name}, which has addresses of it, is down`] : [],
  );
}

/** Everything that the instance tracks, with its state. */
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
  ];
}

/** An unknown tracker counts as up: before its first result nothing has failed, and a restart of the supervisor changes nothing. */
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
 * Ours: not MASTER before the link has been up for a while (spanning tree), and the first verdicts and results are in. Scripts and
 * files are waited for whatever their weight: a priority that is too high for a moment would pre-empt, and give back at once.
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
    return { waitingFor: `interface ${setup.interface} up for ${linkUpMs} ms`, opensAtMs: upSinceMs + linkUpMs };
  const timeoutAtMs = tracked.startedAtMs + FIRST_RESULTS_TIMEOUT_MS;
  if (nowMs >= timeoutAtMs) return { waitingFor: null, opensAtMs: null };
  const pending = trackers.find(({ kind, state }) => (kind === 'script' || kind === 'file') && state === 'unknown');
  if (pending !== undefined)
    return { waitingFor: `the first result of ${pending.kind} ${pending.name}`, opensAtMs: timeoutAtMs };
  if (verdicts && !tracked.ready) return { waitingFor: 'the first verdicts of the checks', opensAtMs: timeoutAtMs };
  return { waitingFor: null, opensAtMs: null };
}

/** How long each interface is up, and which addresses it has lost since, carried over from before. */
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

/** What is lost for long is forgotten. */
function trackLostAddresses(before: InterfaceFacts | undefined, { addresses }: InterfaceState, nowMs: number) {
  const lost = (before?.addresses ?? []).map((address) => [address, nowMs] as const);
  const earlier = Object.entries(before?.lostMs ?? {}).filter(([, atMs]) => nowMs < atMs + ADDRESS_LOSS_GRACE_MS);
  return Object.fromEntries(
    [...lost, ...earlier].filter(([address]) => !addresses.some((candidate) => candidate === address)),
  );
}

/**
 * Scripts of instances that were MASTER a moment ago, before this process: what they would start from says nothing against
 * that, and a restart must not move an address.
 */
export function assumeScriptsHealthy(setups: readonly InstanceSetup[]): Readonly<Record<string, TrackerState>> {
  const scripts = setups.flatMap(({ track }) => track.scripts).filter(({ start }) => start !== undefined);
  return Object.fromEntries(scripts.map(({ name, reverse }) => [name, reverse ? 'down' : 'up']));
}

/** A result once known stays until another is known: a supervisor that restarts says `unknown` at first. */
export function mergeTrackerStates(
  before: Readonly<Record<string, TrackerState>>,
  after: Readonly<Record<string, TrackerState>>,
): Readonly<Record<string, TrackerState>> {
  return Object.fromEntries(
    Object.entries(after).map(([name, state]) => [name, state === 'unknown' ? (before[name] ?? state) : state]),
  );
}
