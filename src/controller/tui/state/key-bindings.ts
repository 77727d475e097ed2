/** What a key does: an action on the state, or a wish that the outside has to fulfil. Pure. */

import { stillOf } from '../data/live-cluster.ts';
import { VIEWS, viewNamed } from '../views/registry.ts';
import { listingIn, type Model, meantKeys, selectedIndex, selectedSubject, subjectOf } from './model.ts';
import { drainDialog, failoverDialog, type Meant, type Order, weightDialog } from './operation-dialogs.ts';
import { type Action, lookOf, type Place, type Prompt } from './ui-state.ts';

export type Wish =
  | { readonly type: 'quit' }
  | { readonly type: 'interrupt' }
  | { readonly type: 'suspend' }
  | { readonly type: 'refresh' }
  | { readonly type: 'carry-out'; readonly order: Order };

export type Step = Action | Wish;

/** A character, or the name of a key that is none: `up`, `page-down`, `enter`, `ctrl-c` … */
export type Key = string;

/** `pageRows` and `mostScrolled` are those of the screen as it was painted last. */
export function stepsFor(model: Model, key: Key, pageRows: number, mostScrolled = Number.POSITIVE_INFINITY): Step[] {
  const { ui } = model;
  if (key === 'ctrl-c') return [{ type: 'interrupt' }];
  if (key === 'ctrl-z') return [{ type: 'suspend' }];
  if (ui.dialog !== null) return inDialog(model, key);
  if (ui.prompt !== null) return inPrompt(model, ui.prompt, key);
  if (ui.pane !== 'list') return inPane(model, key, pageRows, mostScrolled);
  return moved(model, key, pageRows) ?? LIST_KEYS[key]?.(model) ?? numbered(key);
}

function inDialog({ ui: { dialog } }: Model, key: Key): Step[] {
  if (dialog === null) return [];
  const { choices, chosen } = dialog;
  const turn = (by: number): Step[] => [
    { type: 'dialog', dialog: { ...dialog, chosen: (chosen + by + choices.length) % choices.length } },
  ];
  if (['right', 'down', 'tab', 'l', 'j'].includes(key)) return turn(1);
  if (['left', 'up', 'h', 'k'].includes(key)) return turn(-1);
  const closed: Step = { type: 'dialog', dialog: null };
  if (key === 'escape' || key === 'q') return [closed];
  if (key !== 'enter') return [];
  const order = choices[chosen]?.order ?? null;
  if (order === null) return [closed];
  const begun: Step = {
    type: 'tell',
    note: `${dialog.title.replace(/\?$/, '')}: under way, what comes of it is told here`,
  };
  return [closed, { type: 'unmark-all' }, begun, { type: 'carry-out', order }];
}

function inPrompt(model: Model, prompt: Prompt, key: Key): Step[] {
  const typed = (text: string): Step[] => [
    { type: 'prompt', prompt: { ...prompt, text } },
    ...(prompt.kind === 'filter' ? [{ type: 'look', look: { filter: text } } as const] : []),
  ];
  const closed: Step = { type: 'prompt', prompt: null };
  if (key === 'escape')
    return [closed, ...(prompt.kind === 'filter' ? [{ type: 'look', look: { filter: '' } } as const] : [])];
  if (key === 'backspace') return prompt.text === '' ? [closed] : typed([...prompt.text].slice(0, -1).join(''));
  if (key === 'ctrl-u') return typed('');
  if (key !== 'enter') return isTyped(key) ? typed(prompt.text + key) : [];
  if (prompt.kind === 'filter') return [closed];
  return [closed, ...(prompt.kind === 'command' ? commanded(prompt.text) : weighed(model, prompt.text))];
}

/** Names of keys are longer than one character, and all of them are plain words. */
function isTyped(key: Key): boolean {
  return [...key].length === 1;
}

