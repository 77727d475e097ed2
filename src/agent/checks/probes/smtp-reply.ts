/** An incremental parser for SMTP replies (RFC 5321 section 4.2). */

export interface SmtpReply {
  readonly code: number;
  /** The text of the reply's last line. */
  readonly text: string;
}

/**
 * The size limit for one SMTP reply. It is large enough for a greeting with many lines, each of up to 512 bytes (RFC
 * 5321 section 4.5.3.1.5).
 */
const MAX_REPLY_BYTES = 8_192;
const LINE = /^([2-5]\d\d)(?:([ -])(.*))?$/;

export class ReplyReader {
  #buffer = '';
  #length = 0;

  /**
   * Parses more input from the server.
   * @returns a complete reply, undefined if more input is needed, or an error message
   */
  push(data: Buffer): SmtpReply | string | undefined {
    this.#buffer += data.toString('latin1');
    this.#length += data.length;
    for (;;) {
      const end = this.#buffer.indexOf('\n');
      if (end < 0)
        return this.#length > MAX_REPLY_BYTES ? `sent a reply of more than ${MAX_REPLY_BYTES} bytes` : undefined;
      const line = this.#buffer.slice(0, end).replace(/\r$/, '');
      this.#buffer = this.#buffer.slice(end + 1);
      const [, code, separator, text = ''] = LINE.exec(line) ?? [];
      if (code === undefined) return 'sent a reply that is not SMTP';
      if (separator === '-') continue;
      this.#length = this.#buffer.length;
      return { code: Number(code), text };
    }
  }
}
