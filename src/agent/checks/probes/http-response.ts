/**
 * An incremental parser for one HTTP/1.x response (RFC 9112), written for probes. It does not buffer the body, treats
 * all input as untrusted, and returns errors as messages.
 */

export interface ResponseHead {
  readonly status: number;
  readonly reason: string;
  /** The response headers, keyed by name in lower case. The values of a repeated header are joined by commas. */
  readonly headers: ReadonlyMap<string, string>;
}

/** The size limit for the status line and headers, the same as in nginx and Node. */
const MAX_HEAD_BYTES = 16_384;
/** The size limit for a chunk header, which is a hex size and an optional extension. */
const MAX_LINE_BYTES = 1_024;
const LINE_FEED = 0x0a;
const NO_BYTES = Buffer.alloc(0);

type Framing = { readonly kind: 'length'; left: number } | { readonly kind: 'chunked' } | { readonly kind: 'close' };
type Stage = 'head' | 'body' | 'chunk-size' | 'chunk-data' | 'chunk-end' | 'trailer' | 'done';

export class ResponseReader {
  #stage: Stage = 'head';
  #buffer: Buffer = NO_BYTES;
  #framing: Framing = { kind: 'close' };
  #chunkLeft = 0;
  #received = 0;
  #expected: number | null = null;
  readonly #isHeadRequest: boolean;
  readonly #onHead: (head: ResponseHead) => void;
  readonly #onBody: (part: Buffer) => void;

  /**
   * Creates a parser for the response to a request with the given HTTP method.
   * @param onBody - called once for each part of the body, without chunk framing
   */
  constructor(method: string, onHead: (head: ResponseHead) => void, onBody: (part: Buffer) => void) {
    this.#isHeadRequest = method === 'HEAD';
    this.#onHead = onHead;
    this.#onBody = onBody;
  }

  get isComplete(): boolean {
    return this.#stage === 'done';
  }

  /**
   * Parses more input.
   * @returns an error message, or undefined
   */
  push(data: Buffer): string | undefined {
    this.#buffer = this.#buffer.length === 0 ? data : Buffer.concat([this.#buffer, data]);
    for (;;) {
      const step = this.#step();
      if (step !== true) return step === false ? undefined : step;
    }
  }

  /**
   * Signals the end of the input. Call this when the server has closed the connection.
   * @param allowsShortBody - whether a body may be shorter than its Content-Length
   * @returns an error message, or undefined if the response is complete
   */
  end({ allowsShortBody = false } = {}): string | undefined {
    if (this.#stage === 'body' && (this.#framing.kind === 'close' || allowsShortBody)) this.#stage = 'done';
    if (this.#stage === 'done') return undefined;
    if (this.#stage !== 'head') {
      const of = this.#expected === null ? '' : ` of ${this.#expected}`;
      return `closed the connection in the middle of the response (after ${this.#received}${of} bytes of the body)`;
    }
    return this.#buffer.length === 0
      ? 'closed the connection without a response'
      : 'closed the connection in the middle of the headers';
  }

  /**
   * Parses the next part of the buffered input.
   * @returns true if parsing can continue; false if more input is needed or the response is complete; a message if
   * there is an error
   */
  #step(): boolean | string {
    switch (this.#stage) {
      case 'head':
        return this.#readHead();
      case 'body':
        return this.#readBody();
      case 'chunk-size':
        return this.#readChunkSize();
      case 'chunk-data':
        return this.#readChunkData();
      case 'chunk-end':
        return this.#readChunkEnd();
      case 'trailer':
        return this.#readTrailer();
      case 'done':
        return false;
    }
  }

  #readHead(): boolean | string {
    const text = this.#buffer.toString('latin1', 0, MAX_HEAD_BYTES + 4);
    const blankLine = /\r?\n\r?\n/.exec(text);
    if (blankLine === null) {
      if (!looksLikeHttp(this.#buffer)) return 'sent a response that is not HTTP/1.x';
      return this.#buffer.length > MAX_HEAD_BYTES ? `sent more than ${MAX_HEAD_BYTES} bytes of headers` : false;
    }
    const end = blankLine.index;
    if (end > MAX_HEAD_BYTES) return `sent more than ${MAX_HEAD_BYTES} bytes of headers`;
    const head = parseHead(text.slice(0, end));
    if (typeof head === 'string') return head;
    this.#buffer = this.#buffer.subarray(end + blankLine[0].length);
    // Skip interim responses (RFC 9110 section 15.2).
    if (head.status < 200 && head.status !== 101) return true;
    const framing = this.#isHeadRequest || head.status === 204 || head.status === 304 ? EMPTY : getFraming(head);
    if (typeof framing === 'string') return framing;
    this.#framing = { ...framing };
    this.#expected = framing.kind === 'length' ? framing.left : null;
    this.#stage = framing.kind === 'chunked' ? 'chunk-size' : 'body';
    this.#onHead(head);
    return true;
  }

  #readBody(): boolean {
    const framing = this.#framing;
    if (framing.kind === 'length') {
      framing.left -= this.#emit(framing.left);
      if (framing.left === 0) this.#stage = 'done';
    } else this.#emit(Number.POSITIVE_INFINITY);
    return false;
  }

  #readChunkSize(): boolean | string {
    const line = this.#readLine();
    if (line === undefined) return this.#buffer.length > MAX_LINE_BYTES ? 'sent a malformed chunk' : false;
    const digits = line.split(';')[0]?.trim() ?? '';
    if (!/^[0-9a-f]{1,12}$/i.test(digits)) return 'sent a malformed chunk';
    this.#chunkLeft = Number.parseInt(digits, 16);
    this.#stage = this.#chunkLeft === 0 ? 'trailer' : 'chunk-data';
    return true;
  }

