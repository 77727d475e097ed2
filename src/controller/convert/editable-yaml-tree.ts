/**
 * Defines `Draft`, an editable tree from which a YAML file is generated. Each node stores the source line that it was
 * converted from, and may have a comment for the user.
 */

/** The source file and line of a node. */
export interface Origin {
  readonly file: string;
  /** The line number. The first line is 1. */
  readonly line: number;
}

export type Draft =
  | { readonly kind: 'value'; readonly value: string | number | boolean; readonly tag?: '!unsafe' }
  | { readonly kind: 'list'; readonly items: readonly Item[] }
  | { readonly kind: 'map'; readonly entries: readonly Entry[] };

export interface Item {
  readonly draft: Draft;
  readonly at: Origin | null;
}

export interface Entry extends Item {
  readonly key: string;
  /** A YAML comment written above the entry. It may have several lines. */
  readonly comment: string | null;
}

export function value(content: string | number | boolean): Draft {
  return { kind: 'value', value: content };
}

export function values(content: readonly (string | number)[], at: Origin | null): Draft {
  return { kind: 'list', items: content.map((item) => ({ draft: value(item), at })) };
}

export function list(items: readonly Item[]): Draft {
  return { kind: 'list', items };
}

export function map(...entries: readonly (Entry | null)[]): Draft {
  return { kind: 'map', entries: entries.filter((entry) => entry !== null) };
}

export function entry(
  key: string,
  content: Draft | string | number | boolean,
  at: Origin | null = null,
  comment: string | null = null,
): Entry {
  return { key, draft: typeof content === 'object' ? content : value(content), at, comment };
}

/** Converts the tree to plain JSON values, without source positions and comments, so that two trees can be compared. */
export function toPlainValue(draft: Draft): unknown {
  if (draft.kind === 'value') return draft.value;
  if (draft.kind === 'list') return draft.items.map((item) => toPlainValue(item.draft));
  return Object.fromEntries(draft.entries.map((item) => [item.key, toPlainValue(item.draft)]));
}

export function areDraftsEqual(draft: Draft, other: Draft): boolean {
  return JSON.stringify(toPlainValue(draft)) === JSON.stringify(toPlainValue(other));
}

/**
 * Follows a path such as `services.http.checks[0]` as far as it exists. Keys may contain dots.
 * @returns the items along the path, outermost first
 */
export function findItemsOnPath(root: Draft, path: string): Item[] {
  if (root.kind === 'list') {
    const [whole = '', digits = ''] = /^\[(\d+)\]\.?/.exec(path) ?? [];
    const item = digits === '' ? undefined : root.items[Number(digits)];
    return item === undefined ? [] : [item, ...findItemsOnPath(item.draft, path.slice(whole.length))];
  }
  if (root.kind === 'value') return [];
  const matches = ({ key }: Entry): boolean => path === key || path.startsWith(`${key}.`) || path.startsWith(`${key}[`);
  const found = root.entries.filter(matches).sort((a, b) => b.key.length - a.key.length)[0];
  if (found === undefined) return [];
  return [found, ...findItemsOnPath(found.draft, path.slice(found.key.length).replace(/^\./, ''))];
}

/**
 * Returns a copy in which `replace` has been applied to every entry. It gets each entry of the original tree, and
 * returns null to remove it.
 */
export function replaceEntries(root: Draft, replace: (found: Entry) => Entry | null): Draft {
  const descend = <Part extends Item>(part: Part): Part => ({ ...part, draft: replaceEntries(part.draft, replace) });
  if (root.kind === 'value') return root;
  if (root.kind === 'list') return { kind: 'list', items: root.items.map(descend) };
  return { kind: 'map', entries: root.entries.flatMap((found) => replace(found) ?? []).map(descend) };
}