/** `:3`, `:vrrp`, `:vr`, `:q`. */
function commanded(text: string): Step[] {
  const word = text.trim();
  if (word === '') return [];
  if (word === 'q' || word === 'quit') return [{ type: 'quit' }];
  const found = VIEWS.find(({ name }, index) => name.startsWith(word) || String(index + 1) === word);
  if (found !== undefined) return [{ type: 'go', place: { view: found.name, scope: null } }];
  return [{ type: 'tell', note: `there is no view ${word}; there are ${VIEWS.map(({ name }) => name).join(', ')}` }];
}

function weighed(model: Model, text: string): Step[] {
  const weight = Number(text);
  if (text.trim() === '' || !Number.isInteger(weight) || weight < 0 || weight > 65_535)
    return [{ type: 'tell', note: `a weight is a number from 0 to 65535, not "${text}"` }];
  const dialog = weightDialog(model.cluster, meantBy(model), weight);
  return dialog === null ? OF_ONE_SERVICE : [{ type: 'dialog', dialog }];
}

function inPane({ ui }: Model, key: Key, pageRows: number, most: number): Step[] {
  const now = Math.min(ui.scrolled, most);
  const to = (line: number): Step[] => [{ type: 'scroll', to: Math.max(0, line) }];
  if (key === 'down' || key === 'j') return to(now + 1);
  if (key === 'up' || key === 'k') return to(now - 1);
  if (key === 'page-down' || key === ' ') return to(now + pageRows);
  if (key === 'page-up') return to(now - pageRows);
  if (key === 'home' || key === 'g') return to(0);
  if (key === 'end' || key === 'G') return to(most);
  return ['escape', 'q', 'a', 'd', '?', 'enter'].includes(key) ? [{ type: 'pane', pane: 'list' }] : numbered(key);
}

function moved(model: Model, key: Key, pageRows: number): Step[] | undefined {
  const listing = listingIn(model);
  const now = selectedIndex(model, listing);
  const last = listing.count - 1;
  const places: Readonly<Record<Key, number>> = {
    up: now - 1,
    k: now - 1,
    down: now + 1,
    j: now + 1,
    'page-up': now - pageRows,
    'page-down': now + pageRows,
    home: 0,
    g: 0,
    end: last,
    G: last,
  };
  const wanted = Object.hasOwn(places, key) ? places[key] : undefined;
  if (wanted === undefined) return undefined;
  const index = Math.max(0, Math.min(last, wanted));
  const found = listing.keyAt(index);
  return found === undefined ? [] : [{ type: 'select', selection: { key: found, index } }];
}

function numbered(key: Key): Step[] {
  const view = /^[1-9]$/.test(key) ? VIEWS[Number(key) - 1] : undefined;
  return view === undefined ? [] : [{ type: 'go', place: { view: view.name, scope: null } }];
}

const PACES = [250, 500, 1_000, 2_000, 5_000, 10_000, 30_000];

const LIST_KEYS: Readonly<Record<Key, (model: Model) => Step[]>> = {
  q: () => [{ type: 'quit' }],
  '?': () => [{ type: 'pane', pane: 'help' }],
  a: () => [{ type: 'pane', pane: 'alarms' }],
  d: () => [{ type: 'pane', pane: 'detail' }],
  '/': (model) => [{ type: 'prompt', prompt: { kind: 'filter', text: lookOf(model.ui).filter } }],
  ':': () => [{ type: 'prompt', prompt: { kind: 'command', text: '' } }],
  '<': (model) => sorted(model, -1),
  '>': (model) => sorted(model, 1),
  r: (model) => [{ type: 'look', look: { isReversed: !lookOf(model.ui).isReversed } }],
  tab: ({ cluster }) => [{ type: 'turn', directors: cluster.directors.length }],
  ' ': marked,
  p: ({ ui, cluster, nowMs }) => [
    { type: 'freeze', frozen: ui.frozen === null ? { cluster: stillOf(cluster), nowMs } : null },
  ],
  '+': ({ ui }) => paced(PACES.find((one) => one > ui.everyMs)),
  '-': ({ ui }) => paced(PACES.findLast((one) => one < ui.everyMs)),
  'ctrl-r': () => [{ type: 'refresh' }],
  enter: entered,
  escape: left,
  D: (model) => asked(model, 'drain'),
  U: (model) => asked(model, 'undrain'),
  W: weightAsked,
  F: handedOver,
};