  #readChunkData(): boolean {
    this.#chunkLeft -= this.#emit(this.#chunkLeft);
    if (this.#chunkLeft > 0) return false;
    this.#stage = 'chunk-end';
    return true;
  }

  #readChunkEnd(): boolean | string {
    if (this.#buffer.length < (this.#buffer[0] === LINE_FEED ? 1 : 2)) return false;
    if (this.#readLine() !== '') return 'sent a malformed chunk';
    this.#stage = 'chunk-size';
    return true;
  }

  #readTrailer(): boolean | string {
    const line = this.#readLine();
    if (line === undefined) return this.#buffer.length > MAX_HEAD_BYTES ? 'sent a malformed trailer' : false;
    if (line === '') this.#stage = 'done';
    return true;
  }

  #emit(atMost: number): number {
    const part = this.#buffer.subarray(0, Math.min(atMost, this.#buffer.length));
    this.#buffer = this.#buffer.subarray(part.length);
    this.#received += part.length;
    if (part.length > 0) this.#onBody(part);
    return part.length;
  }

  /** A line may end in a single LF (RFC 9112 section 2.2). */
  #readLine(): string | undefined {
    const end = this.#buffer.indexOf(LINE_FEED);
    if (end < 0) return undefined;
    const line = this.#buffer.toString('latin1', 0, end);
    this.#buffer = this.#buffer.subarray(end + 1);
    return line.replace(/\r$/, '');
  }
}

const EMPTY: Framing = { kind: 'length', left: 0 };

/**
 * Whether the first bytes of a response can be the start of an HTTP status line. This test detects other protocols
 * early.
 */
function looksLikeHttp(bytes: Buffer): boolean {
  return 'HTTP/1.'.startsWith(bytes.toString('latin1', 0, Math.min(7, bytes.length)));
}

function parseHead(text: string): ResponseHead | string {
  const [statusLine = '', ...lines] = text.split(/\r?\n/);
  const match = /^HTTP\/1\.[01] +([1-9]\d\d)(?: (.*))?$/.exec(statusLine);
  if (match === null) return 'sent a response that is not HTTP/1.x';
  const headers = new Map<string, string>();
  // A line that starts with white space continues the previous one (RFC 9112 section 5.2).
  const fields = lines.join('\n').replaceAll(/\n[ \t]+/g, ' ');
  // Other lines that are not headers are skipped, as browsers do.
  for (const [, field = '', rest = ''] of fields.matchAll(/^([!#$%&'*+\-.^_`|~\w]+)[ \t]*:(.*)$/gm)) {
    const [name, value] = [field.toLowerCase(), rest.trim()];
    const before = headers.get(name);
    headers.set(name, before === undefined ? value : `${before}, ${value}`);
  }
  return { status: Number(match[1]), reason: match[2] ?? '', headers };
}

/**
 * Determines how the end of the response body is marked (RFC 9112 section 6.3). Transfer-Encoding takes precedence over
 * Content-Length. Without either header, the body ends when the connection closes.
 */
function getFraming({ headers }: ResponseHead): Framing | string {
  const encoding = headers.get('transfer-encoding');
  if (encoding !== undefined) {
    return /(^|,)\s*chunked$/i.test(encoding) ? { kind: 'chunked' } : { kind: 'close' };
  }
  const length = headers.get('content-length');
  if (length === undefined) return { kind: 'close' };
  // Repeated lengths are allowed if they are equal (RFC 9112 section 6.3 rule 5).
  const values = new Set(length.split(',').map((value) => value.trim()));
  const [value = ''] = values;
  if (values.size !== 1 || !/^\d{1,15}$/.test(value)) return 'sent a malformed Content-Length';
  return { kind: 'length', left: Number(value) };
}
