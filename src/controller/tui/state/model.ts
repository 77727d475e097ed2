/** All that the screen is made of at one moment, and what the view in front makes of it. Pure. */

import type { ConnectionReports } from '../data/connection-reports.ts';
import type { LiveCluster } from '../data/live-cluster.ts';
import type { KnownRun } from '../data/run-progress.ts';
import type { Listing } from '../layout/listing.ts';
import type { Theme } from '../layout/theme.ts';
import { getView } from '../views/registry.ts';
import type { RowDetails, ViewContext } from '../views/view.ts';
import { getListSettings, type UiState } from './ui-state.ts';

export interface Model {
  readonly cluster: LiveCluster;
  readonly ui: UiState;
  /** Monotonic. */
  readonly nowMs: number;
  readonly connections: ConnectionReports | null;
  readonly runs: readonly KnownRun[];
  readonly theme: Theme;
  readonly isReadonly: boolean;
}

/** As it is, or as it was when it was paused. */
export function getViewContext({ cluster, ui, nowMs, connections, runs, theme }: Model): ViewContext {
  const { everyMs, perspective, place, frozen } = ui;
  const shown = frozen ?? { cluster, nowMs };
  return { ...shown, everyMs, perspective, scope: place.scope, connections, runs, sign: theme.sign };
}

let last: { readonly model: Model; readonly listing: Listing } | null = null;

/** The same as before while nothing that it is made of has changed: ten thousand rows are not sorted for a key. */
export function getListing(model: Model): Listing {
  if (last !== null && isSameList(last.model, model)) return last.listing;
  const listing = getView(model.ui.place.view).list(getViewContext(model), getListSettings(model.ui));
  last = { model, listing };
  return listing;
}

/** A second more makes only what tells ages another one, and with the next news that is told. */
function isSameList(a: Model, b: Model): boolean {
  const [one, other] = [a.ui.frozen ?? a, b.ui.frozen ?? b];
  return (
    one.cluster === other.cluster &&
    a.connections === b.connections &&
    a.runs === b.runs &&
    a.theme === b.theme &&
    a.ui.place === b.ui.place &&
    a.ui.looks === b.ui.looks &&
    a.ui.perspective === b.ui.perspective &&
    a.ui.everyMs === b.ui.everyMs &&
    Math.floor(one.nowMs / 1000) === Math.floor(other.nowMs / 1000)
  );
}

/** Where the selected row is now: a row that is gone leaves its place to the next. */
export function getSelectedIndex({ ui }: Model, { count, keyAt }: Listing): number {
  const selection = ui.selections[ui.place.view];
  if (selection === undefined || count === 0) return 0;
  if (keyAt(selection.index) === selection.key) return selection.index;
  for (let index = 0; index < count; index++) if (keyAt(index) === selection.key) return index;
  return Math.min(selection.index, count - 1);
}

export function getRowDetails(model: Model, key: string | undefined): RowDetails | null {
  return key === undefined ? null : getView(model.ui.place.view).subject(getViewContext(model), key);
}

export function getSelectedRowDetails(model: Model): RowDetails | null {
  const listing = getListing(model);
  return getRowDetails(model, listing.keyAt(getSelectedIndex(model, listing)));
}

/** Marked rows, or the selected one. */
export function getTargetKeys(model: Model): string[] {
  const listing = getListing(model);
  const marked = listMarkedKeys(listing, model.ui.marks);
  const selected = listing.keyAt(getSelectedIndex(model, listing));
  return marked.length > 0 || selected === undefined ? marked : [selected];
}

function listMarkedKeys({ count, keyAt }: Listing, marks: ReadonlySet<string>): string[] {
  if (marks.size === 0) return [];
  return Array.from({ length: count }, (_, index) => keyAt(index) ?? '').filter((key) => marks.has(key));
}
