import type { HealthStatus } from './check-state.ts';
import type { Doubt } from './suspects.ts';

/** The state of one realserver, as input for computing the health of its service. */
export interface ServiceMember {
  readonly name: string;
  /** The result of the ordinary checks. */
  readonly verdict: HealthStatus;
  /** The result of the role checks, if it has any. */
  readonly role?: HealthStatus;
  /** Set if each role check has passed a probe, and is not only presumed up. */
  readonly hasShownRole?: true;
  /** Why a role check is down. Absent until a probe has failed. */
  readonly roleError?: string;
  readonly isStandby?: true;
  /** With `one_writer`: its ID on all directors. */
  readonly id?: string;
  /** With `one_writer`: whether a check is up, but its latest probe has failed. */
  readonly isWavering?: boolean;
  /** With `one_writer`: whether it has just passed its role checks, but not yet often enough. */
  readonly isGainingRole?: boolean;
  /** With `one_writer`: whether it has just denied the role, but not yet often enough. */
  readonly isLosingRole?: boolean;
  readonly doubt?: Doubt;
  /** Set if it is down after its own drain, which is no fault. */
  readonly isAway?: true;
  /**
   * True if the realserver is assumed to be down because it had weight 0 in the kernel when the agent started. No check
   * has confirmed this yet.
   */
  readonly isPresumed: boolean;
  /** True if the realserver is up only because of its earlier state, and has not yet passed each of its checks. */
  readonly isPresumedUp: boolean;
  /** True if the realserver is down, but has passed the latest probe of each check that is down. */
  readonly isRecovering: boolean;
  /**
   * True if the realserver is down because a `file` check fails, or is away. That happens on purpose, so it does not
   * count towards fail-open.
   */
  readonly isDeliberate: boolean;
  readonly sinceMs: number;
  /** The weight that the realserver has when it is healthy. It is 0 if the realserver is drained. */
  readonly weight: number;
  /** Why the realserver is down. It is null if the realserver is not down, or is only presumed down. */
  readonly error: string | null;
}
