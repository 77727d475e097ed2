/**
 * A YAML document as a plain tree in which every value records its source position. Aliases and merge keys are already
 * resolved, so consumers need no knowledge of YAML.
 */
import type { Position, RawProblem } from '../validation-problem.ts';

/** Ansible's tags for an encrypted value and for a value that is not a template. */
export type RawTag = 'vault' | 'unsafe';

interface NodeSource {
  readonly tag?: RawTag;
  /** Set if the key of this value is in quotes. For Ansible, `"80"` is a string and `80` is a number. */
  readonly isKeyQuoted?: true;
  /** The key path, such as `services.http.checks[0]`. */
  readonly path: string;
  readonly position: Position;
  /** The position of the mapping key to which this value belongs. null for list items and for the root. */
  readonly keyPosition: Position | null;
}

export interface RawScalar extends NodeSource {
  readonly kind: 'scalar';
  readonly value: string | number | boolean | null;
  /** The scalar as it is written in the file, without quotes. */
  readonly source: string;
  /** Set while the key of a mapping is parsed as a name. */
  readonly isKey?: true;
}

export interface RawMap extends NodeSource {
  readonly kind: 'map';
  readonly entries: ReadonlyMap<string, Raw>;
}

export interface RawList extends NodeSource {
  readonly kind: 'list';
  readonly items: readonly Raw[];
}

export type Raw = RawScalar | RawMap | RawList;

export type PathStep = string | number;

/**
 * Returns the YAML node at the key path `steps`, or its closest ancestor if the node does not exist. For example, the
 * path `listen[0]` returns the node of `listen` if the user wrote a single value instead of a list.
 */
export function findClosestNode(root: Raw, steps: readonly PathStep[]): Raw {
  let node = root;
  for (const step of steps) {
    if (step === 0 && node.kind !== 'list') continue;
    const next =
      node.kind === 'map'
        ? node.entries.get(String(step))
        : node.kind === 'list'
          ? node.items[Number(step)]
          : undefined;
    if (next === undefined) return node;
    node = next;
  }
  return node;
}

/** Lists the keys of a top-level section, including those with invalid values. */
export function listSectionNames(root: Raw, section: string): string[] {
  const raw = root.kind === 'map' ? root.entries.get(section) : undefined;
  return raw?.kind === 'map' ? [...raw.entries.keys()] : [];
}

/** Creates an error at the position of `raw`. */
export function createNodeError(
  raw: Raw,
  message: string,
  expected: string | null,
  suggestion: string | null = null,
): RawProblem {
  return { ...raw.position, path: raw.path, message, expected, suggestion, severity: 'error' };
}

const MAX_QUOTE_LENGTH = 60;

/** The keys of secrets, and of the mappings in whose place people write a secret, as in `authentication: 1111`. */
const SECRET_PATH =
  /(?:^|\.)(?:\w*(?:pass|password|key|secret|token|url|proxy)|authentication|hmac|alerts|webhooks?|client_certificate|send|headers(?:\..*)?)(?:\[\d+\])?$/;
/** A URL or `user:password@host`. Both can contain a credential under any key. */
const CREDENTIAL = /:\/\/|:[^\s:]*@/;

/** Describes a value for an error message. A value that may be a secret is not quoted. */
export function describeNode(raw: Raw): string {
  if (raw.kind === 'map') return 'a mapping';
  if (raw.kind === 'list') return 'a list';
  if (raw.value === null) return 'an empty value';
  if (!raw.isKey && (SECRET_PATH.test(raw.path) || CREDENTIAL.test(raw.source))) return 'the value';
  const text = raw.source.length > MAX_QUOTE_LENGTH ? `${raw.source.slice(0, MAX_QUOTE_LENGTH)}…` : raw.source;
  return typeof raw.value === 'string' ? `'${text}'` : text;
}
