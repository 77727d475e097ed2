/**
 * Decodes the NDJSON response of `GET /v1/state/stream?every=MS`. The first line is the agent's full state, and each
 * later line is a patch (json-patch.ts). The agent sends a patch even if only the time has changed, so a pause in the
 * stream indicates a failure. This module does no I/O.
 */

import { type AgentState, agentState } from './agent-state.ts';
import { applyPatch, type Patch } from './json-patch.ts';

export type StreamLine =
  { readonly schema: 1; readonly everyMs: number; readonly state: AgentState } | { readonly patch: Patch };

/**
 * Applies one line of the state stream and returns the agent's new state.
 * @param before - the state after the previous line
 * @throws Error if the line cannot be applied, or if the result is not a valid state
 */
export function applyStreamLine(before: AgentState | null, line: unknown): AgentState {
  if (typeof line !== 'object' || line === null) throw new Error('the line is not a JSON object');
  const value =
    'state' in line ? line.state : 'patch' in line && before !== null ? applyPatch(before, line.patch) : null;
  // Return the original `value` instead of the copy that zod creates. The copy would lose fields that the schema does
  // not know, and callers could no longer detect unchanged objects with `===`.
  if (agentState.safeParse(omitValidatedItems(before, value)).success) return value as AgentState;
  const [issue] = agentState.safeParse(value).error?.issues ?? [];
  throw new Error(
    issue === undefined ? 'the line is not a valid agent state' : `${issue.path.join('.')}: ${issue.message}`,
  );
}

type Fields = Readonly<Record<string, unknown>>;

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/**
 * Returns a copy of the new agent state (`value`) for faster validation. The copy omits list items that were already
 * validated as part of the preceding state (`before`). Even with ten thousand realservers, only a few items then
 * remain. Malformed parts are kept, so that validation fails.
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

/**
 * Whether two JSON values are equal except for numeric values, and no integer has become a fraction. If so, and
 * `before` has passed schema validation, `after` does not need to be validated.
 */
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
