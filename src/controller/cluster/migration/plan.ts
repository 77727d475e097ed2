/**
 * Plans the migration of one director from keepalived to lvs-agent, or back: what blocks it, which director takes the
 * VIPs meanwhile, and what outage to expect. Pure.
 */
import type { Config } from '../../../model/config/config.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';
import type { DirectorMigrationState } from './director-state.ts';
import { canBePreempted, TAKEOVER_PRIORITY } from './raise-priority.ts';

export interface MigrationRequest {
  readonly config: Config;
  /** The director to migrate. */
  readonly director: string;
  readonly back: boolean;
  /** Continue even if no other director can take over the VIPs. */
  readonly partial: boolean;
  /** All directors that could be read. */
  readonly sides: readonly DirectorMigrationState[];
  /** Directors that could not be read. */
  readonly unread: readonly string[];
  /** Hash of the configuration that the agents have after the migration. */
  readonly configHash: string;
  /** Whether a configuration hash is a valid intermediate state of a migration for that director. */
  readonly isOnTheWay: (director: string, configHash: string) => boolean;
}

/**
 * How the VIPs leave the director.
 * - `none`: it has no VIPs to move.
 * - `raise`: another agent preempts it (make before break).
 * - `yield`: its own agent steps down.
 * - `stop`: keepalived releases them when it stops, and a peer takes over.
 * - `alone`: no other director is available.
 */
export type MigrationStrategy = 'none' | 'raise' | 'yield' | 'stop' | 'alone';

export interface MigrationPlan {
  readonly director: string;
  readonly back: boolean;
  readonly way: MigrationStrategy;
  /** The instances whose VIPs the director currently has. */
  readonly moving: readonly string[];
  /** The successor that takes over these instances, or null if there is none or it is unknown. */
  readonly taker: string | null;
  /** Whether the migration is already complete. */
  readonly done: boolean;
  readonly refusals: readonly string[];
  readonly warnings: readonly string[];
  /** Descriptions of the steps, in order. */
  readonly steps: readonly string[];
}

export function planMigration(request: MigrationRequest): MigrationPlan {
  const { director, back, sides } = request;
  const own = sides.find((side) => side.director === director);
  const moving = own?.holds ?? [];
  const successor = own === undefined || moving.length === 0 ? null : chooseSuccessor(request, moving);
  const strategy = chooseStrategy(request, own, successor, moving);
  const done = own !== undefined && isDone(request, own);
  const refusals = done ? [] : listRefusals(request, own, strategy);
  return {
    director,
    back,
    way: strategy,
    moving,
    done,
    refusals,
    taker: successor?.director ?? null,
    warnings: done ? [] : listWarnings(request, strategy, successor, moving),
    steps: done || refusals.length > 0 ? [] : describeSteps(request, strategy, successor, moving),
  };
}

function isDone(
  { back, configHash, sides }: MigrationRequest,
  { speaks, wasKeepalived }: DirectorMigrationState,
): boolean {
  if (back ? speaks !== 'keepalived' || wasKeepalived : speaks !== 'agent') return false;
  // All agents must also have the final configuration.
  return sides.every((side) => side.speaks !== 'agent' || side.configHash === configHash);
}

/** Prefers a director that runs an agent, since lvsctl can control it, and then the highest priority. */
function chooseSuccessor(
  { config, director, sides }: MigrationRequest,
  moving: readonly string[],
): DirectorMigrationState | null {
  const instances = config.instances.filter(({ name }) => moving.includes(name));
  const priority = ({ director: name }: DirectorMigrationState): number =>
    instances.reduce(
      (sum, { speakers }) => sum + (speakers.find((speaker) => speaker.director === name)?.priority ?? 0),
      0,
    );
  const candidates = sides.filter(
    (side) =>
      side.director !== director &&
      (side.speaks === 'agent' || side.speaks === 'keepalived') &&
      instances.every(({ speakers }) => speakers.some((speaker) => speaker.director === side.director)),
  );
  const rank = (side: DirectorMigrationState): number => (side.speaks === 'agent' ? 1_000_000 : 0) + priority(side);
  return [...candidates].sort((a, b) => rank(b) - rank(a))[0] ?? null;
}

function chooseStrategy(
  { config, director, back }: MigrationRequest,
  own: DirectorMigrationState | undefined,
  successor: DirectorMigrationState | null,
  moving: readonly string[],
): MigrationStrategy {
  if (own === undefined || moving.length === 0) return 'none';
  const leaves = back ? own.speaks === 'agent' || own.speaks === 'both' : own.speaks !== 'agent';
  if (!leaves) return 'none';
  const instances = config.instances.filter(({ name }) => moving.includes(name));
  const foreign = instances.every(({ foreignPeers }) => foreignPeers.length > 0);
  if (successor === null && !foreign) return 'alone';
  if (back) return 'yield';
  const raises = successor?.speaks === 'agent' && instances.every((instance) => canBePreempted(instance, director));
  return raises ? 'raise' : 'stop';
}

