/** Shortens lists in which many services have the same line, as they do when a realserver that they share fails. */
import { formatCount } from './input-limits.ts';

/** Up to this many lines of one kind are all shown. */
const MAX_REPEATS = 10;
const MAX_NAMES = 3;

/**
 * Replaces each long run of items with the same key by one item, in the place of the first.
 * @param getKey - returns undefined for an item that is always kept
 */
export function mergeRepeats<Item>(
  items: readonly Item[],
  getKey: (item: Item) => string | undefined,
  merge: (first: Item, all: readonly Item[]) => Item,
): Item[] {
  const keys = items.map(getKey);
  const groups = Map.groupBy(items, (_item, index) => keys[index]);
  const merged = new Set<string>();
  return items.flatMap((item, index) => {
    const key = keys[index];
    const group = groups.get(key) ?? [];
    if (key === undefined || group.length <= MAX_REPEATS) return [item];
    if (merged.has(key)) return [];
    merged.add(key);
    return [merge(item, group)];
  });
}

/** Formats a long list of names as `a, b, c and 2,297 more`. A short one is joined with `separator`. */
export function abbreviateNames(names: readonly string[], separator = ', '): string {
  if (names.length <= MAX_REPEATS) return names.join(separator);
  return listFirst(names);
}

export function listFirst(items: readonly string[], count = MAX_NAMES, separator = ', '): string {
  return (
    items.slice(0, count).join(separator) +
    (items.length > count ? ` and ${formatCount(items.length - count)} more` : '')
  );
}

/** Like {@link abbreviateNames}, for names that are joined by commas. A short list stays as it is. */
export function shortenNameList(list: string): string {
  return abbreviateNames(list.split(','), ',');
}

const SERVICE_NAME = /\bservice ([\w-]+(?:\.[\w-]+)*)/;
/** The parts of a line that differ from one service to the next: an address with its ports, and a time of day. */
const OWN_PARTS = /(?:[\d.]+|\[[\da-f:]+\]):\d+(?:-\d+)?(?::\d\d)?/g;

/** Returns what the lines for different services have in common, or undefined if the line names no service. */
export function getServiceLineKey(line: string): string | undefined {
  return SERVICE_NAME.test(line) ? line.replace(SERVICE_NAME, '').replace(OWN_PARTS, '') : undefined;
}

/** Adds the services of all the other lines to the first one. */
export function joinServiceLines([first, ...others]: readonly string[]): string {
  const names = new Set(others.map((line) => SERVICE_NAME.exec(line)?.[1] ?? ''));
  return `${first} (and ${formatCount(others.length)} like it, for ${abbreviateNames([...names])})`;
}

export function groupServiceLines(lines: readonly string[]): string[] {
  return mergeRepeats(lines, getServiceLineKey, (_first, all) => joinServiceLines(all));
}
