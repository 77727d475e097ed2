/**
 * The SMTP probe waits for the greeting and then sends HELO and QUIT (RFC 5321 section 3). The probe also passes if the
 * server closes the connection instead of replying to QUIT.
 */

import type { TcpConnector } from '../../kernel/tcp-connector.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { describeTarget } from './probe-attempt.ts';
import { type RawAttempt, withRawConnection } from './tcp-connection.ts';

interface Step {
  readonly stage: string;
  /** The command to send before waiting for the reply. */
  readonly command: string;
  readonly expected: number;
  /** The last words of the error message, such as `to HELO` in `answered 554 … to HELO`. */
  readonly context: string;
}

/** How much of a reply an error message quotes. */
const MAX_SHOWN_CHARACTERS = 80;

/**
 * Runs one SMTP probe.
 * @param helo - the host name to send in HELO
 */
export function runSmtpProbe(
  spec: ProbeSpec,
  helo: string,
  connector: TcpConnector,
  signal: AbortSignal,
): Promise<ProbeResult> {
  return withRawConnection(spec, connector, signal, (attempt) => runDialogue(spec, helo, attempt));
}

function runDialogue(spec: ProbeSpec, helo: string, attempt: RawAttempt): void {
  const { socket } = attempt;
  const fail = (what: string): void => attempt.settle(`${describeTarget(spec)} ${what}`);
  const steps: Step[] = [
    {
      stage: 'connected, waiting for the greeting',
      command: '',
      expected: 220,
      context: 'as its greeting',
    },
    // Replace white space in the name, because a line break in a configured value could inject a second command.
    { stage: 'after HELO', command: `HELO ${helo.replace(/\s+/g, ' ')}\r\n`, expected: 250, context: 'to HELO' },
    { stage: 'after QUIT', command: 'QUIT\r\n', expected: 221, context: 'to QUIT' },
  ];
  const reader = new ReplyReader();
  let step: Step | undefined;
  const next = (): void => {
    step = steps.shift();
    if (step === undefined) {
      attempt.settle();
      return;
    }
    attempt.stage = step.stage;
    if (step.command !== '') socket.write(step.command);
  };
  socket.on('data', (data: Buffer) => {
    const reply = reader.push(data);
    if (reply === undefined || step === undefined) return;
    if (typeof reply !== 'string' && reply.code !== step.expected) attempt.isDenial = true;
    if (typeof reply === 'string') fail(`${reply} (${step.stage})`);
    else if (reply.code === step.expected) next();
    else fail(`answered ${`${reply.code} ${reply.text.slice(0, MAX_SHOWN_CHARACTERS)}`.trim()} ${step.context}`);
  });
  socket.on('end', () => {
    if (steps.length === 0) attempt.settle();
    else fail(`closed the connection (${attempt.stage})`);
  });
  next();
}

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
