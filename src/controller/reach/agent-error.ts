/** Extracts the error from an agent's HTTP response. */
import { parseRawHttpResponse } from '../host/facts/http-response.ts';

/** Returns the error message in an agent's raw HTTP response, or null if the request succeeded. */
export function parseAgentError(output: string): string | null {
  const response = parseRawHttpResponse(output);
  if (response === null) return 'no response';
  if (response.status >= 200 && response.status < 300) return null;
  return `${extractErrorMessage(response.body) || 'no reason given'} (status ${response.status})`;
}

function extractErrorMessage(body: string): string {
  try {
    const value: unknown = JSON.parse(body);
    if (typeof value === 'object' && value !== null && 'error' in value) return String(value.error);
  } catch {
    // The body is not JSON, so return it as plain text.
  }
  return body.trim().slice(0, 300);
}

/** Returns the JSON body of an agent's raw HTTP response, or undefined if it has none. */
export function parseAgentReply(output: string): unknown {
  try {
    return JSON.parse(parseRawHttpResponse(output)?.body ?? '');
  } catch {
    return undefined;
  }
}
