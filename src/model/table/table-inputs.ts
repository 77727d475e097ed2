/** What the desired IPVS table depends on, besides the configuration. */

import type { DestinationConfig, ServiceConfig } from '../config/virtual-service.ts';
import type { ServiceEntry } from './ipvs.ts';
import type { Override } from './weight-override.ts';

/** The combined check result of one realserver in one service. */
export interface RealserverHealth {
  readonly verdict: 'up' | 'down' | 'unknown';
  /** Time since the status last changed. */
  readonly forMs: number;
  /** The weight set by a check (`sets_weight`), or null to use the configured weight. */
  readonly weight?: number | null;
  /** Whether a probe has failed. After a restart, a realserver with weight 0 is down without that. */
  readonly hasFailed?: boolean;
  /** Whether no probe has failed, and it is still in the table. A suspect or a leaving realserver also has weight 0. */
  readonly mayBeHealthy?: boolean;
  /** Whether its checks fail for lack of an answer. */
  readonly isSilent?: boolean;
  /** Whether the realserver has drained itself, so that a failed check is no fault. */
  readonly isAway?: boolean;
  /** Whether a role check is not up. */
  readonly lacksRole?: boolean;
}

/** Service-wide decisions that affect the weights of the realservers. */
export interface ServicePolicy {
  /** Whether fail-open keeps this realserver in service although its checks fail (`fail_open`). */
  readonly isFailOpen: (realserver: string) => boolean;
  /** How long the realserver has been receiving connections (for `slow_start`). */
  readonly servedMs: (realserver: string) => number;
  /** Whether the sorry server is replacing the realservers. */
  readonly isSorryActive: boolean;
  /** Whether the realserver gets no traffic although it is up, for example as a standby or until the fail-back. */
  readonly isWaiting: (realserver: string) => boolean;
  readonly isSuspect: (realserver: string) => boolean;
  /** Whether the service has its quorum without standbys. */
  readonly hasFailedBack: boolean;
  /** Whether another realserver is the writer (`one_writer`). */
  readonly isSuperseded: (realserver: string) => boolean;
  /** Whether another realserver serves in place of this failed one, or has the role. */
  readonly isReplaced: (realserver: string) => boolean;
  /** Whether a realserver has begun to serve within this time, or so shortly before that the checks cannot tell. */
  readonly hasJoinedWithin: (ms: number) => boolean;
}

/** Health and policies identify a destination by its label (see destination-label.ts), and overrides by its name. */
export interface TableInputs {
  readonly getHealth: (service: string, realserver: string) => RealserverHealth;
  /**
   * Returns the service-wide decisions (fail-open, slow start, sorry server) for a service. If this function is
   * omitted, each realserver's health status takes effect immediately.
   */
  readonly policy?: (service: string) => ServicePolicy;
  /** Whether the connections of a destination must not be reset or cut off yet. By default, nothing waits. */
  readonly defersReset?: (service: ServiceConfig, destination: DestinationConfig) => boolean;
  readonly overrides: readonly Override[];
  /** The current time in epoch ms, used to expire overrides. */
  readonly wallMs: number;
}

/** What the decisions know about the IPVS table. Times are monotonic. */
export interface TableStatus {
  /** The kernel's table at the last reconciliation. */
  readonly entries: readonly ServiceEntry[];
  readonly reconciledMs: number | null;
  /** null unless the kernel rejects a part of the table or of its settings. */
  readonly errorsSinceMs: number | null;
  /** null while there are errors, or there is no configuration. */
  readonly programmedSinceMs: number | null;
  readonly hasMarks: boolean;
  /** Whether the receiving sync daemon runs. */
  readonly hearsSync: boolean;
}
