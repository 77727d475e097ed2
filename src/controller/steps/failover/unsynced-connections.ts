/**
 * Counts the connections of the old MASTER that its successor does not know. A small connection table is compared entry
 * by entry. For a large or slow one, the kernel's counters give an estimate.
 */
import type { Address } from '../../../model/address.ts';
import { acceptsPort } from '../../../model/config/listeners.ts';
import { PROBE_PORTS } from '../../../model/config/via-vip-probes.ts';
import { toKernelAddress } from '../../../model/ipvs-connection.ts';
import type { AgentState, DestinationState, ServiceState } from '../../../model/status/agent-state.ts';
import type { EstablishedConnections } from '../../host/facts/established-connections.ts';
import { type Endpoint, findUnsyncedConnections } from '../../host/facts/established-connections.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import type { PollClock } from '../../reach/poll-clock.ts';

/** With more entries than this, an older kernel cannot list the table within the time limit. */
const MAX_LISTED_ENTRIES = 30_000;
/** Keeps the pattern that searches the connection table short. */
const MAX_SUSPECTS = 100;
/** The time between two readings of the counters. An agent reads those of a small IPVS table twice in this time. */
const COUNTER_PAUSE_MS = 1_000;
/**
 * The counters of two directors are read up to 3 s apart. With R new connections per second, and as many that end, they
 * then differ by a standard deviation of sqrt(6 R). A difference of up to four deviations is not counted.
 */
const NOISE_FACTOR = 10;

export interface UnsyncedCount {
  readonly count: number;
  readonly isEstimate: boolean;
  /**
   * Set if the counters are useless too. `count` is then the number of all known connections, and at least 1, so that
   * an unknown loss never passes as no loss.
   */
  readonly isUnknown?: true;
}

export interface UnsyncedQuery {
  readonly old: DirectorAgent;
  readonly successor: DirectorAgent;
  readonly listeners: readonly Endpoint[];
  /**
   * The addresses of the old MASTER, once it has handed over. A connection then counts only if it was unsynced at every
   * earlier call too. One that has just closed on the successor looks unsynced until its sync message arrives.
   */
  readonly oldAddresses?: readonly Address[];
  readonly directorAddresses?: readonly Address[] | undefined;
  readonly time: PollClock;
}

/** Returns a function to poll. After one listing has hit a limit, it only uses the counters. */
export function createUnsyncedCounter(query: UnsyncedQuery): () => Promise<UnsyncedCount> {
  const { old, successor, listeners, oldAddresses, time } = query;
  let canList: boolean | undefined;
  let suspects: ReadonlySet<string> | undefined;
  let shortfalls: ReadonlyMap<string, number> | undefined;
  let seenCount = 0;
  return async () => {
    canList ??= (await Promise.all([old.state(), successor.state()])).every(isSmall);
    if (canList) {
      const { unsynced, onOldMaster } = await listUnsynced(query, suspects);
      const remaining = unsynced?.filter((key) => suspects?.has(key) ?? true);
      if (oldAddresses !== undefined) suspects = new Set(remaining);
      if (remaining !== undefined) return { count: remaining.length, isEstimate: false };
      [canList, seenCount] = [false, onOldMaster];
    }
    const before = await old.state();
    await time.pause(COUNTER_PAUSE_MS);
    const known = await successor.state();
    await time.pause(COUNTER_PAUSE_MS);
    const after = await old.state();
    const index = (state: AgentState): Counters => indexDestinations(state, listeners);
    const [first, synced, last] = [index(before), index(known), index(after)];
    const total = sum([...last.values()].map(({ active }) => active));
    // The counters of a table that the agent cannot read or program may be old.
    if ([before, known, after].some(({ ipvs }) => !ipvs.inSync) || (total === 0 && seenCount > 0))
      return { count: Math.max(total, seenCount, 1), isEstimate: true, isUnknown: true };
    shortfalls = findShortfalls({ first, synced, last }, shortfalls);
    return { count: sum([...shortfalls.values()]), isEstimate: true };
  };
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, value) => total + value, 0);
}

