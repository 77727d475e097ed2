/** The views by their numbers. */
import { connectionsView } from './connections.ts';
import { eventsView } from './events.ts';
import { ratesView } from './rates.ts';
import { realserversView } from './realservers.ts';
import { runsView } from './runs.ts';
import { servicesView } from './table.ts';
import type { View } from './view.ts';
import { vrrpView } from './vrrp.ts';

/** `1` is the first. */
export const VIEWS: readonly View[] = [
  servicesView,
  ratesView,
  realserversView,
  vrrpView,
  connectionsView,
  eventsView,
  runsView,
];

export function viewNamed(name: string): View {
  return VIEWS.find((one) => one.name === name) ?? servicesView;
}
