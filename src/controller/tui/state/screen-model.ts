/**
 * Defines the complete state from which the screen of `lvsctl top` is rendered, and functions that read the current
 * view from this state. Does no I/O.
 */

import type { KnownRun } from '../data/command-progress-per-host.ts';
import type { ConnectionReports } from '../data/connection-reports.ts';
import { getStaleFlags, type LiveCluster } from '../data/live-cluster-state.ts';
import type { Listing } from '../layout/filtered-sorted-table.ts';
import type { Theme } from '../layout/theme.ts';
import { getView } from '../views/registry.ts';
import type { RowDetails, ViewContext } from '../views/view-interface.ts';
import type { Planner } from './cluster-operation.ts';
import { getListSettings, type Inspection, type UiState } from './ui-state.ts';

export interface Model {
  readonly cluster: LiveCluster;
  readonly ui: UiState;
  /** The current time on the monotonic clock, in milliseconds. */
  readonly nowMs: number;
  readonly connections: ConnectionReports | null;
  readonly runs: readonly KnownRun[];
  /** The last moment that was loaded for `ui.at`. The states in it count as arrived at the time 0. */
  readonly past: { readonly at: number; readonly cluster: LiveCluster } | null;
  readonly output: InspectionOutput | null;
  readonly theme: Theme;
  readonly isReadonly: boolean;
  readonly plan: Planner;
}

export interface InspectionOutput {
  readonly inspection: Inspection;
  /** Such as `following`, or why the output has ended. */
  readonly status: string;
  /** The text as the host has sent it. */
  readonly lines: readonly string[];
}

/** Returns the live data, the copy that was taken when the pause began, or an earlier moment. */
function getShownData({ cluster, nowMs, ui, past }: Model): Pick<Model, 'cluster' | 'nowMs'> {
  return ui.at !== null && past !== null ? { cluster: past.cluster, nowMs: 0 } : (ui.frozen ?? { cluster, nowMs });
}

export function getViewContext(model: Model): ViewContext {
  const { ui, connections, runs, theme } = model;
  const { everyMs, perspective, place, frozen, at, zoom } = ui;
  const timeline = { cluster: frozen?.cluster ?? model.cluster, at, zoom };
  const { symbols } = theme;
  return { ...getShownData(model), timeline, everyMs, perspective, scope: place.scope, connections, runs, symbols };
}

let last: { readonly model: Model; readonly listing: Listing } | null = null;

/**
 * Returns the filtered and sorted table of the current view. The result is cached, so that a key press does not sort
 * 10,000 rows again.
 */
export function getListing(model: Model): Listing {
  if (last !== null && isSameList(last.model, model)) return last.listing;
  const listing = getView(model.ui.place.view).list(getViewContext(model), getListSettings(model.ui));
  last = { model, listing };
  return listing;
}

/**
 * Whether two models produce the same table. Times are compared in whole seconds, because ages are displayed with that
 * precision.
 */
function isSameList(a: Model, b: Model): boolean {
  const [first, second] = [getShownData(a), getShownData(b)];
  return (
    first.cluster === second.cluster &&
    a.connections === b.connections &&
    a.runs === b.runs &&
    a.theme === b.theme &&
    a.ui.place === b.ui.place &&
    a.ui.looks === b.ui.looks &&
    a.ui.perspective === b.ui.perspective &&
    a.ui.everyMs === b.ui.everyMs &&
    getStaleFlags(first.cluster, first.nowMs, a.ui.everyMs) ===
      getStaleFlags(second.cluster, second.nowMs, b.ui.everyMs) &&
    Math.floor(first.nowMs / 1000) === Math.floor(second.nowMs / 1000)
  );
}

/**
 * Returns the current index of the selected row, which is looked up by its key. If the row has disappeared, returns its
 * former index, limited to the last row.
 */
export function getSelectedIndex({ ui }: Model, { count, keyAt }: Listing): number {
  const selection = ui.selections[ui.place.view];
  if (selection === undefined || count === 0) return 0;
  if (keyAt(selection.index) === selection.key) return selection.index;
  for (let index = 0; index < count; index++) if (keyAt(index) === selection.key) return index;
  return Math.min(selection.index, count - 1);
}

export function getRowDetails(model: Model, key: string | undefined): RowDetails | null {
  return key === undefined ? null : getView(model.ui.place.view).describe(getViewContext(model), key);
}

export function getSelectedRowDetails(model: Model): RowDetails | null {
  const listing = getListing(model);
  return getRowDetails(model, listing.keyAt(getSelectedIndex(model, listing)));
}

/** Returns the keys of the marked rows. If no row is marked, returns the key of the selected row. */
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
