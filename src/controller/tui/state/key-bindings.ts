/**
 * Converts key presses in `lvsctl top` to changes of the UI state, and to requests that the caller must execute, such
 * as quitting or starting a drain. Does no I/O.
 */

import { cloneCluster } from '../data/live-cluster-state.ts';
import { getView, getViewKey, VIEWS } from '../views/registry.ts';
import { servicesView } from '../views/services-view.ts';
import type { Key, KeyResult } from './key-result.ts';
import { handleRowKey, submitPrompt } from './row-keys.ts';
import { getListing, getSelectedIndex, getSelectedRowDetails, type Model } from './screen-model.ts';
import { TIME_KEYS } from './time-keys.ts';
import { type Action, getListSettings, type Prompt, type ViewLocation } from './ui-state.ts';

/**
 * Returns the actions that a key press causes.
 * @param pageRows - the number of rows on one page of the most recently rendered screen
 * @param maxScroll - the largest scroll position of the pane on that screen
 */
export function handleKey(model: Model, key: Key, pageRows: number, maxScroll = Number.POSITIVE_INFINITY): KeyResult[] {
  const { ui } = model;
  if (key === 'ctrl-c') return [{ type: 'interrupt' }];
  if (key === 'ctrl-z') return [{ type: 'suspend' }];
  if (ui.dialog !== null) return handleDialogKey(model, key);
  if (ui.prompt !== null) return handlePromptKey(model, ui.prompt, key);
  if (ui.pane !== 'list') return handlePaneKey(model, key, pageRows, maxScroll);
  const own = LIST_KEYS[key] ?? TIME_KEYS[key];
  return moveSelection(model, key, pageRows) ?? own?.(model) ?? handleRowKey(model, key) ?? switchView(key);
}

/**
 * Returns the actions that replace these keys if they continue a pasted command on another line. They would otherwise
 * answer the dialog, and start maintenance with only the first line.
 */
export function refusePastedLines({ ui }: Model, keys: readonly Key[]): Action[] {
  if (ui.prompt?.kind !== 'maintain' || keys[0] !== 'enter' || !keys.some(isCharacterKey)) return [];
  return [
    { type: 'prompt', prompt: null },
    { type: 'show-note', note: 'maintain takes one line; join the commands with &&' },
  ];
}

function handleDialogKey({ ui: { dialog } }: Model, key: Key): KeyResult[] {
  if (dialog === null) return [];
  const { choices, chosen } = dialog;
  const moveChoice = (by: number): KeyResult[] => [
    { type: 'dialog', dialog: { ...dialog, chosen: (chosen + by + choices.length) % choices.length } },
  ];
  if (['right', 'down', 'tab', 'l', 'j'].includes(key)) return moveChoice(1);
  if (['left', 'up', 'h', 'k'].includes(key)) return moveChoice(-1);
  const closed: KeyResult = { type: 'dialog', dialog: null };
  if (key === 'escape' || key === 'q') return [closed];
  if (key !== 'enter') return [];
  const operation = choices[chosen]?.operation ?? null;
  if (operation === null) return [closed];
  const progress: KeyResult =
    operation.kind === 'maintain'
      ? { type: 'navigate', place: { view: 'runs', scope: null } }
      : { type: 'show-note', note: `${dialog.title.replace(/\?$/, '')}: in progress; the result will appear here` };
  return [closed, { type: 'unmark-all' }, progress, { type: 'execute', operation }];
}

function handlePromptKey(model: Model, prompt: Prompt, key: Key): KeyResult[] {
  const typed = (text: string): KeyResult[] => [
    { type: 'prompt', prompt: { ...prompt, text } },
    ...(prompt.kind === 'filter' ? [{ type: 'set-list-settings', settings: { filter: text } } as const] : []),
  ];
  const closed: KeyResult = { type: 'prompt', prompt: null };
  if (key === 'escape')
    return [
      closed,
      ...(prompt.kind === 'filter' ? [{ type: 'set-list-settings', settings: { filter: '' } } as const] : []),
    ];
  if (key === 'backspace') return prompt.text === '' ? [closed] : typed([...prompt.text].slice(0, -1).join(''));
  if (key === 'tab') return typed(`${prompt.text} `);
  if (key === 'ctrl-u') return typed('');
  if (key !== 'enter') return isCharacterKey(key) ? typed(prompt.text + key) : [];
  if (prompt.kind === 'filter') return [closed];
  return [closed, ...(prompt.kind === 'command' ? runPromptCommand(prompt.text) : submitPrompt(model, prompt))];
}

/**
 * Whether the key is a character rather than a special key. The names of special keys are longer than one character.
 */
function isCharacterKey(key: Key): boolean {
  return [...key].length === 1;
}

/** Runs a command typed after `:`, such as `:3`, `:vrrp`, `:vr` or `:q`. */
function runPromptCommand(text: string): KeyResult[] {
  const word = text.trim();
  if (word === '') return [];
  if (word === 'q' || word === 'quit') return [{ type: 'quit' }];
  const found = VIEWS.find((view) => view.name.startsWith(word) || getViewKey(view) === word);
  if (found !== undefined) return [{ type: 'navigate', place: { view: found.name, scope: null } }];
  return [
    { type: 'show-note', note: `unknown view ${word}; available views: ${VIEWS.map(({ name }) => name).join(', ')}` },
  ];
}

