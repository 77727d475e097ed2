/** Converts the gratuitous ARP keywords: `garp_*` in `vrrp_instance` and `vrrp_garp_*` in `global_defs`. */
import { type Entry, entry, map, type Origin, toPlainValue } from '../../editable-yaml-tree.ts';
import { formatDuration, type KeywordHandlers, parseInteger, parseSecondsAsMs } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import type { Statement } from './statement-parser.ts';

/**
 * The converted gratuitous ARP settings, indexed by topology key. keepalived's `garp_master_repeat` provides the value
 * of two topology keys: `count` and `again`.
 */
export type GarpSettings = Readonly<Record<string, Entry>>;

export function createGarpHandlers(
  prefix: 'garp_' | 'vrrp_garp_',
  current: () => GarpSettings,
  set: (settings: GarpSettings) => void,
  notes: ImportNotes,
): KeywordHandlers {
  const put = (at: Origin, ...pairs: (readonly [key: string, value: string | number])[]): void =>
    set({ ...current(), ...Object.fromEntries(pairs.map(([key, value]) => [key, entry(key, value, at)])) });
  const time = (key: string) => (statement: Statement) => {
    const ms = parseSecondsAsMs(statement, notes);
    if (ms !== undefined) put(statement.at, [key, formatDuration(ms)]);
  };
  const count =
    (...keys: string[]) =>
    (statement: Statement) => {
      const number = parseInteger(statement, notes);
      if (number !== undefined) put(statement.at, ...keys.map((key) => [key, number] as const));
    };
  return {
    [`${prefix}master_delay`]: time('again_after'),
    [`${prefix}master_repeat`]: count('count', 'again'),
    [`${prefix}master_refresh`]: time('refresh'),
    [`${prefix}master_refresh_repeat`]: count('refresh_count'),
    [`${prefix}lower_prio_delay`]: time('lower_after'),
    [`${prefix}lower_prio_repeat`]: count('lower_count'),
    [`${prefix}interval`]: time('interval'),
  };
}

export function buildGarpEntry(settings: GarpSettings): Entry[] {
  const directKeys = ['count', 'again_after', 'again', 'refresh', 'refresh_count', 'interval'];
  // By default, keepalived does not repeat gratuitous ARP periodically. A delay of 0 turns off its second round.
  const hasSecondRound = settings['again_after'] === undefined || toPlainValue(settings['again_after'].draft) !== '0s';
  const effective: GarpSettings = {
    refresh: entry('refresh', '0s'),
    ...settings,
    ...(!hasSecondRound && { again: entry('again', 0) }),
  };
  const parts = directKeys.flatMap((key) => effective[key] ?? []);
  const lower = [
    ['count', 'lower_count'],
    ['after', 'lower_after'],
  ].flatMap(([key = '', from = '']) => {
    const setting = settings[from];
    return setting === undefined ? [] : [{ ...setting, key }];
  });
  const all = lower.length === 0 ? parts : [...parts, entry('lower_priority', map(...lower), lower[0]?.at ?? null)];
  return [entry('garp', map(...all), all.find(({ at }) => at !== null)?.at)];
}
