/**
 * Schema of health checks. The allowed keys depend on the kind of check. The parser therefore detects the kind first,
 * and then parses the mapping with the keys of that kind.
 */

import { checkDefaults, purpose, type sharedCheckKeys, target, timingKeys } from '../checks/shared-keys.ts';
import { CHECK_KINDS, type CheckConfig, getDefinition, type KindName } from '../health-check.ts';
import { type Parsed, reportMismatch, type ValueParser } from '../parser/combinators.ts';
import { overlay, type ParsedRecord } from '../parser/record.ts';
import { buildKeywordSchema } from '../parser/spellings.ts';
import { createNodeError, type Raw } from '../parser/yaml-node-tree.ts';
import { suggestName } from '../suggest-name.ts';
import type { RawProblem } from '../validation-problem.ts';

export type RawCheck = { readonly kind: KindName } & ParsedRecord<typeof sharedCheckKeys> & {
    readonly tcp?: number | true;
    readonly smtp?: number | true;
    readonly ca?: string;
    readonly verify?: boolean;
  };

const KINDS = Object.keys(CHECK_KINDS) as KindName[];
// Shortest first. `localeCompare` would load ICU's tables into the agent.
const BARE_KINDS = KINDS.filter((kind) => CHECK_KINDS[kind].isBare)
  .sort()
  .sort((a, b) => a.length - b.length);
const EXPECTED = `a check: { KIND: argument, … }, where KIND is one of ${KINDS.join(', ')}; or just one of the words ${BARE_KINDS.join(', ')}`;

function parseCheck(raw: Raw, findings: RawProblem[]): RawCheck | undefined {
  if (raw.kind === 'list') return reportMismatch(raw, EXPECTED, findings);
  if (raw.kind === 'scalar') return parseBare(raw, findings);
  const found = KINDS.filter((kind) => raw.entries.has(kind));
  const [kind] = found;
  if (kind === undefined) {
    const keys = [...raw.entries.keys()];
    const suggestion = keys.map((key) => suggestName(key, KINDS)).find((candidate) => candidate !== null) ?? null;
    const message = `the check has no kind: none of its keys (${keys.join(', ')}) is a kind of check`;
    findings.push({
      ...createNodeError(raw, message, EXPECTED, suggestion),
      hint: { words: keys, isShape: suggestion === null },
    });
    return undefined;
  }
  if (found.length > 1) {
    findings.push(
      createNodeError(
        raw,
        `the check has more than one kind: ${found.join(' and ')}`,
        'a separate check for each kind',
      ),
    );
    return undefined;
  }
  const value = CHECK_KINDS[kind].keys.parse(raw, findings);
  if (value === undefined) return undefined;
  const parsed = { kind, ...value } as unknown as RawCheck;
  findings.push(...warnOfUnusedKeys(raw, parsed));
  return parsed;
}

/** The first port counts. */
function listPorts({ tcp, smtp, port, connect }: RawCheck): number[] {
  return [tcp, smtp, port, connect?.port].filter((value) => typeof value === 'number');
}

function warnOfUnusedKeys(raw: Raw, parsed: RawCheck): RawProblem[] {
  const [port, other] = new Set(listPorts(parsed));
  const messages = [
    ...(other === undefined ? [] : [`the check has the ports ${port} and ${other}, and uses only ${port}`]),
    ...(parsed.ca !== undefined && parsed.verify === false ? ['`ca` has no effect with `verify: false`'] : []),
  ];
  return messages.map((message) => ({ ...createNodeError(raw, message, null), severity: 'warning' }));
}

function parseBare(raw: Raw, findings: RawProblem[]): RawCheck | undefined {
  const word = raw.kind === 'scalar' ? raw.source : '';
  const kind = BARE_KINDS.find((candidate) => candidate === word.toLowerCase());
  if (kind === undefined) return reportMismatch(raw, EXPECTED, findings, suggestName(word, BARE_KINDS));
  const argument: Raw = { ...raw, kind: 'scalar', value: true, source: 'true' };
  return parseCheck({ ...raw, kind: 'map', entries: new Map([[kind, argument]]) }, findings);
}

export const check: ValueParser<RawCheck> = {
  expected: EXPECTED,
  json: { anyOf: [buildKeywordSchema(BARE_KINDS), ...KINDS.map((kind) => CHECK_KINDS[kind].keys.json)] },
  children: KINDS.map((kind) => ({ step: '', field: null, parser: CHECK_KINDS[kind].keys })),
  parse: parseCheck,
};

/** Converts a check to its stored form. Missing timing keys are taken from `check_defaults`. */
export function resolveCheck(raw: RawCheck, defaults: Parsed<typeof checkDefaults>): CheckConfig {
  const { kind, connect } = raw;
  return {
    kind,
    ...getDefinition(kind).keys.store(raw),
    ...purpose.store(raw),
    timing: checkDefaults.store(overlay(timingKeys, defaults, raw)),
    target: {
      address: connect?.address ?? null,
      port: listPorts(raw)[0] ?? null,
      ...target.store(raw),
    },
  } as CheckConfig;
}
