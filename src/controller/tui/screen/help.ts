/** Renders the help pane (`?`): the key bindings and the list of views. Does no I/O. */

import { formatLabelledLines, wrapText } from '../layout/text-width.ts';
import type { Model } from '../state/screen-model.ts';
import { getView, getViewKey, VIEWS } from '../views/registry.ts';

const NAVIGATION_KEYS: readonly (readonly [string, string])[] = [
  ['up down, j k, g G', 'move the selection; go to the first or last row'],
  ['PgUp PgDn', 'scroll by one page'],
  ['Enter, Esc', 'open the selected row; go back'],
  ['d', 'show details of the selected row'],
  ['l x', "follow the log of the row's host; examine it with doctor"],
  ['a', 'show all alarms'],
  ['[ ]', 'go to the previous or next incident; the graphs mark F failover, X failure, D drain, A apply'],
  ['left right, { }', 'go back or forward by 10 seconds or 5 minutes; Esc returns to now'],
  ['z', 'zoom the graphs'],
  ['/', 'filter by regular expression; !text inverts the match; column:text searches one column'],
  ['< > r', 'sort by the previous or next column; reverse the order'],
  ['Tab', 'switch counters: serving director, each director, side by side'],
  ['o', 'hide or show the panels of the services view'],
  ['p', 'pause or resume'],
  ['+ -', 'increase or decrease the refresh interval'],
  ['Ctrl-R', 'refresh the connections view'],
  [':', 'open a view by name or number; :q quits'],
  ['q, Ctrl-C, Ctrl-Z', 'quit; Ctrl-Z suspends until fg'],
];

const OPERATION_KEYS: readonly (readonly [string, string])[] = [
  ['space', 'mark a row; Esc clears all marks'],
  ['D U', 'drain or undrain the marked or selected realservers'],
  ['W', 'set the weight of the marked or selected realservers'],
  ['B', 'block the marked or selected clients in the connections view'],
  ['U', 'in the connections and overrides views: remove a block, weight or drain'],
  ['F', 'fail over a VRRP instance'],
  ['M', 'run a command on the marked or selected hosts with lvsctl maintain'],
  ['s', "open a shell on the row's host"],
  ['', 'each change shows its plan and asks first'],
];

export function renderHelp({ ui, isReadonly }: Model, width: number): string[] {
  const view = getView(ui.place.view);
  const numbers = VIEWS.map((own): [string, string] => [`${getViewKey(own)} ${own.name}`, own.description]);
  const operationKeys = isReadonly ? [] : OPERATION_KEYS;
  const keys = formatLabelledLines([...NAVIGATION_KEYS, ...operationKeys, ['', ''], ...numbers], width - 2).map(
    (line) => `  ${line}`.trimEnd(),
  );
  return [...wrapText(`${view.name}: ${view.description}`, width), '', ...keys];
}
