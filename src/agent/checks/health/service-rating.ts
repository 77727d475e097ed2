/** Rates how well this director can serve one service, so that it can be compared with its peers. Does no I/O. */
import { updateQuorum } from './quorum.ts';
import type { ServiceHealth, ServiceMember, ServiceRules } from './service-health.ts';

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
  /** The name and the error of one undrained realserver that fails a check. */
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
  failure: null,
  isEmpty: false,
  windowMs: 0,
};

export function rateService(
  { failOpen, quorum, servingQuorum }: ServiceHealth,
  rules: Pick<ServiceRules, 'quorum' | 'failOpen'>,
  members: readonly ServiceMember[],
): ServiceRating {
  const undrained = members.filter(({ weight }) => weight > 0);
  const passing = undrained.filter(({ verdict, isPresumedUp }) => verdict === 'up' && !isPresumedUp);
  const hasQuorum = (some: readonly ServiceMember[]): boolean => {
    const alive = some.reduce((sum, { weight }) => sum + weight, 0);
    return updateQuorum(quorum, { alive, undecided: 0 }, rules.quorum) === 'up';
  };
  const recovering = undrained.filter(({ isRecovering }) => isRecovering);
  const ifLost = hasQuorum([...passing, ...recovering]) ? 'returning' : 'lost';
  const rated = quorum === 'down' ? ifLost : hasQuorum(passing) ? 'confirmed' : 'unconfirmed';
  const isFailOpen = failOpen.open !== null;
  const failing = undrained.find(({ error }) => error !== null);
  return {
    quorum: rated,
    failure: failing === undefined ? null : `${failing.name}: ${failing.error}`,
    isWell: rated === 'confirmed' && !isFailOpen && 2 * failOpen.up.size >= undrained.length,
    isFailOpen,
    isEmpty: servingQuorum === 'down',
    windowMs: rules.failOpen.windowMs,
  };
}
