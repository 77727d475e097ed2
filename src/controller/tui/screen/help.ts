/** Renders the help pane (`?`): the key bindings and the list of views. Pure. */

import { formatLabelledLines, wrapText } from '../layout/text-width.ts';
import type { Model } from '../state/model.ts';
import { getView, VIEWS } from '../views/registry.ts';

const NAVIGATION_KEYS: readonly (readonly [string, string])[] = [
  ['arrows, j k, g G', 'move; first and last row'],
  ['PgUp PgDn', 'a screen up or down'],
  ['Enter, Esc', 'into what the row stands for, and back'],
  ['d', 'describe the row'],
  ['a', 'all alarms, in full'],
  ['/', 'filter: a regular expression; !text for what does not fit; column:text for one column'],
  ['< > r', 'sort by the column before or after; turn the order'],
  ['Tab', 'whose figures: of whoever serves, of one director, side by side'],
  ['p', 'pause, and go on'],
  ['+ -', 'less or more often'],
  ['Ctrl-R', 'ask for connections again'],
  [':', 'a view by its name or number, or q'],
  ['q, Ctrl-C, Ctrl-Z', 'quit; stop until fg'],
];

const OPERATION_KEYS: readonly (readonly [string, string])[] = [
  ['space', 'mark a row; Esc unmarks all'],
  ['D U', 'drain, undrain the marked realservers or the one selected'],
  ['W', 'give them another weight in this service'],
  ['F', 'hand a VRRP instance over'],
  ['', 'each asks first, and says what will happen'],
];

export function renderHelp({ ui, isReadonly }: Model, width: number): string[] {
  const view = getView(ui.place.view);
  const numbers = VIEWS.map(({ name, about }, index): [string, string] => [`${index + 1} ${name}`, about]);
  const operationKeys = isReadonly ? [] : OPERATION_KEYS;
  const keys = formatLabelledLines([...NAVIGATION_KEYS, ...operationKeys, ['', ''], ...numbers], width - 2).map(
    (line) => `  ${line}`.trimEnd(),
  );
  return [...wrapText(`${view.name}: ${view.about}`, width), '', ...keys];
}
