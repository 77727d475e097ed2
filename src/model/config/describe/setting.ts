/** Represents the values of a Config with the key names and value formats of the topology file. */
import { formatDuration } from '../duration.ts';
import type { SecretSource } from '../secret-source.ts';
import { findShellText } from '../shell-command.ts';

export type Setting = string | number | boolean | SecretSource | readonly Setting[] | Settings;
export type Settings = ReadonlyMap<string, Setting>;

export function isSettings(value: unknown): value is Settings {
  return value instanceof Map;
}

export function isSettingList(value: Setting | undefined): value is readonly Setting[] {
  return Array.isArray(value);
}

/**
 * Converts the fields of an object by the naming rules of Config: `onePacket` becomes `one_packet`, and
 * `slowStartMs: 30000` becomes `slow_start: 30s`. Fields without a value are omitted. A computed field that follows
 * these rules needs no code of its own.
 */
export function toSettings(fields: object): Settings {
  return new Map(
    Object.entries(fields).flatMap(([field, value]): [string, Setting][] => {
      if (value === null || value === undefined) return [];
      const isDuration = field.endsWith('Ms') && typeof value === 'number';
      const key = (isDuration ? field.slice(0, -2) : field).replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
      return [[key, isDuration ? formatDuration(value) : toSetting(value)]];
    }),
  );
}

/** Converts a mapping whose keys the user has chosen, such as HTTP headers. The keys stay as they are. */
export function toNamedSettings(entries: Iterable<readonly [name: string, value: unknown]>): Settings {
  return new Map([...entries].map(([name, value]) => [name, toSetting(value)]));
}

function toSetting(value: unknown): Setting {
  if (Array.isArray(value)) return findShellText(value) ?? value.map(toSetting);
  if (typeof value !== 'object' || value === null || isSettings(value)) return value as Setting;
  return 'source' in value && 'value' in value ? (value as SecretSource) : toSettings(value);
}

/** The order of the keys in a mapping does not matter, because a stored configuration has its fields sorted. */
export function areSettingsEqual(setting: Setting | undefined, other: Setting | undefined): boolean {
  const sort = (_key: string, part: unknown): unknown =>
    isSettings(part) ? [...part].sort(([a], [b]) => (a < b ? -1 : 1)) : part;
  return JSON.stringify(setting, sort) === JSON.stringify(other, sort);
}
