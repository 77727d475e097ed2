/** What the person at the screen has done with it: which view, where in it, how it is sorted. A reducer over named actions. Pure. */

import { nextPerspective, type Perspective, SERVING } from '../data/ipvs-rows.ts';
import type { LiveCluster } from '../data/live-cluster.ts';
import { type Look, PLAIN_LOOK } from '../layout/listing.ts';
import type { Dialog } from './operation-dialogs.ts';

/** A view and what it is narrowed to: Esc goes back to it. */
export interface Place {
  readonly view: string;
  /** Name of a service, realserver or instance; null: all. */
  readonly scope: string | null;
}

/** The row on which keys act: by its key, and where it was when that is gone. */
export interface Selection {
  readonly key: string;
  readonly index: number;
}

export interface Prompt {
  readonly kind: 'filter' | 'command' | 'weight';
  readonly text: string;
}

export interface Ui {
  readonly place: Place;
  readonly trail: readonly Place[];
  /** By view. */
  readonly looks: Readonly<Record<string, Look>>;
  readonly selections: Readonly<Record<string, Selection>>;
  readonly perspective: Perspective;
  readonly marks: ReadonlySet<string>;
  readonly pane: 'list' | 'help' | 'detail' | 'alarms';
  /** First line shown of help, details or alarms. */
  readonly scrolled: number;
  readonly prompt: Prompt | null;
  readonly dialog: Dialog | null;
  /** What is looked at while it is paused. */
  readonly frozen: { readonly cluster: LiveCluster; readonly nowMs: number } | null;
  readonly everyMs: number;
  /** The last thing that was said to the person. */
  readonly note: string | null;
}

export type Action =
  | { readonly type: 'go'; readonly place: Place }
  | { readonly type: 'go-back' }
  | { readonly type: 'select'; readonly selection: Selection }
  | { readonly type: 'mark'; readonly key: string }
  | { readonly type: 'unmark-all' }
  | { readonly type: 'look'; readonly look: Partial<Look> }
  | { readonly type: 'turn'; readonly directors: number }
  | { readonly type: 'pane'; readonly pane: Ui['pane'] }
  | { readonly type: 'scroll'; readonly to: number }
  | { readonly type: 'prompt'; readonly prompt: Prompt | null }
  | { readonly type: 'dialog'; readonly dialog: Dialog | null }
  | { readonly type: 'freeze'; readonly frozen: Ui['frozen'] }
  | { readonly type: 'pace'; readonly everyMs: number }
  | { readonly type: 'tell'; readonly note: string | null };

/** What is remembered of a cluster from one run to the next. */
export interface Kept {
  readonly view: string;
  readonly looks: Readonly<Record<string, Look>>;
  readonly everyMs: number;
}

export const FIRST: Kept = { view: 'services', looks: {}, everyMs: 1_000 };

/** What is not of the right form is as it is at first; so is what another version kept. */
export function keptFrom(value: unknown): Kept {
  const { view, looks, everyMs } = fieldsOf(value);
  const known = Object.entries(fieldsOf(looks)).map(([name, look]): [string, Look] => {
    const { sort, isReversed, filter } = fieldsOf(look);
    return [
      name,
      {
        sort: typeof sort === 'string' ? sort : null,
        isReversed: isReversed === true,
        filter: typeof filter === 'string' ? filter : '',
      },
    ];
  });
  const isPace = typeof everyMs === 'number' && everyMs >= 250 && everyMs <= 60_000;
  return {
    view: typeof view === 'string' ? view : FIRST.view,
    looks: Object.fromEntries(known),
    everyMs: isPace ? everyMs : FIRST.everyMs,
  };
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}

export function initialUi({ view, looks, everyMs }: Kept): Ui {
  return {
    place: { view, scope: null },
    trail: [],
    looks,
    selections: {},
    perspective: SERVING,
    marks: new Set(),
    pane: 'list',
    scrolled: 0,
    prompt: null,
    dialog: null,
    frozen: null,
    everyMs,
    note: null,
  };
}

export function keptOf({ place, looks, everyMs }: Ui): Kept {
  return { view: place.view, looks, everyMs };
}

export function lookOf({ looks, place }: Ui): Look {
  return looks[place.view] ?? PLAIN_LOOK;
}

export function reduce(ui: Ui, action: Action): Ui {
  switch (action.type) {
    case 'go':
      return at(
        { ...ui, trail: isSamePlace(ui.place, action.place) ? ui.trail : [...ui.trail, ui.place].slice(-20) },
        action.place,
      );
    case 'go-back': {
      const last = ui.trail.at(-1);
      return last === undefined ? ui : at({ ...ui, trail: ui.trail.slice(0, -1) }, last);
    }
    case 'select':
      return { ...ui, note: null, selections: { ...ui.selections, [ui.place.view]: action.selection } };
    case 'mark':
      return { ...ui, marks: toggled(ui.marks, action.key) };
    case 'unmark-all':
      return { ...ui, marks: new Set() };
    case 'look':
      return { ...ui, looks: { ...ui.looks, [ui.place.view]: { ...lookOf(ui), ...action.look } } };
    case 'turn':
      return { ...ui, perspective: nextPerspective(ui.perspective, action.directors) };
    case 'pane':
      return { ...ui, pane: action.pane, scrolled: 0 };
    case 'scroll':
      return { ...ui, scrolled: action.to };
    case 'prompt':
      return { ...ui, prompt: action.prompt, note: null };
    case 'dialog':
      return { ...ui, dialog: action.dialog };
    case 'freeze':
      return { ...ui, frozen: action.frozen };
    case 'pace':
      return { ...ui, everyMs: action.everyMs };
    case 'tell':
      return { ...ui, note: action.note };
  }
}

/** Marks are of one view's rows. */
function at(ui: Ui, place: Place): Ui {
  return {
    ...ui,
    place,
    pane: 'list',
    scrolled: 0,
    note: null,
    marks: place.view === ui.place.view ? ui.marks : new Set(),
  };
}

function isSamePlace(one: Place, other: Place): boolean {
  return one.view === other.view && one.scope === other.scope;
}

function toggled(marks: ReadonlySet<string>, key: string): ReadonlySet<string> {
  const next = new Set(marks);
  if (!next.delete(key)) next.add(key);
  return next;
}
