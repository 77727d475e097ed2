/** Formats the state transitions of a VRRP instance from the events of all directors. Does no I/O. */
import { getClusterTime } from '../data/live-cluster-state.ts';
import { formatEventTime } from '../layout/value-format.ts';
import { formatDirectors, formatEventMessage } from './events-view.ts';
import type { ViewContext } from './view-interface.ts';

const MAX_TRANSITIONS = 8;

/** Formats the latest state transitions of a VRRP instance, newest first. */
export function formatTransitions({ cluster, symbols }: ViewContext, instance: string): string[] {
  const now = getClusterTime(cluster);
  return cluster.events
    .filter(({ kind, fields }) => kind === 'vrrp' && fields['instance'] === instance && 'from' in fields)
    .slice(-MAX_TRANSITIONS)
    .toReversed()
    .map(
      (event) =>
        `${formatEventTime(event.at, now)}  ${formatDirectors(event)}  ${formatEventMessage(event.message, symbols).replace(`${instance}: `, '')}`,
    );
}
