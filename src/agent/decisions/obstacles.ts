/** Answers whether this director can serve a VIP, and if not, why. Each rule chooses the obstacles that it acts on. */

import type { Config } from '../../model/config/config.ts';
import { isSyncActive } from '../../model/config/connection-sync.ts';
import { memoize } from '../../model/memoize.ts';
import type { ServiceRating } from '../checks/health/service-rating.ts';
import { findRemovingPeer } from '../peer-sync/peer-state.ts';
import type { TrackerReport } from '../vrrp/protocol/supervisor-messages.ts';
import type { AgentView } from './agent-view.ts';

/** A configuration that the kernel rejects is rolled back within this time. */
const TABLE_FAILURE_MS = 10_000;
/** Health checks or an IPVS table that make no progress for this long are stuck. It equals the unit's watchdog. */
const STALL_MS = 30_000;

/** The obstacles that apply to every VIP. A text stands for true, and becomes the `subject`. */
const DIRECTOR_TESTS = {
  'table-incomplete': ({ table }) => table.reconciledMs === null || !table.hasMarks,
  'table-errors': ({ table }) => table.errorsSinceMs !== null,
  'table-failed': ({ nowMs, table }) => nowMs - (table.errorsSinceMs ?? nowMs) >= TABLE_FAILURE_MS,
  'blocks-pending': ({ blocks }) => blocks.isPending,
  stalled: ({ nowMs, checks, table }) => Math.max(checks.overdueMs, nowMs - (table.reconciledMs ?? nowMs)) >= STALL_MS,
  'no-results': ({ checks }) => checks.awaitsFirstResults,
  'all-checks-fail': ({ checks }) => checks.failsAll,
  'drains-unknown': ({ peers: { all, withOtherLists } }) =>
    withOtherLists.length > 0 || (all.length > 0 && all.every(({ lastMessage }) => lastMessage === null)),
  outdated: ({ peers }) => peers.outdated?.reason,
  removed: ({ peers }) => findRemovingPeer(peers.activated?.generation ?? 0, peers.all)?.director,
  resyncing: ({ resync }) => resync.isUnderWay,
} satisfies Record<string, (view: AgentView) => boolean | string | undefined>;
const DIRECTOR_KINDS = Object.keys(DIRECTOR_TESTS) as (keyof typeof DIRECTOR_TESTS)[];

const SERVICE_TESTS = {
  degraded: ({ isWell }) => !isWell,
  inactive: ({ quorum }) => quorum === 'inactive',
  unconfirmed: ({ quorum }) => quorum === 'unconfirmed',
  'fail-open': ({ isFailOpen }) => isFailOpen,
  'on-standbys': ({ needsStandbys }) => needsStandbys,
  'no-quorum': ({ quorum }) => quorum === 'lost' || quorum === 'returning',
  'no-realservers': ({ isEmpty }) => isEmpty,
} satisfies Record<string, (rating: ServiceRating) => boolean>;
const SERVICE_KINDS = Object.keys(SERVICE_TESTS) as (keyof typeof SERVICE_TESTS)[];

export interface Obstacle {
  readonly kind:
    | keyof typeof DIRECTOR_TESTS
    | keyof typeof SERVICE_TESTS
    | 'host-fault'
    | 'no-sync-daemon'
    | 'tracker-down'
    | 'tracker-unknown';
  /** The service, tracker, peer, configuration or cause that it is about. */
  readonly subject?: string;
  /** For a tracker: how much later than this director a peer can notice the same failure. */
  readonly lagMs?: number;
}

/** Returns no obstacle if the director can serve these services. Without any, it lists those that all VIPs have. */
export function listObstacles(view: AgentView, services: readonly string[] = []): Obstacle[] {
  const { stored, table } = view;
  const obstacles: Obstacle[] = [];
  for (const kind of DIRECTOR_KINDS) {
    const found = DIRECTOR_TESTS[kind](view);
    if (found) obstacles.push(found === true ? { kind } : { kind, subject: found });
  }
  const needsSync = services.length > 0 && stored !== null && isSyncActive(stored.config);
  if (needsSync && !table.hearsSync) obstacles.push({ kind: 'no-sync-daemon' });
  return [...obstacles, ...services.flatMap((service) => listServiceObstacles(view, service))];
}

function listServiceObstacles({ checks, stoppedServices }: AgentView, subject: string): Obstacle[] {
  const cause = stoppedServices.get(subject);
  // For its clients, the service is then like one without realservers.
  if (cause !== undefined)
    return [
      { kind: 'host-fault', subject: cause },
      ...(['degraded', 'no-quorum', 'no-realservers'] as const).map((kind) => ({ kind, subject })),
    ];
  const rating = checks.getRating(subject);
  return rating.isWell
    ? []
    : SERVICE_KINDS.filter((kind) => SERVICE_TESTS[kind](rating)).map((kind) => ({ kind, subject }));
}

/** Lists the obstacles from the trackers that leave the VIPs to a healthy peer. */
export function listTrackerObstacles(view: AgentView, trackers: readonly TrackerReport[]): Obstacle[] {
  return trackers.flatMap((tracker): Obstacle[] => {
    const { kind, name, state, isDown, onFail } = tracker;
    if (onFail === undefined || (!isDown && state !== 'unknown')) return [];
    const subject = `${kind} ${name}`;
    return [
      isDown ? { kind: 'tracker-down', subject, lagMs: getLagMs(view, tracker) } : { kind: 'tracker-unknown', subject },
    ];
  });
}

/** The directors run a script at different moments. */
function getLagMs({ stored, checks }: AgentView, { kind, name }: TrackerReport): number {
  if (kind === 'service') return checks.getRating(name).windowMs;
  const script = kind === 'script' ? stored?.config.scripts.find((own) => own.name === name) : undefined;
  return script === undefined ? 0 : Math.max(script.intervalMs, script.timeoutMs);
}

export function findObstacle(obstacles: readonly Obstacle[], ...kinds: Obstacle['kind'][]): Obstacle | undefined {
  return obstacles.find(({ kind }) => kinds.includes(kind));
}

export function listSubjects(obstacles: readonly Obstacle[], ...kinds: Obstacle['kind'][]): string[] {
  return [...new Set(obstacles.flatMap(({ kind, subject }) => (kinds.includes(kind) && subject) || []))];
}

export function listInstanceServices({ stored }: AgentView, instance: string): readonly string[] {
  return (stored && mapInstanceServices(stored.config).get(instance)) ?? [];
}

export const mapInstanceServices = memoize(
  ({ instances, services }: Config): ReadonlyMap<string, readonly string[]> => {
    const instanceByVip = new Map<string, string>(
      instances.flatMap(({ name, vips, extraVips }) => [...vips, ...extraVips].map(({ address }) => [address, name])),
    );
    const instanceServices = new Map<string, Set<string>>(instances.map(({ name }) => [name, new Set()]));
    for (const { name, listen } of services)
      for (const { address } of listen) instanceServices.get(instanceByVip.get(address) ?? '')?.add(name);
    return new Map([...instanceServices].map(([instance, names]) => [instance, [...names]]));
  },
);