function paced(everyMs: number | undefined): Step[] {
  return everyMs === undefined ? [] : [{ type: 'pace', everyMs }];
}

/** Through the columns, and the topology's own order before the first. */
function sorted(model: Model, by: 1 | -1): Step[] {
  const titles = [null, ...listingIn(model).columns.map(({ title }) => title)];
  const now = titles.indexOf(lookOf(model.ui).sort);
  return [{ type: 'look', look: { sort: titles[(now + by + titles.length) % titles.length] ?? null } }];
}

function marked(model: Model): Step[] {
  const listing = listingIn(model);
  const key = listing.keyAt(selectedIndex(model, listing));
  return key === undefined ? [] : [{ type: 'mark', key }, ...(moved(model, 'down', 1) ?? [])];
}

/** Down to what is below, narrowed to what the row stands for. */
function entered(model: Model): Step[] {
  const { below } = viewNamed(model.ui.place.view);
  const subject = selectedSubject(model);
  const scope = subject?.realserver ?? subject?.service ?? subject?.instance ?? null;
  if (below === null || scope === null) return [{ type: 'pane', pane: 'detail' }];
  const place: Place = { view: below, scope };
  return [{ type: 'go', place }];
}

/** One thing at a time: marks, filter, then the view before this one. */
function left({ ui }: Model): Step[] {
  if (ui.marks.size > 0) return [{ type: 'unmark-all' }];
  if (lookOf(ui).filter !== '') return [{ type: 'look', look: { filter: '' } }];
  return [{ type: 'go-back' }];
}

const REFUSED: Step[] = [{ type: 'tell', note: 'nothing can be done here with --readonly' }];

function meantBy(model: Model): Meant {
  const subjects = meantKeys(model).flatMap((key) => subjectOf(model, key) ?? []);
  const services = [...new Set(subjects.map(({ service }) => service))];
  const realservers = [...new Set(subjects.flatMap(({ realserver }) => realserver ?? []))];
  return { realservers, service: services.length === 1 ? (services[0] ?? null) : null };
}

function asked(model: Model, deed: 'drain' | 'undrain'): Step[] {
  if (model.isReadonly) return REFUSED;
  const meant = meantBy(model);
  if (meant.realservers.length === 0)
    return [{ type: 'tell', note: 'choose a realserver, or mark several with space' }];
  return [{ type: 'dialog', dialog: drainDialog(model.cluster, deed, meant) }];
}

const OF_ONE_SERVICE: Step[] = [{ type: 'tell', note: 'choose realservers of one service' }];

function weightAsked(model: Model): Step[] {
  if (model.isReadonly) return REFUSED;
  const { realservers, service } = meantBy(model);
  if (realservers.length === 0 || service === null) return OF_ONE_SERVICE;
  return [{ type: 'prompt', prompt: { kind: 'weight', text: '' } }];
}

function handedOver(model: Model): Step[] {
  if (model.isReadonly) return REFUSED;
  const known = model.cluster.directors.flatMap(({ state }) => state?.vrrp.instances.map(({ name }) => name) ?? []);
  const only = new Set(known).size === 1 ? known[0] : undefined;
  const instance = subjectOf(model, meantKeys(model)[0])?.instance ?? only;
  if (instance === undefined) return [{ type: 'tell', note: 'choose an instance in the view of VRRP (4)' }];
  return [{ type: 'dialog', dialog: failoverDialog(model.cluster, instance) }];
}
