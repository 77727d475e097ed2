/** Rates how well this director can serve one service, so that it can be compared with its peers. Does no I/O. */

import { updateQuorum } from './quorum.ts';
import { hasRole, isFailingNormal, listEligible, type ServiceHealth, type ServiceRules } from './service-health.ts';
import type { ServiceMember } from './service-member.ts';

export interface ServiceRating {
  /**
   * - `confirmed`: realservers that have passed a probe give the service its quorum.
   * - `unconfirmed`: there are too few results. After a restart, the kernel's weights are no results.
   * - `returning`: the quorum is lost, but the latest probes have passed.
   * - `inactive`: the service runs only on the MASTER, or has not been evaluated yet.
   */
  readonly quorum: 'confirmed' | 'unconfirmed' | 'returning' | 'lost' | 'inactive';
  /** Whether the quorum is confirmed, and at least half of the undrained realservers are up. */
  readonly isWell: boolean;
  readonly isFailOpen: boolean;
  /** Whether standbys serve because normal realservers fail their checks here. */
  readonly needsStandbys: boolean;
  /**
   * The name and the error of one undrained realserver that fails a check. If none fails, and no normal realserver has
   * the role, this is the error of a role check.
   */
  readonly failure: string | null;
  /** Whether the quorum is lost even with the realservers that fail-open keeps in service. */
  readonly isEmpty: boolean;
  /** How much later another director can notice the same change of a realserver. */
  readonly windowMs: number;
}

export const INACTIVE_RATING: ServiceRating = {
  quorum: 'inactive',
  isWell: false,
  isFailOpen: false,
  needsStandbys: false,
  failure: null,
  isEmpty: false,
  windowMs: 0,
};

export function rateService(
  { failOpen, quorum, servingQuorum, standbys, writer }: ServiceHealth,
  rules: Pick<ServiceRules, 'quorum' | 'failOpen'>,
  members: readonly ServiceMember[],
): ServiceRating {
  const undrained = listEligible(members).filter(({ isStandby }) => !isStandby || standbys !== null);
  const up = writer?.selected === null ? [] : undrained.filter((member) => member.verdict === 'up' && hasRole(member));
  const passing = up.filter(({ isPresumedUp }) => !isPresumedUp);
  const hasQuorum = (some: readonly ServiceMember[]): boolean => {
    const alive = some.reduce((sum, { weight }) => sum + weight, 0);
    return updateQuorum(quorum, { alive, undecided: 0 }, rules.quorum) === 'up';
  };
  const recovering = undrained.filter(({ isRecovering }) => isRecovering);
  const ifLost = hasQuorum([...passing, ...recovering]) ? 'returning' : 'lost';
  const rated = quorum === 'down' ? ifLost : hasQuorum(passing) ? 'confirmed' : 'unconfirmed';
  const isFailOpen = failOpen.open !== null;
  const needsStandbys = standbys?.failBackMs === null && members.some(isFailingNormal);
  return {
    quorum: rated,
    failure: describeFailure(undrained, members),
    isWell: rated === 'confirmed' && !isFailOpen && !needsStandbys && 2 * up.length >= undrained.length,
    isFailOpen,
    needsStandbys,
    isEmpty: servingQuorum === 'down',
    windowMs: rules.failOpen.windowMs,
  };
}

function describeFailure(eligible: readonly ServiceMember[], members: readonly ServiceMember[]): string | null {
  const failing = eligible.find(({ error }) => error !== null);
  if (failing !== undefined) return `${failing.name}: ${failing.error}`;
  const normal = members.filter(({ isStandby }) => !isStandby);
  const denied = normal.some(hasRole) ? undefined : normal.find(({ roleError }) => roleError !== undefined);
  return denied === undefined ? null : `${denied.name} does not have the role: ${denied.roleError}`;
}

/** What the decisions know about the health checks. Times are monotonic. */
export interface ChecksView {
  readonly awaitsFirstResults: boolean;
  /** Whether there are checks, and none of them passes. */
  readonly failsAll: boolean;
  /** How long the next start or deadline of a probe is past. */
  readonly overdueMs: number;
  readonly getRating: (service: string) => ServiceRating;
  /** Whether a service that has no quorum during a trial would have it with the confirmed configuration. */
  readonly wouldServeIfUndone: (service: string) => boolean;
}
