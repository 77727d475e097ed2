/** Converts the gratuitous ARP keywords: `garp_*` in `vrrp_instance` and `vrrp_garp_*` in `global_defs`. */

import { type Entry, entry, map, type Origin, toPlainValue } from '../../editable-yaml-tree.ts';
import { formatDuration, type KeywordHandlers } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import {
  INT_MAX,
  MAX_TIMER_SECONDS,
  type NumberRule,
  readInteger,
  readSeconds,
  readWholeSeconds,
  UINT_MAX,
} from './numbers.ts';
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
  const time =
    (key: string, rule: NumberRule, read = readWholeSeconds) =>
    (statement: Statement) => {
      const ms = read(statement, rule, notes);
      if (ms !== undefined) put(statement.at, [key, formatDuration(ms)]);
    };
  // keepalived raises a lower count to `min`.
  const count =
    (min: number, ...keys: string[]) =>
    (statement: Statement) => {
      const number = readInteger(statement, { range: [0, min === 0 ? INT_MAX : UINT_MAX], supported: [0, 100] }, notes);
      if (number !== undefined) put(statement.at, ...keys.map((key) => [key, Math.max(min, number)] as const));
    };
  return {
    [`${prefix}master_delay`]: time('again_after', DELAY),
    [`${prefix}master_repeat`]: count(1, 'count', 'again'),
    [`${prefix}master_refresh`]: time('refresh', { range: [0, UINT_MAX], supported: [0, 86_400], fallback: 0 }),
    [`${prefix}master_refresh_repeat`]: count(1, 'refresh_count'),
    [`${prefix}lower_prio_delay`]: time('lower_after', DELAY),
    [`${prefix}lower_prio_repeat`]: count(0, 'lower_count'),
    [`${prefix}interval`]: time('interval', { range: [0, MAX_TIMER_SECONDS], supported: [0, 10] }, readSeconds),
  };
}

const DELAY: NumberRule = { range: [0, MAX_TIMER_SECONDS], supported: [0, 600] };

/** The settings for a lower priority default to the global ones for a new MASTER, not to the instance's (vrrp.c). */
export function inheritGarpSettings(global: GarpSettings): GarpSettings {
  const { count, again_after: delay } = global;
  return { ...(count && { lower_count: count }), ...(delay && { lower_after: delay }), ...global };
}

/** In strict mode, keepalived sends no gratuitous ARP for an advertisement with a lower priority. */
export function buildGarpEntry(given: GarpSettings, isStrict: boolean): Entry[] {
  const settings: GarpSettings = isStrict
    ? { ...given, lower_count: entry('count', 0), lower_after: entry('after', '0s') }
    : given;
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
