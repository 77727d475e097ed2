/**
 * All output goes through this module. Only data goes to stdout: text, one JSON document with --json, or NDJSON for
 * streams. All messages go to stderr, so they never mix with piped data. If the reader closes the pipe (`| head`),
 * printing stops but the command continues.
 */
import { type ControllerSystem, getSystem, type Sink } from '../system.ts';
import { escapeControlChars, escapeJson } from './escape-control-characters.ts';
import { createStyle, isUtf8Locale, type Style, shouldUseColor } from './style.ts';

/** The options of the root command, as parsed by commander. */
export interface GlobalOptions {
  readonly json?: boolean | undefined;
  /** Whether colour is allowed. --no-color sets it to false. */
  readonly color?: boolean | undefined;
  /** The number of -v flags. */
  readonly verbose?: number | undefined;
  readonly quiet?: boolean | undefined;
}

export interface Output {
  readonly json: boolean;
  /** The verbosity level: -1 is quiet, 0 is normal, 1 is verbose, and 2 is verbose with stack traces. */
  readonly verbosity: number;
  /** Whether stderr is a terminal on which lines can be redrawn in place. */
  readonly interactive: boolean;
  readonly screen: TerminalCapabilities;
  /** The functions that colour text for stdout. */
  readonly style: Style;
  /** The functions that colour text for stderr. */
  readonly messageStyle: Style;
  /** Prints a line of human-readable data on stdout. Does nothing with --json. */
  text(text: string): void;
  /** Prints the command's JSON document on stdout. Does nothing without --json. */
  document(value: unknown): void;
  /** Prints one NDJSON line on stdout. Does nothing without --json. */
  event(value: unknown): void;
  /** Prints a message on stderr, except with -q. */
  note(text: string): void;
  /**
   * Prints a message that is already coloured on stderr, except with -q. The caller must escape control characters in
   * any text that comes from hosts.
   */
  styledNote(text: string): void;
  /** Prints a message on stderr, only with -v. */
  detail(text: string): void;
  /** Prints a warning on stderr, even with -q. */
  warn(text: string): void;
  error(text: string): void;
  /** The raw stderr stream, for progress output. */
  readonly messages: Sink;
}

export interface TerminalCapabilities {
  readonly color: boolean;
  /** Whether output must be limited to ASCII. */
  readonly ascii: boolean;
  readonly screenReader: boolean;
}

export type OutputStreams = Pick<ControllerSystem, 'out' | 'err' | 'env'>;

export function createOutput(options: GlobalOptions = {}, streams: OutputStreams = getSystem()): Output {
  const { json = false, color = true, verbose = 0, quiet = false } = options;
  const out = createSafeWriter(streams.out);
  const err = createSafeWriter(streams.err);
  const screen = detectCapabilities(shouldUseColor(streams.err.isTTY ?? false, color, streams.env), streams.env);
  const messageStyle = createStyle(screen.color);
  const verbosity = quiet ? -1 : verbose;
  const message = (text: string): void => err(`${escapeControlChars(text)}\n`);
  return {
    json,
    verbosity,
    interactive: (streams.err.isTTY ?? false) && streams.env['TERM'] !== 'dumb',
    screen,
    style: createStyle(shouldUseColor(streams.out.isTTY ?? false, color, streams.env)),
    messageStyle,
    text: (text) => {
      if (!json) out(`${text}\n`);
    },
    document: (value) => {
      if (json) out(`${escapeJson(JSON.stringify(value, null, 2))}\n`);
    },
    event: (value) => {
      if (json) out(`${escapeJson(JSON.stringify(value))}\n`);
    },
    note: (text) => {
      if (verbosity >= 0) message(text);
    },
    styledNote: (text) => {
      if (verbosity >= 0) err(`${text}\n`);
    },
    detail: (text) => {
      if (verbosity >= 1) message(text);
    },
    warn: (text) => err(`${messageStyle.attention('warning:')} ${escapeControlChars(text)}\n`),
    error: (text) => err(`${messageStyle.bad('error:')} ${escapeControlChars(text)}\n`),
    messages: streams.err,
  };
}

function detectCapabilities(color: boolean, env: OutputStreams['env']): TerminalCapabilities {
  return { color, ascii: !isUtf8Locale(env), screenReader: env['INK_SCREEN_READER'] === 'true' };
}

const failedSinks = new WeakSet<Sink>();
const watchedSinks = new WeakSet<Sink>();

/** After the stream has failed (EPIPE, full disk), output is discarded: there is nowhere to report the error. */
function createSafeWriter(sink: Sink): (text: string) => void {
  if (!watchedSinks.has(sink)) {
    watchedSinks.add(sink);
    sink.on('error', () => failedSinks.add(sink));
  }
  return (text) => {
    if (!failedSinks.has(sink)) sink.write(text);
  };
}
