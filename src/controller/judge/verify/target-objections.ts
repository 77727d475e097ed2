/** Finds out whether the target of a failover would serve the clients worse than the current MASTER. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { type Finding, grade, hasCode } from '../../../model/finding.ts';
import { BEST_RANK, findLowerStep, type Rank } from '../../../model/rank.ts';
import { findReadState } from '../../../model/status/director-view.ts';
import type { Verification } from './state-verification.ts';

interface Move {
  readonly instances: readonly string[];
  readonly from: string;
  readonly to: string;
}

/** Only the services that move count, and not one that the MASTER serves as badly or worse. */
export function findTargetObjections(config: Config, move: Move, verification: Verification): Finding[] {
  const failures = verification.findings.filter((finding) => grade(finding, 'takeover') === 'stop');
  const objections = listMovingServices(config, move).flatMap((service) => {
    const [onMaster, onTarget] = [move.from, move.to].map((director) =>
      failures.filter(
        (finding) =>
          finding.director === director &&
          finding.instance === null &&
          (finding.service ?? service) === service &&
          !hasCode(finding, 'state.tracker_down'),
      ),
    );
    const [master, target] = [
      rankService(verification, move.from, service, onMaster),
      rankService(verification, move.to, service, onTarget),
    ];
    if (findLowerStep(master, target)) return [];
    if (findLowerStep(target, master)) return onTarget ?? [];
    const isShared = (finding: Finding): boolean =>
      onMaster?.some((other) => isPath(other) && other.realserver === finding.realserver) ?? false;
    return (onTarget ?? []).filter((finding) => isPath(finding) && !isShared(finding));
  });
  const listSick = (director: string): Finding[] =>
    failures.filter(
      (own) =>
        own.director === director && hasCode(own, 'state.tracker_down') && move.instances.includes(own.instance ?? ''),
    );
  const rankTrackers = (director: string): Rank => ({ ...BEST_RANK, failing: Math.min(1, listSick(director).length) });
  const isSicker = findLowerStep(rankTrackers(move.to), rankTrackers(move.from));
  return [...new Set(objections), ...(isSicker ? listSick(move.to) : [])];
}

export function listMovingServices({ instances, services }: Config, move: Pick<Move, 'instances'>): string[] {
  const moving = instances.filter(({ name }) => move.instances.includes(name));
  const vips = new Set(moving.flatMap(({ vips, extraVips }) => [...vips, ...extraVips]).map(({ address }) => address));
  // The marked packets of a service without `listen` can be for any VIP.
  return services
    .filter(({ listen }) => listen.length === 0 || listen.some(({ address }) => vips.has(address)))
    .map(({ name }) => name);
}

/** Ranks a director for one service. The paths are compared one by one, because only lvsctl can test them. */
function rankService(
  verification: Verification,
  director: string,
  service: string,
  failures: readonly Finding[] = [],
): Rank {
  if (failures.every(isPath)) return BEST_RANK;
  return { ...BEST_RANK, failing: 1, empty: Number(!hasWeight(verification, director, service)) };
}

function hasWeight({ views }: Verification, director: string, service: string): boolean {
  const entries = findReadState(views, director)?.ipvs.services ?? [];
  return entries.some(({ name, destinations }) => name === service && destinations.some(({ weight }) => weight > 0));
}

function isPath({ code }: Finding): boolean {
  return code.startsWith('path.');
}
