/** Describes the state of the routes of a VRRP instance. */
import type { InstanceState } from './agent-state.ts';

/** Returns the reason for each route that the MASTER cannot add. */
export function listRouteErrors({ routes = {} }: InstanceState): string[] {
  return Object.values(routes).flatMap(({ error }) => error ?? []);
}
