/**
 * Keeps one MASTER while advertisements do not arrive but peer sync messages do, as behind a firewall or during a change
 * of the VRID. A BACKUP does not take over from a peer that reports being MASTER, and one of two MASTERs concedes.
 *
 * A message proves nothing about another network, whose two halves may each need a MASTER. The rule therefore applies
 * to an instance on another network only while the configurations differ.
 */
import { BEST_RANK, findLowerStep } from '../../model/rank.ts';
import { hasAny, hasConfig, isInContact, PEER_TIMEOUT_MS, type Peer } from '../peer-sync/peer-state.ts';
import type { InstanceReport, ToVrrp } from '../vrrp/protocol/supervisor-messages.ts';
import type { Hold } from '../vrrp/protocol/takeover-hold.ts';
import type { Standing } from '../wire/standings.ts';
import { type AgentView, listHeardPeers } from './agent-view.ts';
import { type LocalInstance, listLocalInstances } from './local-instances.ts';
import { readStanding } from './ranks.ts';

/** Advertisements count as missing, and VRRP as unable to end a contest, after this many intervals of at least 1 s. */
const PATIENCE_INTERVALS = 1.5;
/** A supervisor still reports its MASTER role for up to 4 s after its VRRP process has hung. */
const STALE_CLAIM_MS = 5_000;
/** A peer's claim and this director's own report are each up to 1 s old, and the next decision follows within 1 s. */
const REPORT_DELAY_MS = 3_000;
/** A BACKUP sends nothing, so only another attempt to preempt shows whether the MASTER can hear it again. */
const RETRY_MS = 300_000;

export interface Rival {
  readonly peer: string;
  /** Since when both directors are MASTER, or null. */
  readonly contestMs: number | null;
  /** Set if this director leaves the role to the peer. */
  readonly hold: Hold | undefined;
  /** Whether the peer has certainly been MASTER without being heard, and has not only hung or died. */
  readonly isUnheard: boolean;
  /** Set if the peer's advertisements arrive, and it stays MASTER all the same. */
  readonly isDeaf?: boolean;
  /** Set if the contest began when this director preempted the peer. */
  readonly hasPreempted?: boolean;
  readonly hasSameConfig: boolean;
  /** Set while this director is a BACKUP beside two MASTERs, and for a short time afterwards. */
  readonly awaitsWinner?: true;
}

export interface RivalDecision {
  /** By the name of the instance. */
  readonly rivals: ReadonlyMap<string, Rival>;
  /** The instances that have conceded to a MASTER that does not hear them. Each waits before it preempts again. */
  readonly ignored: ReadonlyMap<string, { readonly peer: string; readonly untilMs: number }>;
  readonly messages: readonly ToVrrp[];
}

/** @param getStanding - returns what this director tells its peers about an instance */
export function decideRivals(
  view: AgentView,
  getStanding: (instance: LocalInstance) => Standing,
  before?: RivalDecision,
): RivalDecision {
  const reports = new Map(view.vrrp.instances.map((report) => [report.name, report]));
  const peers = listHeardPeers(view);
  const [rivals, messages] = [new Map<string, Rival>(), [] as ToVrrp[]];
  for (const instance of listLocalInstances(view.stored)) {
    const [{ name, ids }, last] = [instance, before?.rivals.get(instance.name)];
    const report = reports.get(name);
    const masters = peers.filter(({ lastMessage }) => hasAny(lastMessage?.masters, ids));
    const wins = (peer: Peer) => mustGiveWay(view, instance, report?.state === 'MASTER', getStanding(instance), peer);
    const peer = (masters.length > 1 && masters.find(wins)) || masters[0];
    const rival =
      peer && report
        ? (rate(view, instance, report, peer, wins, last) ?? awaitWinner(view, instance, report, masters, last))
        : keep(view, instance, last);
    if (rival === undefined) continue;
    rivals.set(name, rival);
    const cause = `${rival.peer} is MASTER too, and its advertisements do not arrive`;
    if (rival.hold && report?.state === 'MASTER') messages.push({ type: 'concede', instance: name, cause });
  }
  return { rivals, ignored: listIgnored(view, reports, rivals, before), messages };
}

function listIgnored(
  { stored, peers, nowMs }: AgentView,
  reports: ReadonlyMap<string, InstanceReport>,
  rivals: RivalDecision['rivals'],
  before: RivalDecision | undefined,
): RivalDecision['ignored'] {
  const ignored = new Map<string, { peer: string; untilMs: number }>();
  for (const { name, ids } of listLocalInstances(stored)) {
    const [rival, last] = [rivals.get(name), before?.rivals.get(name)];
    // Two MASTERs lower their priorities, so VRRP can end the contest before this director concedes.
    const hasLost = last?.hasPreempted && reports.get(name)?.state === 'BACKUP';
    const winner = rival?.isDeaf && rival.hold ? rival.peer : hasLost && last.peer;
    const entry = winner ? { peer: winner, untilMs: nowMs + RETRY_MS } : before?.ignored.get(name);
    const claims = entry && peers.all.find(({ director }) => director === entry.peer)?.lastMessage?.masters;
    if (entry && nowMs < entry.untilMs && hasAny(claims, ids)) ignored.set(name, entry);
  }
  return ignored;
}

