/**
 * Plans the migration of one director from keepalived to lvs-agent, or from lvs-agent to keepalived. The plan states
 * what blocks the migration, which director takes the VIPs during it, and what outage to expect. Does no I/O.
 */
import type { Config } from '../../../model/config/config.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';
import { type DirectorMigrationState, listMasterAddresses, listUnmovedServices } from './director-state.ts';
import { canBePreempted, TAKEOVER_PRIORITY } from './raise-priority.ts';

export interface MigrationRequest {
  readonly config: Config;
  readonly director: string;
  readonly back: boolean;
  /** Whether to continue even if no other director can take over the VIPs. */
  readonly partial: boolean;
  readonly sides: readonly DirectorMigrationState[];
  /** Directors that could not be read. */
  readonly unread: readonly string[];
  /** Hash of the configuration that the agents have after the migration. */
  readonly configHash: string;
  /** Whether the hash is that of a temporary configuration that a migration sends to this director. */
  readonly isIntermediateConfig: (director: string, configHash: string) => boolean;
}

/**
 * How the VIPs leave the director that is being migrated.
 * - `none`: the director has no VIPs to move.
 * - `raise`: the agent on another director preempts it, and adds the VIPs before this director removes them.
 * - `yield`: the director's own agent steps down.
 * - `stop`: keepalived releases the VIPs when it stops, and a peer takes over.
 * - `alone`: no other director is available to take over.
 */
export type MigrationStrategy = 'none' | 'raise' | 'yield' | 'stop' | 'alone';

export interface MigrationPlan {
  readonly director: string;
  readonly back: boolean;
  readonly way: MigrationStrategy;
  /** The instances whose VIPs the director currently has. */
  readonly moving: readonly string[];
  /** The director that takes over the instances in `moving`, or null if there is no such director or it is unknown. */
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
  const own = sides.find((state) => state.director === director);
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
    warnings: done ? [] : [...listWarnings(request, strategy, successor, moving), ...listUnmovedWarnings(request)],
    steps: done || refusals.length > 0 ? [] : describeSteps(request, strategy, successor, moving),
  };
}

function isDone(
  { back, configHash, sides }: MigrationRequest,
  { speaks, wasKeepalived }: DirectorMigrationState,
): boolean {
  if (back ? speaks !== 'keepalived' || wasKeepalived : speaks !== 'agent') return false;
  // The migration is complete only if all agents also have the final configuration.
  return sides.every((state) => state.speaks !== 'agent' || state.configHash === configHash);
}

