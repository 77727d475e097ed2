/** Writes a tree of values as YAML, in the style of the example topologies. Numbers keep their spelling. */

/** A YAML value without comments or positions. A parsed `Raw` tree has this shape too. */
export type YamlTree =
  | {
      readonly kind: 'scalar';
      readonly value: string | number | boolean | null;
      readonly source: string;
      readonly anchor?: string;
      readonly alias?: string;
    }
  | { readonly kind: 'list'; readonly items: readonly YamlTree[] }
  | { readonly kind: 'map'; readonly entries: ReadonlyMap<string, YamlTree> };

const MAX_COLUMNS = 120;

export function toYamlScalar(value: string | number | boolean): YamlTree {
  return { kind: 'scalar', value, source: String(value) };
}

export function formatYaml(root: YamlTree): string {
  return `${formatBlock(root, '').join('\n')}\n`;
}

export function formatFlow(tree: YamlTree): string {
  if (tree.kind === 'list') return `[${tree.items.map(formatFlow).join(', ')}]`;
  if (tree.kind === 'map') {
    const pairs = [...tree.entries].map(([key, value]) => `${formatString(key)}: ${formatFlow(value)}`);
    return pairs.length === 0 ? '{}' : `{ ${pairs.join(', ')} }`;
  }
  if (tree.alias !== undefined) return `*${tree.alias}`;
  const anchor = tree.anchor === undefined ? '' : `&${tree.anchor} `;
  if (tree.value === null) return `${anchor}null`;
  return anchor + (typeof tree.value === 'string' ? formatString(tree.value) : tree.source);
}

function formatBlock(tree: YamlTree, indent: string): string[] {
  if (tree.kind === 'scalar') return [`${indent}${formatFlow(tree)}`];
  const children =
    tree.kind === 'list'
      ? tree.items.map((item) => ['-', item] as const)
      : [...tree.entries].map(([key, value]) => [`${formatString(key)}:`, value] as const);
  return children.flatMap(([label, child]) => {
    const line = `${indent}${label} ${formatFlow(child)}`;
    const isSection = indent === '' && child.kind === 'map';
    if (countChildren(child) === 0 || (!isSection && line.length <= MAX_COLUMNS)) return [line];
    const [first = '', ...rest] = formatBlock(child, `${indent}  `);
    return tree.kind === 'list' ? [`${indent}- ${first.trimStart()}`, ...rest] : [`${indent}${label}`, first, ...rest];
  });
}

function countChildren(tree: YamlTree): number {
  if (tree.kind === 'scalar') return 0;
  return tree.kind === 'list' ? tree.items.length : tree.entries.size;
}

/** Quotes a string unless YAML is certain to read it as the same string without quotes. */
function formatString(text: string): string {
  const isOtherType = /^(?:null|true|false)$/i.test(text) || !Number.isNaN(Number(text));
  if (/^[\w/][\w./:@%-]*(?<!:)$/.test(text) && !isOtherType) return text;
  // JSON leaves these characters as they are, but a terminal would interpret them.
  return JSON.stringify(text).replace(
    /[\u007f-\u009f\u2028-\u202e\u2066-\u2069\ufeff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
