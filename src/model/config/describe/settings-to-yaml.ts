/** Converts settings to YAML values that contain no secret. */
import type { ValueParser } from '../parser/combinators.ts';
import { formatFlow, toYamlScalar, type YamlTree } from './format-yaml.ts';
import { isSettingList, isSettings, type Setting } from './setting.ts';

/**
 * The text that replaces a secret. No key accepts this text, so a topology that still contains it cannot be applied by
 * mistake.
 */
export const MASKED = '${masked}';

export function toYamlTree(setting: Setting): YamlTree {
  if (isSettingList(setting)) return { kind: 'list', items: setting.map(toYamlTree) };
  if (isSettings(setting))
    return { kind: 'map', entries: new Map([...setting].map(([key, value]) => [key, toYamlTree(value)])) };
  if (typeof setting === 'object') return toYamlScalar(MASKED);
  return toYamlScalar(typeof setting === 'string' ? setting.replaceAll('${', () => '$${') : setting);
}

type SchemaNode = ValueParser<unknown>['children'][number];

/** Returns the definitions of a key in a mapping, or in the mappings of a list. A value can have several forms. */
export function findKeyDefinitions(parsers: readonly ValueParser<unknown>[], key: string): SchemaNode[] {
  return parsers
    .flatMap(({ children }) => children)
    .flatMap((child) => {
      if (child.step === '') return findKeyDefinitions([child.parser], key);
      return child.step === key || child.step === '*' ? [child] : [];
    });
}

/** Removes the keys that have their fixed default value, and the keys that are empty. */
export function omitDefaults(tree: YamlTree, parsers: readonly ValueParser<unknown>[]): YamlTree {
  if (tree.kind === 'scalar') return tree;
  if (tree.kind === 'list') return { kind: 'list', items: tree.items.map((item) => omitDefaults(item, parsers)) };
  const entries = [...tree.entries].flatMap(([key, child]) => {
    const definitions = findKeyDefinitions(parsers, key);
    const value = omitDefaults(
      child,
      definitions.map(({ parser }) => parser),
    );
    const text = formatFlow(value);
    const isDefault = definitions.some(({ field }) => field !== null && ['[]', field.defaultText].includes(text));
    return isDefault ? [] : [[key, value] as const];
  });
  return { kind: 'map', entries: new Map(entries) };
}
