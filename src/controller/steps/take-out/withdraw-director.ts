/**
 * Takes a director out of the routers' next hops. The agent deletes its routes but keeps its sessions, and forwards the
 * packets that still arrive. The director may be stopped when they have ended and its last connections are synced.
 */
import { SYNC_FLUSH_MS } from '../../../model/config/connection-sync.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import {
  findServiceAnnouncement,
  getAnnouncedTraffic,
  listServiceAddresses,
} from '../../../model/status/announced-traffic.ts';
import { listExportedVips } from '../../../model/status/announcements.ts';
import { hasCapability } from '../../../model/status/capabilities.ts';
import { type DirectorView, findReadState, isRead } from '../../../model/status/director-view.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { HostError } from '../../reach/host-failure.ts';
import { type PollClock, pollUntil } from '../../reach/poll-clock.ts';

export const DEFAULT_WITHDRAWAL_TIMEOUT_MS = 120_000;
/**
 * The kernel updates its counters every 2 s and the agent reads them every second, so unchanged counters prove silence
 * only after 3 s. The last sync message must have arrived too.
 */
const QUIET_MS = Math.max(4_000, SYNC_FLUSH_MS);
const POLL_MS = 500;
/** With this many new connections per second, some must reach another director within {@link QUIET_MS}. */
const STEADY_CONNECTIONS = 3;
/**
 * The other directors must get at least this share of the first packets of new connections. Less can be stray packets,
 * such as probes.
 */
const MIN_MOVED_SHARE = 0.5;
/** What a client sends in a short connection. A long one counts as several. */
const PACKETS_PER_CONNECTION = 5;

export interface WithdrawalOptions {
  readonly agent: DirectorAgent;
  /** Reads the other directors. It may include the leaving one. */
  readonly readViews: () => Promise<readonly DirectorView[]>;
  /** null keeps a withdrawal that the director has already. */
  readonly request: { readonly owner: string; readonly reason: string | null } | null;
  /** Whether to stay withdrawn even if the traffic reaches no other director. */
  readonly isForced?: boolean;
  readonly timeoutMs: number;
  readonly doing: (what: string) => void;
  readonly stopping: () => boolean;
  readonly time: PollClock;
}

export interface WithdrawalProblem {
  /** `undone`: the director announces again. Otherwise it stays withdrawn. */
  readonly outcome: 'timeout' | 'interrupted' | 'undone';
  readonly why: string;
  readonly hints: readonly string[];
}

/**
 * @returns null once the director may be stopped
 * @throws HostError if the agent fails, or cannot save the withdrawal
 */
export async function withdrawDirector(options: WithdrawalOptions): Promise<WithdrawalProblem | null> {
  const { agent, request, time, timeoutMs, doing, stopping } = options;
  const before = await agent.state();
  if (!hasCapability(before, 'withdrawal'))
    throw new HostError(agent.name, `cannot withdraw: its agent (${before.version}) is too old`, ['run lvsctl apply']);
  if (request !== null) await agent.post('/v1/withdraw', { ...request, force: true });
  const othersBefore = await options.readViews();
  let [packets, changedMs] = [countPackets(before), time.now()];
  const obstacle = await pollUntil({
    time,
    timeoutMs: timeoutMs + QUIET_MS,
    intervalMs: POLL_MS,
    read: async () => {
      const state = await agent.state();
      const route = findRemainingRoute(state);
      if (route !== null || countPackets(state) !== packets) [packets, changedMs] = [countPackets(state), time.now()];
      return route ?? (time.now() - changedMs < QUIET_MS ? 'packets for the announced VIPs still arrive' : null);
    },
    isDone: (found) => found === null || stopping(),
    onWait: () => doing('withdrawn; waiting until its packets stop and its connections are synced'),
  });
  if (obstacle === null) return options.isForced ? null : await undoIfTrafficIsLost(options, before, othersBefore);
  if (stopping()) return { outcome: 'interrupted', why: `interrupted while ${obstacle}`, hints: [] };
  return {
    outcome: 'timeout',
    why: `${Math.round(timeoutMs / 1000)} s after the withdrawal of ${agent.name}, ${obstacle}`,
    hints: [`look for a route to ${agent.name} on the routers, and for clients that run on ${agent.name} itself`],
  };
}

/** @throws HostError */
function findRemainingRoute({ director, bgp }: AgentState): string | null {
  if (bgp?.withdrawal === undefined) throw new HostError(director, 'someone has removed the withdrawal');
  if (bgp.withdrawal.writeError !== null)
    throw new HostError(
      director,
      `it is withdrawn, but that would not survive a reboot: ${bgp.withdrawal.writeError}`,
      ['make /var/lib/lvs-agent writable; the agent then saves the withdrawal by itself'],
    );
  const failed = bgp.announcements.find(({ state }) => state !== 'withdrawn');
  if (failed !== undefined) return `the agent cannot remove the routes of ${failed.name} (${failed.reason})`;
  const [vip] = listExportedVips(bgp.sessions);
  return vip === undefined ? null : `BIRD still exports ${vip}`;
}

/** A service that also listens on a VIP of which the director is MASTER keeps its traffic, so it is left out. */
function countPackets(state: AgentState, announcement?: string): number {
  const held = new Set(state.vrrp.instances.flatMap((own) => (own.state === 'MASTER' ? own.vips : [])));
  return state.ipvs.services
    .filter((service) => {
      const name = findServiceAnnouncement(state, service);
      return name !== undefined && name === (announcement ?? name);
    })
    .filter((service) => !listServiceAddresses(service).some((address) => held.has(address)))
    .reduce((sum, { destinations }) => destinations.reduce((own, { inPackets }) => own + inPackets, sum), 0);
}

/** An exported route does not prove that the router accepts it. Only the traffic does. */
async function undoIfTrafficIsLost(
  { agent, readViews, request }: WithdrawalOptions,
  before: AgentState,
  othersBefore: readonly DirectorView[],
): Promise<WithdrawalProblem | null> {
  if (request === null || before.bgp?.withdrawal !== undefined) return null;
  const [own, othersNow] = await Promise.all([agent.state(), readViews()]);
  const others = othersNow.filter(({ director }) => director !== agent.name);
  const pairs = others.filter(isRead).flatMap(({ director, state }) => {
    const earlier = findReadState(othersBefore, director);
    return earlier === null ? [] : [{ director, earlier, state }];
  });
  const countMoved = (name: string): number =>
    pairs.reduce(
      (sum, { earlier, state }) => sum + Math.max(0, countPackets(state, name) - countPackets(earlier, name)),
      0,
    );
  const lost = before.bgp?.announcements.find(({ name }) => {
    const { connections, packets } = getAnnouncedTraffic(before, name);
    return (
      connections >= STEADY_CONNECTIONS &&
      countPackets(own, name) > countPackets(before, name) &&
      countMoved(name) < (Math.max(connections, packets / PACKETS_PER_CONNECTION) * QUIET_MS * MIN_MOVED_SHARE) / 1000
    );
  });
  if (lost === undefined) return null;
  await agent.post('/v1/announce', {});
  const unread = others.filter(({ director }) => !pairs.some((pair) => pair.director === director));
  const caveat =
    unread.length === 0 ? '' : ` that answers (${unread.map(({ director }) => director).join(', ')} could not be read)`;
  return {
    outcome: 'undone',
    why: `the traffic of ${lost.name} reached no other director${caveat}, so the withdrawal of ${agent.name} was undone`,
    hints: ['check that the routers accept the routes of the other directors'],
  };
}
