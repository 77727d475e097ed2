/** Represents the values of a Config with the key names and value formats of the topology file. */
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
 * `slowStartMs: 30000` becomes `slow_start: 30s`. Fields without a value are omitted. A field that follows these rules
 * needs no code of its own, so that a new field appears in plans automatically.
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

const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1000],
] as const;

/** Formats milliseconds with the largest unit that gives a whole number, such as `10m`. */
export function formatDuration(ms: number): string {
  if (ms === 0) return '0s';
  const [unit, size] = UNITS.find(([, unitMs]) => ms % unitMs === 0) ?? ['ms', 1];
  return `${ms / size}${unit}`;
}

export function areSettingsEqual(setting: Setting, other: Setting | undefined): boolean {
  const serialize = (value: unknown) => JSON.stringify(value, (_, part) => (isSettings(part) ? [...part] : part));
  return serialize(setting) === serialize(other);
}
