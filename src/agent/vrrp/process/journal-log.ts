/** Formats log lines for the systemd journal: `<priority>message key=value …` on stdout (sd-daemon(3)). */
import { toSingleLine } from '../../../model/single-line-text.ts';

export type Level = 'error' | 'warning' | 'notice' | 'info' | 'debug';

export type Fields = Readonly<Record<string, string | number | boolean | null>>;

export type Log = (level: Level, message: string, fields?: Fields) => void;

/** The numeric log priorities of syslog(3). */
const PRIORITIES: Readonly<Record<Level, number>> = { error: 3, warning: 4, notice: 5, info: 6, debug: 7 };

export function formatLogLine(level: Level, message: string, fields: Fields = {}): string {
  const pairs = Object.entries(fields).map(([key, value]) => ` ${key}=${quoteIfNeeded(String(value))}`);
  return `<${PRIORITIES[level]}>${toSingleLine(message)}${pairs.join('')}\n`;
}

function quoteIfNeeded(value: string): string {
  return /^[\w.:/[\]+,-]+$/.test(value) ? value : JSON.stringify(value);
}

/**
 * The maximum number of keys that {@link createChangeLogger} remembers. The limit is needed because keys can contain
 * packet source addresses, so a sender could create any number of keys.
 */
const MAX_LOG_KEYS = 256;

/**
 * Returns a logger that logs only when the message for a key changes, so that a failure that repeats with every
 * advertisement is logged once. An undefined message means that the failure has ended.
 */
export function createChangeLogger(
  log: Log,
): (key: string, level: Level, message: string | undefined, fields?: Fields) => void {
  const last = new Map<string, string>();
  return (key, level, message, fields) => {
    if (message === undefined) {
      if (last.delete(key)) log('info', 'problem resolved', { what: key });
      return;
    }
    if (last.get(key) === message || (last.size >= MAX_LOG_KEYS && !last.has(key))) return;
    last.set(key, message);
    log(level, message, fields);
  };
}