export function isSmall({ ipvs }: AgentState): boolean {
  const destinations = ipvs.services.flatMap((service) => service.destinations);
  return destinations.reduce((sum, { active, inactive }) => sum + active + inactive, 0) <= MAX_LISTED_ENTRIES;
}

/**
 * Returns the number of listed connections of the old MASTER, and the unsynced ones if both tables were listed whole.
 * @param suspects - connections that count as synced even if they are closed on the successor. If a connection closes
 * during the hand-over, the sync messages of the two directors can cross. The old MASTER then lists it as established
 * for the whole TCP timeout.
 */
async function listUnsynced(
  { old, successor, listeners, oldAddresses = [], directorAddresses = [] }: UnsyncedQuery,
  suspects: ReadonlySet<string> | undefined,
): Promise<{ readonly onOldMaster: number; readonly unsynced?: string[] }> {
  // In the reverse order, a connection that starts between the two queries would wrongly count as unsynced.
  const onOldMaster = withoutProbes(await old.established({ listeners }), directorAddresses);
  const counted = { onOldMaster: onOldMaster.connections.size };
  if (!onOldMaster.isWhole) return counted;
  const evenIfClosed = new Map(
    [...onOldMaster.connections].filter(([key]) => suspects?.has(key)).slice(0, MAX_SUSPECTS),
  );
  const onSuccessor = await successor.established({ listeners, evenIfClosed });
  if (!onSuccessor.isWhole) return counted;
  return { ...counted, unsynced: findUnsyncedConnections(onSuccessor, onOldMaster, oldAddresses) };
}

type Counters = ReadonlyMap<string, DestinationState>;

/**
 * Returns how many established connections the successor lacks at each destination. The old MASTER was read before
 * (`first`) and after (`last`) the successor, and its lower count is used, so that a trend does not look like a loss.
 * @param earlier - the previous result. A real shortfall lasts, while one from short connections comes and goes.
 */
function findShortfalls(
  { first, synced, last }: Record<'first' | 'synced' | 'last', Counters>,
  earlier: ReadonlyMap<string, number> | undefined,
): Map<string, number> {
  const shortfalls = new Map<string, number>();
  for (const [key, { active, rates }] of last) {
    const copy = synced.get(key);
    const missing = Math.min(active, first.get(key)?.active ?? active) - (copy?.active ?? 0);
    const rate = copy?.active ? Math.max(rates?.connections ?? 0, copy.rates?.connections ?? 0) : 0;
    if (missing > NOISE_FACTOR * Math.sqrt(rate) && (earlier?.has(key) ?? true)) shortfalls.set(key, missing);
  }
  return shortfalls;
}

function indexDestinations({ ipvs }: AgentState, listeners: readonly Endpoint[]): Counters {
  const byAddress = Map.groupBy(listeners, ({ address }): string => address);
  const isSelected = (service: ServiceState): boolean =>
    (service.listen ?? [service]).some(({ address, port }) =>
      byAddress.get(address)?.some((listener) => acceptsPort(listener, port)),
    ) ||
    // An agent before 0.7.0 does not report the addresses of a firewall mark service.
    (service.mark !== null && service.listen === undefined);
  return new Map(
    ipvs.services
      .filter(isSelected)
      .flatMap(({ protocol, address, port, mark, destinations }) =>
        destinations.map((own) => [`${protocol} ${address} ${port} ${mark} ${own.address} ${own.port}`, own] as const),
      ),
  );
}

/** Leaves out the probes of the directors. A resync does not copy them, and a peer's copy can miss their end. */
export function withoutProbes(
  listed: EstablishedConnections,
  directorAddresses: readonly Address[],
): EstablishedConnections {
  const sources = new Set(directorAddresses.map(toKernelAddress));
  const isProbe = ([client = '', port = '']: string[]): boolean =>
    sources.has(client) && Number.parseInt(port, 16) >= PROBE_PORTS.first;
  return { ...listed, connections: new Map([...listed.connections].filter(([key]) => !isProbe(key.split(' ')))) };
}
