/** Divides YAML text that has a syntax error into blocks, so that one error cannot hide or cause those of other blocks. */

export interface Block {
  readonly offset: number;
  readonly text: string;
}

const KEY = /^ *[\w.-]+:(?:\s|$)/;
const MAPPING_HEADER = /^ *[\w.-]+: *(?:#.*)?\r?\n/;

/** Returns the entries of a block mapping, or nothing if the text may be anything else. */
export function listEntries({ offset, text }: Block): Block[] {
  const lines = [...text.matchAll(/^( *)[^\s#].*/gm)];
  const indent = lines[0]?.[1]?.length ?? 0;
  const outer = lines.filter(([line, spaces = '']) => spaces.length <= indent && !/^ *(?:[\]}]|-\s|---)/.test(line));
  if (outer.some(([line, spaces = '']) => spaces.length < indent || !KEY.test(line))) return [];
  return outer.map(({ index }, position) => ({
    offset: offset + index,
    text: text.slice(index, outer[position + 1]?.index),
  }));
}

/** Returns what follows the key of an entry, unless the value starts on the key's line. */
export function findNestedValue({ offset, text }: Block): Block | undefined {
  const length = MAPPING_HEADER.exec(text)?.[0].length;
  if (length === undefined) return undefined;
  const value = text.slice(length);
  return /^(?:\s*#.*)*\s*-\s/.test(value) ? undefined : { offset: offset + length, text: value };
}