function handlePaneKey(model: Model, key: Key, pageRows: number, maxScroll: number): KeyResult[] {
  const { ui } = model;
  const now = Math.min(ui.scrolled, maxScroll);
  // At its end, a log follows the new lines.
  const to = (line: number): KeyResult[] => [
    { type: 'scroll', to: ui.pane === 'output' && line >= maxScroll ? Number.POSITIVE_INFINITY : Math.max(0, line) },
  ];
  if (key === 'down' || key === 'j') return to(now + 1);
  if (key === 'up' || key === 'k') return to(now - 1);
  if (key === 'page-down' || key === ' ') return to(now + pageRows);
  if (key === 'page-up') return to(now - pageRows);
  if (key === 'home' || key === 'g') return to(0);
  if (key === 'end' || key === 'G') return to(maxScroll);
  if (['escape', 'q', 'a', 'd', '?', 'enter'].includes(key)) return [{ type: 'pane', pane: 'list' }];
  const showsRow = ui.pane === 'detail' || ui.pane === 'output';
  return (showsRow ? handleRowKey(model, key) : undefined) ?? switchView(key);
}

function moveSelection(model: Model, key: Key, pageRows: number): KeyResult[] | undefined {
  const listing = getListing(model);
  const now = getSelectedIndex(model, listing);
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
  const targetIndex = Object.hasOwn(places, key) ? places[key] : undefined;
  if (targetIndex === undefined) return undefined;
  const index = Math.max(0, Math.min(last, targetIndex));
  const found = listing.keyAt(index);
  return found === undefined ? [] : [{ type: 'select', selection: { key: found, index } }];
}

function switchView(key: Key): KeyResult[] {
  const view = VIEWS.find((own) => getViewKey(own) === key);
  return view === undefined ? [] : [{ type: 'navigate', place: { view: view.name, scope: null } }];
}

const REFRESH_INTERVALS_MS = [250, 500, 1_000, 2_000, 5_000, 10_000, 30_000];

const LIST_KEYS: Readonly<Record<Key, (model: Model) => KeyResult[]>> = {
  q: () => [{ type: 'quit' }],
  '?': () => [{ type: 'pane', pane: 'help' }],
  a: () => [{ type: 'pane', pane: 'alarms' }],
  d: () => [{ type: 'pane', pane: 'detail' }],
  '/': (model) => [{ type: 'prompt', prompt: { kind: 'filter', text: getListSettings(model.ui).filter } }],
  ':': () => [{ type: 'prompt', prompt: { kind: 'command', text: '' } }],
  '<': (model) => cycleSortColumn(model, -1),
  '>': (model) => cycleSortColumn(model, 1),
  r: (model) => [{ type: 'set-list-settings', settings: { isReversed: !getListSettings(model.ui).isReversed } }],
  tab: ({ cluster }) => [{ type: 'next-perspective', directors: cluster.directors.length }],
  ' ': toggleMark,
  p: ({ ui, cluster, nowMs }) => [
    { type: 'freeze', frozen: ui.frozen === null ? { cluster: cloneCluster(cluster), nowMs } : null },
  ],
  '+': ({ ui }) => setRefreshInterval(REFRESH_INTERVALS_MS.find((pace) => pace > ui.everyMs)),
  '-': ({ ui }) => setRefreshInterval(REFRESH_INTERVALS_MS.findLast((pace) => pace < ui.everyMs)),
  o: ({ ui }) => (getView(ui.place.view) === servicesView ? [{ type: 'toggle-panels' }] : []),
  'ctrl-r': () => [{ type: 'refresh' }],
  enter: drillDown,
  escape: goBack,
};

function setRefreshInterval(everyMs: number | undefined): KeyResult[] {
  return everyMs === undefined ? [] : [{ type: 'set-interval', everyMs }];
}

/**
 * Sorts the table by the next or previous column. Moving past the first or last column turns sorting off, so the rows
 * appear in the default order of the view.
 */
function cycleSortColumn(model: Model, by: 1 | -1): KeyResult[] {
  const titles = [null, ...getListing(model).columns.map(({ title }) => title)];
  const now = titles.indexOf(getListSettings(model.ui).sort);
  return [
    { type: 'set-list-settings', settings: { sort: titles[(now + by + titles.length) % titles.length] ?? null } },
  ];
}

function toggleMark(model: Model): KeyResult[] {
  const listing = getListing(model);
  const key = listing.keyAt(getSelectedIndex(model, listing));
  return key === undefined ? [] : [{ type: 'mark', key }, ...(moveSelection(model, 'down', 1) ?? [])];
}

/**
 * Opens the detail view that belongs to the current view. The detail view shows only the selected realserver, service
 * or VRRP instance.
 */
function drillDown(model: Model): KeyResult[] {
  const { drillDownView } = getView(model.ui.place.view);
  const details = getSelectedRowDetails(model);
  const scope = details?.realserver ?? details?.service ?? details?.instance ?? details?.director ?? null;
  if (drillDownView === null || scope === null) return [{ type: 'pane', pane: 'detail' }];
  const place: ViewLocation = { view: drillDownView, scope };
  return [{ type: 'navigate', place }];
}

/** Esc undoes one thing: the marks, the filter, the earlier moment, or the last change of view. */
function goBack({ ui }: Model): KeyResult[] {
  if (ui.marks.size > 0) return [{ type: 'unmark-all' }];
  if (getListSettings(ui).filter !== '') return [{ type: 'set-list-settings', settings: { filter: '' } }];
  return [ui.at === null ? { type: 'go-back' } : { type: 'go-to-time', at: null }];
}
