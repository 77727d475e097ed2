/** Describes the state of the routes of a VRRP instance. */
import type { InstanceState } from './agent-state.ts';

export function listRouteErrors({ routes = {} }: InstanceState): string[] {
  return Object.values(routes).flatMap(({ error }) => error ?? []);
}