function rate(
  view: AgentView,
  instance: LocalInstance,
  report: InstanceReport,
  peer: Peer,
  wins: (peer: Peer) => boolean,
  before: Rival | undefined,
): Rival | undefined {
  const [{ stored, nowMs, vrrp }, claimMs] = [view, peer.lastMessage?.atMs ?? 0];
  const hasSameConfig = stored !== null && hasConfig(peer, stored);
  if (vrrp.reported === null || (!instance.sharesNetwork && hasSameConfig)) return undefined;
  const patienceMs = getPatienceMs(report);
  // The wall time up to which both the claim and the report are known to hold.
  const knownAt = vrrp.reported.wallMs - Math.max(0, vrrp.reported.atMs - claimMs);
  const silentMs = knownAt - (report.lastAdvert?.at ?? 0);
  const isMaster = report.state === 'MASTER';
  if (!isMaster && silentMs < patienceMs) return undefined;
  const contestMs = isMaster ? (before?.contestMs ?? nowMs) : null;
  const isUnheard = before?.isUnheard || Math.min(silentMs, knownAt - report.since) >= patienceMs + STALE_CLAIM_MS;
  const isDue = contestMs === null || (claimMs - contestMs >= patienceMs && knownAt - report.since >= STALE_CLAIM_MS);
  const hold = {
    instance: instance.name,
    reason: `an advertisement from ${peer.director}, which reports that it is MASTER`,
    untilMs: Math.round(claimMs + PEER_TIMEOUT_MS),
    endsAlone: false,
    silentSinceMs: Math.round(vrrp.reported.atMs),
  };
  const isDeaf = silentMs < patienceMs;
  const hasPreempted = beganByPreemption(report, before);
  const rival = { peer: peer.director, contestMs, isUnheard, isDeaf, hasPreempted, hasSameConfig };
  return { ...rival, hold: isDue && wins(peer) ? hold : undefined };
}

/** A takeover just after an advertisement is a preemption, unless the MASTER was resigning. */
function beganByPreemption(report: InstanceReport, before: Rival | undefined): boolean {
  const { state, since, lastAdvert } = report;
  if (state !== 'MASTER') return false;
  if (before?.hasPreempted) return true;
  return !!lastAdvert?.priority && lastAdvert.at <= since && since - lastAdvert.at < getPatienceMs(report);
}

/**
 * Holds a BACKUP that hears one of two MASTERs, until it can tell whether it hears the winner. It would otherwise take
 * over from the one that concedes, and the two losers would pass the role back and forth.
 */
function awaitWinner(
  { nowMs }: AgentView,
  { name, ids, sharesNetwork }: LocalInstance,
  report: InstanceReport,
  masters: readonly Peer[],
  before: Rival | undefined,
): Rival | undefined {
  const [first, second] = masters.filter((peer) => !readStanding(peer, ids).isLeaving);
  if (report.state !== 'BACKUP' || !sharesNetwork || first === undefined) return undefined;
  if (second === undefined) return before?.awaitsWinner && nowMs < (before.hold?.untilMs ?? 0) ? before : undefined;
  // The older claim counts, because the last claim of a dead MASTER also stands beside that of its successor.
  const claimMs = Math.min(first.lastMessage?.atMs ?? 0, second.lastMessage?.atMs ?? 0);
  const hold = {
    instance: name,
    reason: `${first.director} or ${second.director} to step down, because both report that they are MASTER`,
    untilMs: Math.round(claimMs + getPatienceMs(report) + REPORT_DELAY_MS),
    endsAlone: false,
  };
  return { peer: first.director, contestMs: null, hold, isUnheard: false, hasSameConfig: true, awaitsWinner: true };
}

function getPatienceMs({ advertIntervalMs }: InstanceReport): number {
  return PATIENCE_INTERVALS * Math.max(1_000, advertIntervalMs);
}

/** The hold outlasts a restart of the MASTER's agent, but not its report that it is a BACKUP. */
function keep({ peers, nowMs }: AgentView, { ids }: LocalInstance, before: Rival | undefined): Rival | undefined {
  if (!before?.isUnheard || nowMs >= (before.hold?.untilMs ?? 0)) return undefined;
  const peer = peers.all.find(({ director }) => director === before.peer);
  return peer && (!isInContact(peer, nowMs) || readStanding(peer, ids).isUnready) ? before : undefined;
}

/** Both directors must come to opposite results, so this reads only what each tells the other. */
function mustGiveWay(view: AgentView, instance: LocalInstance, isMaster: boolean, own: Standing, peer: Peer): boolean {
  const [other, { generation = 0, standings } = {}] = [readStanding(peer, instance.ids), peer.lastMessage ?? undefined];
  const [ownGeneration, self] = [view.peers.toldGeneration, view.stored?.self ?? ''];
  if (!isMaster && instance.sharesNetwork) return !other.isLeaving;
  const ownRank = { ...BEST_RANK, ...own };
  const otherRank = { ...BEST_RANK, ...other };
  const [below, above] = [findLowerStep(ownRank, otherRank), findLowerStep(otherRank, ownRank)];
  // An older release never concedes, and does not announce the VIPs again after this director has.
  if (standings === undefined) return instance.sharesNetwork && own.isUnproven && above === undefined;
  const step = below ?? above;
  if (step !== undefined && (instance.sharesNetwork || step !== 'unproven')) return below !== undefined;
  if (!instance.sharesNetwork) return generation > ownGeneration;
  if (own.isUnready !== other.isUnready) return own.isUnready;
  return generation === ownGeneration ? peer.director < self : generation > ownGeneration;
}
