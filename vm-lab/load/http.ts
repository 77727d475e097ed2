/** A minimal HTTP/1.1 codec for the lab's web servers, whose responses always have a Content-Length. */

export interface HttpResponse {
  readonly status: number;
  readonly body: string;
  /** The total length of the response in bytes. Any further bytes belong to the next response. */
  readonly length: number;
}

/** The size limit for a response header. It is much larger than any header that the lab's servers send. */
const MAX_HEADER_BYTES = 16_384;

/**
 * Parses the first HTTP response in a latin1 string. Returns undefined if the response is still incomplete.
 * @throws Error if the data is not HTTP or has no Content-Length
 */
export function parseResponse(bytes: string): HttpResponse | undefined {
  const end = bytes.indexOf('\r\n\r\n');
  if (end === -1) {
    if (bytes.length > MAX_HEADER_BYTES || !'HTTP/1.1 '.startsWith(bytes.slice(0, 9))) throw new Error('not HTTP');
    return undefined;
  }
  const head = bytes.slice(0, end);
  const status = /^HTTP\/1\.1 (\d{3}) /.exec(head)?.[1];
  const size = /^content-length: *(\d+)\r?$/im.exec(head)?.[1];
  if (status === undefined || size === undefined) throw new Error('not HTTP');
  const length = end + 4 + Number(size);
  return bytes.length < length ? undefined : { status: Number(status), body: bytes.slice(end + 4, length), length };
}

/** Formats a GET request. `close` makes the server close the connection after the response. */
export function formatRequest(host: string, path: string, connection: 'close' | 'keep-alive'): string {
  return `GET ${path} HTTP/1.1\r\nHost: ${host}\r\nConnection: ${connection}\r\n\r\n`;
}
