/**
 * Converts a topology to the text that the history stores, and back. The text is generated from the parsed values.
 * It therefore has no comments, anchors or overridden values, any of which could contain a secret. Does no I/O.
 */

import type { Config } from '../../../model/config/config.ts';
import { describeConfig } from '../../../model/config/describe/describe-config.ts';
import { formatYaml, toYamlScalar, type YamlTree } from '../../../model/config/describe/format-yaml.ts';
import {
  findKeyDefinitions,
  MASKED,
  omitDefaults,
  toYamlTree,
} from '../../../model/config/describe/settings-to-yaml.ts';
import { omitExtensionKeys } from '../../../model/config/include/merge-files.ts';
import { named, type ValueParser } from '../../../model/config/parser/combinators.ts';
import { name } from '../../../model/config/parser/scalars.ts';
import { secret } from '../../../model/config/parser/secrets-and-commands.ts';
import { parseYamlDocument } from '../../../model/config/parser/yaml-document.ts';
import type { PathStep, Raw, RawScalar } from '../../../model/config/parser/yaml-node-tree.ts';
import { topology } from '../../../model/config/schema/topology.ts';
import { isSecretReference } from '../../../model/config/secret-source.ts';
import { findSecrets } from './find-secrets.ts';

/** A secret of at least this length is also masked inside other values. A shorter one would match ordinary words. */
const MIN_EMBEDDED_LENGTH = 8;

/** References that name where a secret is kept. `${cmd:…}` is not among them, because a command can contain a token. */
const HARMLESS_REFERENCE = /^\$\{(?:env|file):[^}]+\}$/;

/** Stands for a missing secret, so that the topology can still be validated and compared. */
const UNKNOWN_SECRET = `\${env:MASKED}`;

/**
 * Returns the text of a valid topology with its secrets masked.
 * @param config - the configuration with resolved secrets, whose values are masked under other keys too
 */
export function maskTopology(text: string, config: Config): string {
  const root = parseTopology(text);
  const secrets = listScalars(root).filter(({ isSecret }) => isSecret);
  // A YAML alias has the source position of its anchor, so the position identifies every copy of a secret.
  const positions = new Set(secrets.map(({ scalar }) => formatPosition(scalar)));
  const values = [...findSecrets(config), ...secrets.map(({ scalar }) => scalar.source)]
    .map((value) => value.trim())
    .filter((value) => value.length >= MIN_EMBEDDED_LENGTH && value !== MASKED);
  const masked = mapScalars(root, ({ scalar, isSecret }) => {
    if (isSecret && HARMLESS_REFERENCE.test(scalar.source)) return scalar;
    const revealsSecret = positions.has(formatPosition(scalar)) || values.some((item) => scalar.source.includes(item));
    return revealsSecret ? toYamlScalar(MASKED) : scalar;
  });
  return formatYaml(masked);
}

/** Returns a masked topology that describes a configuration for which no topology file exists. */
export function reconstructTopology(config: Config): string {
  return maskTopology(formatYaml(omitDefaults(toYamlTree(describeConfig(config)), [topology])), config);
}

export interface UnmaskedTopology {
  readonly text: string;
  /** The key paths of the secrets that the local topology does not have. */
  readonly missing: readonly string[];
}

/**
 * Replaces every secret of a stored topology with the value that the local topology has under the same key. A director
 * must not choose what the operator's machine runs or reads, so no reference of the stored text is kept.
 */
export function unmaskTopology(stored: string, localText: string): UnmaskedTopology {
  const local = new Map(listScalars(parseTopology(localText)).map(({ steps, scalar }) => [formatSteps(steps), scalar]));
  const missing: string[] = [];
  const unmasked = mapScalars(parseTopology(stored), ({ scalar, steps, isSecret }) => {
    if (!isSecret && scalar.value !== MASKED) return scalar;
    const own = local.get(formatSteps(steps));
    if (own === undefined) missing.push(scalar.path);
    return own ?? toYamlScalar(isSecret ? UNKNOWN_SECRET : 'masked');
  });
  return { text: formatYaml(unmasked), missing };
}

/** Whether the text is one YAML document without errors, as the other functions of this file require. */
export function isYamlDocument(text: string): boolean {
  const { root, findings } = parseYamlDocument(text);
  return root !== null && findings.length === 0;
}

/** Parses a text for which {@link isYamlDocument} is true. The `x-` keys are left out, because they may hold secrets. */
export function parseTopology(text: string): Raw {
  const { root } = parseYamlDocument(text);
  if (root === null) throw new Error('the topology is not a YAML document');
  return root.kind === 'map' ? omitExtensionKeys(root) : root;
}

/** The first item of a list has the same key as a single value that is written in place of the list. */
function formatSteps(steps: readonly PathStep[]): string {
  return steps.filter((step) => step !== 0).join('\n');
}

function formatPosition({ position }: RawScalar): string {
  return `${position.line}:${position.column}`;
}

interface ScalarSite {
  readonly scalar: RawScalar;
  readonly steps: readonly PathStep[];
  /** Whether the schema of the topology defines this key as a secret, or the value refers to a secret. */
  readonly isSecret: boolean;
}

function listScalars(root: Raw): ScalarSite[] {
  const sites: ScalarSite[] = [];
  mapScalars(root, (site) => {
    sites.push(site);
    return site.scalar;
  });
  return sites;
}

function mapScalars(
  raw: Raw,
  replace: (site: ScalarSite) => YamlTree,
  parsers: readonly ValueParser<unknown>[] = [topology],
  steps: readonly PathStep[] = [],
): YamlTree {
  if (raw.kind === 'scalar')
    return replace({ scalar: raw, steps, isSecret: parsers.includes(secret) || isSecretReference(raw.value) });
  if (raw.kind === 'list')
    return { kind: 'list', items: raw.items.map((item, at) => mapScalars(item, replace, parsers, [...steps, at])) };
  const entries = [...raw.entries].map(([key, child]) => {
    const childParsers = findKeyDefinitions(parsers, key).flatMap(({ step, parser }) =>
      // Under a director's name, the keys are those of the enclosing entry.
      step === 'per_director' ? parsers.map((entry) => named(name, entry)) : [parser],
    );
    return [key, mapScalars(child, replace, childParsers, [...steps, key])] as const;
  });
  return { kind: 'map', entries: new Map(entries) };
}
