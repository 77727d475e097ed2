/** Decides whether the other directors can carry the announcements of one that leaves. Does no I/O. */

import { getFamily } from '../../../model/address.ts';
import { listAnnouncedVips } from '../../../model/config/bgp.ts';
import type { Config } from '../../../model/config/config.ts';
import type { AnnouncementConfig, BgpConfig } from '../../../model/config/schema/bgp.ts';
import { type Finding, grade } from '../../../model/finding.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { collectAnnouncedVips, formatTooFewDirectors, listLeasedVips } from '../../../model/status/announcements.ts';
import { type DirectorView, listReadStates } from '../../../model/status/director-view.ts';

export function findTemporaryWithdrawalObjections(
  { bgp }: Config,
  leaving: AgentState,
  views: readonly DirectorView[],
  findings?: readonly Finding[],
): string[] {
  const listed = new Set<string>(listAnnouncedVips({ bgp }));
  const unlisted = listLeasedVips(leaving).find((vip) => !listed.has(vip));
  if (unlisted !== undefined) return [`it announces ${unlisted}, which this topology does not; run lvsctl apply first`];
  if (bgp === undefined) return [];
  const announcements = bgp.announcements.map((own) => ({
    ...own,
    directors: own.directors.filter((name) => name !== leaving.director),
  }));
  return findWithdrawalObjections({ bgp: { ...bgp, announcements } }, leaving, views, findings);
}

/**
 * Lists the reasons why a director must keep the announcements that a configuration no longer gives it.
 * @param leaving - the state of the director, under its name in that configuration
 * @param findings - the result of a cluster verification, if one has run
 */
export function findWithdrawalObjections(
  { bgp }: Pick<Config, 'bgp'>,
  leaving: AgentState,
  views: readonly DirectorView[],
  findings: readonly Finding[] = [],
): string[] {
  if (bgp === undefined) return [];
  const isManaged = bgp.daemon === 'bird';
  // A director that waits to announce can still have a last-resort route.
  const routed = new Set(leaving.bgp?.announcements.flatMap(({ state, vips }) => (state === 'withdrawn' ? [] : vips)));
  const announced = collectAnnouncedVips(leaving, leaving.bgp?.sessions != null);
  const faults = findNewFaults(findings, leaving.director);
  const isAtFault = findings.some((finding) => finding.director === leaving.director && isFault(finding));
  const objections = bgp.announcements.flatMap((announcement) => {
    const { name, vips, directors, minDirectors } = announcement;
    const lost = directors.includes(leaving.director) ? [] : vips.filter((vip) => routed.has(vip));
    if (lost.length === 0) return [];
    const others = listReadStates(views.filter(({ director }) => directors.includes(director)));
    const announcers = others.filter((state) => lost.every((vip) => collectAnnouncedVips(state, isManaged).has(vip)));
    const broken = announcers.flatMap(({ director }) => faults.get(director) ?? []);
    const isServing = lost.some((vip) => announced.has(vip));
    // Moving traffic to a broken director helps only if the one that leaves is broken too.
    if (broken[0] !== undefined && isServing && !isAtFault)
      return [`${broken[0].director} would get more traffic, but cannot serve it: ${broken[0].message}`];
    const [left, needed] = [announcers.length - broken.length, isServing ? minDirectors : 1];
    if (left < needed) return [formatTooFewDirectors(name, left, needed)];
    return findRoutersLeftAlone(bgp, announcement, leaving, announcers);
  });
  return [...new Set(objections)];
}

function isFault(finding: Finding): boolean {
  return finding.instance === null && finding.severity === 'failure' && grade(finding, 'takeover') === 'stop';
}

/** Returns one fault of each other director. A fault that the leaving director has too does not get worse. */
function findNewFaults(findings: readonly Finding[], leaving: string): Map<string, Finding> {
  const toKey = ({ code, service, realserver }: Finding): string => `${code} ${service} ${realserver}`;
  const faults = findings.filter(isFault);
  const shared = new Set(faults.filter(({ director }) => director === leaving).map(toKey));
  return new Map(
    faults.flatMap((fault) => (fault.director && !shared.has(toKey(fault)) ? [[fault.director, fault]] : [])),
  );
}

/** A router that is a peer of the leaving director alone is expected to lose its route. */
function findRoutersLeftAlone(
  { peers }: BgpConfig,
  { vips, directors }: AnnouncementConfig,
  leaving: AgentState,
  announcers: readonly AgentState[],
): string[] {
  return peers.flatMap(({ name, address, directors: neighbours }) => {
    const vip = vips.find((candidate) => getFamily(candidate) === getFamily(address)) ?? '';
    const isExportedBy = ({ bgp }: AgentState): boolean =>
      bgp?.sessions?.some((session) => session.address === address && session.exported.includes(vip)) ?? false;
    const isShared = neighbours.some((director) => directors.includes(director));
    return isShared && isExportedBy(leaving) && !announcers.some(isExportedBy)
      ? [`the router ${name} (${address}) learns ${vip} from no other director`]
      : [];
  });
}
