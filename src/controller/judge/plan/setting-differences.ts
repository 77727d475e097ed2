/** Compares two trees of settings key by key, and formats their values without secrets. Does no I/O. */

import { formatFlow } from '../../../model/config/describe/format-yaml.ts';
import {
  areSettingsEqual,
  isSettingList,
  isSettings,
  type Setting,
  type Settings,
} from '../../../model/config/describe/setting.ts';
import { toYamlTree } from '../../../model/config/describe/settings-to-yaml.ts';
import { maskUrl } from '../../../model/config/webhook-url.ts';

export interface SettingDifference {
  /** The keys that lead to the value. An entry of a `realservers` or `checks` list has a key too. */
  readonly path: readonly string[];
  readonly before: Setting | undefined;
  readonly after: Setting | undefined;
}

export function diffSettings(
  before: Setting | undefined,
  after: Setting | undefined,
  path: readonly string[] = [],
): SettingDifference[] {
  const [left, right] = [toComparable(before, path), toComparable(after, path)];
  if (!isSettings(left) || !isSettings(right))
    return areSettingsEqual(left, right) ? [] : [{ path, before: left, after: right }];
  const keys = new Set([...left.keys(), ...right.keys()]);
  return [...keys].flatMap((key) => diffSettings(left.get(key), right.get(key), [...path, key]));
}

function toComparable(setting: Setting | undefined, path: readonly string[]): Setting | undefined {
  const [section] = path;
  const key = path.length > 2 ? path.at(-1) : undefined;
  // The order of a director's interfaces matters: VRRP uses the first one, and connection sync the last.
  if (section === 'directors' && key === 'dip' && isSettings(setting))
    return [...setting].map((entry) => new Map([entry]));
  if (section !== 'services' || !isSettingList(setting)) return setting;
  if (key === 'realservers') return indexEntries(setting, (entry) => String(entry.get('name')));
  return key === 'checks' ? indexEntries(setting, (check) => [...check.keys()][0] ?? '') : setting;
}

/** Gives each list entry a key. Further entries with the same name get a number: `http`, `http#2`. */
function indexEntries(list: readonly Setting[], getName: (entry: Settings) => string): Settings {
  const groups = [...Map.groupBy(list.filter(isSettings), getName)];
  return new Map(
    groups.flatMap(([name, entries]) => entries.map((entry, at) => [at === 0 ? name : `${name}#${at + 1}`, entry])),
  );
}

const HIDDEN = '***';

/** Plans end up in CI logs, so headers, the data of TCP checks and the webhook's path are hidden like secrets. */
export function formatSetting(setting: Setting, path: readonly string[]): string {
  return formatFlow(toYamlTree(hideTokens(setting, path))).replaceAll(`"${HIDDEN}"`, HIDDEN);
}

function hideTokens(setting: Setting, path: readonly string[]): Setting {
  if (path.length > 3 && path.at(-1) === 'send' && path.includes('checks')) return HIDDEN;
  if (isSettingList(setting)) return setting.map((item) => hideTokens(item, path));
  if (isSettings(setting)) return new Map([...setting].map(([key, item]) => [key, hideTokens(item, [...path, key])]));
  if (typeof setting === 'object' || (path.length > 3 && path.at(-2) === 'headers')) return HIDDEN;
  return path.join('.') === 'alerts.webhook.url' ? maskUrl(String(setting)) : setting;
}
