/**
 * Parses YAML text into a {@link Raw} tree. Handles syntax errors, tabs, duplicate or non-scalar keys, anchors, merge
 * keys, cycles, tags and alias bombs (aliases that expand to a huge number of values). Errors are returned in a list
 * and are never thrown.
 */
import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseDocument,
  type Scalar,
  visit,
  type YAMLError,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml';
import { INPUT_LIMITS } from '../../input-limits.ts';
import { createErrorAt, findPosition, type Position, type RawProblem } from '../validation-problem.ts';
import type { Raw, RawTag } from './yaml-node-tree.ts';
import { TOO_DEEP, TOO_MANY_VALUES, YamlSizeGuard } from './yaml-size.ts';
import { explainSyntaxErrors, findEarlyErrors, toSyntaxFinding, VAULT_MESSAGE } from './yaml-syntax-errors.ts';
import { parseYaml11Scalar } from './yaml11-scalars.ts';

/**
 * `core` is YAML 1.2 and is used for topologies. `ansible` is YAML 1.1 and is used for playbooks. In YAML 1.1, `yes` is
 * true and `0644` is octal. `inventory` is `ansible`, but also accepts Ansible's tags, and only warns of a duplicate key.
 */
export type YamlDialect = 'core' | 'ansible' | 'inventory';

const ANSIBLE_TAGS: ReadonlyMap<string | undefined, RawTag> = new Map([
  ['!vault', 'vault'],
  ['!vault-encrypted', 'vault'],
  ['!unsafe', 'unsafe'],
]);

/** One of several files that count towards the same limits. */
export interface YamlPart {
  /** The file name for the positions in the tree. */
  readonly file: string | undefined;
  /** The guard, which has already measured the text. */
  readonly guard: YamlSizeGuard;
}

export interface YamlDocument {
  /** null if the text has a syntax error or no content. There may be findings even if the root is not null. */
  readonly root: Raw | null;
  readonly findings: readonly RawProblem[];
  readonly isEmpty?: true;
}

interface ParseState extends YamlPart {
  readonly dialect: YamlDialect;
  readonly lines: LineCounter;
  readonly anchors: ReadonlyMap<string, readonly Node[]>;
  readonly findings: RawProblem[];
  /**
   * The anchored nodes that are currently being expanded. If an alias refers to one of these nodes, the document has a
   * cycle.
   */
  readonly open: Set<Node>;
}

interface NodeLocation {
  readonly path: string;
  readonly keyPosition: Position | null;
  readonly depth: number;
}

export function parseYamlDocument(text: string, dialect: YamlDialect = 'core', part?: YamlPart): YamlDocument {
  if (text.startsWith('$ANSIBLE_VAULT')) return refuse(createErrorAt(START, VAULT_MESSAGE));
  const { file, guard } = part ?? { file: undefined, guard: new YamlSizeGuard() };
  const exceeded = part === undefined ? guard.measure(text) : null;
  if (exceeded !== null) return refuse(createErrorAt(findPosition(text, exceeded.offset), exceeded.message));
  try {
    return parseMeasuredText(text, dialect, { file, guard });
  } catch (error) {
    // The YAML parser recurses into nested collections. A stack overflow is the only exception it is known to throw.
    const cause = error instanceof RangeError ? 'its content is nested too deeply' : String(error);
    return refuse(createErrorAt(START, `cannot parse the file as YAML: ${cause}`));
  }
}

const START: Position = { line: 1, column: 1 };
const MAX_REPORTED_TAGS = 100;

function refuse(...findings: RawProblem[]): YamlDocument {
  return { root: null, findings };
}

