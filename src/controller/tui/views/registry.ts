/** The list of all views of `lvsctl top`. */

import { bgpView } from './bgp-view.ts';
import { runsView } from './command-progress-view.ts';
import { connectionsView } from './connections-view.ts';
import { directorsView } from './directors-view.ts';
import { eventsView } from './events-view.ts';
import { overridesView } from './overrides-view.ts';
import { ratesView } from './rates-view.ts';
import { realserversView } from './realservers-view.ts';
import { servicesView } from './services-view.ts';
import type { TopView } from './view-interface.ts';
import { vipsView } from './vips-view.ts';
import { vrrpView } from './vrrp-view.ts';

/** All views, in the order of the number keys that select them, starting at `1`. */
export const VIEWS: readonly TopView[] = [
  servicesView,
  ratesView,
  realserversView,
  vrrpView,
  connectionsView,
  eventsView,
  runsView,
  overridesView,
  bgpView,
  vipsView,
  directorsView,
];

/** The tenth view has the key `0`. */
export function getViewKey(view: TopView): string {
  return view.key ?? String((VIEWS.indexOf(view) + 1) % 10);
}

export function getView(name: string): TopView {
  return VIEWS.find((view) => view.name === name) ?? servicesView;
}
