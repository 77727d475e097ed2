/**
 * Defines the UI state of `lvsctl top` (current view, selection, sort order, dialogs) and the function that applies an
 * action to this state. Does no I/O.
 */

import { nextPerspective, type Perspective, SERVING_DIRECTOR } from '../data/ipvs-rows.ts';
import type { LiveCluster } from '../data/live-cluster-state.ts';
import { DEFAULT_LIST_SETTINGS, type ListSettings } from '../layout/filtered-sorted-table.ts';
import type { Dialog } from './cluster-operation.ts';

/**
 * A location in the UI: a view, and the object to which the view is restricted. The Esc key returns to the previous
 * location.
 */
export interface ViewLocation {
  readonly view: string;
  /** The name of the service, realserver or VRRP instance to show. If null, the view shows all objects. */
  readonly scope: string | null;
}

/** The selected row, identified by its key. The index is used only if that row disappears. */
export interface Selection {
  readonly key: string;
  readonly index: number;
}

export interface Prompt {
  readonly kind: 'filter' | 'command' | 'weight' | 'maintain';
  readonly text: string;
}

/** What the output pane shows. */
export interface Inspection {
  readonly kind: 'log' | 'doctor';
  readonly host: string;
  /** Whether the host was selected as a realserver. It can be a director too. */
  readonly isRealserver: boolean;
  readonly service: string | null;
}

export interface UiState {
  readonly place: ViewLocation;
  readonly backStack: readonly ViewLocation[];
  /** The sort order and the filter of each view, keyed by view name. */
  readonly looks: Readonly<Record<string, ListSettings>>;
  readonly selections: Readonly<Record<string, Selection>>;
  readonly perspective: Perspective;
  readonly marks: ReadonlySet<string>;
  readonly pane: 'list' | 'help' | 'detail' | 'alarms' | 'output';
  readonly inspection: Inspection | null;
  /** The first visible line of the pane. Infinity keeps its end visible. */
  readonly scrolled: number;
  readonly prompt: Prompt | null;
  readonly dialog: Dialog | null;
  /** The data that is displayed while the screen is paused. */
  readonly frozen: { readonly cluster: LiveCluster; readonly nowMs: number } | null;
  /** The earlier moment to show, on the directors' clock. null shows the present. */
  readonly at: number | null;
  /** The seconds in one column of a graph. null fits the whole history. */
  readonly zoom: number | null;
  readonly everyMs: number;
  /** Whether the operator has hidden the panels of the services view. */
  readonly isTableOnly: boolean;
  /** The latest message for the operator, shown in the footer. */
  readonly note: string | null;
}

export type Action =
  | { readonly type: 'navigate'; readonly place: ViewLocation }
  | { readonly type: 'go-back' }
  | { readonly type: 'select'; readonly selection: Selection }
  | { readonly type: 'mark'; readonly key: string }
  | { readonly type: 'unmark-all' }
  | { readonly type: 'set-list-settings'; readonly settings: Partial<ListSettings> }
  | { readonly type: 'next-perspective'; readonly directors: number }
  | { readonly type: 'pane'; readonly pane: UiState['pane'] }
  | { readonly type: 'scroll'; readonly to: number }
  | { readonly type: 'prompt'; readonly prompt: Prompt | null }
  | { readonly type: 'dialog'; readonly dialog: Dialog | null }
  | { readonly type: 'freeze'; readonly frozen: UiState['frozen'] }
  | { readonly type: 'inspect'; readonly inspection: Inspection }
  | { readonly type: 'go-to-time'; readonly at: number | null }
  | { readonly type: 'zoom'; readonly zoom: number | null }
  | { readonly type: 'set-interval'; readonly everyMs: number }
  | { readonly type: 'toggle-panels' }
  | { readonly type: 'show-note'; readonly note: string | null };

/** The UI settings that `lvsctl top` saves for each cluster and restores at its next start. */
export interface Preferences {
  readonly view: string;
  readonly looks: Readonly<Record<string, ListSettings>>;
  readonly everyMs: number;
  readonly isTableOnly?: true;
}

export const DEFAULT_PREFERENCES: Preferences = { view: 'services', looks: {}, everyMs: 1_000 };

