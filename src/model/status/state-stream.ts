/**
 * Decodes the NDJSON response of `GET /v1/state/stream?every=MS`. The first line is the agent's full state, and each
 * later line is a patch (json-patch.ts). The agent sends a patch even if only the time has changed, so a pause in the
 * stream indicates a failure. This module does no I/O.
 */

import { type AgentState, agentState } from './agent-state.ts';
import { applyPatch, type Patch } from './json-patch.ts';

export type StreamLine =
  | { readonly schema: 1; readonly everyMs: number; readonly state: AgentState }
  | { readonly patch: Patch };

/**
 * Applies one line of the state stream and returns the agent's new state.
 * @param before - the state after the previous line
 * @throws Error if the line cannot be applied, or if the result is not a valid state
 */
export function applyStreamLine(before: AgentState | null, line: unknown): AgentState {
  if (typeof line !== 'object' || line === null) throw new Error('the line is not a JSON object');
  const value =
    'state' in line ? line.state : 'patch' in line && before !== null ? applyPatch(before, line.patch) : null;
  // Return `value` itself rather than the result of zod. That result is a copy, so it would lack unknown fields, and
  // unchanged objects could no longer be recognized with `===`.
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
 * Returns `value` without the list items that were already validated in the previous state. Even with ten thousand
 * realservers, only a few items then need validation. A value with an unexpected structure is kept, so that the schema
 * rejects it.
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
 * Whether `before` and `after` differ only in their numbers, and every integer is still an integer. In that case,
 * `after` is valid if `before` was valid.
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
