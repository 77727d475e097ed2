/** The operations that `lvsctl top` can start, what their commands say in advance, and the dialog that shows it. */
import type { DirectorView } from '../../../model/status/director-view.ts';

export type ClusterOperation =
  | {
      readonly kind: 'drain' | 'undrain' | 'reset-weight';
      readonly realservers: readonly string[];
      /** The service to act on. null means all services of these realservers. */
      readonly service: string | null;
    }
  | {
      readonly kind: 'weight';
      readonly realservers: readonly string[];
      readonly service: string;
      readonly weight: number;
      /** A duration such as `1h`. null means until the weight is reset. */
      readonly duration: string | null;
    }
  | { readonly kind: 'block'; readonly clients: readonly string[]; readonly duration: string | null }
  | { readonly kind: 'unblock'; readonly networks: readonly string[] }
  | { readonly kind: 'failover'; readonly instance: string }
  | { readonly kind: 'maintain'; readonly hosts: readonly string[]; readonly command: string; readonly serial: string };

export interface OperationPlan {
  /** Why the command would change nothing, or would stop. */
  readonly refusals?: readonly string[];
  readonly warnings?: readonly string[];
  readonly steps?: readonly string[];
}

export type Planner = (views: readonly DirectorView[], operation: ClusterOperation) => OperationPlan;

export interface Choice {
  readonly label: string;
  /** The operation that this choice starts. null if the choice cancels the dialog. */
  readonly operation: ClusterOperation | null;
}

/** A confirmation dialog. The first choice is always Cancel. */
export interface Dialog {
  readonly title: string;
  /** The most important lines come first, because a small screen cuts off the last lines. */
  readonly lines: readonly string[];
  readonly choices: readonly Choice[];
  readonly chosen: number;
}