function parseMeasuredText(text: string, dialect: YamlDialect, part: YamlPart): YamlDocument {
  const earlyErrors = findEarlyErrors(text);
  if (earlyErrors.length > 0) return refuse(...explainSyntaxErrors(text, earlyErrors));
  const lines = new LineCounter();
  const options = { lineCounter: lines, prettyErrors: false, logLevel: 'error', uniqueKeys: false } as const;
  const { contents, errors, warnings } = parseDocument(text, options);
  if (errors.length > 0) return refuse(...explainSyntaxErrors(text, errors));
  const isAcceptedTag = ({ code, pos }: YAMLError): boolean =>
    dialect === 'inventory' && code === 'TAG_RESOLVE_FAILED' && ANSIBLE_TAGS.has(text.slice(pos[0], pos[1]));
  const findings = warnings
    .filter((warning) => !isAcceptedTag(warning))
    .slice(0, MAX_REPORTED_TAGS)
    .map((warning) => toSyntaxFinding(text, warning));
  if (contents === null)
    return findings.length > 0
      ? { root: null, findings }
      : { ...refuse(createErrorAt(START, 'the file is empty')), isEmpty: true };
  const anchors = text.includes('&') ? collectAnchors(contents) : new Map<string, Node[]>();
  const state = { ...part, dialect, lines, anchors, findings, open: new Set<Node>() };
  return { root: convertNode(contents, { path: '', keyPosition: null, depth: 0 }, state), findings };
}

function locateNode(node: Node, { lines, file }: ParseState): Position {
  const { line, col } = lines.linePos(getOffset(node));
  const position = { line: Math.max(line, 1), column: Math.max(col, 1) };
  return file === undefined ? position : { ...position, file };
}

/**
 * Returns the nodes that have an anchor, grouped by anchor name and in document order. One name can have several nodes,
 * because YAML allows an anchor name to be redefined.
 */
function collectAnchors(root: Node): ReadonlyMap<string, readonly Node[]> {
  const anchored: (Node & { readonly anchor: string })[] = [];
  visit(root, {
    Value: (_key, node) => {
      if (node.anchor !== undefined) anchored.push(node as Node & { readonly anchor: string });
    },
  });
  return Map.groupBy(anchored, ({ anchor }) => anchor);
}

function getOffset(node: Node): number {
  return node.range?.[0] ?? 0;
}

function reportNodeError(node: Node | null, location: NodeLocation, message: string, state: ParseState): null {
  const position = node === null ? location.keyPosition : locateNode(node, state);
  state.findings.push(createErrorAt(position ?? START, message, location.path));
  return null;
}

function convertNode(node: unknown, location: NodeLocation, state: ParseState): Raw | null {
  if (state.guard.countValue()) reportNodeError(null, location, TOO_MANY_VALUES, state);
  if (state.guard.hasTooManyValues) return null;
  if (isAlias(node)) return resolveAlias(node, node.source, location, state);
  if (!(isScalar(node) || isMap(node) || isSeq(node))) return createNullScalar(location);
  if (location.depth > INPUT_LIMITS.nesting) return reportNodeError(node, location, TOO_DEEP, state);
  const raw = convertValue(node, location, state);
  const tag = state.dialect === 'inventory' ? ANSIBLE_TAGS.get(node.tag) : undefined;
  return raw === null || tag === undefined ? raw : { ...raw, tag };
}

function convertValue(node: Scalar | YAMLMap | YAMLSeq, location: NodeLocation, state: ParseState): Raw | null {
  const { path, keyPosition, depth } = location;
  const position = locateNode(node, state);
  if (isMap(node)) return { kind: 'map', path, keyPosition, position, entries: convertEntries(node, location, state) };
  if (isSeq(node)) {
    const items = node.items
      .map((item, index) =>
        convertNode(item, { path: `${path}[${index}]`, keyPosition: null, depth: depth + 1 }, state),
      )
      .filter((item) => item !== null);
    return { kind: 'list', path, keyPosition, position, items };
  }
  const isPlain = node.type === 'PLAIN' && node.tag === undefined;
  const value = isPlain && state.dialect !== 'core' ? parseYaml11Scalar(node.source ?? '') : node.value;
  if (value !== null && !['string', 'number', 'boolean'].includes(typeof value)) {
    return reportNodeError(node, location, 'unsupported value type; use a string, number or boolean', state);
  }
  const scalar = value as string | number | boolean | null;
  return { kind: 'scalar', path, keyPosition, position, value: scalar, source: node.source ?? String(scalar ?? '') };
}

function createNullScalar(location: NodeLocation): Raw {
  const position = location.keyPosition ?? START;
  return { kind: 'scalar', path: location.path, keyPosition: location.keyPosition, position, value: null, source: '' };
}

