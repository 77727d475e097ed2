/** Parses a raw HTTP response that was copied to stdout and ends when the stream closes. */

export interface RawHttpResponse {
  readonly status: number;
  readonly body: string;
  /** Set if the body is shorter than its Content-Length. */
  readonly isCut?: true;
}

/** Parses the status and body of an HTTP response. Returns null if the text is not an HTTP response. */
export function parseRawHttpResponse(printed: string): RawHttpResponse | null {
  const status = /^HTTP\/1\.[01] (\d{3})\b/.exec(printed)?.[1];
  const end = printed.indexOf('\r\n\r\n');
  if (status === undefined || end < 0) return null;
  const body = printed.slice(end + 4);
  const length = Number(/^Content-Length: (\d+)/im.exec(printed.slice(0, end))?.[1] ?? 0);
  const isCut = body.length < length && new TextEncoder().encode(body).length < length;
  return { status: Number(status), body, ...(isCut && { isCut }) };
}
