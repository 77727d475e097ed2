/** The keys that move the screen to an earlier moment. Does no I/O. */
import { type Incident, listIncidents } from '../data/incidents.ts';
import { buildTableRows, getRowKey } from '../data/ipvs-rows.ts';
import { getClusterTime } from '../data/live-cluster-state.ts';
import { describeOldAgents, getHistoryStart, keepsHistory } from '../data/timeline.ts';
import { type Key, type KeyResult, showNote } from './key-result.ts';
import { getViewContext, type Model } from './screen-model.ts';

/** A small cluster has a snapshot this often. */
const STEP_MS = 10_000;
const LONG_STEP_MS = 300_000;
/** The seconds in one column of a graph. null fits the whole history. */
const ZOOMS = [null, 10, 1];

export const TIME_KEYS: Readonly<Record<Key, (model: Model) => KeyResult[]>> = {
  left: (model) => moveBy(model, -STEP_MS),
  right: (model) => moveBy(model, STEP_MS),
  '{': (model) => moveBy(model, -LONG_STEP_MS),
  '}': (model) => moveBy(model, LONG_STEP_MS),
  '[': (model) => {
    const found = listIncidents(model.cluster).findLast(({ at }) => at < (model.ui.at ?? Number.POSITIVE_INFINITY));
    return found
      ? showIncident(model, found)
      : showNote('the last hour has no earlier failure, failover, drain or apply');
  },
  ']': (model) => {
    const found = listIncidents(model.cluster).find(({ at }) => at > (model.ui.at ?? Number.POSITIVE_INFINITY));
    return found ? showIncident(model, found) : [{ type: 'go-to-time', at: null }];
  },
  z: ({ ui }) => [{ type: 'zoom', zoom: ZOOMS[(ZOOMS.indexOf(ui.zoom) + 1) % ZOOMS.length] ?? null }],
};

function moveBy({ cluster, ui }: Model, byMs: number): KeyResult[] {
  if (!cluster.directors.some(keepsHistory))
    return showNote(describeOldAgents(cluster) ?? 'no director has responded yet');
  const now = getClusterTime(cluster);
  const at = Math.max(getHistoryStart(cluster), Math.floor(((ui.at ?? now) + byMs) / STEP_MS) * STEP_MS);
  return [{ type: 'go-to-time', at: at >= now - (byMs > 0 ? STEP_MS : 0) ? null : at }];
}

/** Also selects the row of the incident's realserver, so that the next key can open its log. */
function showIncident(model: Model, { at, events }: Incident): KeyResult[] {
  const moved: KeyResult = { type: 'go-to-time', at };
  const names = events.flatMap(({ fields }) => String(fields['realserver'] ?? '').split(','));
  const rows = ['services', 'rates'].includes(model.ui.place.view) ? buildTableRows(getViewContext(model)) : [];
  const index = rows.findIndex((row) => row.kind === 'destination' && names.includes(row.destination.name ?? '?'));
  const row = rows[index];
  return row === undefined ? [moved] : [moved, { type: 'select', selection: { key: getRowKey(row), index } }];
}
