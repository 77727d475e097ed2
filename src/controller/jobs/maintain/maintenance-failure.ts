/** The one type for everything that fails in a maintenance. */
import { type HostFailure, toHostFailure } from '../../reach/host-failure.ts';
import { LockLostError } from '../../reach/pool-lock.ts';
import type { HostProblem } from './maintenance-verifier.ts';

export interface MaintenanceFailure extends Omit<HostFailure, 'host' | 'kind'> {
  /** null if the failure stops the run. */
  readonly host: string | null;
  readonly kind: HostFailure['kind'] | 'locked';
}

export const INTERRUPTED: MaintenanceFailure = { host: null, kind: 'interrupted', message: 'interrupted', hints: [] };

/** Describes a test that a host has not passed or, without a host, a safety check that stops the run. */
export function toPolicyFailure(host: string | null, { why, hints }: HostProblem): MaintenanceFailure {
  return { host, kind: 'policy', message: host === null ? why : `${host}: ${why}`, hints };
}

export function toRunFailure(error: unknown): MaintenanceFailure {
  const failure = toHostFailure('', error);
  return { ...failure, host: null, kind: error instanceof LockLostError ? 'locked' : failure.kind };
}
