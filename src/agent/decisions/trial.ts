/**
 * Decides whether a trial must end before its time, because clients need this director. As long as a peer serves them,
 * lvsctl judges the trial: it can compare the directors and test the paths.
 */

import { toCanonicalJson } from '../../model/config/canonical-json.ts';
import { findPreviousService } from '../../model/config/find-service.ts';
import { selectDirectorConfig } from '../../model/config/per-director.ts';
import { listRouterIds } from '../../model/config/vrrp-router-ids.ts';
import { memoize } from '../../model/memoize.ts';
import { findLowerStep, type Rank } from '../../model/rank.ts';
import { lacksTrackedRole } from '../../model/status/vrrp-tracker-status.ts';
import type { ServiceRating } from '../checks/health/service-rating.ts';
import type { UndoCause } from '../config/active-config.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { type AgentView, listHeardPeers } from './agent-view.ts';

/** A change can put an instance into FAULT for a moment, for example while it gets another interface. */
const FAULT_MS = 2_000;
/** The owner of the addresses always preempts (RFC 9568 section 6.1). */
const OWNER_PRIORITY = 255;

/** What the rule has seen since just before the trial. */
export interface TrialWatch {
  /** The services that had their quorum before the trial. */
  readonly healthy: ReadonlySet<string>;
  /** The services that needed their standbys, and the ranks, before the trial. */
  readonly onStandbys: ReadonlySet<string>;
  readonly ranks: Serving['ranks'];
  /** The VIPs whose instance has been MASTER or BACKUP. */
  readonly working: ReadonlySet<string>;
  /** The VIPs that another router has served while this director did not. */
  readonly followed: ReadonlySet<string>;
}

export interface Serving {
  /** The first VIP of each announcement for which this director has a lease. */
  readonly announced: readonly string[];
  /** By the first VIP of each sync group, instance or announcement. */
  readonly ranks: ReadonlyMap<string, Rank>;
}

export function watchTrial(view: AgentView, { announced, ranks }: Serving, before?: TrialWatch): TrialWatch {
  const { instances } = view.vrrp;
  const own = new Set([...announced, ...instances.filter(({ state }) => state === 'MASTER').flatMap(listRouterIds)]);
  const heard = instances.filter(({ state, master }) => state === 'BACKUP' && master !== null).flatMap(listRouterIds);
  const working = instances.filter(({ state }) => state === 'MASTER' || state === 'BACKUP').flatMap(listRouterIds);
  return {
    healthy: before?.healthy ?? listServices(view, ({ quorum }) => quorum === 'confirmed' || quorum === 'unconfirmed'),
    onStandbys: before?.onStandbys ?? listServices(view, ({ needsStandbys }) => needsStandbys),
    ranks: before?.ranks ?? ranks,
    working: new Set([...(before?.working ?? []), ...working]),
    followed: new Set([
      ...(before?.followed ?? []),
      ...[...heard, ...listPeerVips(view)].filter((vip) => !own.has(vip)),
    ]),
  };
}

/** Returns why the director must return to the confirmed configuration now, if it must. */
export function findUndoCause(
  view: AgentView,
  { announced, ranks }: Serving,
  confirmed: StoredConfig,
  watch: TrialWatch,
): UndoCause | undefined {
  const peerVips = listPeerVips(view);
  const masters = view.vrrp.instances.filter(({ state }) => state === 'MASTER');
  const isNeeded = masters.length + announced.length > 0 || peerVips.size === 0;
  const harm = (isNeeded ? findBrokenService(view, confirmed, watch) : undefined) ?? findFault(view, peerVips, watch);
  if (harm !== undefined) return harm;
  // An instance does not preempt during a trial (preemption.ts), so its MASTER has failed or has asked to be replaced.
  const taken =
    masters.find((own) => own.priority !== OWNER_PRIORITY && listRouterIds(own).some((id) => watch.followed.has(id)))
      ?.name ?? announced.find((vip) => watch.followed.has(vip) && !peerVips.has(vip));
  if (taken === undefined) return undefined;
  // After a repair, the confirmed configuration would serve the clients worse.
  if ([...watch.ranks].some(([vip, old]) => findLowerStep(old, ranks.get(vip) ?? old))) return undefined;
  return { cause: 'takeover', reason: `this director had to take over ${taken} before lvsctl had verified the change` };
}

const getOwnConfig = memoize(({ config, self }: StoredConfig) => selectDirectorConfig(config, self));

function findBrokenService(
  { stored, checks }: AgentView,
  confirmed: StoredConfig,
  { healthy, onStandbys }: TrialWatch,
): UndoCause | undefined {
  for (const service of stored?.config.services ?? []) {
    const harm = describeHarm(checks.getRating(service.name), onStandbys.has(service.name));
    if (harm === undefined) continue;
    const previous = findPreviousService(getOwnConfig(confirmed), service);
    if (previous === undefined) continue;
    if (!healthy.has(previous.name) && !healthy.has(service.name) && !checks.wouldServeIfUndone(service.name)) continue;
    if (previous !== service && toCanonicalJson(previous) !== toCanonicalJson(service))
      return { cause: 'worse', reason: `service ${service.name} ${harm}` };
  }
  return undefined;
}

function describeHarm({ quorum, failure, needsStandbys }: ServiceRating, hadStandbys: boolean): string | undefined {
  if (failure === null) return undefined;
  if (quorum === 'lost') return `lost its quorum (${failure})`;
  return needsStandbys && !hadStandbys ? `needs its standbys (${failure})` : undefined;
}

/** Finds an instance that worked before, and that neither this director nor a peer can serve now. */
function findFault({ vrrp, wallMs }: AgentView, peerVips: Set<string>, { working }: TrialWatch): UndoCause | undefined {
  const instance = vrrp.instances.find((own) => {
    if ((own.state !== 'FAULT' && !lacksTrackedRole(own)) || wallMs - own.since < FAULT_MS) return false;
    const ids = listRouterIds(own);
    const isPending = own.trackers?.some(({ state }) => state === 'unknown');
    return !isPending && ids.some((id) => working.has(id)) && !ids.some((id) => peerVips.has(id));
  });
  return instance && { cause: 'fault', reason: `${instance.name} went to ${instance.state} (${instance.cause})` };
}

function listPeerVips(view: AgentView): Set<string> {
  const messages = listHeardPeers(view).flatMap(({ lastMessage }) => lastMessage ?? []);
  return new Set(messages.flatMap(({ masters, announcedVips = [] }) => [...masters, ...announcedVips]));
}

function listServices({ stored, checks }: AgentView, test: (rating: ServiceRating) => boolean): Set<string> {
  return new Set(stored?.config.services.flatMap(({ name }) => (test(checks.getRating(name)) ? name : [])));
}
