/** Why an agent did not do as it was told. */
import { parseRawHttpResponse } from '../host/facts/http-response.ts';

/** From what the step of an agentRequest printed; null: it did as told. */
export function parseAgentError(output: string): string | null {
  const response = parseRawHttpResponse(output);
  if (response === null) return 'it did not answer';
  if (response.status >= 200 && response.status < 300) return null;
  return `${extractErrorMessage(response.body) || 'no reason given'} (status ${response.status})`;
}

function extractErrorMessage(body: string): string {
  try {
    const value: unknown = JSON.parse(body);
    if (typeof value === 'object' && value !== null && 'error' in value) return String(value.error);
  } catch {
    // Not JSON: shown as it is.
  }
  return body.trim().slice(0, 300);
}
