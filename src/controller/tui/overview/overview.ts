/** Renders the first screen of `lvsctl top`: the IPVS table with panels around it. Does no I/O. */
import { buildTableRows, findTableRow, formatPerspective, isSideBySide } from '../data/ipvs-rows.ts';
import { type Area, getInnerArea, type Panel, renderPanel } from '../layout/panel.ts';
import { renderList } from '../screen/list.ts';
import { getListing, getSelectedIndex, getViewContext, type Model } from '../state/screen-model.ts';
import { getView } from '../views/registry.ts';
import { servicesView } from '../views/services-view.ts';
import { buildAlarmsPanel } from './alarms-panel.ts';
import { buildCheckPanel } from './check-panel.ts';
import { buildEventsPanel, MIN_INCIDENT_LINES } from './events-panel.ts';
import { type PanelName, type Placement, placePanels } from './overview-layout.ts';
import type { PanelContext } from './panel-context.ts';
import { buildSharePanel } from './share-panel.ts';
import { buildTrafficPanel } from './traffic-panel.ts';
import { buildVipPanel, countVipLines } from './vip-panel.ts';

const PANELS: Readonly<Record<Exclude<PanelName, 'table'>, (context: PanelContext) => Panel>> = {
  vips: buildVipPanel,
  share: buildSharePanel,
  check: buildCheckPanel,
  connections: (context) => buildTrafficPanel(context, 'connections'),
  bytes: (context) => buildTrafficPanel(context, 'bytes'),
  events: buildEventsPanel,
  alarms: buildAlarmsPanel,
};

/** Below this height, the first heading line of `ipvsadm -Ln` gives its room to the panels. */
const MIN_HEIGHT_FOR_CAPTION = 26;
const MIN_TABLE_ROWS = 3;

export interface Overview {
  readonly lines: readonly string[];
  readonly pageRows: number;
  readonly hasAlarms: boolean;
  readonly canShowIncident: boolean;
}

/** Returns null if the current view has no panels, or if there is no room for them. */
export function renderOverview(model: Model, area: Area): Overview | null {
  const { ui, theme } = model;
  if (getView(ui.place.view) !== servicesView || ui.pane !== 'list' || ui.isTableOnly) return null;
  const context = getViewContext(model);
  const { cluster, perspective } = context;
  const headings = area.height >= MIN_HEIGHT_FOR_CAPTION ? 2 : 1;
  const { rows: tableRows, realservers } = cluster.extent;
  const placements = placePanels(area, {
    table: Math.max(MIN_TABLE_ROWS, tableRows) + headings,
    vips: countVipLines(context),
    // A tall screen shows the shares of all services of a small cluster, and not only of the selected one.
    share: tableRows > realservers + 1 && tableRows <= area.height / 4 ? tableRows : realservers,
    isTableWide: isSideBySide(cluster, perspective),
  });
  if (placements === null) return null;
  const listing = getListing(model);
  const rows = buildTableRows(context);
  const selected = findTableRow(rows, listing.keyAt(getSelectedIndex(model, listing)));
  const draw = (placement: Placement): string[] => {
    if (placement.name !== 'table') {
      const panel = PANELS[placement.name]({ ...context, theme, rows, selected, area: getInnerArea(placement) });
      return renderPanel(panel, placement, theme);
    }
    // The table is padded only on the right, because its rows start with a margin for the selection mark.
    const { width, height } = getInnerArea(placement, 0);
    const caption = headings === 2 ? 'Prot LocalAddress:Port Scheduler Flags' : undefined;
    const lines = renderList(model, { ...listing, caption }, width - 1, height);
    const note = `counters: ${formatPerspective(cluster, perspective)}`;
    return renderPanel({ title: 'Services', note, lines }, placement, theme, 0);
  };
  const lines = Array<string>(area.height).fill('');
  for (const placement of placements)
    for (const [index, line] of draw(placement).entries()) lines[placement.top + index] += line;
  const hasAlarms = placements.some(({ name }) => name === 'alarms');
  const canShowIncident = placements.some(
    (own) => own.name === 'events' && getInnerArea(own).height >= MIN_INCIDENT_LINES,
  );
  return { lines, hasAlarms, canShowIncident, pageRows: Math.max(1, (placements[0]?.height ?? 0) - 2 - headings) };
}
