/** The panel with the newest events of all directors. Does no I/O. */

import type { ClusterEvent } from '../data/cluster-events.ts';
import { listIncidents } from '../data/incidents.ts';
import { getClusterTime } from '../data/live-cluster-state.ts';
import { fillWrapped, type Panel, type Segment } from '../layout/panel.ts';
import { formatEventTime } from '../layout/value-format.ts';
import { formatDirectors, formatEventMessage } from '../views/events-view.ts';
import { getEmptyMessage, type ViewContext } from '../views/view-interface.ts';
import type { PanelContext } from './panel-context.ts';

const MIN_HEIGHT_FOR_INFO = 10;
export const MIN_INCIDENT_LINES = 3;

export function buildEventsPanel(context: PanelContext): Panel {
  const { cluster, area, theme } = context;
  const incident = area.height < MIN_INCIDENT_LINES ? [] : formatIncident(context);
  if (incident.length > 0)
    return { title: 'Incident', note: 'press 6 for all events', lines: fillWrapped(incident, area, theme) };
  // Most notices are followed by an info event about the IPVS table, which would take half of a small panel.
  const notable = area.height < MIN_HEIGHT_FOR_INFO ? cluster.events.filter(({ level }) => level !== 'info') : [];
  const events = (notable.length > 0 ? notable : cluster.events).slice(-area.height).toReversed();
  const empty: Segment = { text: getEmptyMessage(cluster, 'no events since the agents started'), tone: 'dim' };
  const items = events.length > 0 ? events.map((event) => formatEvent(event, context)) : [empty];
  return { title: 'Events', note: 'press 6 for all', lines: fillWrapped(items, area, theme) };
}

/** Returns the events of the incident at which the screen stands, oldest first, because the cause comes first. */
export function formatIncident(context: ViewContext): Segment[] {
  const { at, cluster } = context.timeline;
  const incident = at === null ? undefined : listIncidents(cluster).find((own) => own.at === at);
  return (incident?.events ?? []).map((event) => formatEvent(event, context));
}

function formatEvent(event: ClusterEvent, { cluster, symbols }: ViewContext): Segment {
  const mark = { error: `${symbols.fault} `, warning: `${symbols.alarm} `, notice: '', info: '' }[event.level];
  const time = formatEventTime(event.at, getClusterTime(cluster));
  return {
    text: `${time}  ${formatDirectors(event)}  ${mark}${formatEventMessage(event.message, symbols)}`,
    tone: ({ error: 'bad', warning: 'attention', notice: 'plain', info: 'dim' } as const)[event.level],
  };
}
