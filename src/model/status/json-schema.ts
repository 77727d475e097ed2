/**
 * Generates JSON Schemas for the output of lvsctl and its agents. The JSON Schemas are derived from the zod schemas
 * that lvsctl uses to parse this output.
 */
import { z } from 'zod';
import { agentState } from './agent-state.ts';
import { alert } from './alert.ts';
import { eventDocument } from './event.ts';
import { statusDocument } from './status-json-output.ts';

export const SCHEMAS = ['status', 'state', 'events', 'alert'] as const;

const SOURCES = {
  status: [statusDocument, 'lvsctl status --json'],
  state: [agentState, 'the state of one director'],
  events: [eventDocument, 'one event on a director'],
  alert: [alert, 'one alert'],
} as const satisfies Record<(typeof SCHEMAS)[number], readonly [z.ZodType, string]>;

/**
 * Returns the JSON Schema of the named output document. The schema allows unknown fields (zod's input mode), because
 * later versions may add fields.
 */
export function buildDocumentSchema(name: (typeof SCHEMAS)[number]): unknown {
  const [source, title] = SOURCES[name];
  return { title, ...z.toJSONSchema(source, { io: 'input' }) };
}
