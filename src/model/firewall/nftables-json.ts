/** Reads values from the JSON output of nft (libnftables-json(5)). */
import type { Family } from '../address.ts';
import { type PortRange, requireAll } from './packet-filter.ts';

export const FAMILIES: Readonly<Record<string, readonly Family[]>> = { ip: [4], ip6: [6], inet: [4, 6] };

export type Json = Readonly<Record<string, unknown>>;

export function parseItems(text: string): readonly Json[] {
  try {
    return toObjectList((JSON.parse(text) as Json)['nftables']);
  } catch {
    return [];
  }
}

/** Parses the right-hand side of a match as numeric ranges. Returns null if a value is not a number or a range. */
export function parseRanges(right: unknown): readonly PortRange[] | null {
  return requireAll(
    getSetElements(right).map((element): PortRange | undefined => {
      const range = isObject(element) ? element['range'] : undefined;
      const [first, last] = Array.isArray(range) ? range : [element, element];
      return typeof first === 'number' && typeof last === 'number' ? [first, last] : undefined;
    }),
  );
}

export function getSetElements(right: unknown): readonly unknown[] {
  const set = isObject(right) ? right['set'] : right;
  return Array.isArray(set) ? set : [set ?? right];
}

export function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function getObject(value: unknown, name: string): Json | undefined {
  const found = isObject(value) ? value[name] : undefined;
  return isObject(found) ? found : undefined;
}

export function toObjectList(value: unknown): readonly Json[] {
  return Array.isArray(value) ? value.filter(isObject) : [];
}