/** A director with an agent comes first, because lvsctl can control it. Then the priority decides. */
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
    (state) =>
      state.director !== director &&
      (state.speaks === 'agent' || state.speaks === 'keepalived') &&
      instances.every(({ speakers }) => speakers.some((speaker) => speaker.director === state.director)),
  );
  const rank = (state: DirectorMigrationState): number => (state.speaks === 'agent' ? 1_000_000 : 0) + priority(state);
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
  const { director, back, partial, sides, unread, isIntermediateConfig } = request;
  if (own === undefined) return [];
  const others = sides.filter((state) => state.director !== director);
  const stale = others.filter(
    (state) =>
      !back &&
      state.speaks === 'agent' &&
      state.configHash !== null &&
      !isIntermediateConfig(state.director, state.configHash),
  );
  return [
    ...(request.config.bgp === undefined
      ? []
      : [
          `${director}: keepalived cannot announce VIPs, so a topology with \`bgp\` cannot be migrated; apply it without that section first.`,
        ]),
    ...(back && !own.wasKeepalived && own.speaks !== 'keepalived'
      ? [`${director}: cannot go back to keepalived, because lvsctl did not migrate this director.`]
      : []),
    ...(!back && own.speaks === 'nobody' && !own.wasKeepalived
      ? [
          `${director}: keepalived is not running, so there is nothing to migrate; use lvsctl apply to set up this director.`,
        ]
      : []),
    ...sides.flatMap((state) => (state.silence === undefined || partial ? [] : `${state.director}: ${state.silence}`)),
    ...stale.map(
      (state) =>
        `${state.director}: the agent runs a different topology; run lvsctl apply --limit ${state.director} first.`,
    ),
    ...(unread.length > 0 && !partial
      ? [`cannot read ${unread.join(' and ')}; use --partial to continue anyway.`]
      : []),
    ...(strategy === 'alone' && !partial
      ? [
          `${director}: no other director is running VRRP to take over ${formatVips(request, own.holds)}; start the other director, or use --partial (${formatOutageWithoutPeer(request, own.holds)}).`,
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
    const first = sides.some((state) => state.director === other && state.speaks === 'keepalived');
    return [
      `${formatVips(request, moving)}: ${other} takes over about ${formatSkewTime(request, successor, moving)} after keepalived stops; until then, only IPVS services are reachable; long connections that were not synced are lost${first ? `; migrate ${other} first if it is only a BACKUP` : ''}.`,
    ];
  }
  if (strategy === 'alone')
    return [
      `${formatVips(request, moving)}: ${formatOutageWithoutPeer(request, moving)}, because no other director is available.`,
    ];
  if (strategy === 'yield' && successor?.speaks === 'keepalived')
    return [
      `${formatVips(request, moving)}: keepalived on ${successor.director} takes over from ${director} within ${formatSkewTime(request, successor, moving)}; long connections that were not synced are lost.`,
    ];
  return [];
}

/** Warns about what the migration cannot move to another director before it stops the daemon. */
function listUnmovedWarnings({ config, director, back }: MigrationRequest): string[] {
  const instances = config.instances.filter(({ speakers }) =>
    speakers.some((speaker) => speaker.director === director),
  );
  // The agent adopts keepalived's IPVS table, but keepalived removes its static addresses and starts with an empty table.
  const statics = config.directors.flatMap(({ name, vips }) => (name === director ? vips : []));
  const services = listUnmovedServices(config, director).filter(
    ({ listen }) => back || listen.some(({ address }) => statics.some((vip) => vip.address === address)),
  );
  return [
    ...services.map(
      ({ name }) =>
        `${name}: no VRRP instance moves the address of this service, and ${director} does not balance it for a few seconds while the daemons change; send its traffic to another director first.`,
    ),
    ...instances
      .filter((instance) => listMasterAddresses(instance).length === 0)
      .map(
        (instance) =>
          `${instance.name}: the instance has no address that shows its MASTER; if that is ${director}, the instance has no MASTER for up to ${instance.advertIntervalMs / 1000} s.`,
      ),
  ];
}

function describeSteps(
  request: MigrationRequest,
  strategy: MigrationStrategy,
  successor: DirectorMigrationState | null,
  moving: readonly string[],
): string[] {
  const { back, director, sides } = request;
  const names = moving.join(' and ');
  const own = sides.find((state) => state.director === director);
  const raised = `${successor?.director}: take over ${names} while ${director} is still serving (temporary priority ${TAKEOVER_PRIORITY})`;
  const transferSteps: Readonly<Record<MigrationStrategy, readonly string[]>> = {
    none: [],
    raise: [raised],
    yield: [`${director}: hand ${names} over to ${successor?.director ?? 'the other director'}`],
    stop: [],
    alone: [],
  };
  if (back) {
    return [
      ...transferSteps[strategy],
      `${director}: stop lvs-agent and restore the previous units, files and sysctls; the release stays in /opt/lvs-agent`,
      `${director}: start keepalived, and enable it if it was enabled before`,
    ];
  }
  return [
    `${director}: install the agent's release, files and sysctls while keepalived keeps running`,
    ...transferSteps[strategy],
    ...(own?.speaks === 'nobody'
      ? []
      : [
          strategy === 'stop'
            ? `${director}: stop and disable keepalived; ${successor?.director ?? 'the other director'} takes over ${names}`
            : `${director}: stop and disable keepalived`,
        ]),
    `${director}: start lvs-agent, and wait until it is ready and every check has a result`,
    ...(strategy === 'raise' ? [`${successor?.director}: restore the configured priority`] : []),
  ];
}

function formatVips({ config }: MigrationRequest, names: readonly string[]): string {
  const vips = config.instances
    .filter(({ name }) => names.includes(name))
    .flatMap((instance) => listMasterAddresses(instance));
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
  return `an outage of about ${Math.ceil(longest / 1000) + 2} s`;
}