/** Parses the saved settings. Invalid or incompatible settings are replaced with the defaults. */
export function parsePreferences(value: unknown): Preferences {
  const { view, looks, everyMs, isTableOnly } = asRecord(value);
  const known = Object.entries(asRecord(looks)).map(([name, settings]): [string, ListSettings] => {
    const { sort, isReversed, filter } = asRecord(settings);
    return [
      name,
      {
        sort: typeof sort === 'string' ? sort : null,
        isReversed: isReversed === true,
        filter: typeof filter === 'string' ? filter : '',
      },
    ];
  });
  const isValidInterval = typeof everyMs === 'number' && everyMs >= 250 && everyMs <= 60_000;
  return {
    view: typeof view === 'string' ? view : DEFAULT_PREFERENCES.view,
    looks: Object.fromEntries(known),
    everyMs: isValidInterval ? everyMs : DEFAULT_PREFERENCES.everyMs,
    ...(isTableOnly === true && { isTableOnly }),
  };
}

function asRecord(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}

export function createUiState({ view, looks, everyMs, isTableOnly }: Preferences): UiState {
  return {
    place: { view, scope: null },
    backStack: [],
    looks,
    selections: {},
    perspective: SERVING_DIRECTOR,
    marks: new Set(),
    pane: 'list',
    scrolled: 0,
    prompt: null,
    dialog: null,
    inspection: null,
    frozen: null,
    at: null,
    zoom: null,
    everyMs,
    isTableOnly: isTableOnly ?? false,
    note: null,
  };
}

export function toPreferences({ place, looks, everyMs, isTableOnly }: UiState): Preferences {
  return { view: place.view, looks, everyMs, ...(isTableOnly && { isTableOnly }) };
}

export function getListSettings({ looks, place }: UiState): ListSettings {
  return looks[place.view] ?? DEFAULT_LIST_SETTINGS;
}

export function reduce(ui: UiState, action: Action): UiState {
  switch (action.type) {
    case 'navigate':
      return navigateTo(
        {
          ...ui,
          backStack: isSameLocation(ui.place, action.place) ? ui.backStack : [...ui.backStack, ui.place].slice(-20),
        },
        action.place,
      );
    case 'go-back': {
      const last = ui.backStack.at(-1);
      return last === undefined ? ui : navigateTo({ ...ui, backStack: ui.backStack.slice(0, -1) }, last);
    }
    case 'select':
      return { ...ui, note: null, selections: { ...ui.selections, [ui.place.view]: action.selection } };
    case 'mark':
      return { ...ui, marks: toggleMark(ui.marks, action.key) };
    case 'unmark-all':
      return { ...ui, marks: new Set() };
    case 'set-list-settings':
      return { ...ui, looks: { ...ui.looks, [ui.place.view]: { ...getListSettings(ui), ...action.settings } } };
    case 'next-perspective':
      return { ...ui, perspective: nextPerspective(ui.perspective, action.directors) };
    case 'pane':
      return { ...ui, pane: action.pane, scrolled: 0, note: null };
    case 'scroll':
      return { ...ui, scrolled: action.to };
    case 'prompt':
      return { ...ui, prompt: action.prompt, note: null };
    case 'dialog':
      return { ...ui, dialog: action.dialog };
    case 'freeze':
      return { ...ui, frozen: action.frozen, at: null };
    case 'inspect': {
      const scrolled = action.inspection.kind === 'log' ? Number.POSITIVE_INFINITY : 0;
      return { ...ui, pane: 'output', inspection: action.inspection, scrolled, note: null };
    }
    case 'go-to-time':
      return { ...ui, at: action.at, frozen: null, note: null };
    case 'zoom':
      return { ...ui, zoom: action.zoom };
    case 'set-interval':
      return { ...ui, everyMs: action.everyMs };
    case 'toggle-panels':
      return { ...ui, isTableOnly: !ui.isTableOnly };
    case 'show-note':
      return { ...ui, note: action.note };
  }
}

/** Switches to another view. Marked rows are unmarked, because marks apply to only one view. */
function navigateTo(ui: UiState, place: ViewLocation): UiState {
  return {
    ...ui,
    place,
    pane: 'list',
    scrolled: 0,
    note: null,
    marks: place.view === ui.place.view ? ui.marks : new Set(),
  };
}

function isSameLocation(place: ViewLocation, other: ViewLocation): boolean {
  return place.view === other.view && place.scope === other.scope;
}

function toggleMark(marks: ReadonlySet<string>, key: string): ReadonlySet<string> {
  const next = new Set(marks);
  if (!next.delete(key)) next.add(key);
  return next;
}