/** The message has no name, because the alias may be a password that starts with an asterisk. */
const UNDEFINED_ANCHOR =
  'the anchor of this alias is not defined earlier in this file; if the value starts with *, put it in quotes';

/** Expands a YAML alias. The resulting values have the line and column of the anchor, but the key path of the alias. */
function resolveAlias(alias: Node, anchor: string, location: NodeLocation, state: ParseState): Raw | null {
  const target = state.anchors.get(anchor)?.findLast((node) => getOffset(node) < getOffset(alias));
  if (target === undefined) return reportNodeError(alias, location, UNDEFINED_ANCHOR, state);
  if (state.open.has(target)) return reportNodeError(alias, location, `the anchor &${anchor} refers to itself`, state);
  state.open.add(target);
  const raw = convertNode(target, location, state);
  state.open.delete(target);
  return raw;
}

interface PairLike {
  readonly key: unknown;
  readonly value: unknown;
}

function convertEntries(
  map: { readonly items: readonly PairLike[] },
  location: NodeLocation,
  state: ParseState,
): Map<string, Raw> {
  const own = new Map<string, Raw>();
  const merged = new Map<string, Raw>();
  for (const pair of map.items) {
    if (state.guard.hasTooManyValues) break;
    const key = parseKey(pair.key, location, state);
    if (key === null) continue;
    const path = joinPath(location.path, key.text);
    const childLocation = {
      path: key.isMerge ? location.path : path,
      keyPosition: key.position,
      depth: location.depth + 1,
    };
    const raw = convertNode(pair.value, childLocation, state);
    if (raw === null) continue;
    if (key.isMerge) mergeInto(merged, raw, location, state);
    else if (!own.has(key.text) || reportDuplicateKey(key.position, path, state)) own.set(key.text, markKey(raw, key));
  }
  return merged.size === 0 ? own : new Map([...merged, ...own]);
}

function markKey(raw: Raw, { isQuoted }: { readonly isQuoted: boolean }): Raw {
  return isQuoted ? { ...raw, isKeyQuoted: true } : raw;
}

function joinPath(parent: string, key: string): string {
  return parent === '' ? key : `${parent}.${key}`;
}

/** Returns whether the later value replaces the earlier one, as it does in Ansible. */
function reportDuplicateKey(position: Position, path: string, { dialect, findings }: ParseState): boolean {
  const error = createErrorAt(position, 'duplicate key in this mapping', path);
  const isAllowed = dialect === 'inventory';
  findings.push(
    isAllowed ? { ...error, message: `${error.message}; the last value is used`, severity: 'warning' } : error,
  );
  return isAllowed;
}

/** YAML reads `{{ x }}` as a mapping whose key is a mapping. */
const QUOTE_TEMPLATE = '; put a value that starts with {{ in quotes';

function parseKey(
  node: unknown,
  location: NodeLocation,
  state: ParseState,
): { text: string; position: Position; isMerge: boolean; isQuoted: boolean } | null {
  if (!isScalar(node) || node.value === null || node.value instanceof Uint8Array) {
    reportNodeError(
      isScalar(node) || isMap(node) || isSeq(node) ? node : null,
      location,
      `a key in a mapping must be a plain name, not a list or another mapping${isMap(node) ? QUOTE_TEMPLATE : ''}`,
      state,
    );
    return null;
  }
  const text = node.source ?? String(node.value);
  return {
    text,
    position: locateNode(node, state),
    isMerge: text === '<<' && node.type === 'PLAIN',
    isQuoted: node.type !== 'PLAIN',
  };
}

/**
 * Handles the merge keys `<<: *a` and `<<: [*a, *b]`. If several merged mappings have the same key, the first one wins.
 * Keys of the mapping that contains `<<` override all merged keys.
 */
function mergeInto(merged: Map<string, Raw>, raw: Raw, location: NodeLocation, state: ParseState): void {
  const sources = raw.kind === 'list' ? raw.items : [raw];
  for (const source of sources) {
    if (source.kind !== 'map') {
      const message = 'the value of a merge key (<<) must be a mapping or a list of mappings';
      state.findings.push(createErrorAt(source.position, message, location.path));
      continue;
    }
    for (const [key, value] of source.entries) merged.getOrInsert(key, value);
  }
}
