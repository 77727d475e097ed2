/** Parses a raw HTTP response that was copied to stdout and ends when the stream closes. */

export interface RawHttpResponse {
  readonly status: number;
  readonly body: string;
}

/** Parses the status and body of an HTTP response. Returns null if the text is not an HTTP response. */
export function parseRawHttpResponse(printed: string): RawHttpResponse | null {
  const status = /^HTTP\/1\.[01] (\d{3})\b/.exec(printed)?.[1];
  const end = printed.indexOf('\r\n\r\n');
  return status === undefined || end < 0 ? null : { status: Number(status), body: printed.slice(end + 4) };
}