function listRefusals(
  request: MigrationRequest,
  own: DirectorMigrationState | undefined,
  strategy: MigrationStrategy,
): string[] {
  const { director, back, partial, sides, unread, isOnTheWay } = request;
  if (own === undefined) return [];
  const others = sides.filter((side) => side.director !== director);
  const stale = others.filter(
    (side) =>
      !back && side.speaks === 'agent' && side.configHash !== null && !isOnTheWay(side.director, side.configHash),
  );
  return [
    ...(back && !own.wasKeepalived && own.speaks !== 'keepalived'
      ? [`${director}: lvsctl has not stopped a keepalived there, so there is none to go back to.`]
      : []),
    ...(!back && own.speaks === 'nobody' && !own.wasKeepalived
      ? [`${director}: keepalived does not run there; apply sets up a director that runs nothing.`]
      : []),
    ...stale.map(
      (side) =>
        `${side.director}: its agent does not run this topology; apply it there first (lvsctl apply --limit ${side.director}).`,
    ),
    ...(unread.length > 0 && !partial
      ? [`${unread.join(' and ')} cannot be read; --partial goes on all the same.`]
      : []),
    ...(strategy === 'alone' && !partial
      ? [
          `${director}: nobody else speaks VRRP now and could take ${formatVips(request, own.holds)}; start the other director, or say --partial (${formatOutageWithoutPeer(request, own.holds)}).`,
        ]
      : []),
  ];
}

function listWarnings(
  request: MigrationRequest,
  strategy: MigrationStrategy,
  successor: DirectorMigrationState | null,
  moving: readonly string[],
): string[] {
  const { back, director, sides } = request;
  if (strategy === 'stop' && !back) {
    const other = successor === null ? 'the other director' : successor.director;
    const first = sides.some((side) => side.director === other && side.speaks === 'keepalived');
    return [
      `${formatVips(request, moving)}: about ${formatSkewTime(request, successor, moving)} without an owner, from keepalived's farewell until ${other} takes over, and connections that it has not synced are cut${first ? `; migrate ${other} first and there is none` : ''}.`,
    ];
  }
  if (strategy === 'alone')
    return [`${formatVips(request, moving)}: ${formatOutageWithoutPeer(request, moving)}, for nobody else is there.`];
  if (strategy === 'yield' && successor?.speaks === 'keepalived')
    return [
      `${formatVips(request, moving)}: at most ${formatSkewTime(request, successor, moving)} until ${successor.director}'s keepalived takes over from ${director}; it knows the connections that were synced.`,
    ];
  return [];
}

function describeSteps(
  request: MigrationRequest,
  strategy: MigrationStrategy,
  successor: DirectorMigrationState | null,
  moving: readonly string[],
): string[] {
  const { back, director, sides } = request;
  const names = moving.join(' and ');
  const own = sides.find((side) => side.director === director);
  const raised = `${successor?.director}: takes ${names} over while ${director} still serves (priority ${TAKEOVER_PRIORITY} for as long as it takes)`;
  const transferSteps: Readonly<Record<MigrationStrategy, readonly string[]>> = {
    none: [],
    raise: [raised],
    yield: [`${director}: lvs-agent gives ${names} to ${successor?.director ?? 'the other director'}`],
    stop: [],
    alone: [],
  };
  if (back) {
    return [
      ...transferSteps[strategy],
      `${director}: lvs-agent stopped, its units, files and sysctls as they were before; the release stays in /opt/lvs-agent`,
      `${director}: keepalived started, and enabled if it was`,
    ];
  }
  return [
    `${director}: the agent's release, files and sysctls put in place; keepalived goes on`,
    ...transferSteps[strategy],
    ...(own?.speaks === 'nobody'
      ? []
      : [
          strategy === 'stop'
            ? `${director}: keepalived stopped and disabled; ${successor?.director ?? 'the other director'} takes ${names} over`
            : `${director}: keepalived stopped and disabled`,
        ]),
    `${director}: lvs-agent started, and waited for until it has settled and every check has a verdict`,
    ...(strategy === 'raise' ? [`${successor?.director}: back to its own priority`] : []),
  ];
}

function formatVips({ config }: MigrationRequest, names: readonly string[]): string {
  const vips = config.instances
    .filter(({ name }) => names.includes(name))
    .flatMap((instance) => instance.vips.map(({ address }) => address));
  return vips.join(', ');
}

/** Formats Skew_Time (RFC 9568 section 6.1): how long a BACKUP waits after a priority-0 advertisement. */
function formatSkewTime(
  { config }: MigrationRequest,
  successor: DirectorMigrationState | null,
  moving: readonly string[],
): string {
  const instances = config.instances.filter(({ name }) => moving.includes(name));
  const skews = instances.map((instance) =>
    getSkewTimeMs(
      instance,
      instance.speakers.find(({ director }) => director === successor?.director),
    ),
  );
  return `${(Math.max(0, ...skews) / 1000).toFixed(1)} s`;
}

function getSkewTimeMs(
  { version, advertIntervalMs }: InstanceConfig,
  router: { readonly priority: number } | undefined,
): number {
  return ((256 - (router?.priority ?? 100)) / 256) * (version === 2 ? 1000 : advertIntervalMs);
}

function formatOutageWithoutPeer({ config }: MigrationRequest, moving: readonly string[]): string {
  const longest = Math.max(
    0,
    ...config.instances
      .filter(({ name }) => moving.includes(name))
      .map((instance) => 3 * instance.advertIntervalMs + getSkewTimeMs(instance, instance.speakers[0])),
  );
  return `some ${Math.ceil(longest / 1000) + 2} s without an owner`;
}
