/**
 * The lines of `GET /v1/state/stream?every=MS` (NDJSON): the whole state first, then a patch (patch.ts) a line, also when only the
 * time has changed, so that silence means something. Pure.
 */

import { type AgentState, agentState } from './agent-state.ts';
import { applyPatch, type Patch } from './json-patch.ts';

export type StreamLine =
  | { readonly schema: 1; readonly everyMs: number; readonly state: AgentState }
  | { readonly patch: Patch };

/** @param before - what this made of the line before it. @throws Error in words when the line does not fit or makes no state */
export function applyStreamLine(before: AgentState | null, line: unknown): AgentState {
  if (typeof line !== 'object' || line === null) throw new Error('a line that is no object');
  const value =
    'state' in line ? line.state : 'patch' in line && before !== null ? applyPatch(before, line.patch) : null;
  // What the schema does not know is left out of its result, and what has not changed would be another object.
  if (agentState.safeParse(omitValidatedItems(before, value)).success) return value as AgentState;
  const [issue] = agentState.safeParse(value).error?.issues ?? [];
  throw new Error(issue === undefined ? 'not a state' : `${issue.path.join('.')}: ${issue.message}`);
}

type Fields = Readonly<Record<string, unknown>>;

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/**
 * The same without those members of long lists that the schema has found right before: of ten thousand realservers it looks at few.
 * What has another shape stays as it is, for the schema to refuse.
 */
function omitValidatedItems(before: AgentState | null, value: unknown): unknown {
  if (before === null || !isFields(value) || !isFields(value['ipvs'])) return value;
  const known = before.ipvs.services;
  const checks = filterChangedItems(before.checks, value['checks']);
  const policies = filterChangedItems(before.policies ?? [], value['policies']);
  const services = filterChangedItems(known, value['ipvs']['services'], (item, index) =>
    isFields(item)
      ? { ...item, destinations: filterChangedItems(known[index]?.destinations ?? [], item['destinations']) }
      : item,
  );
  return { ...value, checks, policies, ipvs: { ...value['ipvs'], services } };
}

function filterChangedItems(
  before: readonly unknown[],
  list: unknown,
  shortened: (item: unknown, index: number) => unknown = (item) => item,
): unknown {
  if (!Array.isArray(list)) return list;
  const found: unknown[] = [];
  list.forEach((item, index) => {
    if (!hasSameStructure(before[index], item)) found.push(shortened(item, index));
  });
  return found;
}

/** Nothing but numbers has changed, each into one of its kind: a schema that had nothing against the one has nothing against the other. */
function hasSameStructure(before: unknown, after: unknown): boolean {
  if (before === after) return true;
  if (typeof before === 'number' && typeof after === 'number')
    return Number.isSafeInteger(after) || (Number.isFinite(after) && !Number.isInteger(before));
  if (Array.isArray(before) && Array.isArray(after))
    return before.length === after.length && after.every((item, index) => hasSameStructure(before[index], item));
  return isFields(before) && isFields(after) && haveSameFields(before, after);
}

function haveSameFields(before: Fields, after: Fields): boolean {
  let keyCountDifference = 0;
  for (const key in after) {
    if (!hasSameStructure(before[key], after[key])) return false;
    keyCountDifference++;
  }
  for (const _key in before) keyCountDifference--;
  return keyCountDifference === 0;
}
